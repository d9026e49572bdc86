//! The content of a message in one line, by which readers compare messages.

use std::borrow::Cow;

use glomer_engine::internal::engine::readable;

use super::journal_body::JournalBody;
use crate::trace::Message;

/// The fields that only connect a reply with its request.
const IDS: [&str; 2] = ["msg_id", "in_reply_to"];

/// Returns the type of a message and its fields, without its ids: `decide tx=7 commit=true`.
pub(crate) fn content(message: &Message) -> String {
    match readable(&message.sent.body) {
        // The journal may have only the start of a body.
        Cow::Borrowed(body) if body.ends_with('}') => message.kind.clone() + &data(&message.body),
        other => other.into_owned(),
    }
}

/// Returns the ids of a message, each behind a space.
pub(crate) fn ids(message: &Message) -> String {
    fields(&message.body, |name| IDS.contains(&name))
}

/// Returns the other fields of a body, each behind a space.
pub(crate) fn data(body: &JournalBody) -> String {
    fields(body, |name| !IDS.contains(&name))
}

fn fields(body: &JournalBody, is_shown: impl Fn(&str) -> bool) -> String {
    let fields = body.fields.iter().filter(|(name, _)| is_shown(name));
    let fields = fields.map(|(name, value)| {
        let value = serde_json::to_string(value).unwrap_or_else(|_| value.to_string());
        format!(" {name}={value}")
    });
    fields.collect::<String>().replace(char::is_control, " ")
}

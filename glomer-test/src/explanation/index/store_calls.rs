//! Pairs the requests that key-value services received with their replies.

use std::collections::HashMap;
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent};

use super::journal_body::JournalBody;

/// One delivery of a request to a key-value service, and the reply.
#[derive(Clone)]
pub(crate) struct StoreCall {
    /// The number of the request. Its copies have the same.
    pub(crate) request_id: u64,
    pub(crate) request: JournalBody,
    pub(crate) reply: JournalBody,
    /// The event with which the service sent the reply.
    pub(crate) replied: NetEvent,
}

impl StoreCall {
    /// Returns the value that the call stored, if it succeeded.
    pub(crate) fn stored(&self) -> Option<&Edn> {
        match &*self.reply.kind {
            "write_ok" => self.request.field("value"),
            "cas_ok" => self.request.field("to"),
            _ => None,
        }
    }
}

/// Returns the calls that these services answered until a time, in the order of their replies.
pub(crate) fn store_calls<'a>(
    journal: &'a Journal,
    services: &'a [&str],
    until: i64,
) -> impl Iterator<Item = StoreCall> {
    let mut requests: HashMap<(Arc<str>, Edn), (u64, JournalBody)> = HashMap::new();
    let events = journal.all().take_while(move |event| event.time <= until);
    events.filter_map(move |event| {
        if event.kind == EventKind::Recv && services.contains(&&*event.dest) {
            let request = JournalBody::parse(&event.body);
            let id = request.field("msg_id").cloned().unwrap_or_default();
            requests.insert((event.src.clone(), id), (event.id, request));
        }
        if event.kind != EventKind::Send || !services.contains(&&*event.src) {
            return None;
        }
        let reply = JournalBody::parse(&event.body);
        let id = reply.field("in_reply_to").cloned().unwrap_or_default();
        let (request_id, request) = requests.remove(&(event.dest.clone(), id))?;
        Some(StoreCall {
            request_id,
            request,
            reply,
            replied: event.into_owned(),
        })
    })
}

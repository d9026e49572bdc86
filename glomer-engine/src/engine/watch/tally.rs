//! Counts messages by type, and decides which type describes them best.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;
use serde_json::Value;

use crate::engine::net::foreign::foreign_kind;
use crate::workloads::text::excerpt;

/// Maximum number of types that describe a loop.
const MAX_TYPES: usize = 3;
/// A message or a type does not describe a loop if it is rarer than one in this many.
pub(super) const RARE: u64 = 20;

/// The fields that link a reply to its request, and say whether it is an error. A node may give them any value, and
/// `null` counts as absent.
#[derive(Default, Deserialize)]
pub(super) struct Fields {
    #[serde(rename = "type")]
    kind: Option<String>,
    msg_id: Option<Value>,
    in_reply_to: Option<Value>,
    code: Option<Value>,
    text: Option<Value>,
}

impl Fields {
    /// Reads the fields. Those of a malformed body are empty.
    pub(super) fn read(body: &str) -> Fields {
        serde_json::from_str(body).unwrap_or_default()
    }

    /// Returns the type, or the kind of the foreign message in the body.
    pub(super) fn kind(&self, body: &str) -> Option<String> {
        let foreign = foreign_kind(body);
        let kind = foreign.as_ref().or(self.kind.as_ref())?;
        Some(excerpt(kind.as_bytes()))
    }

    pub(super) fn is_reply(&self) -> bool {
        self.in_reply_to.is_some()
    }

    pub(super) fn in_reply_to(&self) -> Option<u64> {
        self.in_reply_to.as_ref()?.as_u64()
    }

    /// Returns the `msg_id`, unless the message is a reply.
    pub(super) fn request_id(&self) -> Option<u64> {
        if self.is_reply() {
            return None;
        }
        self.msg_id.as_ref()?.as_u64()
    }

    /// Returns the code and the text of an error.
    pub(super) fn error(&self) -> Option<(i64, String)> {
        if self.kind.as_deref() != Some("error") {
            return None;
        }
        let code = self.code.as_ref()?;
        let text = self.text.as_ref().and_then(Value::as_str);
        Some((code.as_i64()?, excerpt(text.unwrap_or_default().as_bytes())))
    }
}

pub(super) fn write_error(
    f: &mut fmt::Formatter<'_>,
    error: Option<&(i64, String)>,
) -> fmt::Result {
    match error {
        Some((code, text)) if text.is_empty() => write!(f, " (error {code})"),
        Some((code, text)) => write!(f, " (error {code}: {text})"),
        None => Ok(()),
    }
}

/// The messages of one type.
#[derive(Clone, Debug, Default)]
pub(super) struct Count {
    pub(super) total: u64,
    /// The most that were equal, if the owner of the tally compares them.
    pub(super) equal: u64,
    /// The code and the text of an error that such a message was, or got as its reply.
    pub(super) error: Option<(i64, String)>,
    replies: u64,
    looping: u64,
}

impl Count {
    pub(super) fn is_looping(&self) -> bool {
        self.looping * 2 > self.total
    }

    pub(super) fn is_reply(&self) -> bool {
        self.replies == self.total
    }

    /// A reply counts half, because its request says more. In a loop, the step that fails counts double, such as
    /// the `cas` after a `read`.
    fn weight(&self) -> u64 {
        let is_retry = self.is_looping() && self.error.is_some();
        (2 * self.total - self.replies) * (1 + u64::from(is_retry))
    }
}

/// Counts by a key that includes the message type.
#[derive(Default)]
pub(super) struct Tally<K>(BTreeMap<K, Count>);

impl<K: Ord> Tally<K> {
    pub(super) fn add(&mut self, key: K, fields: &Fields, is_looping: bool) -> &mut Count {
        let count = self.0.entry(key).or_default();
        count.total += 1;
        count.replies += u64::from(fields.is_reply());
        count.looping += u64::from(is_looping);
        count.error = fields.error().or(count.error.take());
        count
    }

    pub(super) fn get_mut(&mut self, key: &K) -> Option<&mut Count> {
        self.0.get_mut(key)
    }

    pub(super) fn counts(&self) -> impl ExactSizeIterator<Item = &Count> {
        self.0.values()
    }

    /// Returns the frequent types, with the one that says most first, or `None` if the tally is empty. A loop may
    /// have several types, such as a `read` and a `cas`.
    pub(super) fn leading(&self) -> Option<Vec<(&K, &Count)>> {
        let max = self.counts().map(|count| count.total).max()?;
        let mut counts = Vec::from_iter(&self.0);
        counts.retain(|(_, count)| count.total >= max / RARE);
        counts.sort_by_key(|(_, count)| Reverse(count.weight()));
        counts.truncate(MAX_TYPES);
        Some(counts)
    }
}

//! Keeps the last messages of a run, to name the most frequent one, or one that circles.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::sync::Arc;

use glomer_checkers_core::internal::listed;
use glomer_runtime::sim::{Address, Role};
use serde::Deserialize;

use super::{Engine, foreign_kind};
use crate::workloads::text::excerpt;

const MAX_MESSAGES: usize = 1_000;
const MAX_BYTES: usize = 4 << 20;
/// Maximum number of senders or receivers that a description names.
const MAX_NAMES: usize = 5;

/// The way out for a message that circles.
pub(crate) const CIRCLE_ADVICE: &str =
    "Forward only what the node has not seen, answer no reply, and wait before a retry";

#[derive(Default)]
pub(super) struct Traffic {
    messages: VecDeque<Sent>,
    bytes: usize,
}

pub(super) struct Sent {
    pub(super) src: Address,
    pub(super) dest: Address,
    pub(super) body: Arc<str>,
    /// Whether the message is deep within a [chain](super::loops).
    pub(super) circles: bool,
}

impl Traffic {
    pub(super) fn add(&mut self, sent: Sent) {
        while (self.messages.len() >= MAX_MESSAGES || self.bytes > MAX_BYTES)
            && let Some(oldest) = self.messages.pop_front()
        {
            self.bytes -= oldest.body.len();
        }
        self.bytes += sent.body.len();
        self.messages.push_back(sent);
    }
}

/// The fields that link a reply to its request, and say whether it is an error.
#[derive(Default, Deserialize)]
pub(super) struct Fields {
    #[serde(rename = "type")]
    kind: String,
    msg_id: Option<u64>,
    pub(super) in_reply_to: Option<u64>,
    // Other messages may use these names for any value.
    code: Option<serde_json::Value>,
    text: Option<serde_json::Value>,
}

impl Fields {
    /// Reads the fields. Those of a malformed body are empty.
    pub(super) fn read(body: &str) -> Fields {
        serde_json::from_str(body).unwrap_or_default()
    }

    /// Returns the code and the text of an error.
    pub(super) fn error(&self) -> Option<(i64, String)> {
        if self.kind != "error" {
            return None;
        }
        let code = self.code.as_ref()?;
        let text = self.text.as_ref().and_then(|text| text.as_str());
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

/// The recent messages of one type.
#[derive(Clone, Debug, Default)]
pub(crate) struct Frequent {
    kind: String,
    senders: BTreeSet<String>,
    receivers: BTreeSet<String>,
    /// The last error that such a message was, or got as its reply.
    error: Option<(i64, String)>,
    count: usize,
    replies: usize,
    circling: usize,
    pub(crate) is_from_clients: bool,
}

impl Frequent {
    pub(crate) fn circles(&self) -> bool {
        self.circling * 2 > self.count
    }
}

impl fmt::Display for Frequent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let senders = some_names(&self.senders);
        write!(f, "`{}` ", self.kind)?;
        if self.senders == self.receivers && self.senders.len() > 1 {
            write!(f, "between {senders}")?;
        } else {
            write!(f, "from {senders} to {}", some_names(&self.receivers))?;
        }
        write_error(f, self.error.as_ref())
    }
}

/// Lists the names, or the first ones of many.
pub(crate) fn some_names(names: &BTreeSet<String>) -> String {
    let mut shown: Vec<&str> = names.iter().map(String::as_str).collect();
    shown.sort_by_key(|name| name.len());
    let others = format!("{} others", names.len().saturating_sub(MAX_NAMES - 1));
    if shown.len() > MAX_NAMES {
        shown.splice(MAX_NAMES - 1.., [others.as_str()]);
    }
    listed(&shown)
}

impl Engine {
    /// Returns the most frequent type among the last messages.
    pub(crate) fn most_frequent(&self) -> Option<Frequent> {
        self.most_frequent_of(self.traffic.messages.iter())
    }

    /// Returns the most frequent type among those of the last messages that circle.
    pub(super) fn most_circling(&self) -> Option<Frequent> {
        self.most_frequent_of(self.traffic.messages.iter().filter(|sent| sent.circles))
    }

    fn most_frequent_of<'a>(&self, messages: impl Iterator<Item = &'a Sent>) -> Option<Frequent> {
        let is_client = |end: Address| self.network.role(end) == Role::Client;
        let name = |end: Address| {
            if is_client(end) {
                "clients".to_owned()
            } else {
                self.names[end.index()].to_string()
            }
        };
        let mut types: BTreeMap<(bool, String), Frequent> = BTreeMap::new();
        let mut requests = BTreeMap::new();
        for sent in messages {
            let fields = Fields::read(&sent.body);
            let request = fields
                .in_reply_to
                .and_then(|id| requests.remove(&(sent.dest.index(), id)));
            if let Some(request) = request.and_then(|key| types.get_mut(&key)) {
                request.error = fields.error().or(request.error.take());
                continue;
            }

            let kind = foreign_kind(&sent.body).unwrap_or_else(|| fields.kind.clone());
            let key = (is_client(sent.src), excerpt(kind.as_bytes()));
            if let (Some(id), None) = (fields.msg_id, fields.in_reply_to) {
                requests.insert((sent.src.index(), id), key.clone());
            }
            let frequent = types.entry(key.clone()).or_default();
            (frequent.is_from_clients, frequent.kind) = key;
            frequent.senders.insert(name(sent.src));
            frequent.receivers.insert(name(sent.dest));
            frequent.error = fields.error().or(frequent.error.take());
            frequent.count += 1;
            frequent.replies += usize::from(fields.in_reply_to.is_some());
            frequent.circling += usize::from(sent.circles);
        }
        // A reply whose request is too old counts half, because the request says more. In a circle, the step
        // that fails counts double, such as the `cas` after a `read`.
        types.into_values().max_by_key(|frequent| {
            let is_retry = frequent.circles() && frequent.error.is_some();
            (2 * frequent.count - frequent.replies) * (1 + usize::from(is_retry))
        })
    }
}

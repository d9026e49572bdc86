//! Keeps the last messages of a run, to name the most frequent one, or that of a loop.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::sync::Arc;

use glomer_checkers_core::internal::listed;
use glomer_runtime::sim::{Address, Network, Role};
use serde_json::Value;

use super::tally::{Count, Fields, Tally, write_error};
use crate::workloads::text::excerpt;

const MAX_MESSAGES: usize = 1_000;
const MAX_BYTES: usize = 4 << 20;
/// Maximum number of senders or receivers that a description names.
const MAX_NAMES: usize = 5;

/// A loop may be correct, as in a token ring, so the advice states its condition.
pub(crate) const LOOP_ADVICE: &str = "If the nodes forward values that they already have, forward only new ones; if they retry at once, add a pause";

#[derive(Default)]
pub(super) struct Traffic {
    messages: VecDeque<Sent>,
    bytes: usize,
}

pub(super) struct Sent {
    pub(super) writer: Role,
    pub(super) src: Address,
    pub(super) dest: Address,
    pub(super) body: Arc<str>,
    /// Whether the message is deep within a [chain](super::loops).
    pub(super) is_looping: bool,
}

impl Sent {
    fn line<T>(&self, network: &Network<T>) -> String {
        let [src, dest] = [self.src, self.dest].map(|end| Value::from(network.name(end)));
        excerpt(format!(r#"{{"src":{src},"dest":{dest},"body":{}}}"#, self.body).as_bytes())
    }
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

    /// Returns the most frequent type among the messages that count. A reply to one of them only adds its error.
    pub(super) fn most_frequent<T>(
        &self,
        network: &Network<T>,
        counts: impl Fn(&Sent, &Fields) -> bool,
    ) -> Option<Frequent> {
        let mut tally = Tally::default();
        let mut requests = BTreeMap::new();
        let mut counted = Vec::new();
        for sent in &self.messages {
            let fields = Fields::read(&sent.body);
            if !counts(sent, &fields) {
                continue;
            }
            if let Some(id) = fields.in_reply_to()
                && let Some(key) = requests.remove(&(sent.dest, id))
                && let Some(request) = tally.get_mut(&key)
            {
                request.error = fields.error().or(request.error.take());
                continue;
            }

            // In a tie, the requests of clients come first, because they cause the rest.
            let key = Reverse((
                sent.writer == Role::Client,
                fields.kind(&sent.body).unwrap_or_default(),
            ));
            if let Some(id) = fields.request_id() {
                requests.insert((sent.src, id), key.clone());
            }
            tally.add(key.clone(), &fields, sent.is_looping);
            counted.push((key, sent));
        }

        let leading = tally.leading()?;
        let (&(key, count), others) = leading.split_first()?;
        let companions = others
            .iter()
            .filter(|(_, other)| count.is_looping() && other.is_looping() && !other.is_reply())
            .map(|(Reverse((_, kind)), _)| kind.clone());

        counted.retain(|(other, _)| other == key);
        let name = |end: Address| {
            if network.role(end) == Role::Client {
                "clients".to_owned()
            } else {
                network.name(end).to_owned()
            }
        };
        let Reverse((_, kind)) = key.clone();
        Some(Frequent {
            kind,
            example: counted.first()?.1.line(network),
            senders: counted.iter().map(|(_, sent)| name(sent.src)).collect(),
            receivers: counted.iter().map(|(_, sent)| name(sent.dest)).collect(),
            count: count.clone(),
            companions: companions.collect(),
        })
    }
}

/// The recent messages of one type.
#[derive(Clone, Debug)]
pub(crate) struct Frequent {
    pub(crate) kind: String,
    /// The first one as a line, shortened if it is long.
    pub(super) example: String,
    senders: BTreeSet<String>,
    receivers: BTreeSet<String>,
    count: Count,
    /// The other types of its loop. The most frequent type may be only a side effect of one of these.
    companions: Vec<String>,
}

impl Frequent {
    pub(crate) fn is_looping(&self) -> bool {
        self.count.is_looping()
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
        write_error(f, self.count.error.as_ref())?;
        if !self.companions.is_empty() {
            write!(f, ", along with `{}`", self.companions.join("` and `"))?;
        }
        Ok(())
    }
}

/// Lists the names, or the first ones of many.
pub(crate) fn some_names(names: &BTreeSet<String>) -> String {
    let mut shown: Vec<&str> = names.iter().map(String::as_str).collect();
    shown.sort_by_cached_key(|name| name.len());
    let others = format!("{} others", names.len().saturating_sub(MAX_NAMES - 1));
    if shown.len() > MAX_NAMES {
        shown.splice(MAX_NAMES - 1.., [others.as_str()]);
    }
    listed(&shown)
}

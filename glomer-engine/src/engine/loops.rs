//! Finds nodes that repeat a message without end, while their clients wait in vain.
//!
//! A *chain* is a series of messages in which each one makes its receiver send the next at once. Heartbeats and
//! polling wait for a timer, so their chains are short. A node is in a *loop* if
//!
//! - an operation has timed out there without a fault, and none of its function has succeeded there since. So
//!   contended retries, which end at some time, do not count.
//! - it has since sent the same message many times, deep within chains. If its messages differ, as with a counter of
//!   hops, it takes far more of them.
//!
//! In virtual time, each message of a loop takes real time, and each further request of a client may start another
//! one. So past `MAX_MESSAGES`, such nodes handle their chains later, as over a slow link, and the run continues to
//! its usual verdict. Until then, the run is unchanged, because a delay may keep a long loop from ending in time.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;
use std::time::Duration;
use std::{fmt, mem};

use rustc_hash::{FxBuildHasher, FxHashMap};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::workloads::text::excerpt;

/// Number of earlier messages in a chain from which a message counts.
const DEPTH: u32 = 100;
/// Number of equal messages that make a loop.
const REPEATS: u64 = 1_000;
/// Number of messages, equal or not, that the loops of all nodes may send at full speed.
const MAX_MESSAGES: u64 = 20_000;
/// The further delay of each later message.
const DELAY: Duration = Duration::from_millis(200);
/// Maximum number of entries in each table of a node. Messages that never repeat must not fill the memory.
const MAX_ENTRIES: usize = 4_096;
/// Maximum number of types that describe a loop.
const MAX_TYPES: usize = 3;
/// A message or a type does not describe a loop if it is rarer than one in this many.
const RARE: u64 = 20;

/// A node that repeats messages without end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loop {
    /// Name of the node.
    pub node: String,
    /// The messages, the most frequent type first.
    messages: Vec<Repeated>,
    /// Whether the loop went past [`MAX_MESSAGES`].
    is_delayed: bool,
}

/// The messages of one type to one receiver.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Repeated {
    kind: String,
    dest: String,
    total: u64,
    /// The number of the most frequent message.
    count: u64,
    /// The code and the text of the last reply, if that was an error.
    error: Option<(i64, String)>,
}

impl Loop {
    pub(super) fn warning(&self) -> String {
        format!(
            "{self}; past {MAX_MESSAGES} such messages, Glomer delays them by {DELAY:?}, so that the run ends"
        )
    }

    /// Describes the loop of a stuck node. The delay may be what keeps it from ending.
    pub fn explanation(&self) -> String {
        if self.is_delayed {
            format!("{self}. Glomer delayed all but the first {MAX_MESSAGES} such messages.")
        } else {
            format!("{self}.")
        }
    }
}

impl fmt::Display for Loop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is in a loop: it has sent", self.node)?;
        for (number, message) in self.messages.iter().enumerate() {
            let and = if number > 0 { ", and" } else { "" };
            let Repeated {
                kind,
                dest,
                total,
                count,
                ..
            } = message;
            if *count >= total / RARE {
                write!(f, "{and} the same `{kind}` to {dest} {count} times")?;
            } else {
                write!(f, "{and} `{kind}` to {dest} {total} times without a pause")?;
            }
            match &message.error {
                Some((code, text)) if text.is_empty() => write!(f, " (error {code})")?,
                Some((code, text)) => write!(f, " (error {code}: {text})")?,
                None => {}
            }
        }
        Ok(())
    }
}

/// The chains of a run. They are followed only while a client waits in vain, so other runs pay nothing.
#[derive(Default)]
pub(super) struct Loops {
    stalled: BTreeMap<usize, Stalled>,
    /// The depth of each message in flight that is part of a chain.
    depths: FxHashMap<u64, u32>,
    /// For each node and service: the time and the depth of its last message.
    received: FxHashMap<usize, (Duration, u32)>,
    has_found_loop: bool,
    has_delayed: bool,
}

/// A node at which operations time out.
#[derive(Default)]
struct Stalled {
    functions: BTreeSet<String>,
    /// The number of its messages deep within chains, apart from replies.
    sent: u64,
    /// The number of each message, by the hash of its receiver and content.
    counts: FxHashMap<u64, u64>,
    /// By receiver and type.
    types: BTreeMap<(String, String), Repeated>,
    /// The receiver and type of the requests that wait for a reply, by their `msg_id`.
    requests: FxHashMap<u64, (String, String)>,
}

impl Loops {
    pub(super) fn note_timeout(&mut self, node: usize, function: &str) {
        let stalled = self.stalled.entry(node).or_default();
        stalled.functions.insert(function.to_owned());
    }

    pub(super) fn note_success(&mut self, node: usize, function: &str) {
        let Some(stalled) = self.stalled.get_mut(&node) else {
            return;
        };
        if stalled.functions.remove(function) && stalled.functions.is_empty() {
            self.stalled.remove(&node);
        }
        if self.stalled.is_empty() {
            self.depths.clear();
        }
    }

    /// Notes the end of a message. `receiver` is `None` if the message was dropped.
    pub(super) fn note_end(&mut self, now: Duration, id: u64, receiver: Option<usize>, body: &str) {
        if self.stalled.is_empty() {
            return;
        }
        let depth = self.depths.remove(&id).unwrap_or(0);
        let Some(receiver) = receiver else { return };
        self.received.insert(receiver, (now, depth));
        if let Some(stalled) = self.stalled.get_mut(&receiver)
            && depth >= DEPTH
        {
            stalled.note_reply(body);
        }
    }

    /// Notes a message of a node or a service. Returns whether it completes the first loop of the run.
    pub(super) fn note_sent(
        &mut self,
        now: Duration,
        id: u64,
        sender: usize,
        dest: &str,
        body: &str,
    ) -> bool {
        if self.stalled.is_empty() {
            return false;
        }
        let cause = self.received.get(&sender).filter(|(time, _)| *time == now);
        let Some(&(_, depth)) = cause else {
            return false;
        };
        self.depths.insert(id, depth.saturating_add(1));

        if depth < DEPTH {
            return false;
        }
        let Some(stalled) = self.stalled.get_mut(&sender) else {
            return false;
        };
        let has_repeated = stalled.count(dest, body) >= Some(REPEATS);
        let is_too_long = self.is_too_long();
        self.has_delayed |= is_too_long;
        (has_repeated || is_too_long && self.stalled[&sender].takes_part())
            && !mem::replace(&mut self.has_found_loop, true)
    }

    fn is_too_long(&self) -> bool {
        self.stalled.values().map(|node| node.sent).sum::<u64>() >= MAX_MESSAGES
    }

    /// Returns how much later than usual a node handles this message. Returns `None` if the run has had no delay.
    pub(super) fn delay(&self, id: u64, node: usize) -> Option<Duration> {
        self.has_delayed.then(|| {
            let is_deep = self.depths.get(&id).is_some_and(|depth| *depth >= DEPTH);
            if is_deep && self.is_delayed(node) {
                DELAY
            } else {
                Duration::ZERO
            }
        })
    }

    fn is_delayed(&self, node: usize) -> bool {
        self.stalled.get(&node).is_some_and(Stalled::takes_part) && self.is_too_long()
    }

    /// Returns the loop of a node, if it is in one.
    pub(super) fn at(&self, node: usize, name: &str) -> Option<Loop> {
        let types = self.stalled.get(&node)?.types.values();
        let mut messages: Vec<Repeated> = types.cloned().collect();
        let is_delayed = self.is_delayed(node);
        if !is_delayed && messages.iter().all(|message| message.count < REPEATS) {
            return None;
        }

        // A loop may have several messages, such as a `read` and a `cas`.
        messages.sort_by_key(|message| std::cmp::Reverse(message.total));
        let max = messages.first()?.total;
        messages.retain(|message| message.total >= max / RARE);
        messages.truncate(MAX_TYPES);
        Some(Loop {
            node: name.to_owned(),
            messages,
            is_delayed,
        })
    }
}

impl Stalled {
    /// Returns whether the node keeps chains going, and has not only met those of others a few times.
    fn takes_part(&self) -> bool {
        self.sent >= u64::from(DEPTH)
    }

    /// Returns how often the node has sent this message. Replies only follow the requests that go round.
    fn count(&mut self, dest: &str, body: &str) -> Option<u64> {
        let mut fields: Map<String, Value> = serde_json::from_str(body).ok()?;
        if fields.contains_key("in_reply_to") {
            return None;
        }
        let msg_id = fields.remove("msg_id").and_then(|id| id.as_u64());
        let own_type = || Some(fields.get("type")?.as_str()?.to_owned());
        let kind = excerpt(super::foreign_kind(body).or_else(own_type)?.as_bytes());

        if self.counts.len() >= MAX_ENTRIES {
            self.counts.clear();
        }
        if self.types.len() >= MAX_ENTRIES {
            self.types.clear();
        }
        if self.requests.len() >= MAX_ENTRIES {
            self.requests.clear();
        }
        let hash = FxBuildHasher.hash_one((dest, &fields));
        let count = self.counts.entry(hash).or_default();
        *count += 1;

        let key = (dest.to_owned(), kind.clone());
        self.requests.extend(msg_id.map(|id| (id, key.clone())));
        let repeated = self.types.entry(key).or_insert_with(|| Repeated {
            kind,
            dest: dest.to_owned(),
            ..Repeated::default()
        });
        repeated.count = repeated.count.max(*count);
        repeated.total += 1;
        self.sent += 1;
        Some(*count)
    }

    fn note_reply(&mut self, body: &str) -> Option<()> {
        #[derive(Deserialize)]
        struct Reply {
            #[serde(rename = "type")]
            kind: String,
            in_reply_to: u64,
            code: Option<i64>,
            #[serde(default)]
            text: String,
        }
        let reply: Reply = serde_json::from_str(body).ok()?;
        let key = self.requests.remove(&reply.in_reply_to)?;
        self.types.get_mut(&key)?.error = match (reply.kind.as_str(), reply.code) {
            ("error", Some(code)) => Some((code, excerpt(reply.text.as_bytes()))),
            _ => None,
        };
        Some(())
    }
}

//! Finds message loops.
//!
//! A *chain* is a series of messages in which each one makes its receiver send the next at once. Heartbeats and
//! polling wait for a timer, so their chains are short. A new request that succeeds is progress, and shortens its
//! chain. So the messages deep within a chain are *looping*.
//!
//! A node is in a *loop* if an operation has timed out there, none of its function has succeeded there since, and the
//! node has meanwhile sent many such messages. Contended retries end at some time, so they do not count.
//!
//! In virtual time, each message of a loop takes real time, and each further request of a client may start another
//! one. So past `MAX_MESSAGES`, such nodes handle their chains later, as over a slow link, and the run continues to
//! its usual verdict. That is a [shortcut](crate::engine::shortcuts): a delay may keep a long loop from ending in time.
//!
//! *Idle* loops block no client, as when nodes forward each value around a cycle for ever. If the run asks for it, they
//! get the same delay once they outnumber the links. A token ring, or an endless exchange of heartbeats, never does.
//!
//! Heartbeats look like a chain if each arrives just when the timer of its receiver is due. So before the engine
//! calls a chain a loop, it delivers its messages an instant later. A timer does not wait for them.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;
use std::time::Duration;
use std::{fmt, mem};

use glomer_runtime::Error;
use glomer_runtime::sim::Role;
use rustc_hash::{FxBuildHasher, FxHashMap};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::tally::{Fields, RARE, Tally, write_error};
use crate::engine::record::shortcuts::Shortcuts;

/// Number of earlier messages in a chain from which a message is looping.
const DEPTH: u32 = 100;
/// The number from which the content of a message is read, to look for progress. Most runs have no such message.
const READ_DEPTH: u32 = DEPTH / 2;
/// By how much progress shortens a chain. Its two messages have lengthened it, and a retry now and then is no loop.
const PROGRESS: u32 = 3;
/// In real time, only the timing shows what caused a message. A node may take this long for each message that it gets,
/// and fall behind by `MAX_BACKLOG`. What it sends later comes from a timer.
const HANDLING: Duration = Duration::from_millis(2);
const MAX_BACKLOG: Duration = Duration::from_millis(20);
/// A busy machine stalls a node for longer. So a chain of this depth, which no timer reaches by chance, survives stalls
/// of up to `MAX_STALL` in all. Each further message of the chain makes up for one `HOP` of them.
const PROVEN_DEPTH: u32 = 10 * DEPTH;
const MAX_STALL: Duration = Duration::from_millis(500);
const HOP: Duration = Duration::from_millis(10);
/// Number of equal messages that make a loop.
const REPEATS: u64 = 1_000;
/// Number of messages, equal or not, that the loops of all nodes may send at full speed.
const MAX_MESSAGES: u64 = 20_000;
/// How many more they may send after the end of a fault. The maximum lets some 25 waiting requests pass a lock.
const MAX_ALLOWANCE: u64 = 2_000;
const MIN_ALLOWANCE: u64 = 100;
/// Number of messages deep within chains, from a node with timeouts, after which such messages arrive an `INSTANT` later.
const SUSPICIOUS: u64 = REPEATS / 4;
const INSTANT: Duration = Duration::from_micros(1);
/// The further delay of each later message.
pub(super) const DELAY: Duration = Duration::from_millis(200);
/// Maximum number of entries in each table of a node. Messages that never repeat must not fill the memory.
const MAX_ENTRIES: usize = 4_096;

/// A node that repeats messages without end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loop {
    /// Name of the node.
    pub node: String,
    /// The messages, in the order of their tally.
    messages: Vec<Repeated>,
    /// Whether the loop was delayed when its node missed the deadline.
    pub is_delayed: bool,
}

/// The messages of one type to one receiver.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Repeated {
    kind: String,
    dest: String,
    total: u64,
    /// The number of the most frequent message.
    count: u64,
    /// The code and the text of the last reply or of the message itself, if that was an error.
    error: Option<(i64, String)>,
}

impl Loop {
    pub(crate) fn warning(&self) -> String {
        format!(
            "{self}; past {MAX_MESSAGES} such messages, Glomer delays them by {DELAY:?}, so that the run ends"
        )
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
            write_error(f, message.error.as_ref())?;
        }
        Ok(())
    }
}

/// The chains of a run.
#[derive(Default)]
pub(super) struct Loops {
    is_virtual: bool,
    /// The depth of each message in flight that is part of a chain.
    depths: FxHashMap<u64, u32>,
    /// For each node and service: the depth of its last message, and until when that causes what it sends.
    causes: FxHashMap<usize, (u32, Duration)>,
    senders: BTreeMap<usize, Sender>,
    had_fault: bool,
    /// The messages beyond `MAX_MESSAGES` that the ends of faults have allowed, and the number of these ends.
    allowance: u64,
    allowances: u32,
    has_suspect: bool,
    has_found_loop: bool,
    has_delayed: bool,
    /// The number of idle loops that run at full speed. `None` for all of them.
    max_idle: Option<usize>,
    /// Whether all looping messages are delayed for that reason. A later timeout also sets `has_delayed`.
    delays_idle: bool,
}

/// What a node has sent deep within chains.
#[derive(Default)]
struct Sender {
    /// The functions that time out at the node. The other fields begin again at the first timeout.
    blocked: BTreeSet<String>,
    /// The number of its messages that are looping.
    sent: u64,
    /// The number of its messages from `READ_DEPTH` on.
    read: u64,
    /// The number of each message, by the hash of its receiver and content.
    counts: FxHashMap<u64, u64>,
    /// The messages that are looping, by receiver and type.
    types: Tally<(String, String)>,
    /// The requests that wait for a reply, by their `msg_id`.
    requests: FxHashMap<u64, Request>,
}

struct Request {
    dest: String,
    kind: String,
    is_new: bool,
}

impl Loops {
    pub(super) fn use_virtual_time(&mut self, max_idle: Option<usize>) {
        self.is_virtual = true;
        self.max_idle = max_idle;
    }

    pub(super) fn note_timeout(&mut self, node: usize, function: &str) {
        // In real time, a loop does not make the run longer.
        if !self.is_virtual {
            return;
        }
        self.max_idle = None;
        self.has_delayed |= self.delays_idle;
        let sender = self.senders.entry(node).or_default();
        if sender.blocked.is_empty() {
            *sender = Sender::default();
        }
        sender.blocked.insert(function.to_owned());
    }

    pub(super) fn note_success(&mut self, node: usize, function: &str) {
        if let Some(sender) = self.senders.get_mut(&node)
            && sender.blocked.remove(function)
        {
            self.allowances = 0;
        }
    }

    pub(super) fn note_fault(&mut self) {
        self.had_fault = true;
    }

    /// Ends the delay, because a loop may only have waited for this moment. While the clients keep timing out,
    /// each end allows half as many messages, so that many faults do not multiply the cost of an endless loop.
    pub(super) fn note_end_of_fault(&mut self) {
        let more = MAX_ALLOWANCE
            .unbounded_shr(self.allowances)
            .max(MIN_ALLOWANCE);
        let allowance = (self.sent_while_blocked() + more).saturating_sub(MAX_MESSAGES);
        if allowance > self.allowance {
            self.allowance = allowance;
            self.allowances += 1;
        }
    }

    /// Lets loops begin again once all faults are over.
    pub(super) fn note_healing(&mut self) {
        if mem::take(&mut self.had_fault) {
            self.senders.values_mut().for_each(|sender| sender.sent = 0);
            self.allowance = 0;
        }
    }

    pub(super) fn note_drop(&mut self, id: u64) {
        self.depths.remove(&id);
    }

    /// Notes that a node or a service has received a message.
    pub(super) fn note_receipt(
        &mut self,
        now: Duration,
        id: u64,
        src: Role,
        receiver: usize,
        body: &str,
    ) {
        let mut depth = self.depths.remove(&id).unwrap_or_default();
        if depth >= READ_DEPTH
            && let Some(sender) = self.senders.get_mut(&receiver)
            && let Some(request) = sender.note_reply(body)
        {
            // In real time, the next heartbeat may follow an acknowledgement closely.
            if src == Role::Server && !self.is_virtual {
                return;
            }
            if request.is_new {
                depth -= PROGRESS;
            }
        }

        // Of several possible causes, the last one counts, unless another one is looping.
        let looping = self.cause(now, receiver).filter(|cause| *cause > DEPTH);
        let (cause, until) = self.causes.entry(receiver).or_default();
        *cause = depth.max(looping.unwrap_or(0));
        *until = if self.is_virtual {
            now
        } else {
            (now.max(*until) + HANDLING).min(now + MAX_BACKLOG)
        };
    }

    /// Returns the depth of the next message of a node or a service.
    fn depth(&self, now: Duration, sender: usize) -> Option<u32> {
        Some(self.cause(now, sender)?.saturating_add(1))
    }

    /// Returns the depth of the message that a node or a service may still be handling.
    fn cause(&self, now: Duration, receiver: usize) -> Option<u32> {
        let &(depth, until) = self.causes.get(&receiver)?;
        if now <= until {
            return Some(depth);
        }
        let stall = now - until;
        let may_be_stalled = !self.is_virtual && depth > PROVEN_DEPTH && stall < MAX_STALL;
        let hops = |time: Duration| time.div_duration_f32(HOP).ceil() as u32;
        may_be_stalled.then(|| depth.min(PROVEN_DEPTH + hops(MAX_STALL)) - hops(stall))
    }

    /// Notes the reply of a service.
    pub(super) fn note_served(&mut self, now: Duration, id: u64, service: usize) {
        if let Some(depth) = self.depth(now, service) {
            self.depths.insert(id, depth);
        }
    }

    /// Notes a message of a node to a node or a service. Returns whether it completes the first loop of the run.
    pub(super) fn note_sent(
        &mut self,
        now: Duration,
        id: u64,
        node: usize,
        dest: &str,
        body: &str,
    ) -> bool {
        let Some(depth) = self.depth(now, node) else {
            return false;
        };
        let is_looping = depth > DEPTH;
        self.depths.insert(id, depth);
        if depth >= READ_DEPTH {
            let sender = self.senders.entry(node).or_default();
            sender.count(dest, body, is_looping);
            sender.read += 1;
            self.has_suspect |= sender.read >= SUSPICIOUS && !sender.blocked.is_empty();
        }
        if is_looping && !self.delays_idle {
            self.delays_idle = self.has_too_many_idle(&self.senders[&node]);
        }
        if !is_looping || self.senders[&node].blocked.is_empty() {
            return false;
        }

        let is_too_long = self.is_too_long();
        self.has_delayed |= is_too_long;
        if self.has_found_loop {
            return false;
        }
        let sender = &self.senders[&node];
        self.has_found_loop = sender.has_repeated(REPEATS) || is_too_long && sender.takes_part();
        self.has_found_loop
    }

    /// Looks at all messages in flight, but only once in `REPEATS` messages of a node.
    fn has_too_many_idle(&self, sender: &Sender) -> bool {
        let looping = self.depths.values().filter(|depth| **depth > DEPTH);
        sender.sent.is_multiple_of(REPEATS)
            && self.max_idle.is_some_and(|max| looping.count() > max)
            && self.senders.values().map(|all| all.sent).sum::<u64>() >= MAX_MESSAGES
            && sender.has_repeated(DEPTH.into())
    }

    /// Returns whether a message in flight is delayed as part of an idle loop.
    pub(super) fn is_delayed_idle(&self, id: u64) -> bool {
        self.delays_idle && self.is_looping(id)
    }

    /// Returns whether a message in flight is looping.
    pub(super) fn is_looping(&self, id: u64) -> bool {
        self.depths.get(&id).is_some_and(|depth| *depth > DEPTH)
    }

    pub(super) fn has_unreported_loop(&self, now: Duration) -> bool {
        let handled = self.causes.keys().filter_map(|node| self.cause(now, *node));
        let mut depths = self.depths.values().copied().chain(handled);
        !self.has_found_loop && depths.any(|depth| depth > DEPTH)
    }

    pub(super) fn add_shortcuts(&self, shortcuts: &mut Shortcuts) {
        shortcuts.delayed_loop = self.has_delayed;
        shortcuts.delayed_idle_loops = self.delays_idle;
        shortcuts.loop_outlasts_run = self.depths.values().any(|depth| *depth > DEPTH);
    }

    fn sent_while_blocked(&self) -> u64 {
        let blocked = self.senders.values();
        let blocked = blocked.filter(|sender| !sender.blocked.is_empty());
        blocked.map(|sender| sender.sent).sum()
    }

    fn is_too_long(&self) -> bool {
        self.sent_while_blocked() >= MAX_MESSAGES + self.allowance
    }

    pub(super) fn delay(&self, id: u64, node: usize, may_meet_timer: bool) -> Option<Duration> {
        (self.has_delayed || self.has_suspect || self.delays_idle).then(|| {
            let depth = self.depths.get(&id).copied().unwrap_or_default();
            if depth > DEPTH && (self.delays_idle || self.has_delayed && self.is_delayed(node)) {
                DELAY
            } else if depth >= READ_DEPTH && may_meet_timer {
                INSTANT
            } else {
                Duration::ZERO
            }
        })
    }

    fn is_delayed(&self, node: usize) -> bool {
        self.senders.get(&node).is_some_and(Sender::takes_part) && self.is_too_long()
    }

    pub(super) fn at(&self, node: usize, name: &str) -> Option<Loop> {
        let sender = self.senders.get(&node)?;
        let is_delayed = self.is_delayed(node);
        if sender.blocked.is_empty() || !is_delayed && !sender.has_repeated(REPEATS) {
            return None;
        }

        let types = sender.types.leading()?;
        let messages = types.into_iter().map(|((dest, kind), count)| Repeated {
            kind: kind.clone(),
            dest: dest.clone(),
            total: count.total,
            count: count.equal,
            error: count.error.clone(),
        });
        Some(Loop {
            node: name.to_owned(),
            messages: messages.collect(),
            is_delayed,
        })
    }
}

impl Sender {
    /// Returns whether the node blocks clients and keeps chains going, and has not only met those of others a few times.
    fn takes_part(&self) -> bool {
        !self.blocked.is_empty() && self.sent >= u64::from(DEPTH)
    }

    fn has_repeated(&self, times: u64) -> bool {
        self.types.counts().any(|count| count.equal >= times)
    }

    /// Counts a message, unless it is malformed.
    fn count(&mut self, dest: &str, body: &str, is_looping: bool) -> Option<()> {
        let mut message: Value = serde_json::from_str(body).ok()?;
        let fields = Fields::deserialize(&message).ok()?;
        let kind = fields.kind(body)?;
        let content = message.as_object_mut()?;
        content.remove("in_reply_to");
        content.remove("msg_id");

        if self.counts.len() >= MAX_ENTRIES {
            self.counts.clear();
        }
        if self.types.counts().len() >= MAX_ENTRIES {
            self.types = Tally::default();
        }
        if self.requests.len() >= MAX_ENTRIES {
            self.requests.clear();
        }
        let hash = FxBuildHasher.hash_one((dest, content));
        let count = self.counts.entry(hash).or_default();
        *count += 1;

        if let Some(id) = fields.request_id() {
            let request = Request {
                dest: dest.to_owned(),
                kind: kind.clone(),
                is_new: *count == 1,
            };
            self.requests.insert(id, request);
        }
        if is_looping {
            let alike = self.types.add((dest.to_owned(), kind), &fields, true);
            alike.equal = alike.equal.max(*count);
            self.sent += 1;
        }
        Some(())
    }

    /// Notes a message that may be a reply. Returns its request, if that has succeeded.
    fn note_reply(&mut self, body: &str) -> Option<Request> {
        let reply = Fields::read(body);
        let request = self.requests.remove(&reply.in_reply_to()?)?;
        let error = reply.error();
        // A `read` that finds no key has its result.
        let allowed = (request.kind == "read").then_some(i64::from(Error::KEY_DOES_NOT_EXIST));
        let has_failed = error
            .as_ref()
            .is_some_and(|(code, _)| Some(*code) != allowed);
        let key = (request.dest.clone(), request.kind.clone());
        if let Some(repeated) = self.types.get_mut(&key) {
            repeated.error = error;
        }
        (!has_failed).then_some(request)
    }
}

//! Simulations of Maelstrom's services: `seq-kv`, `lin-kv`, `lww-kv` and `lin-tso`, with their
//! deliberate weaknesses.
//!
//! They follow Maelstrom's `service.clj` in requests, replies, error codes and messages, with one
//! difference. Maelstrom keeps the last 32 states of `seq-kv`, and may answer a client that is
//! further behind from a state older than one that the client has seen. This simulation does not.

mod request;

pub use request::{Flavour, Json, KvEffect, KvRequest};

use crate::rng::Rng;
use request::RawRequest;
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use std::collections::{HashMap, VecDeque};
use std::time::Duration;

/// A service on the network, such as a key-value store. It only replies to requests.
///
/// Bodies are JSON text, so that numbers of any size keep their digits.
///
/// ```
/// use glomer_runtime::Rng;
/// use glomer_runtime::sim::service::{LinKv, Service};
/// use std::time::Duration;
///
/// let mut kv = LinKv::default();
/// let mut rng = Rng::seeded(42);
/// let body = r#"{"type": "read", "key": "x", "msg_id": 1}"#;
/// assert_eq!(
///     kv.answer(Duration::ZERO, "n0", body, &mut rng).unwrap(),
///     r#"{"in_reply_to":1,"code":20,"text":"key does not exist","type":"error"}"#
/// );
/// ```
pub trait Service: Send {
    /// Handles the body of a request and returns the body of the reply, without `in_reply_to`.
    /// Returns `None` for no reply. Maelstrom's services do not reply to unknown requests.
    fn handle(&mut self, now: Duration, src: &str, body: &str, rng: &mut Rng) -> Option<String>;

    /// Calls [`handle`](Service::handle) and adds the `in_reply_to`.
    fn answer(&mut self, now: Duration, src: &str, body: &str, rng: &mut Rng) -> Option<String> {
        let reply = self.handle(now, src, body, rng)?;
        in_reply_to(body, &reply)
    }

    /// Returns the approximate size of the stored data in memory, in bytes. Default: 0.
    fn stored_bytes(&self) -> usize {
        0
    }
}

/// Adds `in_reply_to` to the body of a reply. The value is the `msg_id` of the request, or null if
/// the request has none. Returns `None` if the reply is not an object.
///
/// ```
/// use glomer_runtime::sim::service::in_reply_to;
///
/// let reply = in_reply_to(r#"{"type": "ts", "msg_id": 7}"#, r#"{"type": "ts_ok", "ts": 0}"#);
/// assert_eq!(reply.unwrap(), r#"{"in_reply_to":7,"type": "ts_ok", "ts": 0}"#);
/// ```
pub fn in_reply_to(request: &str, reply: &str) -> Option<String> {
    #[derive(Deserialize)]
    struct Numbered<'a> {
        #[serde(borrow)]
        msg_id: Option<&'a RawValue>,
    }
    let id = serde_json::from_str(request).ok();
    let id = id.and_then(|Numbered { msg_id }| msg_id);
    let id = id.map_or("null", RawValue::get);
    let fields = reply.trim_start().strip_prefix('{')?;
    let comma = if fields.trim_start().starts_with('}') {
        ""
    } else {
        ","
    };
    Some(format!("{{\"in_reply_to\":{id}{comma}{fields}"))
}

/// Creates all four services, with the names by which nodes address them.
pub fn defaults() -> Vec<(&'static str, Box<dyn Service>)> {
    vec![
        ("lin-kv", Box::<LinKv>::default()),
        ("lin-tso", Box::<LinTso>::default()),
        ("lww-kv", Box::<LwwKv>::default()),
        ("seq-kv", Box::<SeqKv>::default()),
    ]
}

/// `lin-kv`, a linearizable key-value store. `read`, `write` and `cas` take effect one after the
/// other, each on the latest state.
///
/// Keys and values are any JSON. A `cas` with `create_if_not_exists` creates a missing key.
#[derive(Debug, Default)]
pub struct LinKv {
    values: HashMap<Json, Json>,
    bytes: usize,
}

impl Service for LinKv {
    fn stored_bytes(&self) -> usize {
        self.bytes
    }

    fn handle(&mut self, _: Duration, _: &str, body: &str, _: &mut Rng) -> Option<String> {
        let request = match KvRequest::read(body)? {
            Ok(request) => request,
            Err(unreadable) => return Some(unreadable),
        };
        let step = request.apply(self.values.get(request.key()), Flavour::Usual);
        if let Some(value) = step.written {
            self.bytes += value.bytes();
            match self.values.insert(request.key().clone(), value) {
                Some(old) => self.bytes -= old.bytes(),
                None => self.bytes += request.key().bytes(),
            }
        }
        Some(step.reply)
    }
}

/// `seq-kv`, a sequentially consistent key-value store. The operations of a client take effect in
/// their order, but possibly on a past state.
///
/// A request that changes nothing reads any of the last 32 states that is not older than one its
/// client has seen. Such requests are a read, a failing `cas`, and a write of the current value. A
/// request that changes something takes effect on the latest state, which its client has then seen.
#[derive(Debug, Default)]
pub struct SeqKv {
    /// The number of the latest state: the number of changes so far.
    latest: u64,
    /// The values of each key in the kept states, each with the first state that has it; oldest
    /// first.
    versions: HashMap<Json, VecDeque<(u64, Json)>>,
    /// The kept states that changed a key, with that key; oldest first.
    changed: VecDeque<(u64, Json)>,
    /// The latest state that each client has seen.
    seen: HashMap<String, u64>,
    /// If reads are as stale as possible, the next state of each client that has asked.
    catch_ups: Option<HashMap<String, CatchUp>>,
    bytes: usize,
}

/// The state that was the latest at a request of a client, and the time from which that client sees it.
#[derive(Clone, Copy, Debug)]
struct CatchUp {
    state: u64,
    due: Duration,
}

/// How long the stalest `seq-kv` hides a state from a client that keeps asking. A lock in the store may take twice
/// as long to show as free, which is still within the timeout of a client.
const STALE_FOR: Duration = Duration::from_secs(2);

/// The number of states that `seq-kv` keeps, including the latest one.
const STATES_KEPT: u64 = 32;

impl SeqKv {
    /// Returns a store that answers from the oldest state that it may. A client catches up only with what it could have
    /// seen at an earlier request, 2 s ago or more. So polling works, and a burst of reads does not.
    #[doc(hidden)]
    pub fn stalest() -> SeqKv {
        SeqKv {
            catch_ups: Some(HashMap::new()),
            ..SeqKv::default()
        }
    }

    /// Chooses the state on which a request of this client takes effect, unless it changes something.
    fn choose_state(&mut self, now: Duration, client: &str, rng: &Rng) -> u64 {
        let seen = self.seen.get(client).copied().unwrap_or(0);
        let oldest = seen.max(self.oldest());
        let Some(catch_ups) = &mut self.catch_ups else {
            return rng.range(oldest..self.latest + 1);
        };

        let next = CatchUp {
            state: self.latest,
            due: now + STALE_FOR,
        };
        let pending = catch_ups.entry(client.to_owned()).or_insert(next);
        if now < pending.due {
            return oldest;
        }
        oldest.max(std::mem::replace(pending, next).state)
    }

    /// Returns the value of a key in a state.
    fn value(&self, key: &Json, state: u64) -> Option<&Json> {
        let versions = self.versions.get(key)?;
        let (_, value) = versions.iter().rev().find(|(since, _)| *since <= state)?;
        Some(value)
    }

    fn oldest(&self) -> u64 {
        (self.latest + 1).saturating_sub(STATES_KEPT)
    }

    /// Begins a new state, and forgets versions that only dropped states had.
    fn advance(&mut self, change: Option<(&Json, Json)>) {
        self.latest += 1;
        if let Some((key, value)) = change {
            self.bytes += key.bytes() + value.bytes();
            self.changed.push_back((self.latest, key.clone()));
            let versions = self.versions.entry(key.clone()).or_default();
            versions.push_back((self.latest, value));
        }
        let oldest = self.oldest();
        while let Some((state, _)) = self.changed.front()
            && *state <= oldest
        {
            if let Some((_, key)) = self.changed.pop_front()
                && let Some(versions) = self.versions.get_mut(&key)
            {
                while versions.get(1).is_some_and(|(since, _)| *since <= oldest)
                    && let Some((_, old)) = versions.pop_front()
                {
                    // Equal keys may differ in their text.
                    self.bytes = self.bytes.saturating_sub(key.bytes() + old.bytes());
                }
            }
        }
    }
}

impl Service for SeqKv {
    fn stored_bytes(&self) -> usize {
        self.bytes
    }

    fn handle(&mut self, now: Duration, src: &str, body: &str, rng: &mut Rng) -> Option<String> {
        let request = match KvRequest::read(body)? {
            Ok(request) => request,
            Err(unreadable) => return Some(unreadable),
        };
        let key = request.key();
        let state = self.choose_state(now, src, rng);
        let in_the_past = self.value(key, state);
        let mut step = request.apply(in_the_past, Flavour::Usual);
        let seen = match &step.written {
            Some(value) if in_the_past != Some(value) => {
                step = request.apply(self.value(key, self.latest), Flavour::Usual);
                // As in Maelstrom, a new state begins even if the request changes nothing in the
                // latest one.
                self.advance(step.written.take().map(|value| (key, value)));
                self.latest
            }
            _ => state,
        };
        self.seen.insert(src.to_owned(), seen);
        Some(step.reply)
    }
}

/// `lww-kv`, an eventually consistent key-value store in which the last write wins. It has several
/// replicas that merge at random times. Updates get lost, and a client may read an older value than
/// before.
///
/// Each replica uses its own count of writes as timestamp. So two writes on different replicas may
/// have the same timestamp, and either may win. `create_if_not_exists` has no effect, as in
/// Maelstrom.
///
/// The replicas converge, as Maelstrom's documentation says. Maelstrom's own do not, because its
/// `service.clj` drops the result of their merge. So a node that needs convergence passes here and fails
/// there.
#[derive(Debug)]
pub struct LwwKv {
    replicas: Vec<Replica>,
}

/// The number of replicas that Maelstrom's code creates. Its documentation says otherwise.
const REPLICAS: usize = 2;

#[derive(Clone, Debug, Default)]
struct Replica {
    clock: u64,
    values: HashMap<Json, (u64, Json)>,
    /// The keys that this replica has written since the other one last merged it. For all other keys, the other
    /// replica has the same value or a newer one.
    unmerged: Vec<Json>,
    bytes: usize,
}

impl Replica {
    fn insert(&mut self, key: &Json, timestamp: u64, value: Json) {
        self.bytes += value.bytes();
        match self.values.insert(key.clone(), (timestamp, value)) {
            Some((_, old)) => self.bytes -= old.bytes(),
            None => self.bytes += key.bytes(),
        }
    }

    /// Merges the values of `source`. If both have a value with the same timestamp, that of
    /// `source` wins.
    fn merge(&mut self, source: &mut Replica) {
        self.clock = self.clock.max(source.clock);
        for key in source.unmerged.drain(..) {
            let (theirs, value) = &source.values[&key];
            match self.values.get(&key) {
                Some((mine, _)) if mine > theirs => {}
                Some((mine, same)) if mine == theirs && same == value => {}
                _ => self.insert(&key, *theirs, value.clone()),
            }
        }
    }
}

impl Default for LwwKv {
    fn default() -> LwwKv {
        LwwKv {
            replicas: vec![Replica::default(); REPLICAS],
        }
    }
}

impl Service for LwwKv {
    fn stored_bytes(&self) -> usize {
        self.replicas.iter().map(|replica| replica.bytes).sum()
    }

    fn handle(&mut self, _: Duration, _: &str, body: &str, rng: &mut Rng) -> Option<String> {
        let request = match KvRequest::read(body)? {
            Ok(request) => request,
            Err(unreadable) => return Some(unreadable),
        };
        let any = || rng.below(REPLICAS as u64) as usize;
        let source = any();
        let dest = any();
        let answering = any();
        let key = request.key();
        if let Ok([source, dest]) = self.replicas.get_disjoint_mut([source, dest]) {
            dest.merge(source);
        }
        let replica = &mut self.replicas[answering];
        let current = replica.values.get(key).map(|(_, value)| value);
        let step = request.apply(current, Flavour::LastWriteWins);
        if let Some(value) = step.written {
            replica.insert(key, replica.clock, value);
            replica.unmerged.push(key.clone());
            replica.clock += 1;
        }
        Some(step.reply)
    }
}

/// `lin-tso`, a linearizable timestamp oracle. Each `ts` request gets the next integer, from 0.
#[derive(Debug, Default)]
pub struct LinTso {
    next: u64,
}

impl Service for LinTso {
    fn handle(&mut self, _: Duration, _: &str, body: &str, _: &mut Rng) -> Option<String> {
        (RawRequest::read(body)?.kind == "ts").then(|| {
            let ts = self.next;
            self.next += 1;
            json!({"type": "ts_ok", "ts": ts}).to_string()
        })
    }
}

//! The state that every node computes from the log: the state machine, the voting members, and the
//! answers to changes that may be repeated.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Debug;
use std::sync::{Arc, Weak};

use glomer_runtime::{Disk, Error};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};

use super::roster::Roster;

pub(super) const DEFAULT_SNAPSHOT_INTERVAL: u64 = 1000;

/// A type that nodes can send and store.
pub trait Data: Clone + Debug + Serialize + DeserializeOwned + 'static {}

impl<T: Clone + Debug + Serialize + DeserializeOwned + 'static> Data for T {}

/// A deterministic state machine. The same changes must give the same state and answers on every node.
///
/// The [module](super) says what happens with types that JSON does not keep, and after a panic.
pub trait StateMachine: Data + Default {
    /// A request that may change the state. The log holds its JSON, and each node applies what it reads
    /// from that JSON.
    type Change: Data;
    /// A request that only reads.
    type Query: Data;
    /// The result of a change or a query. It must pass [`Disk::reload`] and fit in a message. Otherwise,
    /// the request may take effect and end with an indefinite error.
    type Answer: Data;

    /// The minimum number of entries between two snapshots. A node also keeps that many applied entries
    /// for nodes that are behind. Default: 1,000.
    ///
    /// A node also waits until the new entries are four times as long as its last snapshot, so the cost per
    /// entry does not grow with the state. An interval below the default turns that off: set it low to
    /// test the snapshots of your state.
    const SNAPSHOT_INTERVAL: u64 = DEFAULT_SNAPSHOT_INTERVAL;

    /// Applies a committed change. A panic ends the node, so refuse a wrong change with an answer.
    fn apply(&mut self, change: &Self::Change) -> Self::Answer;

    /// Answers a query.
    fn query(&self, query: &Self::Query) -> Self::Answer;
}

/// The content of a log entry.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    /// A change that a client requested.
    Order(Order),
    /// The voting members from now on. It is the first entry of every term.
    Roster(Roster),
}

/// A change that takes effect only once, even if the log contains it several times.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Order {
    pub(super) id: Id,
    /// The lowest number of the session whose answer is still needed.
    oldest: u64,
    /// It stays JSON, because each further trip through its type could alter it.
    pub(super) change: Box<RawValue>,
}

impl Order {
    pub(super) fn read<C: Data>(&self) -> Result<C, Error> {
        serde_json::from_str(self.change.get()).map_err(|error| {
            let expected = std::any::type_name::<C>();
            Error::crash(format!(
                "a change in Raft's log is not a `{expected}`: {error}"
            ))
        })
    }
}

/// The id of a request: the session of the node that received it, and a number. A session lasts
/// from the start to the end of a node.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Id {
    session: u64,
    number: u64,
}

/// The changes that this node has requested, and that have no answer yet.
#[derive(Debug, Default)]
pub(super) struct OpenOrders {
    /// The random number of this start of the node.
    pub(super) session: u64,
    last: u64,
    /// The numbers from the oldest open order on, each with its [`Open`].
    open: VecDeque<(u64, Weak<()>)>,
}

/// Keeps an order open until it is dropped, even if its future never completes.
pub(super) type Open = Arc<()>;

impl OpenOrders {
    pub(super) fn begin(&mut self, change: Box<RawValue>) -> (Order, Open) {
        while self
            .open
            .front()
            .is_some_and(|(_, open)| open.strong_count() == 0)
        {
            self.open.pop_front();
        }
        self.last += 1;
        let session = self.session;
        let number = self.last;
        let open = Open::default();
        self.open.push_back((number, Arc::downgrade(&open)));
        let id = Id { session, number };
        let oldest = self.open[0].0;
        (Order { id, oldest, change }, open)
    }
}

/// The result of all applied entries.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub(super) struct Replica<M: StateMachine> {
    pub(super) roster: Roster,
    #[serde(rename = "values")]
    pub(super) machine: M,
    sessions: BTreeMap<u64, Session<M::Answer>>,
}

/// The answers to changes that may be repeated. Messages can be duplicated, and a node repeats a
/// request without an answer.
#[derive(Clone, Debug)]
struct Session<A> {
    /// No node repeats changes with lower numbers.
    oldest: u64,
    answers: BTreeMap<u64, A>,
    /// The applied changes whose answers a snapshot has left out.
    unstorable: BTreeSet<u64>,
}

/// A session in a snapshot. A node drops the answers that it cannot write or read. The last answers
/// of a session stay forever, so one such answer would prevent all later snapshots.
#[derive(Serialize, Deserialize)]
struct StoredSession {
    oldest: u64,
    answers: BTreeMap<u64, Box<RawValue>>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    unstorable: BTreeSet<u64>,
}

impl<A: Data> Serialize for Session<A> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut stored = StoredSession {
            oldest: self.oldest,
            answers: BTreeMap::new(),
            unstorable: self.unstorable.range(self.oldest..).copied().collect(),
        };
        for (number, answer) in &self.answers {
            // A snapshot nests an answer five levels deep.
            if Disk::check(&[[[[[answer]]]]]).is_ok()
                && let Ok(json) = to_raw_value(answer)
            {
                stored.answers.insert(*number, json);
            } else {
                stored.unstorable.insert(*number);
            }
        }
        stored.serialize(serializer)
    }
}

impl<'de, A: Data> Deserialize<'de> for Session<A> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let stored = StoredSession::deserialize(deserializer)?;
        let mut session = Self {
            oldest: stored.oldest,
            answers: BTreeMap::new(),
            unstorable: stored.unstorable,
        };
        for (number, json) in stored.answers {
            if let Ok(answer) = serde_json::from_str(json.get()) {
                session.answers.insert(number, answer);
            } else {
                session.unstorable.insert(number);
            }
        }
        Ok(session)
    }
}

impl<M: StateMachine> Default for Replica<M> {
    fn default() -> Self {
        Self {
            roster: Roster::new(),
            machine: M::default(),
            sessions: BTreeMap::new(),
        }
    }
}

impl<M: StateMachine> Replica<M> {
    pub(super) fn apply(&mut self, command: &Command) {
        match command {
            Command::Roster(roster) => self.roster = roster.clone(),
            Command::Order(order) if self.answer(order.id).is_some() => {}
            Command::Order(order @ Order { id, oldest, .. }) => {
                let change = order
                    .read()
                    .unwrap_or_else(|error| panic!("{}", error.text()));
                let session = self.sessions.entry(id.session).or_insert(Session {
                    oldest: 0,
                    answers: BTreeMap::new(),
                    unstorable: BTreeSet::new(),
                });
                session
                    .answers
                    .insert(id.number, self.machine.apply(&change));
                session.oldest = session.oldest.max(*oldest);
                session.answers = session.answers.split_off(&session.oldest);
            }
        }
    }

    /// Returns the result of an order, or `None` if it is not applied.
    pub(super) fn answer(&self, id: Id) -> Option<Result<M::Answer, Error>> {
        let session = self.sessions.get(&id.session)?;
        if id.number < session.oldest {
            return Some(Err(Error::crash("the sender no longer waits for this")));
        }
        if session.unstorable.contains(&id.number) {
            let text = "the change took effect, but the disk cannot store its answer";
            return Some(Err(Error::crash(text)));
        }
        session.answers.get(&id.number).cloned().map(Ok)
    }
}

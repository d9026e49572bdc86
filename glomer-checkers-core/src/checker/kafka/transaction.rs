//! Reads the operations of a history of logs.

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::typed::{Moment, Operation, Outcome, TypedHistory};
use crate::history::{NO_RESULT, OpType};
use crate::words::entry;

/// The number of a key or a message.
pub(super) type Id = u32;

/// The keys and messages behind the numbers.
#[derive(Default)]
pub(super) struct Names<'a> {
    ids: FxHashMap<&'a Edn, Id>,
    values: Vec<&'a Edn>,
    /// The keys of sends that spell a number, by that number.
    spelled_keys: FxHashMap<i64, Id>,
}

impl<'a> Names<'a> {
    fn id(&mut self, value: &'a Edn) -> Id {
        let values = &mut self.values;
        *self.ids.entry(value).or_insert_with(|| {
            values.push(value);
            values.len() as Id - 1
        })
    }

    fn sent_key(&mut self, key: &'a Edn) -> Id {
        let id = self.id(key);
        if let Some(number) = key.as_int().or_else(|| key.name()?.parse().ok()) {
            self.spelled_keys.insert(number, id);
        }
        id
    }

    /// In Maelstrom's `history.edn`, the final assignments have 7 for the key `"7"`.
    fn assigned_key(&mut self, key: &'a Edn) -> Id {
        let sent = key
            .as_int()
            .and_then(|number| self.spelled_keys.get(&number));
        sent.copied().unwrap_or_else(|| self.id(key))
    }

    pub(super) fn value(&self, id: Id) -> &'a Edn {
        self.values[id as usize]
    }

    pub(super) fn edn(&self, id: Id) -> Edn {
        self.value(id).clone()
    }
}

/// The meaning of an operation for logs.
pub(crate) struct LogOp<'h> {
    pub(crate) f: LogFunction,
    /// The result or, if unknown, the request, in the form of Jepsen: keys, or a list of
    /// `[:send key [offset message]]` and `[:poll {key [[offset message]]}]`.
    pub(crate) value: &'h Edn,
    /// The keys that were assigned to other clients, or taken from them, during the operation.
    pub(crate) rebalanced: &'h [Edn],
    /// Whether an assignment starts at offset 0.
    pub(crate) from_beginning: bool,
    /// The offsets at which an assignment starts, by key, if it names them.
    pub(crate) offsets: Option<&'h [(Edn, Edn)]>,
    /// The committed offsets that a node returned for an assignment, by key, if known.
    pub(crate) committed: Option<&'h Edn>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogFunction {
    /// Follow these keys from now on, from the position that the process has reached.
    Assign,
    /// Follow these keys from now on.
    Subscribe,
    /// Send messages.
    Send,
    /// Poll messages.
    Poll,
    /// Send and poll messages.
    Txn,
}

/// An operation of a client.
pub(super) struct Event<'a> {
    pub(super) f: LogFunction,
    pub(super) process: u64,
    pub(super) invoked: Moment,
    pub(super) completed: Option<Moment>,
    /// The outcome. An operation without a completion is indeterminate.
    pub(super) end: OpType,
    pub(super) error: Option<&'a Edn>,
    pub(super) what: EventKind,
    /// The keys that were reassigned during the operation.
    pub(super) rebalanced: &'a [Edn],
}

pub(super) enum EventKind {
    Assign(Assignment),
    Transaction(Transaction),
}

/// The keys that a client follows from now on.
pub(super) struct Assignment {
    pub(super) keys: Vec<Id>,
    /// The offset of each key at which the client starts, unless it continues where it was or at
    /// the committed offsets.
    pub(super) starts: Option<Vec<(Id, i64)>>,
    /// The committed offsets that the node returned, if known.
    pub(super) committed: Option<Vec<(Id, i64)>>,
}

/// Sends, polls, or both.
#[derive(Default)]
pub(super) struct Transaction {
    /// The sent messages of each key, sorted by key.
    pub(super) sends: Vec<(Id, Vec<Message>)>,
    /// The polled messages of each key, sorted by key. May be empty for a key.
    pub(super) polls: Vec<(Id, Vec<Message>)>,
    /// Whether a poll is only its request, `[:poll]`.
    has_bare_poll: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Message {
    /// The offset in the log, if known.
    pub(super) offset: Option<i64>,
    pub(super) value: Id,
}

impl Event<'_> {
    pub(super) fn transaction(&self) -> Option<&Transaction> {
        match &self.what {
            EventKind::Transaction(transaction) => Some(transaction),
            EventKind::Assign(_) => None,
        }
    }

    /// Returns whether a poll succeeded, but the history does not say what it returned.
    pub(super) fn lacks_result(&self) -> bool {
        let has_succeeded =
            self.end == OpType::Ok || self.error.and_then(Edn::name) == Some(NO_RESULT);
        has_succeeded
            && self
                .transaction()
                .is_some_and(|transaction| transaction.has_bare_poll)
    }

    /// Returns the outcome as far as polls are concerned. Without its result, a poll is like one that timed out.
    pub(super) fn poll_outcome(&self) -> OpType {
        if self.lacks_result() {
            OpType::Info
        } else {
            self.end
        }
    }

    /// Returns the time of the end or, if it is unknown, of the start.
    pub(super) fn at(&self) -> Moment {
        self.completed.unwrap_or(self.invoked)
    }

    /// Returns the event in the form of the results.
    pub(super) fn shown(&self) -> Edn {
        entry(self.at().index)
    }
}

pub(super) fn ok_transactions<'e, 'a>(
    events: &'e [Event<'a>],
) -> impl Iterator<Item = (&'e Event<'a>, &'e Transaction)> {
    transactions(events).filter(|(event, _)| event.end == OpType::Ok)
}

pub(super) fn transactions<'e, 'a>(
    events: &'e [Event<'a>],
) -> impl Iterator<Item = (&'e Event<'a>, &'e Transaction)> {
    events
        .iter()
        .filter_map(|event| event.transaction().map(|transaction| (event, transaction)))
}

/// Reads the sends, polls and assignments of a history, in the order in which they ended.
///
/// # Errors
/// Returns an error if an operation does not have the form of its function.
pub(super) fn read<'h, Op, Output>(
    history: &'h TypedHistory<Op, Output>,
    what: impl Fn(&'h Operation<Op, Output>) -> Option<LogOp<'h>>,
) -> Result<(Vec<Event<'h>>, Names<'h>), String> {
    let mut names = Names::default();
    let mut events = Vec::new();
    for operation in history {
        let Some(op) = what(operation) else {
            continue;
        };
        let Operation {
            process,
            invoked,
            completed,
            ..
        } = *operation;
        let what = match op.f {
            LogFunction::Assign | LogFunction::Subscribe => {
                assignment(&op, &mut names).map(EventKind::Assign)
            }
            LogFunction::Send | LogFunction::Poll | LogFunction::Txn => {
                transaction(op.value, &mut names).map(EventKind::Transaction)
            }
        };
        events.push(Event {
            f: op.f,
            // Coarse times spread a client over several processes, but it has one position in each log.
            process: history.first_process(process),
            invoked,
            completed,
            end: match operation.outcome {
                Outcome::Ok(_) => OpType::Ok,
                Outcome::Fail => OpType::Fail,
                Outcome::Info => OpType::Info,
            },
            error: operation.error.as_ref(),
            what: what.ok_or_else(|| {
                let index = completed.unwrap_or(invoked).index;
                format!("operation {index} is not well-formed: {}", op.value)
            })?,
            rebalanced: op.rebalanced,
        });
    }
    // Operations without a completion come last.
    events.sort_by_key(|event| (event.completed.is_none(), event.at()));
    Ok((events, names))
}

fn assignment<'a>(op: &LogOp<'a>, names: &mut Names<'a>) -> Option<Assignment> {
    let mut by_id = |offsets: &'a [(Edn, Edn)]| -> Vec<(Id, i64)> {
        let offsets = offsets.iter();
        let offsets = offsets.filter_map(|(key, offset)| Some((names.id(key), offset.as_int()?)));
        offsets.collect()
    };
    let committed = op.committed.and_then(Edn::as_map).map(&mut by_id);
    let offsets = op.offsets.map(by_id);
    let keys: Vec<Id> = op
        .value
        .as_seq()?
        .iter()
        .map(|key| names.assigned_key(key))
        .collect();
    let beginnings = || keys.iter().map(|key| (*key, 0)).collect();
    Some(Assignment {
        starts: offsets.or_else(|| op.from_beginning.then(beginnings)),
        keys,
        committed,
    })
}

fn transaction<'a>(value: &'a Edn, names: &mut Names<'a>) -> Option<Transaction> {
    let mut transaction = Transaction::default();
    for micro_operation in value.as_seq()? {
        match micro_operation.as_seq()? {
            [function, key, message] if function.name() == Some("send") => {
                let message = match message {
                    Edn::Vector(_) => pair(message, names)?,
                    value => Message {
                        offset: None,
                        value: names.id(value),
                    },
                };
                messages_mut(&mut transaction.sends, names.sent_key(key)).push(message);
            }
            [function] if function.name() == Some("poll") => transaction.has_bare_poll = true,
            [function, polled] if function.name() == Some("poll") => {
                for (key, messages) in polled.as_map()? {
                    let polled = messages_mut(&mut transaction.polls, names.id(key));
                    let messages = match messages {
                        Edn::Nil => &[],
                        messages => messages.as_seq()?,
                    };
                    for message in messages {
                        polled.push(pair(message, names)?);
                    }
                }
            }
            _ => return None,
        }
    }
    for by_key in [&mut transaction.sends, &mut transaction.polls] {
        by_key.sort_by_key(|(key, _)| names.value(*key));
    }
    Some(transaction)
}

/// Reads `[offset value]`.
fn pair<'a>(pair: &'a Edn, names: &mut Names<'a>) -> Option<Message> {
    match pair.as_seq()? {
        [Edn::Nil, value] => Some(Message {
            offset: None,
            value: names.id(value),
        }),
        [offset, value] => Some(Message {
            offset: Some(offset.as_int()?),
            value: names.id(value),
        }),
        _ => None,
    }
}

fn messages_mut(by_key: &mut Vec<(Id, Vec<Message>)>, key: Id) -> &mut Vec<Message> {
    let at = by_key
        .iter()
        .position(|(other, _)| *other == key)
        .unwrap_or_else(|| {
            by_key.push((key, Vec::new()));
            by_key.len() - 1
        });
    &mut by_key[at].1
}

//! Append-only logs.

use super::guess::is_known_function;
use crate::checker;
use crate::checker::kafka::{LogFunction, LogOp};
use crate::edn::Edn;
use crate::history::Op as Entry;
use crate::history::notation::{Notation, NotedOp, NotedOutput};
use crate::history::typed::{Operation, TypedHistory};
use crate::verdict::Verdict;

/// The key of an `assign` that starts from offset 0.
const SEEK_TO_BEGINNING: &str = "seek-to-beginning?";
/// The key of an `assign` that starts from given offsets, by key.
const OFFSETS: &str = "offsets";
/// The key for the messages that no client had polled when an `assign` was chosen.
const UNSEEN: &str = "unseen";
/// The key for the keys that were assigned to other clients during a poll.
const REBALANCE_LOG: &str = "rebalance-log";
/// The key for the committed offsets that a node returned for an `assign`.
const COMMITTED: &str = "committed";

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogsOp {
    /// Crash. A new client without memory replaces this one.
    Crash,
    /// Follow these keys from now on.
    Assign {
        /// The keys.
        keys: Edn,
        /// Whether to start from offset 0.
        from_beginning: bool,
        /// The messages that no client has polled yet. Only recorded, not used.
        unseen: Option<Edn>,
    },
    /// Send a message to a key: `[[:send key message]]`.
    Send(Edn),
    /// Poll the assigned keys: `[[:poll]]`.
    Poll(Edn),
    /// An `assign` with offsets, or an operation that only other tests of logs have.
    Other(Notation),
}

impl LogsOp {
    /// Returns an `assign` after which the client polls these keys from these offsets.
    pub fn assign_at(offsets: Vec<(Edn, Edn)>) -> LogsOp {
        let keys = Edn::vector(offsets.iter().map(|(key, _)| key.clone()));
        LogsOp::Other(Notation {
            extra: vec![(OFFSETS.to_owned(), Edn::Map(offsets))],
            ..Notation::new("assign", keys)
        })
    }

    /// Returns the offsets of an `assign` that names them.
    pub fn offsets(&self) -> Option<&[(Edn, Edn)]> {
        let LogsOp::Other(notation) = self else {
            return None;
        };
        let (_, offsets) = notation.extra.iter().find(|(key, _)| key == OFFSETS)?;
        if notation.f == "assign" {
            offsets.as_map()
        } else {
            None
        }
    }
}

impl NotedOp for LogsOp {
    fn note(&self) -> Result<Notation, String> {
        Ok(match self {
            LogsOp::Crash => Notation::new("crash", Edn::Nil),
            LogsOp::Assign {
                keys,
                from_beginning,
                unseen,
            } => {
                let seek = from_beginning.then(|| (SEEK_TO_BEGINNING.to_owned(), true.into()));
                let unseen = unseen.clone().map(|unseen| (UNSEEN.to_owned(), unseen));
                Notation {
                    extra: seek.into_iter().chain(unseen).collect(),
                    ..Notation::new("assign", keys.clone())
                }
            }
            LogsOp::Send(value) => Notation::new("send", value.clone()),
            LogsOp::Poll(value) => Notation::new("poll", value.clone()),
            LogsOp::Other(notation) => notation.clone(),
        })
    }

    fn read(notation: &Notation) -> Result<LogsOp, String> {
        let extra = |name| {
            let mut extra = notation.extra.iter();
            extra.find_map(|(key, value)| (key == name).then(|| value.clone()))
        };
        Ok(match notation.f.as_str() {
            "crash" => LogsOp::Crash,
            "assign" if extra(OFFSETS).is_none() => LogsOp::Assign {
                keys: notation.value.clone(),
                from_beginning: extra(SEEK_TO_BEGINNING).is_some(),
                unseen: extra(UNSEEN),
            },
            "send" => LogsOp::Send(notation.value.clone()),
            "poll" => LogsOp::Poll(notation.value.clone()),
            other if is_known_function(other) && !["assign", "txn"].contains(&other) => {
                return Err(crate::words::unknown(
                    other,
                    &["send", "poll", "assign", "txn"],
                ));
            }
            _ => LogsOp::Other(notation.clone()),
        })
    }
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogsOutput {
    /// The request, completed with the offsets of sent messages or with the polled messages.
    pub value: Edn,
    /// The keys that were assigned to another client, or taken from one, during a poll. Only other
    /// tests of logs have it.
    pub rebalanced: Vec<Edn>,
    /// The committed offsets that the node returned for an `assign`, by key.
    pub committed: Option<Edn>,
}

impl From<Edn> for LogsOutput {
    fn from(value: Edn) -> LogsOutput {
        LogsOutput {
            value,
            rebalanced: Vec::new(),
            committed: None,
        }
    }
}

impl NotedOutput for LogsOutput {
    fn note(&self) -> Result<Edn, String> {
        Ok(self.value.clone())
    }

    fn extra_keys(&self) -> Vec<(String, Edn)> {
        let committed = self.committed.iter();
        committed
            .map(|offsets| (COMMITTED.to_owned(), offsets.clone()))
            .collect()
    }

    fn read(value: &Edn) -> Result<LogsOutput, String> {
        Ok(value.clone().into())
    }

    /// Other tests of logs also record the messages of operations that did not succeed.
    fn told(completion: &Entry) -> Result<Option<LogsOutput>, String> {
        let committed = completion.extra.iter();
        let mut committed = committed.filter(|(key, _)| key == COMMITTED);
        let log = completion.extra.iter();
        let log = log.filter(|(key, _)| key == REBALANCE_LOG);
        let log = log.filter_map(|(_, log)| log.as_seq()).flatten();
        let keys = log.filter_map(|rebalance| rebalance.get("keys")?.as_seq());
        Ok(Some(LogsOutput {
            value: completion.value.clone(),
            rebalanced: keys.flatten().cloned().collect(),
            committed: committed.next().map(|(_, offsets)| offsets.clone()),
        }))
    }
}

/// Checks that logs lose no message, and that clients see the messages in order.
pub fn logs(history: &TypedHistory<LogsOp, LogsOutput>) -> Verdict {
    checker::kafka::check(history, what).unwrap_or_else(Verdict::unknown)
}

/// Returns the meaning of an operation for the logs, with its known result.
fn what(operation: &Operation<LogsOp, LogsOutput>) -> Option<LogOp<'_>> {
    let (f, requested) = match &operation.op {
        LogsOp::Crash => return None,
        LogsOp::Assign { keys, .. } => (LogFunction::Assign, keys),
        LogsOp::Send(value) => (LogFunction::Send, value),
        LogsOp::Poll(value) => (LogFunction::Poll, value),
        LogsOp::Other(Notation { f, value, .. }) => match f.as_str() {
            "assign" => (LogFunction::Assign, value),
            "subscribe" => (LogFunction::Subscribe, value),
            "txn" => (LogFunction::Txn, value),
            _ => return None,
        },
    };
    let output = operation.output().or(operation.partial.as_ref());
    Some(LogOp {
        f,
        value: output.map_or(requested, |output| &output.value),
        rebalanced: output.map_or(&[], |output| &output.rebalanced),
        from_beginning: matches!(
            operation.op,
            LogsOp::Assign {
                from_beginning: true,
                ..
            }
        ),
        offsets: operation.op.offsets(),
        committed: output.and_then(|output| output.committed.as_ref()),
    })
}

//! The facts that a reason can have beside the lines of its checker.
//!
//! A true but irrelevant event misleads as much as a false one. So a new fact must fit one of the two kinds of [`Fact`].

use std::borrow::Cow;
use std::mem::discriminant;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::Op;
use glomer_checkers_core::internal::{Name, Sentence, Subject, Topic};
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::drivers::run::Incident;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::epilogue::{Epilogue, Failover};
use glomer_engine::internal::engine::journal::{CrashEvent, NetEvent};
use glomer_engine::internal::engine::loops::Loop;
use glomer_engine::internal::engine::shortcuts::Shortcuts;
use glomer_engine::internal::engine::stderr::Panic;
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::SourceFunction;

use super::experiments::{Cause, RestartChanges, TurnLog};
use super::index::store_calls::StoreCall;
use crate::checks::Symptom;
use crate::checks::answers::Answers;
use crate::trace::Message;

/// Something that happened in a failed run. Times are in ns.
pub(crate) enum Fact<'a> {
    /// Describes the failing operation or turn, and always appears.
    Evidence(Evidence<'a>),
    /// Appears only if an experiment has confirmed its [cause](Suspect::cause).
    Suspect(Suspect<'a>),
}

impl Fact<'_> {
    /// Returns the field's name for the bug that the fact shows.
    pub(super) fn cause(&self) -> Option<Name> {
        match self {
            Fact::Evidence(Evidence::Overwrite(_)) => Some(Name::LostUpdate),
            Fact::Evidence(Evidence::Loop(_)) => Some(Name::MessageLoop),
            Fact::Suspect(Suspect::StaleReads(_)) => Some(Name::StaleRead),
            _ => None,
        }
    }
}

/// What the record says about the failing operation or turn.
pub(crate) enum Evidence<'a> {
    /// An answer of `seq-kv` during the wrong read, in a run that allows no experiment.
    StaleRead(StaleRead),
    Overwrite(Box<Overwrite>),
    /// The run ended by crashing all nodes at this time.
    FinalCrash(i64, &'a Epilogue),
    KillOfAll,
    /// A write is missing at a node, and no message could have brought it.
    SilentNodes,
    /// The code with which a stuck node replies, and those that the workload would take as a result.
    UndefinedCode {
        sent: Edn,
        examined: Vec<u32>,
    },
    /// Shortcuts that may be the only cause.
    Shortcuts(Shortcuts),
    /// Too little succeeded at this latency, but the probes passed.
    WorksWhenHealed(&'a Answers, Duration),
    /// Too little succeeded under faults, and the run has no probes.
    NotRetried,
    /// The first operation that did not succeed, with its end and its node.
    FirstError(&'a Op, &'a Op, Option<String>),
    /// The things that the checker names, and the numbers of the main messages about them.
    Topics(&'a [Topic], Vec<u64>),
    Logged(&'a TurnLog),

    /// The turn in which an invariant broke.
    BrokenTurn(&'a Incident),
    /// An error that the node sent at the time of that turn, with its text.
    ErrorInTurn(Cow<'a, NetEvent>, Edn),
    /// The node and the time of the first reported error.
    FirstReport(String, i64),
    /// The last messages to a node before such a turn, or before its exit. The flag says that one was lost with its
    /// connection.
    LastMessages(String, Vec<Cow<'a, NetEvent>>),
    /// The last panic or exception of a process that exited.
    LastPanic(&'a Panic),
    /// The lines of standard output that are not messages.
    StrayLines(&'a [String]),

    /// The first request that a stuck node failed like the probes.
    FirstFailure(&'a str, Request<'a>),
    Loop(&'a Loop),
    /// The last message on behalf of an operation until a time, and the last RPC without a reply.
    LastEvent {
        message: &'a Message,
        unanswered: Option<&'a Message>,
        until: i64,
    },
    /// The write that a stuck node lacks, and the node that got it.
    LackedWrite {
        write: (&'a Op, &'a Op),
        writer: Option<String>,
    },
    /// The last writes, if the reads do not show which one is missing.
    LastWrites(&'a [usize]),
    Path(ValuePath),
    /// The probes of a stuck node, and the last one.
    Tries(&'a Symptom, Request<'a>, &'a Epilogue),
    AlsoStuck(Vec<&'a Symptom>),
    /// The last states of the nodes, and the number of all nodes.
    States(Vec<(String, String)>, usize),

    CutOff(&'a Failover),
    NoMajority,
    /// A stuck node served again after the network had healed at this time.
    Recovered {
        node: &'a str,
        healed: i64,
        has_states: bool,
    },
}

impl Evidence<'_> {
    /// Returns the indices of the cited operations.
    pub(super) fn operations(&self) -> Vec<usize> {
        match self {
            Evidence::FirstFailure(_, request) | Evidence::Tries(_, request, _) => {
                vec![request.operation.index]
            }
            Evidence::LackedWrite { write, .. } => vec![write.0.index],
            Evidence::FirstError(begun, ..) => vec![begun.index],
            Evidence::LastWrites(writes) => writes.to_vec(),
            _ => Vec::new(),
        }
    }

    /// Returns the nodes that the evidence adds to its reason.
    pub(super) fn nodes(&self) -> Vec<&str> {
        match self {
            Evidence::LastMessages(node, events) => {
                let senders = events.iter().map(|event| &*event.src);
                senders
                    .filter(|name| !is_client(name))
                    .chain([&**node])
                    .collect()
            }
            Evidence::LastPanic(panic) => vec![&panic.node],
            Evidence::FirstFailure(node, _) => vec![node],
            Evidence::LackedWrite { writer, .. } => Vec::from_iter(writer.as_deref()),
            Evidence::Path(path) => path.nodes.iter().map(String::as_str).collect(),
            Evidence::Tries(symptom, ..) => vec![&symptom.node],
            Evidence::States(states, _) => states.iter().map(|(node, _)| &**node).collect(),
            Evidence::CutOff(failover) => vec![&failover.node],
            _ => Vec::new(),
        }
    }

    /// Returns the named events, the main one first.
    pub(super) fn subjects(&self) -> Vec<Subject> {
        match self {
            Evidence::BrokenTurn(_) | Evidence::FirstReport(..) => vec![Subject::FailedTurn],
            Evidence::LastMessages(_, events) => events
                .iter()
                .map(|event| Subject::Ended(event.id, event.time))
                .collect(),
            Evidence::LastEvent {
                message,
                unanswered,
                ..
            } => [*message]
                .into_iter()
                .chain(*unanswered)
                .map(|message| Subject::Sent(message.sent.id))
                .collect(),
            Evidence::Path(path) => path
                .sentence
                .iter()
                .flat_map(|line| line.1.clone())
                .collect(),
            _ => self.marked().into_iter().map(Subject::Sent).collect(),
        }
    }

    /// Returns the numbers of the messages that the page marks.
    pub(super) fn marked(&self) -> Vec<u64> {
        match self {
            Evidence::StaleRead(read) => vec![read.message],
            Evidence::Overwrite(found) => vec![found.write.request_id, found.replaced.request_id],
            Evidence::ErrorInTurn(event, _) => vec![event.id],
            Evidence::LastMessages(_, events) => events.iter().map(|event| event.id).collect(),
            Evidence::Path(path) => path.messages.clone(),
            Evidence::Topics(_, messages) => messages.clone(),
            _ => Vec::new(),
        }
    }
}

/// An event that may have caused a failure.
pub(crate) enum Suspect<'a> {
    /// A crash in the middle of a turn, or one that undid something.
    Crash {
        event: &'a CrashEvent,
        /// Whether the broken invariant had checked a state that the crash undid.
        undid_checked_state: bool,
    },
    /// Any other crash. The node may have written too little.
    Restart(&'a CrashEvent),
    RestartChanges(&'a RestartChanges),
    LostMemory,
    StaleReads(Vec<StaleRead>),
    CopiedRequest(Box<CopiedRequest>),
    Timeout {
        request: &'a Message,
        reply: Option<&'a Message>,
        time: i64,
    },
    /// A node handled a message at both times.
    Copy {
        message: &'a Message,
        times: [i64; 2],
    },
    /// A message arrived at this time, after a newer one.
    Overtaken {
        old: &'a Message,
        new: &'a Message,
        time: i64,
    },
}

impl Suspect<'_> {
    /// Returns what an experiment must confirm.
    pub(crate) fn cause(&self) -> Cause {
        match self {
            Suspect::Crash { .. } | Suspect::Restart(_) | Suspect::RestartChanges(_) => {
                Cause::EachFault
            }
            Suspect::LostMemory => Cause::LostMemory,
            Suspect::StaleReads(_) => Cause::StaleReads,
            Suspect::CopiedRequest(copy) => Cause::Message(copy.first.request_id),
            Suspect::Timeout {
                request: message, ..
            }
            | Suspect::Copy { message, .. }
            | Suspect::Overtaken { old: message, .. } => Cause::Message(message.sent.id),
        }
    }

    pub(crate) fn is_like(&self, other: &Suspect<'_>) -> bool {
        discriminant(self) == discriminant(other)
    }

    /// Returns the numbers of the named messages, the main one first.
    pub(super) fn messages(&self) -> Vec<u64> {
        match self {
            Suspect::Crash { .. }
            | Suspect::Restart(_)
            | Suspect::RestartChanges(_)
            | Suspect::LostMemory => Vec::new(),
            Suspect::StaleReads(reads) => reads.iter().map(|read| read.message).collect(),
            Suspect::CopiedRequest(copy) => vec![copy.first.request_id],
            Suspect::Timeout { request, reply, .. } => [*request]
                .into_iter()
                .chain(*reply)
                .map(|message| message.sent.id)
                .collect(),
            Suspect::Copy { message, .. } => vec![message.sent.id],
            Suspect::Overtaken { old, new, .. } => vec![old.sent.id, new.sent.id],
        }
    }
}

/// An error that a node reported, and that no client saw. It is listed apart from the facts, since it may be harmless.
pub(crate) struct UnseenError<'a> {
    pub(super) event: &'a ErrorEvent,
    /// The delivery of a cited message, if that caused the error.
    pub(super) delivery: Option<Subject>,
}

/// The way of a value to a node that lacks it.
pub(crate) struct ValuePath {
    pub(super) value: Carried,
    pub(super) sentence: Option<Sentence>,
    /// The numbers of the messages that carried the value.
    pub(super) messages: Vec<u64>,
    pub(super) nodes: Vec<String>,
}

/// A reply of `seq-kv` with a value that the key no longer had.
pub(crate) struct StaleRead {
    /// The number of the reply.
    pub(super) message: u64,
    pub(super) node: String,
    pub(super) time: i64,
    pub(super) key: Edn,
    /// `None` if the reply said that the key does not exist.
    pub(super) returned: Option<Edn>,
    pub(super) latest: Edn,
    /// Whether the node then read the latest value of the key.
    pub(super) is_superseded: bool,
}

/// A `write` that replaced another value than the one that its node had read.
pub(crate) struct Overwrite {
    pub(super) read: StoreCall,
    pub(super) replaced: StoreCall,
    pub(super) write: StoreCall,
    /// The function that sent the `write`.
    pub(super) function: Option<SourceFunction>,
}

/// A `write` or `cas` whose second delivery changed the store, or the reply that the node got.
pub(crate) struct CopiedRequest {
    pub(super) first: StoreCall,
    pub(super) second: StoreCall,
}

/// An operation, with the type and the time of the request that ended it.
pub(crate) struct Request<'a> {
    pub(super) operation: &'a Op,
    pub(super) kind: &'a str,
    pub(super) time: i64,
}

//! The facts that a reason can have beside the evidence of its checker.

use std::borrow::Cow;
use std::mem::discriminant;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::Op;
use glomer_checkers_core::internal::{Sentence, Subject};
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::drivers::run::Incident;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::epilogue::{Epilogue, Failover};
use glomer_engine::internal::engine::journal::{CrashEvent, NetEvent};
use glomer_engine::internal::engine::loops::Loop;
use glomer_engine::internal::engine::shortcuts::Shortcuts;
use glomer_engine::internal::engine::stderr::LogLine;
use glomer_runtime::driver::is_client;

use super::experiments::{Cause, RestartChanges};
use super::index::store_calls::StoreCall;
use super::index::traffic::Message;
use crate::checks::Symptom;
use crate::checks::answers::Answers;

/// Something that happened in a run, and may explain its failure. Times are in ns.
pub(crate) enum Fact<'a> {
    StaleRead(StaleRead),
    /// The run passes without stale reads.
    FreshReads,
    CopiedRequest(Box<CopiedRequest>),
    Overwrite(Box<Overwrite>),
    /// The run ended by crashing all nodes at this time.
    FinalCrash(i64, &'a Epilogue),
    KillOfAll,
    /// Shortcuts that may be the only cause.
    Shortcuts(Shortcuts),
    /// A crash that may have undone something.
    Crash(&'a CrashEvent),
    /// An invariant had checked a state that this crash undid.
    UndoneState,
    /// A crash that lost no write. The node may have written too little.
    Restart(&'a CrashEvent),
    /// An error that no client saw, with the delivery of a cited message if that caused it.
    Error(&'a ErrorEvent, Option<Subject>),
    Suspect(Suspect<'a>),
    /// Too little succeeded at this latency, but the probes passed.
    WorksWhenHealed(&'a Answers, Duration),
    /// Too little succeeded under faults, and the run has no probes.
    NotRetried,
    /// The first operation that did not succeed, with its end and its node.
    FirstError(&'a Op, &'a Op, Option<String>),

    /// The turn in which an invariant broke.
    BrokenTurn(&'a Incident),
    /// An error that the node sent in that turn, with its text.
    ErrorInTurn(Cow<'a, NetEvent>, Edn),
    /// The node and the time of the first reported error.
    FirstReport(String, i64),
    /// The last messages to a node before such a turn. The flag says that one was lost with its connection.
    LastMessages(String, Vec<(&'a NetEvent, bool)>),

    /// The last line of a node's log.
    LastLine(&'a str, &'a str),
    /// The lines of standard output that are not messages.
    StrayLines(&'a [String]),
    /// The last delivery to a process that ended.
    LastMessage(Cow<'a, NetEvent>),

    /// The first delivery to a stuck node after its last message.
    SilentSince(Cow<'a, NetEvent>),
    /// A call got the error that a stuck node then gave its client.
    PassedOn {
        call: &'a Message<'a>,
        error: &'a Message<'a>,
    },
    /// Messages that a node kept sending while the cluster was stuck. They are equal and got equal replies, or have one
    /// type and caused no message. Those of a receiver are in a row.
    Repeated {
        requests: Vec<&'a Message<'a>>,
        reply: Option<&'a Message<'a>>,
    },
    RestartChanges(&'a RestartChanges),
    /// The first request that a stuck node failed like the probes.
    FirstFailure(&'a str, Request<'a>),
    Loop(&'a Loop),
    /// The last message on behalf of an operation until a time, and the last RPC without a reply.
    LastEvent {
        message: &'a Message<'a>,
        unanswered: Option<&'a Message<'a>>,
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
    NoPeerMessage,
    /// What a node logged while it handled a write that another one lacks.
    LogAfterWrite(String, Vec<&'a LogLine>),
    /// The probes of a stuck node, and the last one.
    Tries(&'a Symptom, Request<'a>, &'a Epilogue),
    /// The last lines of a node's log that are not routine.
    UnusualLines(&'a str, Vec<&'a LogLine>),
    AlsoStuck(Vec<&'a Symptom>),
    /// The last states of the nodes, and the number of all nodes.
    States(Vec<(String, String)>, usize),

    CutOff(&'a Failover),
    /// A dropped message to the node that was cut off.
    TurnedTo(&'a Message<'a>),
    /// A message from that node that still arrived.
    LookedAlive(&'a Message<'a>),
    NoMajority,
    /// A stuck node served again after the network had healed at this time.
    Recovered {
        node: &'a str,
        healed: i64,
        has_states: bool,
    },
}

impl Fact<'_> {
    /// Returns the indices of the operations that the fact cites.
    pub(super) fn operations(&self) -> Vec<usize> {
        match self {
            Fact::FirstFailure(_, request) | Fact::Tries(_, request, _) => {
                vec![request.operation.index]
            }
            Fact::LackedWrite { write, .. } => vec![write.0.index],
            Fact::FirstError(begun, ..) => vec![begun.index],
            Fact::LastWrites(writes) => writes.to_vec(),
            _ => Vec::new(),
        }
    }

    /// Returns the cause that an experiment must take out, if the fact appears even without one.
    pub(super) fn possible_cause(&self) -> Option<Cause> {
        match self {
            Fact::StaleRead(_) => Some(Cause::StaleReads),
            Fact::CopiedRequest(copy) => Some(Cause::Message(copy.first.request_id)),
            _ => None,
        }
    }

    /// Returns the nodes that the fact adds to its reason.
    pub(super) fn nodes(&self) -> Vec<&str> {
        match self {
            Fact::Crash(event) => vec![&event.node],
            Fact::Error(event, _) => vec![&event.node],
            Fact::LastMessage(event) => vec![&event.dest],
            Fact::LastMessages(node, events) => {
                let senders = events.iter().map(|(event, _)| &*event.src);
                senders
                    .filter(|name| !is_client(name))
                    .chain([&**node])
                    .collect()
            }
            Fact::Repeated { requests, .. } => requests
                .iter()
                .flat_map(|request| [&*request.sent.src, &*request.sent.dest])
                .collect(),
            Fact::FirstFailure(node, _) => vec![node],
            Fact::LackedWrite { writer, .. } => Vec::from_iter(writer.as_deref()),
            Fact::Path(path) => path.nodes.iter().map(String::as_str).collect(),
            Fact::Tries(symptom, ..) => vec![&symptom.node],
            Fact::States(states, _) => states.iter().map(|(node, _)| &**node).collect(),
            Fact::CutOff(failover) => vec![&failover.node],
            _ => Vec::new(),
        }
    }

    /// Returns the events that the fact names, the main one first.
    pub(super) fn subjects(&self) -> Vec<Subject> {
        let sending = |message: &Message<'_>| Subject::Sent(message.sent.id);
        let end = |event: &NetEvent| Subject::Ended(event.id, event.time);
        match self {
            Fact::Error(_, delivery) => Vec::from_iter(*delivery),
            Fact::BrokenTurn(_) | Fact::FirstReport(..) => vec![Subject::FailedTurn],
            Fact::LastMessage(event) | Fact::SilentSince(event) => vec![end(event)],
            Fact::LastMessages(_, events) => events.iter().map(|(event, _)| end(event)).collect(),
            Fact::PassedOn { call, error } => vec![sending(error), sending(call)],
            Fact::Repeated { requests, reply } => requests
                .last()
                .into_iter()
                .chain(reply)
                .copied()
                .map(sending)
                .collect(),
            Fact::LastEvent {
                message,
                unanswered,
                ..
            } => [*message]
                .into_iter()
                .chain(*unanswered)
                .map(sending)
                .collect(),
            Fact::Path(path) => path
                .sentence
                .iter()
                .flat_map(|line| line.1.clone())
                .collect(),
            Fact::TurnedTo(message) | Fact::LookedAlive(message) => vec![sending(message)],
            _ => self.marked().into_iter().map(Subject::Sent).collect(),
        }
    }

    /// Returns the numbers of the messages that the page marks for the fact.
    pub(super) fn marked(&self) -> Vec<u64> {
        match self {
            Fact::StaleRead(read) => vec![read.message],
            Fact::CopiedRequest(copy) => vec![copy.first.request_id],
            Fact::Overwrite(found) => vec![found.write.request_id, found.earlier.request_id],
            Fact::Suspect(suspect) => suspect.messages(),
            Fact::ErrorInTurn(event, _) => vec![event.id],
            Fact::LastMessages(_, events) => events.iter().map(|(event, _)| event.id).collect(),
            Fact::Path(path) => path.messages.clone(),
            _ => Vec::new(),
        }
    }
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
}

/// A `write` or `cas` whose second delivery changed the store, or the reply that the node got.
pub(crate) struct CopiedRequest {
    pub(super) first: StoreCall,
    pub(super) second: StoreCall,
}

/// A `write` to a service whose node had not read the value of an earlier call.
pub(crate) struct Overwrite {
    pub(super) earlier: StoreCall,
    pub(super) write: StoreCall,
}

/// An operation, with the type and the time of the request that ended it.
pub(crate) struct Request<'a> {
    pub(super) operation: &'a Op,
    pub(super) kind: &'a str,
    pub(super) time: i64,
}

/// An event that may have caused a failure. Times are in ns.
#[derive(Debug)]
pub(crate) enum Suspect<'a> {
    LostMemory,
    Timeout {
        request: &'a Message<'a>,
        reply: Option<&'a Message<'a>>,
        time: i64,
    },
    /// A node handled a message at both times.
    Copy {
        message: &'a Message<'a>,
        times: [i64; 2],
    },
    /// A message arrived at this time, after a newer one.
    Overtaken {
        old: &'a Message<'a>,
        new: &'a Message<'a>,
        time: i64,
    },
}

impl Suspect<'_> {
    pub(crate) fn cause(&self) -> Cause {
        self.messages()
            .first()
            .map_or(Cause::LostMemory, |id| Cause::Message(*id))
    }

    pub(crate) fn is_like(&self, other: &Suspect<'_>) -> bool {
        discriminant(self) == discriminant(other)
    }

    /// Returns the numbers of its messages. An experiment changes the first one.
    pub(super) fn messages(&self) -> Vec<u64> {
        let messages = match *self {
            Suspect::LostMemory => [None, None],
            Suspect::Timeout { request, reply, .. } => [Some(request), reply],
            Suspect::Copy { message, .. } => [Some(message), None],
            Suspect::Overtaken { old, new, .. } => [Some(old), Some(new)],
        };
        messages
            .iter()
            .flatten()
            .map(|message| message.sent.id)
            .collect()
    }
}

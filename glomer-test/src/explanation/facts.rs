//! The facts that a reason can have beside the evidence of its checker, and the choice among them.

use std::borrow::Cow;
use std::mem::discriminant;

use glomer_checkers_core::history::Op;
use glomer_checkers_core::internal::{Prominence, Subject};
use glomer_checkers_core::verdict::{Carried, Reason};
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::epilogue::Failover;
use glomer_engine::internal::engine::journal::{CrashEvent, NetEvent};
use glomer_engine::internal::engine::loops::Loop;
use glomer_engine::internal::engine::shortcuts::Shortcuts;
use glomer_engine::internal::engine::stderr::LogLine;

use super::copied_requests::CopiedRequest;
use super::index::Experiments;
use super::stale_reads::StaleRead;
use super::stall::RestartChanges;
use super::stuck::Request;
use super::suspects::Suspect;
use super::traffic::Message;
use super::unhandled::ErrorKind;
use crate::checks::Symptom;

/// Maximum number of errors, and of dropped message types, that a reason names.
const MAX_ALIKE: usize = 2;

/// Something that happened in a run, and may explain its failure. Times are in ns.
pub(crate) enum Fact<'a> {
    StaleRead(StaleRead),
    CopiedRequest(Box<CopiedRequest>),
    /// The run ended by crashing all nodes at this time.
    FinalCrash(i64),
    KillOfAll,
    /// Shortcuts that may be the only cause.
    Shortcuts(Shortcuts),
    /// A crash that may have undone something.
    Crash(&'a CrashEvent),
    /// A crash that lost no write. The node may have written too little.
    Restart(&'a CrashEvent),
    /// An error that no client saw, with the delivery of a cited message if that caused it.
    Error(&'a ErrorEvent, Option<Subject>),
    Suspect(Suspect<'a>),

    /// The last line of a node's log.
    LastLine(&'a str, &'a str),
    /// The last delivery to a process that ended.
    LastMessage(Cow<'a, NetEvent>),

    /// The first delivery to a stuck node after its last message.
    SilentSince(Cow<'a, NetEvent>),
    /// A call got the error that a stuck node then gave its client.
    PassedOn {
        call: &'a Message<'a>,
        error: &'a Message<'a>,
    },
    /// Messages of one type that a stuck node kept sending, and that caused none. Those of a receiver are in a row.
    SentInVain(Vec<&'a Message<'a>>),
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
        lacks: &'a str,
        write: (&'a Op, &'a Op),
        writer: Option<String>,
    },
    /// The last writes, if the reads do not show which one is missing.
    LastWrites(&'a [usize]),
    /// The way of a value to a node that lacks it.
    Path(Carried, &'a AnyWorkload),
    /// The probes of a stuck node, and the last one.
    Tries(&'a Symptom, Request<'a>),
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
    Recovered(&'a str, i64),
}

/// Returns the reason with the sentences for those facts that it needs.
pub(super) fn tell(
    reason: Reason,
    facts: Vec<Fact<'_>>,
    run: &Run,
    experiments: &Experiments,
) -> Reason {
    let selected = select(facts, experiments).into_iter();
    selected.fold(reason, |reason, (fact, prominence)| {
        fact.add_to(reason, prominence, run, experiments)
    })
}

/// Keeps the facts that say something new. Among facts of one kind, the most likely cause must come first.
pub(super) fn select<'a>(
    facts: Vec<Fact<'a>>,
    experiments: &Experiments,
) -> Vec<(Fact<'a>, Prominence)> {
    let mut selected: Vec<Fact<'_>> = Vec::new();
    for fact in facts {
        let is_alike = |other: &&Fact<'_>| discriminant(*other) == discriminant(&fact);
        let has_room = selected.iter().filter(is_alike).count() < MAX_ALIKE;
        let is_wanted = match &fact {
            Fact::Suspect(suspect) => experiments.causes.contains(&suspect.cause()),
            // A trail shows by itself what a plain restart lost.
            Fact::Restart(_) => experiments.trails.is_empty(),
            // A routine error still matters if it is the fate of a cited message.
            Fact::Error(event, delivery) => {
                let is_routine = experiments.routine_errors.contains(&ErrorKind::new(event));
                has_room && (delivery.is_some() || !is_routine)
            }
            Fact::TurnedTo(_) | Fact::PassedOn { .. } => has_room,
            _ => true,
        };
        if is_wanted && !selected.iter().any(|earlier| fact.repeats(earlier)) {
            selected.push(fact);
        }
    }

    // A cause makes the general facts of a stuck node details.
    let has_cause = selected
        .iter()
        .any(|fact| matches!(fact, Fact::PassedOn { .. } | Fact::SentInVain(_)));
    let passes_on = selected
        .iter()
        .any(|fact| matches!(fact, Fact::PassedOn { .. }));
    let restarted = experiments
        .stall
        .restart
        .as_ref()
        .map(|restart| &restart.node);
    let ranked = selected.into_iter().map(|fact| {
        let is_detail = match &fact {
            Fact::Tries(..) | Fact::States(..) => has_cause,
            // A message in vain may be harmless, so it does not replace the fate of the request.
            Fact::SentInVain(_) | Fact::FirstFailure(..) | Fact::LastEvent { .. } => passes_on,
            Fact::Crash(event) | Fact::Restart(event) => {
                restarted == Some(&event.node)
                    && event.crash.lost.is_empty()
                    && event.crash.unsynced.is_empty()
            }
            _ => false,
        };
        (
            fact,
            if is_detail {
                Prominence::Detail
            } else {
                Prominence::Main
            },
        )
    });
    ranked.collect()
}

impl Fact<'_> {
    fn repeats(&self, earlier: &Fact<'_>) -> bool {
        match (self, earlier) {
            (Fact::Suspect(one), Fact::Suspect(other)) => one.is_like(other),
            (Fact::Error(one, _), Fact::Error(other, _)) => {
                ErrorKind::new(one) == ErrorKind::new(other)
            }
            (Fact::PassedOn { call: one, .. }, Fact::PassedOn { call: other, .. }) => {
                (&one.sent.dest, one.body.field("key"))
                    == (&other.sent.dest, other.body.field("key"))
            }
            (Fact::TurnedTo(one), Fact::TurnedTo(other)) => one.kind == other.kind,
            (Fact::LastLine(_, last), Fact::UnusualLines(_, lines)) => {
                lines.iter().any(|line| line.text == *last)
            }
            _ => false,
        }
    }
}

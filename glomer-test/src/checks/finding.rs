//! What a check found in a run. The judge decides what it means for the verdict.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::Op;
use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::internal::without_numbers;
use glomer_checkers_core::verdict::{Reason, Validity};
use glomer_engine::internal::drivers::run::Unsettled;
use glomer_engine::internal::engine::epilogue::{
    FailedRequests, Failover, Late, SentRequest, Stuck,
};
use glomer_engine::internal::engine::impact::OutsideFile;
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::internal::engine::stderr::Panic;
use serde::{Deserialize, Serialize};

use super::dirty_writes::FinalWrite;
use super::{FailedCheck, Symptom};

pub(crate) const NO_FAILOVER: &str = "the cluster cannot do without one node";

/// Something that is wrong in a run, or that the run fails to show. [`reason`](Finding::reason) puts it into words.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Finding {
    /// A problem ended the run.
    EarlyEnd {
        kind: Kind,
        problem: Box<Problem>,
        /// If a node ended by itself, the last uncaught panic or exception in its log.
        panic: Option<Panic>,
    },
    /// Nodes reported errors, the first one at this source location. Another run may have them on
    /// other nodes and in other numbers.
    NodeErrors { place: Option<String> },
    /// Logs have uncaught panics or exceptions, starting with this one.
    Panicked(Panic),
    /// A checker does not accept the history. Checkers are public, so they bring their own words.
    Rejected {
        kind: Kind,
        /// The checker, and its name for this kind of reason.
        name: String,
        /// The source location at which a custom checker created the reason.
        place: Option<String>,
        reason: Box<Reason>,
        /// Whether all nodes were dead at the same time during the failure. They then lose all data in
        /// memory, even if they are correct.
        all_dead: bool,
    },
    /// Nodes failed their probes.
    Stuck {
        symptoms: Vec<Symptom>,
        /// Whether the user requires no progress, or the nodes may be followers that refuse requests.
        is_excused: bool,
    },
    /// Nodes failed their probes while another node was cut off.
    NoFailover {
        failover: Failover,
        symptoms: Vec<Symptom>,
    },
    /// A node never returned another node's write, which the workload allows.
    NotReplicated(Stuck),
    /// The same, where a challenge has replication as its target.
    MissedReplication(Box<Symptom>),
    /// Two transactions wrote both keys, and each had the last write of one.
    DirtyWrites(Box<[FinalWrite; 2]>),
    /// A check of `eventually` failed.
    Unsettled(Unsettled),
    /// A check of a `Test` failed.
    FailedCheck(FailedCheck),
    /// The run of a challenge missed a target.
    MissedTarget(FailedCheck),
    /// An invariant checked no state, for this reason.
    IdleInvariant(String),
    /// A check of the states could not read one, for this reason.
    UnreadableState(String),
    /// Clients performed no operation.
    NoOperation,
    /// The run is incomplete, because it delayed a loop that blocked no client. This is the loop's most frequent type.
    DelayedLoop(Option<String>),
    /// A node kept data where a power loss or a wipe could not reach it.
    OutsideData(OutsideFile),
    /// A node began with data of another run or node.
    InheritedData(OutsideFile),
    /// A value arrived only after the final reads.
    Late(Late),
    /// Requests timed out before any fault, and never got a reply.
    Unanswered { count: usize, first: SentRequest },
    /// The same at a node that had begun to serve, where no design needs that.
    Dropped { count: usize, first: SentRequest },
    /// Requests timed out before any fault. Their replies may only have been late.
    TimedOut {
        requests: Requests,
        has_latency: bool,
    },
    /// Nodes that had begun to serve replied with errors before any fault.
    Refused {
        requests: Requests,
        has_latency: bool,
    },
    /// Nodes rejected a request type or gave malformed replies, and it never succeeded. Its operation did, without it.
    Unusable(FailedRequests),
    /// Clients still retried these operations when the run gave them up.
    Unfinished(Requests),
    /// The same on a healed network, in a run that requires progress.
    Endless(Requests),
    /// Requests got error 13 (`crash`). This is a reply: a process that exits is an `EarlyEnd`.
    CrashReplies(Requests),
    /// Nodes refused requests as malformed or not supported, although others of their function succeeded.
    Unsupported(Requests),
    /// A node could not read the message of another one. The number is an index of the run's unhandled errors.
    RefusedMessage(usize),
    /// These nodes had no client.
    Unasked(Vec<String>),
    /// The user set this option, and no node offered it.
    UnusedOption(String),
    /// A caveat that a node, a driver or an earlier version reported in its own words.
    Reported {
        what: String,
        remedy: Option<String>,
    },
    /// A stored verdict other than valid, which today's checks cannot replace.
    Stored(Validity),
}

/// Requests that failed in the same way.
#[derive(Clone, Debug)]
pub struct Requests {
    pub(crate) count: usize,
    pub(crate) first: Box<Op>,
    /// The node of the first one, and its error.
    pub(crate) node: String,
    pub(crate) error: Option<Edn>,
}

/// What findings of the same bug have in common. Searches and lists group runs by it, shrinking
/// keeps it, and the cache of smallest runs has it in its key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Identity {
    pub(crate) kind: Kind,
    /// The source location, or else the name.
    what: String,
}

impl Identity {
    /// Returns the identity of a failure of which only the description is known.
    pub fn from_words(text: &str) -> Identity {
        Identity {
            kind: Kind::NodeError,
            what: without_numbers(text),
        }
    }

    pub(crate) fn what(&self) -> &str {
        &self.what
    }

    /// Adds the words with which a message begins, without its data. A program that checks states names no source
    /// location, so only these words tell its violations apart.
    pub(crate) fn with_words_of(mut self, message: &str) -> Identity {
        let start = message.split(['\n', '[', '{', '(', '"', '\'']).next();
        let words = start.unwrap_or_default().split_whitespace();
        let words = words.map(|word| word.trim_end_matches([':', ',', '.', ';']));
        for word in words.filter(|word| word.chars().all(char::is_alphabetic)) {
            self.what.push(' ');
            self.what.push_str(word);
        }
        self
    }
}

/// The kinds of findings, the highest rank first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// An invariant did not hold, which ended the run.
    BrokenInvariant,
    /// A node wrote something other than a message, which ended the run.
    BrokenProtocol,
    /// Something else ended the run early, such as a crash or the user.
    CutShort,
    /// A node reported an error, such as a panic.
    NodeError,
    /// A log has an uncaught panic or exception. Only its words say so, so it fails no run.
    Panic,
    /// A node refused `init` or `topology` after an error. Its reply lacks the text of the error.
    RefusedStart,
    /// Nodes do not implement a request type.
    UnusableRequest,
    /// The workload's checker rejects the history.
    BrokenPromise,
    /// The nodes did not make the progress that the user requires, or failed a check of `eventually`.
    NoProgress,
    /// Nodes did what no correct one does, although the workload's checker accepts the history.
    Misconduct,
    /// Fewer operations succeeded than the user demands.
    TooFewSucceeded,
    /// A check of a `Test` failed, or a challenge missed a target.
    FailedCheck,
    /// A node failed its probes, and has an excuse.
    Stuck,
    /// An invariant checked no state.
    IdleInvariant,
    /// The workload's checker cannot read the history, or a check cannot read a state.
    Unreadable,
    /// No operation of a function succeeded.
    NeverSucceeded,
    /// The workload's checker found nothing wrong, but too little to decide.
    NothingChecked,
    /// Clients performed no operation.
    NoOperation,
    /// A shortcut left out messages that a bug may need.
    DelayedLoop,
    /// A fault could not reach the data of a node.
    OutsideData,
    /// A node began with data of another run or node, which may be the cause of a failure.
    InheritedData,
    /// A request never got a reply, and no fault explains that.
    Unanswered,
    /// Requests timed out or were refused, and the latency may explain that.
    SlowReplies,
    /// Something looks wrong, but violates no guarantee. It becomes a caveat.
    Doubt,
    /// The user set an option that no node offered.
    UnusedOption,
}

impl Kind {
    /// Returns whether a finding of this kind ended its run.
    pub(crate) fn ends_the_run(self) -> bool {
        use Kind::{BrokenInvariant, BrokenProtocol, CutShort, RefusedStart};
        matches!(
            self,
            BrokenInvariant | BrokenProtocol | CutShort | RefusedStart
        )
    }
}

impl Finding {
    /// Returns the kind, which has the rank.
    pub fn kind(&self) -> Kind {
        match self {
            Finding::EarlyEnd { kind, .. } | Finding::Rejected { kind, .. } => *kind,
            Finding::NodeErrors { .. } => Kind::NodeError,
            Finding::Panicked(_) => Kind::Panic,
            Finding::Stuck {
                is_excused: true, ..
            } => Kind::Stuck,
            Finding::Stuck { .. }
            | Finding::NoFailover { .. }
            | Finding::Unsettled(_)
            | Finding::Endless(_) => Kind::NoProgress,
            Finding::Unusable(_) => Kind::UnusableRequest,
            Finding::DirtyWrites(_) | Finding::Dropped { .. } | Finding::Unsupported(_) => {
                Kind::Misconduct
            }
            Finding::Unanswered { .. } => Kind::Unanswered,
            Finding::TimedOut {
                has_latency: true, ..
            }
            | Finding::Refused {
                has_latency: true, ..
            } => Kind::SlowReplies,
            Finding::FailedCheck(_)
            | Finding::MissedTarget(_)
            | Finding::MissedReplication(_)
            | Finding::Stored(Validity::False) => Kind::FailedCheck,
            Finding::Stored(_) | Finding::UnreadableState(_) => Kind::Unreadable,
            Finding::IdleInvariant(_) => Kind::IdleInvariant,
            Finding::NoOperation => Kind::NoOperation,
            Finding::DelayedLoop(_) => Kind::DelayedLoop,
            Finding::OutsideData(_) => Kind::OutsideData,
            Finding::InheritedData(_) => Kind::InheritedData,
            Finding::UnusedOption(_) => Kind::UnusedOption,
            Finding::Late(_)
            | Finding::NotReplicated(_)
            | Finding::TimedOut { .. }
            | Finding::Refused { .. }
            | Finding::Unfinished(_)
            | Finding::CrashReplies(_)
            | Finding::RefusedMessage(_)
            | Finding::Unasked(_)
            | Finding::Reported { .. } => Kind::Doubt,
        }
    }

    /// Returns a short name, which is the same for findings that differ only in their data.
    pub(crate) fn name(&self) -> &str {
        match self {
            Finding::EarlyEnd { problem, .. } => problem.name(),
            Finding::Rejected { name, .. } | Finding::UnusedOption(name) => name,
            Finding::NodeErrors { .. } => "node-error",
            Finding::Panicked(_) => "panic",
            Finding::Stuck { symptoms, .. } => Symptom::name_of_all(symptoms),
            Finding::Unsettled(_) => "eventually",
            Finding::FailedCheck(_) => "a check of the test",
            Finding::IdleInvariant(_) | Finding::UnreadableState(_) => {
                "an invariant checked no state"
            }
            Finding::NoOperation => "no operation",
            Finding::DelayedLoop(_) => "an endless message loop",
            Finding::OutsideData(_) => "data outside of the disk folder",
            Finding::InheritedData(_) => "data of another run or node",
            Finding::Late(_) => "late",
            Finding::DirtyWrites(_) => "dirty writes",
            Finding::NoFailover { .. } => NO_FAILOVER,
            Finding::NotReplicated(_) => "not replicated",
            Finding::Unanswered { .. } | Finding::Dropped { .. } => "unanswered",
            Finding::Unusable(_) => "a request type never worked",
            Finding::TimedOut { .. } => "timed out",
            Finding::Refused { .. } => "refused",
            Finding::MissedTarget(_) | Finding::MissedReplication(_) => "a missed target",
            Finding::Unfinished(_) => "unfinished",
            Finding::Endless(_) => "an operation never finished",
            Finding::CrashReplies(_) => "crashed",
            Finding::Unsupported(_) => "unsupported",
            Finding::RefusedMessage(_) => "refused message",
            Finding::Unasked(_) => "unasked",
            Finding::Reported { what, .. } => what,
            Finding::Stored(_) => "the stored verdict",
        }
    }

    /// Returns the source location of the assertion, the panic or the check.
    pub(crate) fn location(&self) -> Option<&str> {
        match self {
            Finding::EarlyEnd { problem, panic, .. } => {
                let of_panic = panic.as_ref().and_then(|panic| panic.place.as_deref());
                of_panic.or(problem.place())
            }
            Finding::NodeErrors { place } | Finding::Rejected { place, .. } => place.as_deref(),
            Finding::Panicked(first) => first.place.as_deref(),
            Finding::FailedCheck(check) => check.place.as_deref(),
            Finding::Unsettled(check) => Some(&check.place),
            _ => None,
        }
    }

    /// Returns the class of the exception after which a node ended, such as `KeyError`.
    pub(crate) fn exception(&self) -> Option<&str> {
        match self {
            Finding::EarlyEnd {
                panic: Some(panic), ..
            } if panic.is_exception => panic.message.split([':', ' ']).next(),
            _ => None,
        }
    }

    /// Returns the message of a failed check of the states.
    pub(crate) fn assertion(&self) -> Option<&str> {
        match self {
            Finding::EarlyEnd { problem, .. } => match &problem.kind {
                ProblemKind::Invariant { message, .. } => Some(message),
                _ => None,
            },
            Finding::Unsettled(check) => Some(&check.message),
            _ => None,
        }
    }

    /// Returns the symptom of the node that stopped first. The others may only wait for it.
    pub(crate) fn first_symptom(&self) -> Option<&Symptom> {
        match self {
            Finding::Stuck { symptoms, .. } | Finding::NoFailover { symptoms, .. } => {
                symptoms.iter().min_by_key(|symptom| symptom.start())
            }
            Finding::MissedReplication(symptom) => Some(symptom),
            _ => None,
        }
    }

    /// Returns the operations that show the finding, by the indices of their invocations.
    pub(crate) fn operations(&self) -> Vec<usize> {
        match self {
            Finding::Rejected { reason, .. } => reason.operations().to_vec(),
            Finding::DirtyWrites(writes) => writes.iter().map(|write| write.operation).collect(),
            Finding::Dropped { first, .. } | Finding::Unusable(FailedRequests { first, .. }) => {
                vec![first.operation]
            }
            Finding::Endless(requests) | Finding::Unsupported(requests) => {
                vec![requests.first.index]
            }
            _ => self.first_symptom().map_or(Vec::new(), Symptom::operations),
        }
    }

    /// Returns the identity. If the finding has a source location, its wording is ignored.
    pub fn identity(&self) -> Identity {
        let mut what = self.location().unwrap_or(self.name()).to_owned();
        what.extend(self.exception().map(|class| format!(" {class}")));
        Identity {
            kind: self.kind(),
            what,
        }
    }

    /// Returns the identity without the source location, which moves when the program changes.
    pub fn identity_anywhere(&self) -> Identity {
        Identity {
            kind: self.kind(),
            what: self.name().to_owned(),
        }
    }

    /// Returns whether the finding is a special case of another one, as an impossible sum in a final read is.
    pub(crate) fn is_case_of(&self, other: &Finding) -> bool {
        matches!((self, other), (Finding::Rejected { reason, .. }, Finding::Rejected { reason: other, .. }) if reason.is_case_of(other))
    }

    /// Returns whether the finding decides the verdict whatever the workload's checker says.
    pub(crate) fn outranks_checker(&self) -> bool {
        matches!(self.kind(), Kind::NodeError | Kind::BrokenInvariant)
    }

    /// Returns whether all nodes were dead during the failure.
    pub(crate) fn all_dead(&self) -> bool {
        matches!(self, Finding::Rejected { all_dead: true, .. })
    }
}

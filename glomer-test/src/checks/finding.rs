//! What a check found in a run. The judge decides what it means for the verdict.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::Op;
use glomer_checkers_core::internal::{Name, ReasonExt, without_numbers};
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
        /// The checker, and its words for this kind of reason.
        label: String,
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
    /// A node never returned a probe's write through another node, which the workload allows.
    NotReplicated(Stuck, Box<Symptom>),
    /// A node missed a further probe, which the workload allows: of an old key, or of an edge case.
    ProbeMiss(Stuck),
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
    Unanswered {
        count: usize,
        first: SentRequest,
        /// Whether their nodes had begun to serve.
        had_served: bool,
        /// Whether a node may wait for others, as a new leader does.
        is_excused: bool,
    },
    /// Nodes rejected a request type or gave malformed replies, and it never succeeded. Its operation did, without it.
    Unusable(FailedRequests),
    /// Clients still retried these operations when the run gave them up.
    Unfinished(Requests),
    /// The same on a healed network, in a run that requires progress.
    Endless {
        requests: Requests,
        /// Whether the cluster may have to stop.
        is_excused: bool,
    },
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
    Reported(String),
    /// Messages of this type still caused each other when the run ended.
    MessageLoop(String),
    /// A node replied to this type of request only after Maelstrom would have stopped reading it.
    DeferredReply(String),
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
    /// The source location, or else the label.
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

/// A finding without its data.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Charge {
    pub(crate) name: Name,
    pub(crate) kind: Kind,
    /// Whether the finding is only a caveat, unless its name is denied.
    pub(crate) is_excused: bool,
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
    /// The nodes did not make progress, or failed a check of `eventually`. Earlier versions stored a second word.
    #[serde(alias = "stuck")]
    NoProgress,
    /// Something else is or looks wrong, although the workload's checker accepts the history.
    Misconduct,
    /// Fewer operations succeeded than the user demands.
    TooFewSucceeded,
    /// A check of a `Test` failed, or a challenge missed a target.
    FailedCheck,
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
    /// Returns all that the judge knows of the finding.
    pub(crate) fn charge(&self) -> Charge {
        use Kind::{FailedCheck, Misconduct, NoProgress, Unreadable};
        let (name, kind, is_excused) = match self {
            Finding::EarlyEnd { kind, .. } => match kind {
                Kind::BrokenInvariant => (Name::Invariant, *kind, false),
                Kind::BrokenProtocol => (Name::BrokenProtocol, *kind, false),
                _ => (Name::CutShort, *kind, false),
            },
            Finding::Rejected { kind, reason, .. } => (reason.finding(), *kind, false),
            Finding::NodeErrors { .. } => (Name::NodeError, Kind::NodeError, true),
            Finding::Panicked(_) => (Name::LoggedPanic, Kind::Panic, true),
            Finding::Stuck {
                symptoms,
                is_excused,
            } => (Symptom::name_of_all(symptoms), NoProgress, *is_excused),
            Finding::NoFailover { .. } => (Name::NoFailover, NoProgress, false),
            Finding::Unsettled(_) => (Name::Eventually, NoProgress, false),
            Finding::Endless { is_excused, .. } => {
                (Name::EndlessOperation, NoProgress, *is_excused)
            }
            Finding::Unusable(_) => (Name::Unsupported, Kind::UnusableRequest, false),
            Finding::Unsupported(_) => (Name::Unsupported, Misconduct, true),
            Finding::DirtyWrites(_) => (Name::DirtyWrite, Misconduct, true),
            Finding::Unanswered {
                had_served: true,
                is_excused,
                ..
            } => (Name::Unanswered, Misconduct, *is_excused),
            Finding::Unanswered { .. } => (Name::UnansweredAtStart, Misconduct, true),
            Finding::Late(_) => (Name::Late, Misconduct, true),
            Finding::ProbeMiss(_) => (Name::ProbeMiss, Misconduct, true),
            Finding::Unfinished(_) => (Name::Unfinished, Misconduct, true),
            Finding::CrashReplies(_) => (Name::CrashReply, Misconduct, true),
            Finding::RefusedMessage(_) => (Name::RefusedMessage, Misconduct, true),
            Finding::Unasked(_) => (Name::UnaskedNode, Misconduct, true),
            Finding::Reported(_) => (Name::Other, Misconduct, true),
            Finding::MessageLoop(_) => (Name::MessageLoop, Misconduct, true),
            Finding::DeferredReply(_) => (Name::DeferredReply, Misconduct, true),
            Finding::NotReplicated(..) => (Name::NotReplicated, FailedCheck, true),
            Finding::FailedCheck(_) => (Name::FailedCheck, FailedCheck, false),
            Finding::MissedTarget(_) => (Name::MissedTarget, FailedCheck, false),
            Finding::Stored(Validity::False) => (Name::StoredVerdict, FailedCheck, false),
            Finding::Stored(_) => (Name::StoredVerdict, Unreadable, false),
            Finding::UnreadableState(_) => (Name::Unreadable, Unreadable, false),
            Finding::IdleInvariant(_) => (Name::IdleInvariant, Kind::IdleInvariant, false),
            Finding::NoOperation => (Name::Inconclusive, Kind::NoOperation, false),
            Finding::DelayedLoop(_) => (Name::DelayedLoop, Kind::DelayedLoop, false),
            Finding::OutsideData(_) => (Name::OutsideData, Kind::OutsideData, false),
            Finding::InheritedData(_) => (Name::InheritedData, Kind::InheritedData, true),
            Finding::UnusedOption(_) => (Name::UnusedChoice, Kind::UnusedOption, false),
        };
        Charge {
            name,
            kind,
            is_excused,
        }
    }

    /// Returns the kind, which has the rank.
    pub fn kind(&self) -> Kind {
        self.charge().kind
    }

    /// Returns the stable name.
    pub fn name(&self) -> Name {
        self.charge().name
    }

    /// Returns what tells findings of one name apart, if they differ in more than their data.
    pub(crate) fn label(&self) -> &str {
        match self {
            Finding::EarlyEnd { problem, .. } => problem.name(),
            Finding::Rejected { label, .. }
            | Finding::UnusedOption(label)
            | Finding::Reported(label) => label,
            _ => self.name().as_str(),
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
            Finding::NotReplicated(_, symptom) => Some(symptom),
            _ => None,
        }
    }

    /// Returns the operations that show the finding, by the indices of their invocations.
    pub(crate) fn operations(&self) -> Vec<usize> {
        match self {
            Finding::Rejected { reason, .. } => reason.operations().to_vec(),
            Finding::DirtyWrites(writes) => writes.iter().map(|write| write.operation).collect(),
            Finding::Unanswered { first, .. } | Finding::Unusable(FailedRequests { first, .. }) => {
                vec![first.operation]
            }
            Finding::Endless { requests, .. } | Finding::Unsupported(requests) => {
                vec![requests.first.index]
            }
            _ => self.first_symptom().map_or(Vec::new(), Symptom::operations),
        }
    }

    /// Returns the identity. If the finding has a source location, its wording is ignored.
    pub fn identity(&self) -> Identity {
        let mut what = self.location().unwrap_or(self.label()).to_owned();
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
            what: self.label().to_owned(),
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

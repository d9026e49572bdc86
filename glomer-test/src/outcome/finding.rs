//! What a check found in a run. The [judge](super::judge) decides what it means for the verdict.

use crate::verdict::Reason;

/// Something that is wrong in a run, or that the run fails to show.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The kind, which has the rank.
    pub kind: Kind,
    /// A short name, which is the same for findings that differ only in their data.
    pub name: String,
    /// The place in the source of the assertion, the panic or the check, if the finding has one.
    pub place: Option<String>,
    /// Whether all nodes were dead at the same time during the failure. They then lose all data in
    /// memory, even if they are correct.
    pub(super) all_dead: bool,
    /// The sentences, and their subjects.
    pub reason: Reason,
}

/// The kinds of findings, the highest rank first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// An invariant did not hold, which ended the run.
    BrokenInvariant,
    /// A node wrote something other than a message, which ended the run.
    BrokenProtocol,
    /// Something else ended the run early, such as a crash or the user.
    CutShort,
    /// A node reported an error, such as a panic.
    NodeError,
    /// A node refused `init` or `topology` after an error. Its reply lacks the text of the error.
    RefusedStart,
    /// The workload's checker rejects the history.
    BrokenPromise,
    /// The nodes failed probes that the user requires, or a check of `eventually`.
    NoProgress,
    /// Fewer operations succeeded than the user demands.
    TooFewSucceeded,
    /// A check of a `Test` failed.
    FailedCheck,
    /// A node failed its probes, and the user does not require progress.
    Stuck,
    /// An invariant checked no state.
    IdleInvariant,
    /// The workload's checker cannot read the history.
    Unreadable,
    /// No operation of a function succeeded.
    NeverSucceeded,
    /// The workload's checker found nothing wrong, but too little to decide.
    NothingChecked,
    /// Clients performed no operation.
    NoOperation,
    /// Something looks wrong, and breaks no promise.
    Doubt,
    /// The user set an option that no node offered.
    UnusedOption,
}

impl Kind {
    /// Returns whether a finding of this kind ended its run.
    pub(super) fn ends_the_run(self) -> bool {
        use Kind::{BrokenInvariant, BrokenProtocol, CutShort, RefusedStart};
        matches!(
            self,
            BrokenInvariant | BrokenProtocol | CutShort | RefusedStart
        )
    }
}

impl Finding {
    /// Creates a finding without a place, whose name is the kind of its reason.
    pub(crate) fn new(kind: Kind, reason: Reason) -> Finding {
        Finding {
            kind,
            name: reason.kind(),
            place: None,
            all_dead: false,
            reason,
        }
    }

    /// Returns whether the finding of a smaller run is the same failure. With a place, no words count.
    pub(crate) fn recurs_as(&self, other: &Finding) -> bool {
        self.kind == other.kind
            && self.place == other.place
            && (self.place.is_some() || self.name == other.name)
            && other.all_dead <= self.all_dead
    }

    /// Returns the finding as a warning, in one line.
    pub(super) fn warning(&self) -> String {
        let mut warning: String = self.reason.headline().to_owned();
        for line in self.reason.lines() {
            let mut letters = line.trim_end_matches('.').chars();
            warning.push_str("; ");
            warning.extend(letters.next().map(|first| first.to_ascii_lowercase()));
            warning.extend(letters);
        }
        warning
    }
}

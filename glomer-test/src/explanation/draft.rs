//! A reason on its way from the collectors to the selection.

use glomer_checkers_core::internal::{ReasonExt, Subject};
use glomer_checkers_core::verdict::Reason;

use super::facts::{Evidence, Fact, UnseenError};

/// Maximum number of reasons.
pub(super) const MAX_REASONS: usize = 50;

/// The drafts of an [`Explanation`](super::Explanation), which describes the other fields.
#[derive(Default)]
pub(super) struct Drafts<'a> {
    pub(super) all: Vec<Draft<'a>>,
    pub(super) leading: usize,
    pub(super) decisive: usize,
    pub(super) left_out: usize,
}

/// What a reason is about.
#[derive(Default)]
pub(crate) struct Focus {
    /// The indices of the cited operations, the failing one first.
    pub(super) operations: Vec<usize>,
    pub(super) nodes: Vec<String>,
    /// The numbers of the messages that its sentences name.
    pub(super) named: Vec<u64>,
    /// The numbers of the messages of its operations, and of those that carried a missing value.
    pub(super) marked: Vec<u64>,
    /// The node that lacks that value.
    pub(super) missing_at: Option<String>,
}

impl Focus {
    pub(crate) fn new(reason: &Reason) -> Focus {
        Focus {
            operations: reason.operations().to_vec(),
            nodes: reason.nodes().to_vec(),
            named: reason.named_messages(),
            marked: reason.messages().to_vec(),
            missing_at: reason.missing().map(|(value, _)| value.node.clone()),
        }
    }
}

/// The claim of a finding, with all facts that may explain it.
pub(super) struct Draft<'a> {
    pub(super) reason: Reason,
    pub(super) focus: Focus,
    pub(super) candidates: Vec<Fact<'a>>,
    pub(super) errors: Vec<UnseenError<'a>>,
}

impl<'a> Draft<'a> {
    pub(super) fn new(reason: Reason) -> Draft<'a> {
        Draft {
            focus: Focus::new(&reason),
            reason,
            candidates: Vec::new(),
            errors: Vec::new(),
        }
    }

    /// Adds evidence, and widens the focus to what it names.
    pub(super) fn with_evidence(
        mut self,
        facts: impl IntoIterator<Item = Evidence<'a>>,
    ) -> Draft<'a> {
        for fact in facts {
            let focus = &mut self.focus;
            focus.operations.extend(fact.operations());
            focus
                .nodes
                .extend(fact.nodes().into_iter().map(str::to_owned));
            focus
                .named
                .extend(fact.subjects().into_iter().filter_map(Subject::message));
            focus.marked.extend(fact.marked());
            if let Evidence::Path(path) = &fact {
                focus.missing_at = Some(path.value.node.clone());
            }
            self.candidates.push(Fact::Evidence(fact));
        }
        self
    }
}

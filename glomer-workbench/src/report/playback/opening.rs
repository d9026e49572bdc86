//! Finds the moment that decided a run. The page opens there.

use std::collections::BTreeSet;

use crate::engine::journal::EventKind;
use crate::internal::ReasonExt;
use crate::report::ReportInput;
use crate::report::lamport::Diagram;
use crate::report::operations::Pair;
use crate::verdict::Reason;

/// The place at which the page opens. Default: the start of the run.
#[derive(Default)]
pub(in crate::report) struct Opening<'a> {
    /// The decisive event.
    pub(in crate::report) step: Option<usize>,
    /// The operations that contradict one another, if they explain more than a message does. The page
    /// opens at the first one.
    pub(in crate::report) conflict: &'a [usize],
}

impl<'a> Opening<'a> {
    pub(in crate::report) fn of(run: &ReportInput<'a>, diagram: &Diagram) -> Opening<'a> {
        let at = |step: Option<usize>| Opening {
            step,
            conflict: &[],
        };
        if let Some((step, _)) = diagram.failure {
            return at(Some(step));
        }
        let Some(reason) = run.results.why.reasons().first() else {
            // A problem ends the run.
            return at(run.problem.and(diagram.last()));
        };
        let message = decisive_message(run, reason, diagram);
        match reason.operations() {
            _ if reason.missing().is_some() && message.is_some() => at(message),
            [] => at(message.or(diagram.last())),
            conflict => Opening {
                step: None,
                conflict,
            },
        }
    }

    /// Returns the time of this place, if an operation, a failure or a cited message has it.
    pub(super) fn time(&self, diagram: &Diagram, operations: &[Pair<'_>]) -> Option<i64> {
        if let Some(index) = self.conflict.first() {
            let pair = operations.iter().find(|it| it.invocation.index == *index)?;
            return Some(pair.completion.unwrap_or(pair.invocation).time);
        }
        let mut marks = diagram.marks.iter().chain(&diagram.failure);
        let (_, time) = marks.find(|(step, _)| Some(*step) == self.step)?;
        Some(*time)
    }
}

/// Returns the sending of the last dropped message that a reason cites or, without one, of its last
/// message.
fn decisive_message(run: &ReportInput<'_>, reason: &Reason, diagram: &Diagram) -> Option<usize> {
    let messages: BTreeSet<u64> = reason.messages().iter().copied().collect();
    let last = *messages.last()?;
    let dropped = (run.journal.all())
        .filter(|event| matches!(event.kind, EventKind::Drop(_)) && messages.contains(&event.id));
    let decisive = dropped.last().map_or(last, |event| event.id);
    diagram.marked.get(&decisive).copied()
}

//! Compares the failures of two runs, to find out whether they fail in the same way.

use super::results::{Expectations, Results, failures};
use crate::drivers::run::Run;
use crate::history::{History, Op};
use crate::internal::period::{FaultPeriod, periods};
use crate::verdict::{Reason, Validity};

/// A kind of failure, which can be compared with the failures of another run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailureKind {
    /// Words that are the same for all failures of this kind.
    words: String,
    /// Whether all nodes were dead at the same time during the failure. They then lose all data in
    /// memory, even if they are correct.
    all_dead: bool,
}

impl FailureKind {
    /// Creates a failure that faults do not excuse.
    pub(crate) fn new(words: impl Into<String>) -> FailureKind {
        FailureKind {
            words: words.into(),
            all_dead: false,
        }
    }

    /// Returns the failures of a run, the most important first: what ended the run early, and the
    /// reasons of the verdicts with this validity. `parts` selects the checkers.
    pub(crate) fn all(
        run: &Run,
        results: &Results,
        expected: &Expectations,
        validity: Validity,
        parts: impl Fn(&str) -> bool,
    ) -> Vec<FailureKind> {
        let faults = periods(&run.history, &expected.faults);
        let verdicts = results.checked.by_importance().into_iter();
        let failures = failures(verdicts.filter(|(part, _)| parts(part)), validity);
        let kinds = failures.into_iter().map(|(words, reason)| FailureKind {
            words,
            all_dead: all_dead(
                &faults,
                &expected.setting.nodes,
                reason.map_or((i64::MIN, i64::MAX), |reason| span(&run.history, reason)),
            ),
        });
        let problem = run
            .problem
            .iter()
            .map(|problem| FailureKind::new(problem.failure_kind()));
        kinds.chain(problem).collect()
    }

    /// Returns the words that are the same for all failures of this kind.
    pub fn words(&self) -> &str {
        &self.words
    }

    /// Returns whether another run with these failures fails in the same way.
    pub(crate) fn is_among(&self, others: &[FailureKind]) -> bool {
        let mut others = others.iter();
        others.any(|other| other.words == self.words && other.all_dead <= self.all_dead)
    }
}

/// Returns the time from the first to the last operation of a reason, in ns.
fn span(history: &History, reason: &Reason) -> (i64, i64) {
    let ops = &history.0;
    let mut span = (i64::MAX, i64::MIN);
    for index in reason.operations() {
        let Ok(place) = ops.binary_search_by_key(index, |op| op.index) else {
            continue;
        };
        let begun = &ops[place];
        let ended = ops[place + 1..]
            .iter()
            .find(|op| op.process == begun.process);
        let time = |op: &Op| op.time;
        span.0 = span.0.min(begun.time);
        span.1 = span.1.max(ended.map_or(i64::MAX, time));
    }
    span
}

/// Returns whether all nodes were dead at some moment of this time.
fn all_dead(faults: &[FaultPeriod<'_>], nodes: &[String], (from, until): (i64, i64)) -> bool {
    let moments = faults.iter().map(|fault| fault.start);
    let mut moments = moments.filter(|time| (from..=until).contains(time));
    moments.any(|time| {
        nodes.iter().all(|node| {
            let mut faults = faults.iter();
            faults.any(|fault| fault.covers(time) && fault.killed(node))
        })
    })
}

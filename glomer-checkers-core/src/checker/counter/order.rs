//! Checks that the reads of a counter agree with each other: one order of the additions explains them all.

use super::CounterOp;
use crate::checker::{Effect, Model, linearizable};
use crate::history::typed::{Operation, TypedHistory};
use crate::verdict::{Validity, Verdict};

/// Adds the check of the order to the valid verdict on the single reads.
pub(super) fn with_order<Op, Output>(
    verdict: Verdict,
    history: &TypedHistory<Op, Output>,
    what: impl Fn(&Operation<Op, Output>) -> Option<CounterOp>,
) -> Verdict {
    let operations = history
        .iter()
        .filter_map(|operation| Some(operation.with(what(operation)?, |_| ())));
    let history = history.same_cast(operations.collect());
    let only_grows = !history
        .iter()
        .any(|operation| matches!(operation.op, CounterOp::Add(..0)));

    let ordered = linearizable(&history, &Counter { only_grows });
    match ordered.reasons().first().cloned() {
        None => verdict,
        Some(reason) if ordered.validity() == Validity::False => verdict.refuted(reason),
        Some(reason) => verdict.undecided().because(reason),
    }
}

struct Counter {
    only_grows: bool,
}

impl Model for Counter {
    type Op = CounterOp;
    type Output = ();
    type State = i128;
    type Key = ();

    fn key(&self, _: &CounterOp) {}

    fn initial(&self, (): &()) -> i128 {
        0
    }

    fn step(&self, sum: &i128, op: &CounterOp, _: Option<&()>) -> Option<i128> {
        match *op {
            CounterOp::Add(delta) => Some(sum + i128::from(delta)),
            CounterOp::Read(read) => (read == *sum).then_some(read),
        }
    }

    fn effect(&self, op: &CounterOp, _: Option<&()>) -> Effect {
        match op {
            CounterOp::Add(_) => Effect::Any,
            CounterOp::Read(_) => Effect::Reads,
        }
    }

    fn leads_to(&self, sum: &i128, op: &CounterOp, _: Option<&()>) -> bool {
        !(self.only_grows && matches!(op, CounterOp::Read(read) if read < sum))
    }

    fn words(&self, op: &CounterOp, _: Option<&()>) -> String {
        match op {
            CounterOp::Add(delta) => format!("add {delta}"),
            CounterOp::Read(sum) => format!("read {sum}"),
        }
    }
}

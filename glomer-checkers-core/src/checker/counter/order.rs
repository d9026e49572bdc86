//! Checks that the reads of a counter agree with each other: one order of the additions explains them all.

use super::CounterOp;
use super::sums::Read;
use crate::checker::{Effect, Model, linearizable};
use crate::history::typed::{Operation, TypedHistory};
use crate::verdict::name::Name;
use crate::verdict::{Reason, Validity, Verdict};

const ADVICE: &str = "No single read is known to be impossible. Use fewer clients or timeouts, or add only 1. If the counter may lag, mark its last reads with `:final? true`.";
const STRICTER: &str = "Glomer is stricter than Jepsen here: each read is within its bounds, but the counter is not linearizable. If it may lag, mark its last reads with `:final? true`.";

/// Adds the check of the order to the valid verdict on the single reads.
pub(super) fn with_order<Op, Output>(
    verdict: Verdict,
    history: &TypedHistory<Op, Output>,
    reads: &[Read],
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
    let Some(reason) = ordered.reasons().first().cloned() else {
        return verdict;
    };
    let reason = if ordered.validity() == Validity::False {
        reason
    } else if only_grows && let Some(decrease) = decrease(reads) {
        decrease
    } else {
        return verdict.undecided().because(reason.because(ADVICE, []));
    };
    verdict.refuted(if history.is_foreign() {
        reason.because(STRICTER, [])
    } else {
        reason
    })
}

/// Finds a read that returned less than one before it, which needs no search. The reads are sorted by their ends.
fn decrease(reads: &[Read]) -> Option<Reason> {
    let mut greatest: Vec<&Read> = Vec::new();
    for read in reads {
        let earlier = &greatest[..greatest.partition_point(|other| other.end < read.start)];
        if let Some(earlier) = earlier.last().filter(|earlier| earlier.sum > read.sum) {
            let reason = Name::StaleRead.reason(format!(
                "the counter went back from {} to {}",
                earlier.sum, read.sum
            ));
            let text =
                "The second read began after the first had ended, and no addition is negative.";
            return Some(reason.because(text, [earlier.start.index, read.start.index]));
        }
        if greatest.last().is_none_or(|last| last.sum < read.sum) {
            greatest.push(read);
        }
    }
    None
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

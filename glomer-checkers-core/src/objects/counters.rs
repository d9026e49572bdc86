//! Counters.

use super::add_or_read::AddOrRead;
use super::nil_reads::with_nil_warning;
use super::question::ask;
use crate::checker::{self, CounterOp};
use crate::edn::Edn;
use crate::history::typed::{Moment, Operation, Outcome, TypedHistory};
use crate::verdict::name::Name;
use crate::verdict::{Lack, Validity, Verdict};

/// Checks that a counter holds the sum of all additions.
///
/// If any reads are marked as final, these must be exact, while earlier reads may lag behind. This is
/// the rule for runs of the workbench and for Maelstrom. In a history of
/// another tool without final reads, checks that the counter is linearizable.
pub fn counter(history: &TypedHistory<AddOrRead, Edn>) -> Verdict {
    with_nil_warning(check(history), history, |op| *op == AddOrRead::Read, "0")
}

fn check(history: &TypedHistory<AddOrRead, Edn>) -> Verdict {
    let has_final_reads =
        !history.is_foreign() || history.iter().any(|operation| operation.is_final);
    let what = |operation: &Operation<AddOrRead, Edn>| what(history, operation, has_final_reads);
    if let Some(wrong) = history.iter().find_map(|operation| what(operation).err()) {
        return Verdict::unknown(wrong);
    }
    let reads = history
        .iter()
        .any(|operation| operation.op == AddOrRead::Read && operation.output().is_some());
    if has_final_reads || !reads {
        let verdict = checker::counter(history, |operation| what(operation).ok()?);
        if verdict.validity() == Validity::False
            && history.is_foreign()
            && let Some(question) = early_final_read(history)
        {
            return ask(&question);
        }
        let any_read = |operation: &_| self::what(history, operation, false).ok()?;
        let verdict = checker::counter::with_lagging_reads(verdict, history, any_read);
        if verdict.validity() == Validity::True && adds_nothing(history) {
            let reason =
                Name::Inconclusive.reason("nothing was added, so the history is inconclusive");
            return verdict.lacking(Lack::Results).because(reason);
        }
        return verdict;
    }
    checker::counter_at_any_time(history, |operation| what(operation).ok()?)
}

/// Describes a read that is marked as final, although it began before the end of an acknowledged addition.
fn early_final_read(history: &TypedHistory<AddOrRead, Edn>) -> Option<String> {
    let succeeded = || {
        history
            .iter()
            .filter(|operation| operation.output().is_some())
    };
    let read = succeeded().find(|read| read.op == AddOrRead::Read && read.is_final)?;
    let addition = succeeded().find(|add| add.op != AddOrRead::Read && !add.precedes(read))?;
    Some(format!(
        "a final read (operation {}) began before an addition (operation {}) had ended. Mark only \
         the reads after all additions as final",
        read.invoked.index, addition.invoked.index
    ))
}

/// Returns whether the history has no addition, or only additions of 0 apart from those that failed.
fn adds_nothing(history: &TypedHistory<AddOrRead, Edn>) -> bool {
    let adds = || {
        history
            .iter()
            .filter(|operation| operation.op != AddOrRead::Read)
    };
    let mut possible = adds()
        .filter(|operation| !matches!(operation.outcome, Outcome::Fail))
        .peekable();
    adds().next().is_none()
        || possible.peek().is_some()
            && possible.all(|operation| operation.op == AddOrRead::Add(Edn::Int(0)))
}

/// Returns the meaning of an operation for the counter. If some reads are final, ignores the
/// others.
fn what(
    history: &TypedHistory<AddOrRead, Edn>,
    operation: &Operation<AddOrRead, Edn>,
    has_final_reads: bool,
) -> Result<Option<CounterOp>, String> {
    let wrong = |value: &Edn, at: Moment| {
        let index = at.index;
        format!("{value} is not an integer to count with, in operation {index}")
    };
    Ok(match (&operation.op, &operation.outcome) {
        (AddOrRead::Add(delta), Outcome::Fail) => delta.as_int().map(CounterOp::Add),
        (AddOrRead::Add(delta), _) => {
            let number = delta.as_int().map(CounterOp::Add);
            Some(number.ok_or_else(|| wrong(delta, operation.invoked))?)
        }
        (AddOrRead::Read, Outcome::Ok(sum)) if operation.is_final || !has_final_reads => {
            let number = match sum {
                Edn::Int(sum) => Some((*sum).into()),
                // The sum of a node may exceed 64 bits.
                Edn::BigInt(digits) => digits.parse().ok(),
                // A store has no value for a counter without additions.
                Edn::Nil if history.is_foreign() => Some(0),
                _ => None,
            };
            let number = number.map(CounterOp::Read);
            Some(
                number
                    .ok_or_else(|| wrong(sum, operation.completed.unwrap_or(operation.invoked)))?,
            )
        }
        (AddOrRead::Read, _) => None,
    })
}

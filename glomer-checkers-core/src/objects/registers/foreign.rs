//! Checks the registers in a history of another tool, whose store may differ from Maelstrom's.

use rustc_hash::{FxHashMap, FxHashSet};

use super::check::registers_from;
use super::model::{Registers, unknown};
use super::operation::{Function, KeyedOp as Op, KeyedOutput};
use super::parts::holds_in_parts;
use super::texts::{computes, with_texts_as_written};
use super::versions::with_versions;
use crate::checker::{self, ConsistencyModel, sequentially_consistent};
use crate::edn::Edn;
use crate::history::History;
use crate::history::typed::{Operation, Outcome, TypedHistory};
use crate::objects::nil_reads::with_meaning;
use crate::objects::{Expected, NilRead};
use crate::verdict::{Validity, Verdict};

/// Checks that the registers satisfy the expected models.
///
/// Linearizable registers satisfy every model, and sequentially consistent ones every model without
/// real time. Beyond that, the verdict for another model is unknown.
pub(in crate::objects) fn foreign_registers(
    history: &TypedHistory<Op, KeyedOutput>,
    record: &History,
    expected: &Expected,
) -> Verdict {
    let reads_nil = |operation: &Operation<Op, KeyedOutput>| {
        matches!(operation.op.f, Function::Read | Function::Get)
            && operation
                .output()
                .is_some_and(|output| output.value.is_nil())
    };
    // Knossos knows neither keys, nor `get`, nor deletions.
    let is_ambiguous = history
        .iter()
        .all(|operation| operation.op.f != Function::Write(Edn::Nil))
        && history.iter().any(|operation| {
            operation.op.f == Function::Read && operation.op.key.is_nil() && reads_nil(operation)
        });
    with_meaning(expected.nil_reads, is_ambiguous, |nil_read| {
        if nil_read == NilRead::Empty {
            return with_models(history, record, expected);
        }
        let others = history.iter().filter(|operation| !reads_nil(operation));
        with_models(
            &history.same_cast(others.cloned().collect()),
            record,
            expected,
        )
    })
}

fn with_models(
    history: &TypedHistory<Op, KeyedOutput>,
    record: &History,
    expected: &Expected,
) -> Verdict {
    let initial = if expected.unknown_initial_values {
        unknown()
    } else {
        expected.initial_value.clone()
    };
    let versioned = with_versions(history, record, &initial);
    let mut linearizable = linearizable_registers(history, &initial);
    if linearizable.validity() == Validity::False && !record.is_literal() && holds_in_parts(history)
    {
        return Verdict::unknown(
            "the values are maps with different fields. The history is not linearizable if a write \
             replaces the whole map, but it may be if a write changes only its fields. Convert the \
             history for `glomer check --strict`: a whole map is the value of a `write`, and fields \
             are the keys of a `txn` for `--workload multi-register`",
        );
    }
    if let Some((history, model)) = &versioned
        && linearizable.validity() == Validity::True
    {
        // The verdict on the values has the figures of Knossos.
        let verdict = checker::linearizable(history, model);
        if verdict.validity() != Validity::True {
            linearizable = verdict;
        }
    }
    let models = &expected.consistency_models;
    if linearizable.validity() == Validity::True || expected.needs_linearizability() {
        return linearizable;
    }
    let converted = with_texts_as_written(history, &initial);
    let history = converted.as_ref().map_or(history, |(history, _)| history);
    let verdict = match &versioned {
        Some((history, model)) => sequentially_consistent(history, model),
        None => sequentially_consistent(history, &Registers::sequential(history, &initial)),
    };
    let undecided: Option<&ConsistencyModel> = match verdict.validity() {
        Validity::True => models
            .iter()
            .find(|model| model.without_real_time().is_some()),
        _ if models.iter().any(|model| model.name() == "sequential") => None,
        _ => models.first(),
    };
    match undecided {
        None => converted
            .into_iter()
            .fold(verdict, |verdict, (_, warning)| verdict.warn(warning)),
        Some(model) => Verdict::unknown(format!(
            "the registers are not linearizable, and `{model}` cannot be checked for registers: use \
             `--consistency-models linearizable` or `--consistency-models sequential`"
        )),
    }
}

/// Counts the keys of which a read returned a value that no operation wrote to that key or computed.
pub(in crate::objects) fn keys_with_unwritten_reads(
    history: &TypedHistory<Op, KeyedOutput>,
) -> usize {
    if computes(history) {
        return 0;
    }
    let converted = with_texts_as_written(history, &Edn::Nil);
    let history = converted.as_ref().map_or(history, |(history, _)| history);
    let reads = unwritten(history).filter(|(_, value)| value.name() != Some(""));
    reads.map(|(key, _)| key).collect::<FxHashSet<&Edn>>().len()
}

/// Checks that each key is linearizable. `initial` is the first value of each register.
///
/// If the history is invalid, this function looks for two causes that are not bugs in the system:
/// reads may return numbers as texts, and registers may begin with another value. Then the reason names
/// the option for that value. The verdict is unknown if registers often begin so, such as with 0, and no
/// operation writes that value.
fn linearizable_registers(history: &TypedHistory<Op, KeyedOutput>, initial: &Edn) -> Verdict {
    let as_written = || {
        let (converted, warning) = with_texts_as_written(history, initial)?;
        Some(linearizable_registers(&converted, initial).warn(warning))
    };
    // With sums, the model itself takes "6" for 6, and only the warning would be missing.
    if computes(history)
        && let Some(verdict) = as_written()
    {
        return verdict;
    }
    let verdict = registers_from(history, initial, None);
    if verdict.validity() != Validity::False {
        return verdict;
    }
    if let Some(verdict) = as_written() {
        return verdict;
    }
    // A single read shows only that the value was there before all writes.
    let explains = |value: &Edn| registers_from(history, value, None).validity() == Validity::True;
    let never_written = unwritten(history).next().map(|(_, value)| value);
    match never_written
        .or_else(|| seen_before_written(history))
        .filter(|value| *initial != unknown() && explains(value))
    {
        Some(value) => {
            let verdict = registers_from(history, initial, Some(value));
            if never_written.is_some_and(is_blank) {
                verdict.undecided()
            } else {
                verdict
            }
        }
        None => verdict,
    }
}

/// Returns the first value that a read or a `cas` found before any operation began to write it.
fn seen_before_written(history: &TypedHistory<Op, KeyedOutput>) -> Option<&Edn> {
    let mut first_writes = FxHashMap::default();
    for operation in history {
        let value = match &operation.op.f {
            // A failed write counts, because the reason already names it as the likely cause.
            Function::Write(value) => value,
            Function::Cas(from, to) if from != to && operation.outcome != Outcome::Fail => to,
            _ => continue,
        };
        first_writes
            .entry((&operation.op.key, value))
            .or_insert(operation.invoked);
    }
    history.iter().find_map(|operation| {
        let output = operation.output()?;
        let end = operation.completed?;
        let seen = match &operation.op.f {
            Function::Read | Function::Get => &output.value,
            Function::Cas(from, _) => from,
            _ => return None,
        };
        let written = first_writes.get(&(&operation.op.key, seen));
        (!seen.is_nil() && written.is_none_or(|start| end < *start)).then_some(seen)
    })
}

/// Returns whether a value is one that registers often begin with.
fn is_blank(value: &Edn) -> bool {
    match value {
        Edn::Int(0) | Edn::Bool(false) => true,
        Edn::Float(number) => *number == 0.0,
        Edn::String(text) => ["", "0"].contains(&text.as_str()),
        value => value.as_seq().is_some_and(<[Edn]>::is_empty),
    }
}

/// Returns the key and the value of each read whose value no operation wrote.
fn unwritten(history: &TypedHistory<Op, KeyedOutput>) -> impl Iterator<Item = (&Edn, &Edn)> {
    let mut written = FxHashSet::default();
    for operation in history {
        if let Function::Write(value) | Function::Cas(_, value) = &operation.op.f {
            written.insert((&operation.op.key, value));
        }
    }
    history.iter().filter_map(move |operation| {
        let read = &operation.output()?.value;
        let is_read = matches!(operation.op.f, Function::Read | Function::Get);
        let is_unwritten =
            is_read && !read.is_nil() && !written.contains(&(&operation.op.key, read));
        is_unwritten.then_some((&operation.op.key, read))
    })
}

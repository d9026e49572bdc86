//! Finds reads that return numbers as texts, as many stores do, or texts as numbers.

use rustc_hash::{FxHashMap, FxHashSet};

use super::operation::{Function, KeyedOp, KeyedOutput};
use crate::edn::Edn;
use crate::history::typed::{Outcome, TypedHistory};

/// Returns the history with each read value in the form in which clients wrote it, and a warning.
/// Returns `None` if all values have that form already.
pub(super) fn with_texts_as_written(
    history: &TypedHistory<KeyedOp, KeyedOutput>,
    initial: &Edn,
) -> Option<(TypedHistory<KeyedOp, KeyedOutput>, String)> {
    let mut written: FxHashSet<&Edn> = FxHashSet::from_iter([initial]);
    for operation in history {
        match &operation.op.f {
            Function::Write(value) => drop(written.insert(value)),
            Function::Cas(from, to) => written.extend([from, to]),
            // The value of a register is not among the written ones.
            Function::Append(_) | Function::Add(_) => return None,
            Function::Read | Function::Get => {}
        }
    }
    let by_text: FxHashMap<String, &Edn> =
        written.iter().map(|value| (text(value), *value)).collect();
    let mut first = None;
    let operations = history.iter().map(|operation| {
        let mut operation = operation.clone();
        if let Outcome::Ok(output) = &mut operation.outcome
            && matches!(operation.op.f, Function::Read | Function::Get)
            && !output.value.is_nil()
            && !written.contains(&output.value)
            && let Some(same) = by_text
                .get(&text(&output.value))
                .or_else(|| by_text.get(&whole(&output.value)?))
        {
            first.get_or_insert_with(|| (output.value.clone(), (*same).clone()));
            output.value = (*same).clone();
        }
        operation
    });
    let converted = history.same_cast(operations.collect());
    let (read, wrote) = first?;
    let warning = format!("reads returned {read} for {wrote}, so these count as the same value");
    Some((converted, warning))
}

/// Returns the digits of a float such as `1.0`, as spreadsheets write an integer.
fn whole(value: &Edn) -> Option<String> {
    match value {
        // A greater float may be a rounded integer.
        Edn::Float(number) if number.fract() == 0.0 && number.abs() < 1e15 => {
            Some(format!("{number:.0}"))
        }
        _ => None,
    }
}

/// Returns a value without the difference between numbers and texts.
fn text(value: &Edn) -> String {
    value
        .name()
        .map_or_else(|| value.to_string(), str::to_owned)
}

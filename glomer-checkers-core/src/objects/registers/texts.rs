//! Finds reads that return numbers as strings, as many stores do, or strings as numbers.

use rustc_hash::{FxHashMap, FxHashSet};

use super::operation::{Function, KeyedOp, KeyedOutput};
use crate::edn::Edn;
use crate::history::typed::{Operation, Outcome, TypedHistory};

/// Returns whether registers may have values that no client wrote: sums, and joined strings.
pub(super) fn computes(history: &TypedHistory<KeyedOp, KeyedOutput>) -> bool {
    let mut functions = history.iter().map(|operation| &operation.op.f);
    functions.any(|f| matches!(f, Function::Append(_) | Function::Add(_)))
}

/// Returns the history with each read value in the form in which clients wrote it, and a warning. A sum
/// has the form of a number. Returns `None` if all values have that form already.
pub(super) fn with_texts_as_written(
    history: &TypedHistory<KeyedOp, KeyedOutput>,
    initial: &Edn,
) -> Option<(TypedHistory<KeyedOp, KeyedOutput>, String)> {
    let mut written: FxHashSet<&Edn> = FxHashSet::from_iter([initial]);
    let mut has_sums = false;
    for operation in history {
        match &operation.op.f {
            Function::Write(value) => drop(written.insert(value)),
            Function::Cas(from, to) => written.extend([from, to]),
            Function::Add(_) => has_sums = true,
            Function::Read | Function::Get | Function::Append(_) => {}
        }
    }
    // JSON has one type of numbers, so 1.0 is 1 even in a literal history.
    let may_convert = |value: &Edn| !history.is_literal || value.name().is_none();
    let convertible = written.iter().filter(|value| may_convert(value));
    let by_text: FxHashMap<String, &Edn> = convertible.map(|value| (text(value), *value)).collect();
    let as_written = |read: &Edn| {
        let number = integer(read).map(Edn::Int);
        let same = by_text.get(&text(number.as_ref().unwrap_or(read)));
        same.map(|same| (*same).clone())
            .or(number.filter(|number| has_sums && number != read))
    };
    let conversion = |operation: &Operation<KeyedOp, KeyedOutput>| {
        let read = &operation.output()?.value;
        let is_unwritten = matches!(operation.op.f, Function::Read | Function::Get)
            && !read.is_nil()
            && may_convert(read)
            && !written.contains(read);
        if is_unwritten {
            Some((read.clone(), as_written(read)?))
        } else {
            None
        }
    };
    let (read, wrote) = history.iter().find_map(conversion)?;

    let operations = history.iter().map(|operation| {
        let mut converted = operation.clone();
        if let Outcome::Ok(output) = &mut converted.outcome
            && let Some((_, same)) = conversion(operation)
        {
            output.value = same;
        }
        converted
    });
    let converted = history.same_cast(operations.collect());
    let warning = format!("reads returned {read} for {wrote}, so these count as the same value");
    Some((converted, warning))
}

/// Returns a value as an integer. Accepts strings such as `"1"`, and a spreadsheet's floats such as `1.0`.
pub fn integer(value: &Edn) -> Option<i64> {
    match value {
        Edn::String(text) => text.parse().ok().filter(|n: &i64| n.to_string() == *text),
        // A greater float may be a rounded integer.
        Edn::Float(number) if number.fract() == 0.0 && number.abs() < 1e15 => Some(*number as i64),
        value => value.as_int(),
    }
}

/// Returns a value without the difference between numbers and strings.
pub(super) fn text(value: &Edn) -> String {
    value
        .name()
        .map_or_else(|| value.to_string(), str::to_owned)
}

//! Reads lists of arguments: `["cart"]` for a get, `["cart", 1]` for a put, `["cart", 1, 2]` for a cas.

use glomer_checkers_core::edn::Edn;

use super::mapping::Mapping;
use super::names::Field;
use super::words::{is_delete, is_increment, is_reader, needs_argument};
use crate::history::entry::{KEY, Op};
use crate::history::order::Whole;

/// Splits each list into the key and the value, if the lengths of all lists fit their functions.
/// Returns a line for the description of the mapping.
pub(super) fn split_arguments(
    operations: &mut [Whole],
    mapping: &Mapping<'_>,
    has_result: impl Fn(&Op) -> bool,
) -> Option<String> {
    let column = mapping.column(Field::Value)?;
    // Without a field for results, the list of a read is its result.
    if column.lists == 0 || !mapping.has(Field::Result) {
        return None;
    }
    let starts = || operations.iter().map(|operation| &operation.invocation);
    let keys = arguments(starts().find(|start| is_reader(&start.f))?)?.len();
    let fits = |start: &Op| {
        let values = arguments(start).and_then(|all| all.len().checked_sub(keys));
        match (start.f.as_str(), values) {
            ("cas", values) => values == Some(2),
            (f, Some(0)) => is_reader(f) || is_delete(f) || is_increment(f),
            (f, Some(1)) => needs_argument(f) || is_increment(f),
            _ => false,
        }
    };
    let is_possible = match keys {
        // A register may hold lists.
        0 => mapping.all(Field::Result).any(|column| column.lists == 0),
        1 => mapping.is_within(Field::Key, Field::Value) || mapping.lacks(Field::Key),
        _ => false,
    };
    if !is_possible || !starts().all(fits) {
        return None;
    }
    for operation in operations {
        let start = &mut operation.invocation;
        let end = &mut operation.completion;
        let all = arguments(start)?.to_vec();
        let value = match &all[keys..] {
            [] => Edn::Nil,
            [value] => value.clone(),
            pair => Edn::Vector(pair.to_vec()),
        };
        if let Some(end) = end.as_mut().filter(|end| !has_result(end)) {
            end.value = value.clone();
        }
        start.value = value;
        for op in end.iter_mut().chain([start]) {
            let key = all[..keys].iter().map(|key| (KEY.to_owned(), key.clone()));
            op.extra.extend(key);
        }
    }
    let content = ["the values", "the key, then the values"][keys];
    Some(format!("each list in {} has {content}", column.name))
}

/// Returns the arguments of an operation. A string needs no list around it.
fn arguments(start: &Op) -> Option<&[Edn]> {
    match &start.value {
        Edn::String(text) if !text.is_empty() => Some(std::slice::from_ref(&start.value)),
        value => value.as_seq(),
    }
}

//! Makes sure that reads and writes of one object have the same key.

use rustc_hash::{FxHashMap, FxHashSet};

use super::mapping::Mapping;
use super::names::Field;
use super::words::{is_reader, is_write};
use crate::edn::Edn;
use crate::history::HistoryError;
use crate::history::entry::{KEY, Op};
use crate::history::order::Whole;
use crate::history::origins::Origins;

/// Returns an error if all writes have a key and no read has one, or the reverse. No read would then
/// say anything about a write.
pub(super) fn require_keys(
    operations: &[Whole],
    mapping: &Mapping<'_>,
    origins: &Origins,
) -> Result<(), HistoryError> {
    let starts = |is_meant: fn(&str) -> bool| {
        let starts = operations.iter().map(|operation| &operation.invocation);
        starts.filter(move |start| is_meant(&start.f))
    };
    let has_key = |start: &Op| start.key().is_some();
    let roles: [[fn(&str) -> bool; 2]; 2] = [[is_reader, is_write], [is_write, is_reader]];
    for [one, other] in roles {
        if let (Some(lacking), Some(having)) = (starts(one).next(), starts(other).next())
            && let Some(column) = mapping.column(Field::Key)
            && !starts(one).any(has_key)
            && starts(other).all(has_key)
        {
            let (name, f, other) = (&column.name, &lacking.f, &having.f);
            return Err(mapping.asking(&origins.place(lacking.index).error(format!(
                "each `{other}` has the key `{name}`, but no `{f}` has it, so they never meet. Log the \
                 key of each `{f}`, or add `--field key=` if the log has a single register"
            ))));
        }
    }
    Ok(())
}

/// Joins keys such as 7 and `"7"` if no function has both forms, because the log then only spells
/// them in two ways. Returns a warning if the log has such keys.
pub(super) fn join_spellings(operations: &mut [Whole]) -> Option<String> {
    let keys = || {
        let starts = operations.iter().map(|operation| &operation.invocation);
        starts.filter_map(|start| Some((start.f.as_str(), start.key()?)))
    };
    let numbers: FxHashSet<i64> = keys().filter_map(|(_, key)| key.as_int()).collect();
    let twin = |key: &Edn| match key {
        Edn::String(text) => {
            let number: i64 = text.parse().ok()?;
            (numbers.contains(&number) && number.to_string() == *text).then_some(number)
        }
        _ => None,
    };
    let first: i64 = keys().find_map(|(_, key)| twin(key))?;
    let mut has_numbers: FxHashMap<&str, bool> = FxHashMap::default();
    let is_mixed: bool = keys().any(|(f, key)| {
        let is_number: bool = key.as_int().is_some();
        *has_numbers.entry(f).or_insert(is_number) != is_number
    });
    if is_mixed {
        return Some(format!(
            "the keys {first} and \"{first}\" count as different keys, because one function has both forms"
        ));
    }
    for operation in operations {
        let ops = operation
            .completion
            .iter_mut()
            .chain([&mut operation.invocation]);
        for (name, key) in ops.flat_map(|op| &mut op.extra) {
            if let Some(number) = twin(key).filter(|_| name == KEY) {
                *key = Edn::Int(number);
            }
        }
    }
    Some(format!(
        "the keys {first} and \"{first}\" count as the same key"
    ))
}

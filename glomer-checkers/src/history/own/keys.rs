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
use crate::internal::Excerpt;

/// Returns whether a function has a role, such as reading.
type Role = fn(&str) -> bool;

/// Returns an error if all writes have a key and no read has one, or the reverse. No read would then
/// say anything about a write.
pub(super) fn require_keys(
    operations: &[Whole],
    mapping: &Mapping<'_>,
    origins: &Origins,
) -> Result<(), HistoryError> {
    let starts = |is_meant: Role| {
        let starts = operations.iter().map(|operation| &operation.invocation);
        starts.filter(move |start| is_meant(&start.f))
    };
    let has_key = |start: &Op| start.key().is_some();
    let roles: [[Role; 2]; 2] = [[is_reader, is_write], [is_write, is_reader]];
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

/// Joins keys such as 7, 7.0 and `"7"` if each function keeps to one form, because the log then only
/// spells them in several ways. Returns a warning if the log has such keys.
pub(super) fn join_spellings(operations: &mut [Whole]) -> Option<String> {
    let keys = || {
        let starts = operations.iter().map(|operation| &operation.invocation);
        starts.filter_map(|start| Some((start.f.as_str(), start.key()?)))
    };
    let spellings: FxHashSet<&Edn> = keys().map(|(_, key)| key).collect();
    let twins = spellings
        .iter()
        .map(|key| ((*key).clone(), with_numbers(key)));
    let twins: FxHashMap<Edn, Edn> = twins
        .filter(|(key, plain)| key != plain && spellings.contains(plain))
        .collect();
    let (key, plain) = keys().find_map(|(_, key)| twins.get_key_value(key))?;
    let plains: FxHashSet<&Edn> = twins.values().collect();
    let with_twins = keys().filter(|(_, key)| twins.contains_key(key));
    let with_twins: FxHashSet<&str> = with_twins.map(|(f, _)| f).collect();
    let both: String = format!("the keys {} and {}", Excerpt(plain), Excerpt(key));
    if let Some((f, _)) = keys().find(|(f, key)| with_twins.contains(f) && plains.contains(key)) {
        return Some(format!(
            "{both} count as different keys, because `{f}` has both forms"
        ));
    }
    for operation in operations {
        let ends = operation.completion.iter_mut();
        for (name, key) in ends
            .chain([&mut operation.invocation])
            .flat_map(|op| &mut op.extra)
        {
            if let Some(plain) = twins.get(key).filter(|_| name == KEY) {
                key.clone_from(plain);
            }
        }
    }
    Some(format!("{both} count as the same key"))
}

/// Returns a key in which each part that spells an integer is that integer.
fn with_numbers(key: &Edn) -> Edn {
    let digits: String = match key {
        Edn::Vector(parts) => return Edn::vector(parts.iter().map(with_numbers)),
        Edn::String(text) => text.strip_suffix(".0").unwrap_or(text).to_owned(),
        Edn::Float(number) => number.to_string(),
        _ => return key.clone(),
    };
    let number: Option<i64> = digits.parse().ok();
    let number = number.filter(|number| number.to_string() == digits);
    number.map_or_else(|| key.clone(), Edn::Int)
}

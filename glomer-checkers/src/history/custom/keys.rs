//! Makes sure that reads and writes of one object have the same key.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Excerpt;
use glomer_checkers_core::internal::objects::integer;
use rustc_hash::FxHashMap;

use super::guess::{Effect, Guess, Reading};
use super::mapping::Mapping;
use super::names::Field;
use super::words::{is_reader, is_write};
use crate::history::entry::{KEY, Op};
use crate::history::order::Whole;
use crate::history::origins::Origins;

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
            let name = &column.name;
            let f = &lacking.f;
            let other = &having.f;
            return Err(origins.location(lacking.index).error(format!(
                "each `{other}` has the key `{name}`, but no `{f}` has it, so they never meet. Log the \
                 key of each `{f}`, or add `--field key=` if the log has a single register"
            )));
        }
    }
    Ok(())
}

/// Returns a guess if the log has keys such as 7, 7.0 and `"7"`, which a store may keep apart or not.
pub(super) fn spellings(operations: &[Whole]) -> Option<Guess> {
    let mut reading = Reading::new(Effect::Changes, "");
    let mut firsts = FxHashMap::default();
    let mut example = None;
    for key in operations
        .iter()
        .filter_map(|operation| operation.invocation.key())
    {
        let first: &Edn = firsts.entry(with_numbers(key)).or_insert(key);
        if first != key {
            example.get_or_insert([first, key]);
            reading.assumed.keys.insert(key.clone(), first.clone());
        }
    }
    let [one, other] = example?.map(Excerpt);
    let description = format!("the keys {one} and {other} count as different keys");
    Some(Guess::new(description, vec![reading]).with_warning())
}

/// Returns a guess if only some writes have a key, because Go omits the key 0.
pub(super) fn omitted_zero(operations: &[Whole]) -> Option<Guess> {
    let starts = || operations.iter().map(|operation| &operation.invocation);
    let keyed = starts().find(|start| start.key().is_some())?;
    starts().find(|start| start.key().is_none() && start.f == keyed.f)?;
    let mut reading = Reading::new(Effect::Explains, "");
    reading.assumed.keys.insert(Edn::Nil, Edn::Int(0));
    let description = "a missing key does not count as the key 0".to_owned();
    Some(Guess::new(description, vec![reading]))
}

/// Returns a key in which each part that spells an integer is that integer.
fn with_numbers(key: &Edn) -> Edn {
    let number = match key {
        Edn::Vector(parts) => return Edn::vector(parts.iter().map(with_numbers)),
        // A table keeps `7.0` as a string.
        Edn::String(text) => integer(&text.trim_end_matches(".0").into()),
        key => integer(key),
    };
    number.map_or_else(|| key.clone(), Edn::Int)
}

/// Gives the operations the keys that a trial assumes.
pub(super) fn assume_keys(operations: &mut [Whole], keys: &FxHashMap<Edn, Edn>) {
    for op in operations.iter_mut().flat_map(Whole::entries) {
        if let Some(key) = keys.get(op.key().unwrap_or(&Edn::Nil)) {
            op.extra.insert(0, (KEY.to_owned(), key.clone()));
        }
    }
}

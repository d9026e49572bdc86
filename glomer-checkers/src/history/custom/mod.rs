//! Reads custom logs: those in neither Jepsen's nor etcd's format.
//!
//! [`Strict`] reads the strict form. For any other log, the guesser takes a [`Survey`] of the whole file,
//! infers a [`Mapping`] from keys to fields, and applies it to each entry. Each ambiguity is recorded as
//! a [`Guess`], with its alternatives.
//!
//! The guesser is frozen: it learns no new words, and refers users to the strict form instead.

mod accesses;
mod advice;
mod arguments;
mod conditions;
mod enums;
mod failures;
mod guess;
pub(super) mod jepsen;
mod keys;
mod mapping;
mod names;
mod operations;
mod outcomes;
mod resolution;
mod strict;
mod survey;
mod times;
mod unread;
mod values;
mod words;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;

use self::advice::with_advice;
use self::enums::Enums;
use self::mapping::Mapping;
use self::names::Field;
use self::operations::Operations;
use super::collect::Collected;
use super::entry::{Op, OpType, Process};
use super::origins::Location;
use super::source::Source;

pub(super) use self::guess::{Guess, overturned};
pub(super) use self::names::Named;
pub(super) use self::operations::Log;
pub(super) use self::strict::Strict;
pub(super) use self::survey::Survey;
pub(super) use self::words::{is_blank, some_of};

/// Reads the log that a survey describes.
pub(super) fn read(
    source: &Source<'_>,
    survey: &Survey,
    named: &Named,
) -> Result<(Collected, Log), HistoryError> {
    let enums = Enums::find(survey, named);
    let each = |visit: &mut dyn FnMut(Location, &Edn) -> Result<(), HistoryError>| {
        source.each(&mut |location, entry| visit(location, &enums.flatten(entry)))
    };
    let mut flat = Survey::default();
    if !enums.is_empty() {
        each(&mut |location, entry| flat.add(location, entry))?;
        enums.mark(&mut flat);
    }
    let named = enums.rename(named);
    let survey = if enums.is_empty() { survey } else { &flat };
    let (mapping, complete) = Mapping::find(survey, &named, !source.is_json() && !source.is_edn());
    if mapping.lacks_starts()
        && let Some(refusal) = mapping.unread_times()
    {
        return Err(HistoryError::Json(refusal));
    }
    complete.map_err(|error| with_advice(&error, &mapping))?;
    let mut operations = Operations::new(&mapping);
    let pushed = each(&mut |location, entry| operations.push(location, entry));
    let read = pushed.and_then(|_| operations.finish());
    let (collected, mut log) = read.map_err(|error| with_advice(&error, &mapping))?;
    log.guesses.extend(failures::guesses(&collected, &named));
    Ok((collected, log))
}

/// Returns whether an entry has the end or the duration of a whole operation.
pub(super) fn has_end(entry: &Edn) -> bool {
    let mut keys = entry
        .as_map()
        .unwrap_or_default()
        .iter()
        .filter_map(|(key, _)| key.name());
    keys.any(|key| Field::End.rank(key).is_some() || Field::Duration.rank(key).is_some())
}

/// Returns whether a history has the `type` and `f` of Jepsen, but its values, outcomes or times under
/// other keys.
pub(super) fn only_resembles_jepsens(ops: &[Op], is_edn: bool, named: &Named) -> bool {
    let ops = || ops.iter().filter(|op| op.process != Process::Nemesis);
    let mut others: Vec<&str> = Vec::new();
    for (key, _) in ops().flat_map(|op| &op.extra) {
        if others.len() < 32 && !others.contains(&key.as_str()) {
            others.push(key);
        }
    }
    let is_named = |key: &str| named.fields.iter().any(|named| named.key == key);
    others.retain(|key| !jepsen::is_known_key(key) && *key != "id" && !is_named(key));
    let lacks_values = |is_meant: &dyn Fn(&Op) -> bool| {
        let mut meant = ops().filter(|op| is_meant(op)).peekable();
        meant.peek().is_some() && meant.all(|op| op.value.is_nil())
    };
    if others.is_empty() {
        return !is_edn && lacks_values(&|op| words::is_write(&op.f));
    }
    let has_times = || ops().any(|op| op.time != 0);
    let is_field = |key: &&str| {
        let fields = [Field::Outcome, Field::Error, Field::Found, Field::Result];
        fields.iter().any(|field| field.rank(key).is_some())
            || Field::Time.rank(key).is_some() && !has_times()
    };
    // Jepsen tests add custom keys to the entries, with any name.
    let is_plain_json =
        || !is_edn && !ops().any(|op| op.is_final) && ops().all(|op| words::is_known(&op.f));
    lacks_values(&|op| words::needs_argument(&op.f))
        || !is_edn && lacks_values(&|op| words::is_reader(&op.f) && op.kind == OpType::Ok)
        || others.iter().any(is_field) && is_plain_json()
}

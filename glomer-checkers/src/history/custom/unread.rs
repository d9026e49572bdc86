//! Watches the keys that no field reads, because one of them may be a field with an unusual name.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use rustc_hash::FxHashMap;

use super::accesses::{reads, written};
use super::conditions::is_conditional;
use super::guess::{Effect, Guess, Reading};
use super::mapping::{Form, Mapping};
use super::names::{Field, words};
use super::outcomes::Outcomes;
use super::survey::Column;
use super::words::{
    Meaning, among, http_meaning, is_blank, is_increment, is_reader, is_write, text, usual_meaning,
};
use crate::history::entry::{Op, OpType};
use crate::history::order::Whole;
use crate::history::origins::Origins;

/// The cases in which `--field key` and `--field ignore` are right.
pub(super) const IS_OBJECT: &str = "it names the object of an operation";
pub(super) const IS_IGNORED: &str = "it does not matter";

/// A key that no field reads.
pub(super) struct Unread<'a> {
    pub(super) column: &'a Column,
    /// By origin.
    values: FxHashMap<usize, Edn>,
}

impl<'a> Unread<'a> {
    pub(super) fn all(mapping: &Mapping<'a>) -> Vec<Unread<'a>> {
        // The details of an error are not fields.
        let is_free = |column: &&Column| {
            column
                .outer_keys()
                .all(|key| Field::Error.rank(key).is_none())
        };
        let columns = mapping.unread().into_iter().filter(is_free);
        let watched = columns.map(|column| Unread {
            column,
            values: FxHashMap::default(),
        });
        watched.collect()
    }

    pub(super) fn watch(&mut self, entry: &Edn, origin: usize) {
        let value = self
            .column
            .value_in(entry)
            .filter(|value| value.name() != Some(""));
        self.values
            .extend(value.map(|value| (origin, value.clone())));
    }

    /// Returns the value in the entry of a start or an end. That of a whole operation counts as its end.
    fn at(&self, op: &Op) -> Option<&Edn> {
        self.values.get(&op.index)
    }

    fn value_for(&self, operation: &Whole) -> Option<&Edn> {
        let end = || self.at(operation.completion.as_ref()?);
        self.at(&operation.invocation).or_else(end)
    }

    fn word(&self, end: &Op) -> String {
        self.at(end).and_then(text).unwrap_or_default().into_owned()
    }

    /// Returns the functions whose entries have the key.
    pub(super) fn functions<'o>(&self, operations: &'o [Whole]) -> BTreeSet<&'o str> {
        let having = operations
            .iter()
            .filter(|operation| self.value_for(operation).is_some());
        having
            .map(|operation| operation.invocation.f.as_str())
            .collect()
    }

    /// Returns whether only reads have the key, or they have a written value under it.
    pub(super) fn may_be_result(&self, operations: &[Whole]) -> bool {
        let is_of_reads = self.functions(operations).into_iter().all(is_reader);
        let shown = |value: &Edn| text(value).map_or_else(|| value.to_string(), String::from);
        let written: BTreeSet<String> = written(operations).map(shown).collect();
        let values = reads(operations).filter_map(|end| self.at(end));
        let mut values =
            values.map(|value| value.as_seq().and_then(<[Edn]>::first).unwrap_or(value));
        values.any(|read| is_of_reads || written.contains(&shown(read)))
    }

    /// Returns the guess about this key. `is_by_client` says that the log has the entries of one
    /// client after those of another.
    pub(super) fn guess(
        &self,
        mapping: &Mapping<'_>,
        operations: &[Whole],
        outcomes: &Outcomes<'_>,
        origins: &Origins,
        is_by_client: bool,
    ) -> Option<Guess> {
        let name = &self.column.name;
        let ends: Vec<&Op> = operations
            .iter()
            .flat_map(|operation| &operation.completion)
            .collect();
        // If results show the refusals, only a second flag may contradict them.
        let has_refusals = ends.iter().any(|end| outcomes.answer(end) == Some(false));
        if self.is_of_cas(&ends) && (!has_refusals || self.column.booleans() > 0) {
            let description = format!("the key `{name}` may say whether a `cas` found its value");
            return Some(Guess::new(description, self.as_answer(&ends, origins)));
        }
        let mut readings = self.as_outcome(&ends, outcomes, origins);
        let may_be_outcome = !readings.is_empty();
        let more = if may_be_outcome {
            ", but may be the outcome"
        } else {
            ""
        };
        readings.extend(self.as_fields(mapping, operations, is_by_client));
        // No trial tells the name of an object from that of a server: either splits a valid log into invalid ones.
        readings.extend(
            self.differs(operations)
                .then(|| Reading::new(Effect::Hides, "")),
        );
        readings.push(Reading::new(Effect::None, IS_IGNORED).field("ignore", name));
        let mut guess = Guess::new(format!("the key `{name}` is not read{more}"), readings);
        guess.needs_warning = may_be_outcome;
        Some(guess).filter(Guess::is_open)
    }

    /// Returns whether the key has several values. If only some operations have it, compares those of one function.
    fn differs(&self, operations: &[Whole]) -> bool {
        let is_of_all = operations
            .iter()
            .all(|operation| self.value_for(operation).is_some());
        let is_certain = |operation: &&Whole| {
            operation
                .completion
                .iter()
                .any(|end| end.kind != OpType::Info)
        };
        varies(operations.iter().filter(is_certain).map(|operation| {
            let group = if is_of_all {
                ""
            } else {
                &operation.invocation.f
            };
            (group, self.value_for(operation))
        }))
    }

    fn is_filled(&self, end: &Op) -> bool {
        self.at(end).is_some_and(|value| !is_blank(value))
    }

    /// Returns whether the key belongs to the ends of `cas`. Go writes `false` into all other results.
    fn is_of_cas(&self, ends: &[&Op]) -> bool {
        let having = ends.iter().filter(|end| self.at(end).is_some());
        let (conditional, others): (Vec<&Op>, Vec<&Op>) =
            having.partition(|end| is_conditional(end));
        let [is_used, is_shared] =
            [&conditional, &others].map(|group| group.iter().any(|end| self.is_filled(end)));
        let is_in_result = (self.column.outer_keys()).any(|key| Field::Result.rank(key).is_some());
        let is_flag = is_used && self.column.booleans() > 0;
        !conditional.is_empty() && !is_shared && (is_flag || is_in_result || others.is_empty())
    }

    /// Returns the readings in which this key is a field that an option can name.
    fn as_fields(
        &self,
        mapping: &Mapping<'_>,
        operations: &[Whole],
        is_by_client: bool,
    ) -> Vec<Reading> {
        let column = self.column;
        let mut readings = Vec::new();
        let functions = self.functions(operations);
        let entries = mapping.survey.entries();
        let ends = || {
            operations
                .iter()
                .flat_map(|operation| &operation.completion)
        };
        let filled = || ends().filter(|end| self.is_filled(end));
        let mut offer = |field: Field, effect, case| {
            let keys = mapping.names_with(field, column).into_iter();
            readings.push(keys.fold(Reading::new(effect, case), |reading, key| {
                reading.field(field.name(), key)
            }));
        };
        let has_numbers = column.times.count == column.count;
        let differs = self.differs(operations);
        let is_open = mapping.has(Field::Key) || mapping.lacks(Field::Key);
        if differs && is_open {
            let is_futile = self.isolates_reads(operations);
            let effect = if is_futile {
                Effect::None
            } else {
                Effect::Explains
            };
            offer(Field::Key, effect, IS_OBJECT);
        }
        let is_token = words(column.key())
            .iter()
            .any(|word| among(word, "token fence fencing"));
        if is_token && has_numbers && functions.contains("acquire") {
            offer(Field::Result, Effect::Changes, "it is the fencing token");
        } else if column.transactions > 0
            || column.booleans() == 0 && self.may_be_result(operations)
        {
            offer(Field::Result, Effect::Proves, "it is the result");
        }
        if has_numbers && !functions.is_empty() && functions.iter().all(|f| is_increment(f)) {
            offer(Field::Value, Effect::Changes, "it is the amount");
        }
        let is_of_writes = functions.iter().any(|f| is_write(f)) && !filled().any(has_returned);
        if is_of_writes
            && mapping.lacks(Field::Expected)
            && Field::Expected.rank(column.key()).is_some()
        {
            offer(
                Field::Expected,
                Effect::Changes,
                "it is the value that a write expects",
            );
        }
        let repeats = column.has_more_words || column.words.len() < column.count;
        if differs && mapping.lacks(Field::Process) && repeats {
            offer(Field::Process, Effect::Explains, "it names the client");
        }
        let is_time = column.times.count == entries
            && (column.has_more_words || 2 * column.words.len() > entries);
        if is_time
            && is_by_client
            && mapping.form == Form::StartsAndEnds
            && mapping.lacks(Field::Time)
        {
            offer(Field::Time, Effect::Changes, "it is the time");
        }
        // Only entries that lack their end have these times.
        if let (Some(start), Some(end)) = (mapping.column(Field::Start), mapping.column(Field::End))
            && has_numbers
            && filled().next().is_none()
        {
            match Field::Duration.rank(column.key()) {
                None => offer(Field::End, Effect::Changes, "it is an end, too"),
                Some(_) => readings.push(
                    Reading::new(Effect::Changes, "it is the duration")
                        .field("start", &start.name)
                        .field("end", &end.name)
                        .field("duration", &column.name),
                ),
            }
        }
        readings
    }

    /// Returns whether the key has many values, and most reads of a value share theirs with no write, as
    /// with identifiers of requests. As the key, it explains nothing, and its trial takes quadratic time.
    fn isolates_reads<'o>(&self, operations: &'o [Whole]) -> bool {
        let object = |operation: &'o Whole| (self.value_for(operation), operation.invocation.key());
        let writes = operations
            .iter()
            .filter(|operation| !is_reader(&operation.invocation.f));
        let written: BTreeSet<_> = writes.map(object).collect();
        let reads = || {
            operations
                .iter()
                .filter(|operation| operation.completion.iter().any(has_returned))
        };
        let alone = reads().filter(|operation| !written.contains(&object(operation)));
        self.column.has_more_words && 2 * alone.count() > reads().count()
    }

    /// Returns the readings in which this key says whether a `cas` was refused.
    fn as_answer(&self, ends: &[&Op], origins: &Origins) -> Vec<Reading> {
        let mut words: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for end in ends
            .iter()
            .filter(|end| is_conditional(end) && end.kind != OpType::Info)
        {
            words
                .entry(self.word(end))
                .or_default()
                .push(origins.location(end.index));
        }
        let refusals = words.iter().filter(|(word, _)| match word.as_str() {
            "false" | "0" => true,
            "true" => false,
            "" => self.column.booleans() > 0,
            word => {
                words.len() == 2
                    && word.parse::<f64>().is_err()
                    && meaning(word) != Some(Meaning::Ok)
            }
        });
        let refusals = refusals
            .map(|(_, locations)| Reading::assuming(Effect::Changes, Meaning::Declined, locations));
        let all: Vec<_> = words.values().flatten().copied().collect();
        refusals
            .chain([Reading::assuming(Effect::Explains, Meaning::Info, &all)])
            .collect()
    }

    /// Returns the readings in which some words of this key mark errors, or failures.
    fn as_outcome(&self, ends: &[&Op], outcomes: &Outcomes<'_>, origins: &Origins) -> Vec<Reading> {
        let column = self.column;
        // A read that returned a value succeeded. Any other word may mean an error or a failure.
        let returned = ends.iter().filter(|end| has_returned(end));
        let mut successes: BTreeSet<String> = returned.map(|end| self.word(end)).collect();
        // A `cas` that returned `true` clears its word, but alone it does not make other words suspect.
        if !successes.is_empty() {
            let swapped = ends.iter().filter(|end| outcomes.answer(end) == Some(true));
            successes.extend(swapped.map(|end| self.word(end)));
        }
        let is_success =
            |word: &str| successes.contains(word) || meaning(word) == Some(Meaning::Ok);
        let differs = varies(ends.iter().map(|end| (end.f.as_str(), self.at(end))));
        let is_code = |word: &String| among(word, "code rc errno status err error exit");
        let is_name = |word: &str| !word.starts_with(char::is_numeric);
        let is_telling = column.booleans() == column.count
            || words(column.key()).iter().any(is_code)
            || column.count_words(|word| meaning(word).is_some()) == column.count
            || column.count_words(|word| is_name(word) && meaning(word).is_some()) > 0;
        // A flag that only some functions have, such as `cached`, says nothing about the others.
        let having = ends.iter().filter(|end| self.at(end).is_some());
        let having = having.filter(|end| end.kind != OpType::Info);
        let having: BTreeSet<&String> = having.map(|end| &end.f).collect();
        let ends = || ends.iter().filter(|end| having.contains(&end.f));
        let suspects = ends().filter(|end| !is_success(&self.word(end)));
        let suspects: Vec<_> = suspects.map(|end| origins.location(end.index)).collect();
        let has_one_success = successes.len() <= 1
            && (ends().count() > suspects.len() + 1
                || ends().any(|end| end.kind == OpType::Ok && self.at(end).is_none()));
        let is_constant_flag =
            column.words.len() == 1 && column.words.contains_key("true") && !differs;
        if suspects.is_empty() || is_constant_flag || !(is_telling || differs && has_one_success) {
            return Vec::new();
        }
        let failures = (is_telling && differs && column.words.len() <= 8).then(|| {
            let mut reading = Reading::assuming(Effect::Changes, Meaning::Fail, &suspects);
            let known = ends()
                .filter_map(|end| Some((origins.location(end.index), meaning(&self.word(end))?)));
            reading
                .assumed
                .endings
                .extend(known.filter(|(_, meaning)| *meaning != Meaning::Ok));
            reading
        });
        failures
            .into_iter()
            .chain([Reading::assuming(
                Effect::Explains,
                Meaning::Info,
                &suspects,
            )])
            .collect()
    }
}

/// Returns whether the values of one group differ.
pub(super) fn varies<'v>(mut values: impl Iterator<Item = (&'v str, Option<&'v Edn>)>) -> bool {
    let mut firsts = FxHashMap::default();
    values.any(|(group, value)| *firsts.entry(group).or_insert(value) != value)
}

fn has_returned(end: &Op) -> bool {
    is_reader(&end.f) && !is_blank(&end.value)
}

fn meaning(word: &str) -> Option<Meaning> {
    usual_meaning(word).or(http_meaning(word))
}

//! Watches the keys that no field reads, because one of them may be a field with an unusual name.

use std::hash::BuildHasher;
use std::num::NonZeroU32;

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::doubt::{Doubt, Effect, Reading};
use super::evidence::Split;
use super::mapping::{Form, Mapping};
use super::names::{Field, among, words};
use super::survey::Column;
use super::words::{
    Meaning, http_meaning, is_blank, is_increment, is_reader, meaning_of_part, text, usual_meaning,
};
use crate::edn::Edn;
use crate::history::entry::Op;
use crate::history::order::Whole;

/// The maximum number of watched keys.
const KEYS: usize = 32;
/// The maximum number of kept values of a key, and of words in a field for outcomes.
const FEW: usize = 8;

/// A key that no field reads.
pub(super) struct Unread<'a> {
    pub(super) column: &'a Column,
    /// The first functions whose entries have the key.
    pub(super) functions: FxHashSet<String>,
    /// The first values in the ends of reads.
    pub(super) of_reads: Vec<Edn>,
    /// The words of ends, each with its count and whether a read with it returned a value. Stops
    /// growing beyond [`FEW`].
    words: Vec<(String, usize, bool)>,
    /// The word in the first end of each function.
    first_words: FxHashMap<String, String>,
    /// Whether the ends of one function differ in this key. If not, the key is part of a request.
    varies: bool,
    /// Whether one function has ends with and without the key.
    is_optional: bool,
    /// A hash of the value at each origin. Empty if the values cannot be names.
    names: Vec<Option<NonZeroU32>>,
    /// Whether a read that returned a value has the key.
    is_in_success: bool,
}

impl<'a> Unread<'a> {
    pub(super) fn all(mapping: &Mapping<'a>) -> Vec<Unread<'a>> {
        let columns = mapping.unread().into_iter().take(KEYS);
        let watched = columns.map(|column| Unread {
            column,
            functions: FxHashSet::default(),
            of_reads: Vec::new(),
            words: Vec::new(),
            first_words: FxHashMap::default(),
            varies: false,
            is_optional: false,
            names: Vec::new(),
            is_in_success: false,
        });
        watched.collect()
    }

    /// Notes an entry. The function of an end is empty if only its start has it.
    pub(super) fn watch(&mut self, entry: &Edn, op: &Op, is_end: bool) {
        let value = self.column.of(entry);
        let is_read = is_end && (op.f.is_empty() || is_reader(&op.f));
        if let Some(value) = value.filter(|value| value.name() != Some("")) {
            if has_names(self.column) {
                self.names.resize(op.index + 1, None);
                self.names[op.index] =
                    NonZeroU32::new(FxBuildHasher.hash_one(value) as u32 | 1 << 31);
            }
            if self.functions.len() < KEYS && !self.functions.contains(&op.f) {
                self.functions.insert(op.f.clone());
            }
            if is_read && self.of_reads.len() < FEW && !self.of_reads.contains(value) {
                self.of_reads.push(value.clone());
            }
        }
        let has_returned = is_read && !is_blank(&op.value);
        self.is_in_success |= has_returned && value.is_some_and(|value| !is_blank(value));
        if is_end && self.words.len() <= FEW {
            let word = value.and_then(text).unwrap_or_default();
            match self.first_words.get(&op.f) {
                Some(first) => {
                    self.varies |= *first != word;
                    self.is_optional |= first.is_empty() != word.is_empty();
                }
                None => _ = self.first_words.insert(op.f.clone(), word.to_string()),
            }
            match self.words.iter_mut().find(|(other, ..)| *other == word) {
                Some((_, count, returned)) => {
                    (*count, *returned) = (*count + 1, *returned || has_returned)
                }
                None => self.words.push((word.into_owned(), 1, has_returned)),
            }
        }
    }

    /// Returns the doubts about this key. `is_by_client` says that the log has the entries of one
    /// client after those of another.
    pub(super) fn doubt(
        &self,
        operations: &[Whole],
        mapping: &Mapping<'_>,
        has_locks: bool,
        is_by_client: bool,
    ) -> Option<Doubt> {
        let name = &self.column.name;
        let entries = mapping.survey.entries();
        let mut readings = self.as_outcome();
        if self.may_be_error() {
            readings = vec![Reading::new(Effect::Explains, "it is the error").field("error", name)];
        }
        if let Some(word) = self.flag_for_failure() {
            let failure = Reading::new(Effect::Changes, "such operations had no effect");
            let success = if word == "true" { "false" } else { "true" };
            let failure = failure.field("outcome", name).word("fail", word);
            readings.push(failure.word("ok", success));
        }
        let adding = |field: Field, effect, case| {
            let keys = mapping.names_with(field, self.column).into_iter();
            keys.fold(Reading::new(effect, case), |reading, key| {
                reading.field(field.name(), key)
            })
        };
        let (as_object, needs_warning) = self.as_object(operations, mapping, has_locks);
        // An option that is not tried is still good advice.
        if let Some(effect) = as_object.filter(|it| *it != Effect::None || !readings.is_empty()) {
            let object = "it names the object of an operation";
            readings.push(adding(Field::Key, effect, object));
        }
        if self.may_be_amount() {
            let effect = match self.is_named("by step delta amount") {
                true => Effect::Changes,
                false => Effect::Explains,
            };
            readings.push(adding(Field::Value, effect, "it is the amount"));
        }
        if mapping.lacks(Field::Process) && self.may_be_name(entries, has_locks) {
            // Only the holder may release a lock.
            let effect = if has_locks {
                Effect::Changes
            } else {
                Effect::Explains
            };
            readings.push(Reading::new(effect, "it names the client").field("process", name));
        }
        let is_time = self.column.times.count == entries
            && (self.column.has_more_words || 2 * self.column.words.len() > entries);
        if mapping.form == Form::StartsAndEnds
            && mapping.lacks(Field::Time)
            && is_by_client
            && is_time
        {
            readings.push(Reading::new(Effect::Changes, "it is the time").field("time", name));
        }
        if readings.is_empty() {
            return None;
        }
        readings.push(Reading::new(Effect::None, "it does not matter").field("ignore", name));
        Some(Doubt {
            guess: format!("the key `{name}` is not read"),
            readings,
            needs_warning,
        })
    }

    /// Returns the effect of the reading in which this key names the object, if it may, and whether the
    /// key needs a warning.
    fn as_object(
        &self,
        operations: &[Whole],
        mapping: &Mapping<'_>,
        has_locks: bool,
    ) -> (Option<Effect>, bool) {
        let (column, has_key) = (self.column, mapping.has(Field::Key));
        if !has_key && !mapping.lacks(Field::Key) {
            return (None, false);
        }
        if self.names_object() {
            return (Some(Effect::Changes), false);
        }
        if self.is_telling() || !self.may_be_name(mapping.survey.entries(), has_locks) {
            return (None, false);
        }
        let name_of = |op: &Op| Some(self.names.get(op.index).copied()??.get());
        // Numbers are more often attempts or terms, and texts that never repeat identify requests.
        let has_texts = column.times.count < column.count && column.words.len() < column.count;
        // Any key that does not matter would split a valid history into invalid ones.
        let (effect, needs_warning) = match Split::of(operations, name_of) {
            Split::Likely => (Effect::Changes, false),
            Split::Open { .. } if has_texts && !has_key => (Effect::Changes, false),
            _ if !has_key => {
                let is_read = |f: &String| is_reader(f) && f != "generate";
                (
                    Effect::Explains,
                    !column.has_more_words && self.functions.iter().any(is_read),
                )
            }
            Split::Open { is_crossed } if has_texts => (Effect::Explains, is_crossed),
            Split::Open { .. } => (Effect::None, false),
            Split::Unlikely => return (None, false),
        };
        (Some(effect), needs_warning)
    }

    pub(super) fn may_have_outcomes(&self) -> bool {
        self.may_be_error() || !self.as_outcome().is_empty()
    }

    /// Returns whether the key has one of these names, perhaps as in `queue_id` or `is_applied`.
    fn is_named(&self, names: &str) -> bool {
        let mut words = words(self.column.key());
        words.retain(|word| !among(word, "is was id name key"));
        matches!(words.as_slice(), [word] if among(word, names))
    }

    /// Returns whether the name of the key suggests an object, and its values differ.
    fn names_object(&self) -> bool {
        let objects = "queue lock table bucket collection namespace object resource";
        let column = self.column;
        has_names(column) && column.words.len() > 1 && self.is_named(objects)
    }

    /// Returns the value of a flag such as `committed` that says that an operation had no effect.
    fn flag_for_failure(&self) -> Option<&'static str> {
        let flags = [("committed applied", "false"), ("aborted rejected", "true")];
        let (_, word) = flags.into_iter().find(|(names, _)| self.is_named(names))?;
        (self.varies && self.column.words.contains_key(word)).then_some(word)
    }

    /// Returns whether the key has numbers, and only in increments.
    fn may_be_amount(&self) -> bool {
        self.column.times.count == self.column.count
            && !self.functions.is_empty()
            && self.functions.iter().all(|f| is_increment(f))
    }

    fn names_server(&self) -> bool {
        let servers = "node server replica host endpoint peer leader region addr address";
        let words = words(self.column.key());
        words.iter().any(|word| among(word, servers))
    }

    /// Returns whether the key has texts in some ends of a function, and in no read that succeeded.
    fn may_be_error(&self) -> bool {
        let column = self.column;
        let has_texts = column.booleans() == 0 && column.times.count < column.count;
        let is_omitted = self.words.iter().any(|(word, ..)| word.is_empty());
        has_texts && is_omitted && self.varies && !self.is_in_success && !self.names_server()
    }

    /// Returns whether the values may be the names of objects or clients.
    fn may_be_name(&self, entries: usize, has_locks: bool) -> bool {
        let column = self.column;
        // Only locks are worth checking with one operation each.
        let repeats = has_locks || column.has_more_words || column.words.len() < column.count;
        let varies = column.words.len() > 1 || column.count < entries;
        has_names(column) && !self.names_server() && repeats && varies && 4 * column.count > entries
    }

    /// Returns whether the name or the words of the key suggest an outcome.
    fn is_telling(&self) -> bool {
        let column = self.column;
        let is_code = words(column.key())
            .iter()
            .any(|word| among(word, "code rc errno status err error exit"));
        column.booleans() == column.count
            || is_code
            || column.count_words(|word| meaning(word).is_some()) == column.count
            || column
                .count_words(|word| !word.starts_with(char::is_numeric) && meaning(word).is_some())
                > 0
    }

    /// Returns the readings in which some words of this key mark failures.
    fn as_outcome(&self) -> Vec<Reading> {
        let column = self.column;
        // A flag that only some functions have, such as `cached`, says nothing about the others.
        let is_of_some = !self.is_optional && column.words.contains_key("true");
        let words = self.words.iter();
        let words: Vec<&(String, usize, bool)> = words
            .filter(|(word, ..)| !(is_of_some && word.is_empty()))
            .collect();
        if !column.is_plain() || !(2..=FEW).contains(&words.len()) {
            return Vec::new();
        }
        // Unknown words count, too, if one of them is in all reads that returned a value, and in more.
        let mut returned = words.iter().filter(|(.., returned)| *returned);
        let has_one_success = matches!(
            (returned.next(), returned.next()),
            (Some((_, 2.., _)), None)
        );
        if !(self.is_telling() || has_one_success && self.varies && !self.names_server()) {
            return Vec::new();
        }
        // A read that returned a value succeeded. Without such a read, any one word may mean success.
        let is_success = |(word, _, returned): &&(String, usize, bool)| {
            *returned || meaning(word) == Some(Meaning::Ok)
        };
        let certain: Vec<&str> = words
            .iter()
            .copied()
            .filter(is_success)
            .map(|(word, ..)| word.as_str())
            .collect();
        let choices: Vec<Vec<&str>> = match certain.len() {
            0 => words.iter().map(|(word, ..)| vec![word.as_str()]).collect(),
            count if count == words.len() => Vec::new(),
            _ => vec![certain],
        };
        let readings = choices.into_iter().map(|successes| {
            let reading =
                Reading::new(Effect::Explains, "it is the outcome").field("outcome", &column.name);
            words.iter().fold(reading, |reading, (word, ..)| {
                match successes.contains(&word.as_str()) {
                    true if word.is_empty() => reading,
                    false if meaning(word) == Some(Meaning::Nil) => reading,
                    true => reading.word("ok", word),
                    false => reading.word("info", word),
                }
            })
        });
        readings.collect()
    }
}

/// Returns whether the values of a column are of a kind that names have.
fn has_names(column: &Column) -> bool {
    let times = &column.times;
    let has_flags = column.words.contains_key("true") || column.words.contains_key("false");
    column.is_plain() && !has_flags && !times.has_fractions && !times.has_stamps
}

fn meaning(word: &str) -> Option<Meaning> {
    usual_meaning(word)
        .or(http_meaning(word))
        .or(meaning_of_part(word))
}

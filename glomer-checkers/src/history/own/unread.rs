//! Watches the keys that no field reads, because one of them may be a field with an unusual name.

use std::hash::BuildHasher;

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::doubt::{Doubt, Effect, Reading};
use super::mapping::{Form, Mapping};
use super::names::{Field, among, words};
use super::survey::Column;
use super::words::{
    Meaning, http_meaning, is_blank, is_increment, is_reader, is_write, some_of, text,
    usual_meaning,
};
use crate::edn::Edn;
use crate::history::entry::Op;

/// The maximum number of watched keys.
const KEYS: usize = 32;
/// The maximum number of kept values of a key, and of words in a field for outcomes.
const FEW: usize = 8;

/// The words in the names of keys that describe how a request was served, and not what it did.
const CIRCUMSTANCES: &str = "node server replica host endpoint peer leader region addr address attempt \
    attempts retry retries term epoch revision rev version seq level";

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
    /// The hashes of the different values. Empty if the values cannot be names.
    names: FxHashSet<u64>,
    /// Whether a read that returned a value has the key.
    is_in_success: bool,
    /// Whether an entry with an end has the key.
    is_in_end: bool,
}

impl<'a> Unread<'a> {
    pub(super) fn all(mapping: &Mapping<'a>) -> Vec<Unread<'a>> {
        // The details of an error are not fields.
        let is_free = |it: &&Column| it.outer_keys().all(|key| Field::Error.rank(key).is_none());
        let columns = mapping.unread().into_iter().filter(is_free).take(KEYS);
        let watched = columns.map(|column| Unread {
            column,
            functions: FxHashSet::default(),
            of_reads: Vec::new(),
            words: Vec::new(),
            first_words: FxHashMap::default(),
            varies: false,
            is_optional: false,
            names: FxHashSet::default(),
            is_in_success: false,
            is_in_end: false,
        });
        watched.collect()
    }

    /// Notes an entry. The function of an end is empty if only its start has it.
    pub(super) fn watch(&mut self, entry: &Edn, op: &Op, is_end: bool) {
        let value = self.column.of(entry);
        let is_read = is_end && (op.f.is_empty() || is_reader(&op.f));
        if let Some(value) = value.filter(|value| value.name() != Some("")) {
            if has_names(self.column) {
                self.names.insert(FxBuildHasher.hash_one(value));
            }
            if self.functions.len() < KEYS && !self.functions.contains(&op.f) {
                self.functions.insert(op.f.clone());
            }
            if is_read && self.of_reads.len() < FEW && !self.of_reads.contains(value) {
                self.of_reads.push(value.clone());
            }
        }
        self.is_in_end |= is_end && value.is_some_and(|value| !is_blank(value));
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
        mapping: &Mapping<'_>,
        operations: usize,
        has_locks: bool,
        is_by_client: bool,
    ) -> Option<Doubt> {
        let name = &self.column.name;
        let entries = mapping.survey.entries();
        let mut guess = format!("the key `{name}` is not read");
        let mut readings = self.as_outcome();
        let unknown = self.words.iter().map(|(word, ..)| word);
        let unknown = unknown.filter(|word| mapping.named.outcome(word) == Meaning::Unclear);
        let unknown = some_of(unknown.filter(|word| !word.is_empty()));
        if !readings.is_empty() && !unknown.is_empty() {
            guess += &format!(
                ". As the outcome, each of its words {unknown} needs one of `--word ok=WORD`, \
                 `--word nil=WORD`, `--word fail=WORD` and `--word info=WORD`"
            );
        }
        if self.may_be_error() {
            readings.push(Reading::new(Effect::Explains, "it is the error").field("error", name));
        }
        let adding = |field: Field, effect, case| {
            let keys = mapping.names_with(field, self.column).into_iter();
            keys.fold(Reading::new(effect, case), |reading, key| {
                reading.field(field.name(), key)
            })
        };
        if let Some(effect) = self.as_object(mapping, operations, has_locks) {
            let object = "it names the object of an operation";
            readings.push(adding(Field::Key, effect, object));
        }
        if self.may_be_amount() {
            readings.push(adding(Field::Value, Effect::Changes, "it is the amount"));
        }
        readings.extend(self.as_end(mapping));
        // Tokens change the workload, so no trial with the same checker shows their effect.
        let may_be_token: bool =
            mapping.named.field(Field::Result).is_none() && self.may_be_token();
        if may_be_token {
            let token = Reading::new(Effect::None, "it is the fencing token");
            readings.push(token.field("result", name));
        }
        if mapping.lacks(Field::Expected) && self.may_be_condition() {
            let condition = Reading::new(Effect::Changes, "it is the value that a write expects");
            readings.push(condition.field("expected", name));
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
            guess,
            readings,
            needs_warning: may_be_token,
        })
    }

    /// Returns the effect of the reading in which this key names the object, if it may.
    fn as_object(
        &self,
        mapping: &Mapping<'_>,
        operations: usize,
        has_locks: bool,
    ) -> Option<Effect> {
        let has_key = mapping.has(Field::Key);
        if !has_key && !mapping.lacks(Field::Key) {
            return None;
        }
        if self.names_object() {
            return Some(Effect::Changes);
        }
        if !self.may_be_name(mapping.survey.entries(), has_locks) {
            return None;
        }
        // Identifiers of requests and measurements rarely repeat, and would split any valid log.
        let is_shared = 3 * self.names.len() <= 2 * operations;
        let is_of_all = self.column.count >= operations;
        match is_shared && is_of_all {
            true => Some(Effect::Changes),
            false => (!has_key).then_some(Effect::Explains),
        }
    }

    /// Returns whether the name of the key suggests an object, as `queue_id` does, and its values differ.
    fn names_object(&self) -> bool {
        let objects = "queue lock table bucket collection namespace object resource";
        let column = self.column;
        let mut words = words(column.key());
        words.retain(|word| !among(word, "id name key"));
        let is_object = matches!(words.as_slice(), [word] if among(word, objects));
        is_object && has_names(column) && column.words.len() > 1
    }

    /// Returns whether the key has numbers, and only in increments.
    fn may_be_amount(&self) -> bool {
        self.column.times.count == self.column.count
            && !self.functions.is_empty()
            && self.functions.iter().all(|f| is_increment(f))
    }

    /// Returns the reading in which the key ends operations, if it has times, and only in entries that
    /// lack their end.
    fn as_end(&self, mapping: &Mapping<'_>) -> Option<Reading> {
        let column = self.column;
        let (start, end) = (mapping.column(Field::Start)?, mapping.column(Field::End)?);
        if self.is_in_end || column.times.count < column.count {
            return None;
        }
        Some(match Field::Duration.rank(column.key()) {
            Some(_) => Reading::new(Effect::Changes, "it is the duration")
                .field("start", &start.name)
                .field("end", &end.name)
                .field("duration", &column.name),
            None => (mapping.names_with(Field::End, column).into_iter()).fold(
                Reading::new(Effect::Changes, "it is an end, too"),
                |reading, key| reading.field("end", key),
            ),
        })
    }

    /// Returns whether the key has numbers in acquisitions of locks, and the name of a fencing token.
    fn may_be_token(&self) -> bool {
        let is_token = |word: &String| among(word, "token fence fencing");
        words(self.column.key()).iter().any(is_token)
            && self.column.times.count == self.column.count
            && self.functions.contains("acquire")
    }

    /// Returns whether only writes have the key, and its name is that of the old value of a `cas`.
    fn may_be_condition(&self) -> bool {
        let has_writes = self.functions.iter().any(|f| is_write(f));
        has_writes && !self.is_in_success && Field::Expected.rank(self.column.key()).is_some()
    }

    /// Returns whether the name of the key is a known one for something that does not matter.
    fn is_circumstance(&self) -> bool {
        let key = self.column.key();
        words(key).iter().any(|word| among(word, CIRCUMSTANCES))
            || Field::Duration
                .rank(key)
                .or(Field::Time.rank(key))
                .is_some()
    }

    /// Returns whether the key has texts in some ends of a function, and in no read that succeeded.
    fn may_be_error(&self) -> bool {
        let column = self.column;
        let has_texts = column.booleans() == 0 && column.times.count < column.count;
        let is_omitted = self.words.iter().any(|(word, ..)| word.is_empty());
        has_texts && is_omitted && self.varies && !self.is_in_success && !self.is_circumstance()
    }

    /// Returns whether the values may be the names of objects or clients.
    fn may_be_name(&self, entries: usize, has_locks: bool) -> bool {
        let column = self.column;
        // Only locks are worth checking with one operation each.
        let repeats = has_locks || column.has_more_words || column.words.len() < column.count;
        let varies = column.words.len() > 1 || column.count < entries;
        has_names(column)
            && !self.is_circumstance()
            && repeats
            && varies
            && 4 * column.count > entries
    }

    /// Returns whether the name or the words of the key suggest an outcome.
    fn is_telling(&self) -> bool {
        let column = self.column;
        let is_code = |word: &String| among(word, "code rc errno status err error exit");
        let is_name = |word: &str| !word.starts_with(char::is_numeric);
        column.booleans() == column.count
            || words(column.key()).iter().any(is_code)
            || column.count_words(|word| meaning(word).is_some()) == column.count
            || column.count_words(|word| is_name(word) && meaning(word).is_some()) > 0
    }

    /// Returns the readings in which some words of this key mark errors, or failures.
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
        // A key that such reads omit can only be an error.
        let mut returned = words.iter().filter(|(.., returned)| *returned);
        let has_one_success = matches!(
            (returned.next(), returned.next()),
            (Some((word, 2.., _)), None) if !word.is_empty() || self.is_optional && self.may_be_error()
        );
        if !(self.is_telling() || has_one_success && self.varies && !self.is_circumstance()) {
            return Vec::new();
        }
        // A read that returned a value succeeded. Any other word may mean an error or a failure.
        let is_success = |(word, _, returned): &&(String, usize, bool)| {
            *returned || meaning(word) == Some(Meaning::Ok)
        };
        if words.iter().all(is_success) {
            return Vec::new();
        }
        let reading = |effect, other| {
            let reading = Reading::new(effect, "it is the outcome").field("outcome", &column.name);
            words.iter().fold(reading, |reading, it| {
                match (is_success(it), meaning(&it.0)) {
                    (true, _) => reading.assuming("ok", &it.0),
                    (false, None) => reading.assuming(other, &it.0),
                    (false, Some(_)) => reading,
                }
            })
        };
        let failures = self.varies.then(|| reading(Effect::Changes, "fail"));
        [reading(Effect::Explains, "info")]
            .into_iter()
            .chain(failures)
            .collect()
    }
}

/// Returns whether the values of a column are of a kind that names have.
fn has_names(column: &Column) -> bool {
    let times = &column.times;
    let has_flags = column.booleans() == column.count;
    column.is_plain() && !has_flags && !times.has_fractions && !times.has_stamps
}

fn meaning(word: &str) -> Option<Meaning> {
    usual_meaning(word).or(http_meaning(word))
}

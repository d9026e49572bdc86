//! The first step of reading a log: finds from the survey which key is which field.
//!
//! The user may name the keys. Otherwise a key needs a usual name and values that fit: a `type` can
//! be the type of an entry or the operation.

use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;

use super::guess::option;
use super::jepsen::is_known_key;
use super::names::{Field, Named, unit_in, unit_name};
use super::survey::{Column, Survey};
use super::times::{TimeRange, any_unit, date_unit, duration_with_unit, needs_real_day};
use super::words::{self, among, is_known, plain, some_of};

/// The form of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// Each entry is a whole operation with its start and end.
    Whole,
    /// Each entry is the start or the end of an operation.
    StartsAndEnds,
    /// Each entry is the end of a transaction. The starts are unknown.
    Ends,
}

/// The names of the value in a map of results.
const INNER: [&str; 7] = ["value", "Value", "val", "Val", "v", "result", "Result"];

/// The keys of a transfer whose argument is not in one field.
pub(super) const TRANSFER: [&str; 3] = ["from", "to", "amount"];

/// The fields that a function has, although its checker does not use them.
pub(super) type Dropped = BTreeSet<(Field, String)>;

/// Returns whether a key says that it has a condition. On a write, `from` or `old` may mean anything.
fn names_condition(column: &Column) -> bool {
    among(&plain(column.key()), "expected expect expectedvalue")
}

/// The columns of a log that are its fields.
pub(super) struct Mapping<'a> {
    pub(super) named: &'a Named,
    pub(super) survey: &'a Survey,
    pub(super) form: Form,
    /// In a table, null is the only way to omit a field.
    pub(super) is_table: bool,
    /// Whether a column with the dates of a spreadsheet may become a field without the user's word.
    takes_dates: bool,
    columns: Vec<&'a Column>,
    /// A log may have several fields for outcomes and errors.
    fields: Vec<(Field, &'a Column)>,
    /// The nanoseconds in a unit of each time, and whether the log shows that unit.
    units: Vec<(Field, i64, bool)>,
}

impl<'a> Mapping<'a> {
    /// # Errors
    /// Returns an error that names the keys if the log lacks a field that it needs.
    /// Returns the mapping even if it is incomplete, because the advice for the error builds on it.
    pub(super) fn find(
        survey: &'a Survey,
        named: &'a Named,
        is_table: bool,
    ) -> (Mapping<'a>, Result<(), HistoryError>) {
        let mut mapping = Mapping {
            named,
            survey,
            form: Form::Ends,
            is_table,
            takes_dates: false,
            columns: survey.columns(),
            fields: Vec::new(),
            units: Vec::new(),
        };
        let taken = mapping.take_named();
        let named_fields = mapping.fields.clone();
        mapping.find_form();
        // The dates of a spreadsheet are coarse and have no zone, so all other times come first.
        if mapping.lacks_times() {
            mapping.fields = named_fields;
            mapping.takes_dates = true;
            mapping.find_form();
        }
        for field in [Field::F, Field::Process, Field::Key] {
            mapping.find_one(field);
        }
        if mapping.has_function("cas") {
            mapping.find_one(Field::Expected);
            mapping.find_one(Field::New);
        } else if mapping.best(Field::Expected).is_some_and(names_condition) {
            mapping.find_one(Field::Expected);
        }
        mapping.find_outcomes();
        for field in [Field::Found, Field::Result, Field::Value] {
            mapping.find_one(field);
        }
        let complete = taken
            .and(mapping.require_fields())
            .and_then(|()| mapping.find_units());
        (mapping, complete)
    }

    pub(super) fn column(&self, field: Field) -> Option<&'a Column> {
        self.all(field).next()
    }

    pub(super) fn all(&self, field: Field) -> impl Iterator<Item = &'a Column> {
        let same = self.fields.iter().filter(move |(other, _)| *other == field);
        same.map(|(_, column)| *column)
    }

    pub(super) fn has(&self, field: Field) -> bool {
        self.column(field).is_some()
    }

    /// Returns whether no key is a field, and the user did not say that the log lacks it.
    pub(super) fn lacks(&self, field: Field) -> bool {
        !self.has(field) && self.named.field(field).is_none()
    }

    /// Returns a field of an entry, unless it is missing or null.
    pub(super) fn get<'e>(&self, field: Field, entry: &'e Edn) -> Option<&'e Edn> {
        self.all(field).find_map(|column| column.value_in(entry))
    }

    /// Returns the key of the object of an entry. Several fields make a list.
    pub(super) fn key(&self, entry: &Edn) -> Option<Edn> {
        if self.all(Field::Key).count() < 2 {
            return self.get(Field::Key, entry).cloned();
        }
        self.get(Field::Key, entry)?;
        let parts = self
            .all(Field::Key)
            .map(|column| column.value_in(entry).cloned());
        Some(Edn::vector(parts.map(Option::unwrap_or_default)))
    }

    /// Returns the names for `--field` that add a column to those of a field.
    pub(super) fn names_with<'c>(&self, field: Field, column: &'c Column) -> Vec<&'c str>
    where
        'a: 'c,
    {
        // A named field replaces the found one, and joins another named one.
        let is_found = self.named.field(field).is_none();
        let found = self
            .column(field)
            .filter(|found| is_found && found.count > 0);
        let columns = [column].into_iter().chain(found);
        columns.map(|column| column.name.as_str()).collect()
    }

    pub(super) fn unit(&self, field: Field) -> i64 {
        let unit = self.units.iter().find(|(other, ..)| *other == field);
        unit.map_or(1, |(_, unit, _)| *unit)
    }

    /// Returns the name of the unit of a field, if the log or the user states it.
    pub(super) fn shown_unit(&self, field: Field) -> Option<&'static str> {
        let mut units = self.units.iter();
        let shown = units.find(|(other, _, is_shown)| *other == field && *is_shown);
        shown.map(|(_, unit, _)| unit_name(*unit))
    }

    /// Returns whether the log shows the unit of its times.
    pub(super) fn has_unit(&self) -> bool {
        let has_stamps = |field| self.all(field).any(|column| column.times.has_dates());
        let mut units = self.units.iter();
        units.all(|(field, _, is_shown)| {
            *is_shown || has_stamps(*field) || *field == Field::Duration
        })
    }

    /// Returns a warning for each word that the user named in vain.
    pub(super) fn unused_words(&self) -> Vec<String> {
        let has = |fields: &[Field], word: &str| {
            let mut columns = fields.iter().flat_map(|field| self.all(*field));
            columns.any(|column| {
                let is_word =
                    |other: &str| words::matches(word, words::tidy(other).trim_start_matches(':'));
                column.has_more_words || !column.is_plain() || column.count_words(is_word) > 0
            })
        };
        let outcomes = [Field::Type, Field::Outcome, Field::Error, Field::Result];
        let unused = self.named.words.iter().filter_map(|(word, name)| {
            let shown = |name: &str| option("word", &format!("{name}={word}"));
            let is_outcome = words::is_outcome_name(name);
            let mut rivals = self.named.names_of(word);
            let first = rivals.find(|other| words::is_outcome_name(other) == is_outcome)?;
            let is_expectation = self.has(Field::Expected) && among(word, words::EMPTY);
            let because = match is_outcome {
                _ if first != name => format!("`{}` comes first", shown(first)),
                _ if word.is_empty() || is_expectation || self.named.is_nil(word) => return None,
                true if !has(&outcomes, word) => "no outcome has that word".to_owned(),
                false if !has(&[Field::F, Field::Type], word) => {
                    "no operation has that word".to_owned()
                }
                _ => return None,
            };
            Some(format!(
                "`{}` has no effect, because {because}",
                shown(name)
            ))
        });
        unused.collect()
    }

    /// Returns whether writes with a value in the field `expected` have a condition.
    pub(super) fn has_conditions(&self) -> bool {
        self.named.field(Field::Expected).is_some()
            || self.column(Field::Expected).is_some_and(names_condition)
    }

    /// Returns whether the user named the key of another field for this one: the values are pairs with
    /// their keys, or the results say whether a deletion found a value.
    pub(super) fn is_within(&self, field: Field, other: Field) -> bool {
        let key = self.named.field(field).map(|named| &named.key);
        key.is_some() && key == self.column(other).map(|column| &column.name)
    }

    /// Returns the part of a transfer with this name, if it has a column of its own.
    pub(super) fn part<'e>(&self, key: &str, entry: &'e Edn) -> Option<&'e Edn> {
        let mut columns = self.columns.iter().filter(|column| column.key() == key);
        columns.find_map(|column| column.value_in(entry))
    }

    /// Returns whether a word of the field `type` marks a start. Porcupine's events have `false`.
    pub(super) fn is_start(&self, word: &str) -> bool {
        self.named.is_start(word) || word == "false" && self.named.given_meaning(word).is_none()
    }

    /// Returns the result of an entry with its column. Of several, a `cas` has the flag.
    pub(super) fn result<'e>(&self, entry: &'e Edn, f: &str) -> Option<(&'a Column, &'e Edn)> {
        let results = self
            .all(Field::Result)
            .filter_map(|column| Some((column, self.result_in(column, entry)?)));
        results.min_by_key(|(_, result)| {
            (
                result.as_bool().is_some() != (f == "cas"),
                words::is_blank(result),
            )
        })
    }

    /// Returns the result in a column, without the map around it.
    fn result_in<'e>(&self, column: &Column, entry: &'e Edn) -> Option<&'e Edn> {
        let result = column.value_in(entry)?;
        let Some(fields) = result.as_map() else {
            return Some(result);
        };
        let values = self.column(Field::Value);
        if fields
            .iter()
            .filter_map(|(key, _)| key.name())
            .any(|key| self.is_part_of_values(key))
            && values.is_some()
        {
            return Some(result);
        }
        let is_other_field = |key: &Edn| {
            let mut inner = self
                .fields
                .iter()
                .filter(|(_, other)| other.is_within(column));
            inner.any(|(_, other)| Some(other.key()) == key.name())
        };
        let left: Vec<&(Edn, Edn)> = fields
            .iter()
            .filter(|(key, _)| !is_other_field(key))
            .collect();
        let inner = match (self.inner_key(column), left.as_slice()) {
            (_, [(Edn::String(_), flag @ Edn::Bool(_))]) => Some(flag),
            (Some(key), _) => result.get(key),
            (None, []) => None,
            (None, [(Edn::String(_), only)]) => Some(only),
            (None, _) => Some(result),
        };
        inner.filter(|inner| !inner.is_nil())
    }

    /// Returns the key under which maps of results have their value.
    pub(super) fn inner_key(&self, column: &Column) -> Option<&'static str> {
        let is_inner = |key: &&str| column.has_child(key) && !self.is_part_of_values(key);
        INNER.into_iter().find(is_inner)
    }

    /// Returns whether written values are maps with this key.
    fn is_part_of_values(&self, key: &str) -> bool {
        let is_value = |column: &&&Column| among(&plain(column.key()), "value val v");
        let is_written = |column: &&Column| {
            column
                .outer_keys()
                .all(|key| Field::Result.rank(key).is_none())
        };
        let mut values = self
            .columns
            .iter()
            .filter(is_value)
            .copied()
            .filter(is_written);
        values.any(|column| column.has_child(key))
    }

    /// Returns the columns with values that no field reads.
    pub(super) fn unread(&self) -> Vec<&'a Column> {
        let has_transfers = self.has_function("transfer");
        let has_name = |field: Field| self.all(field).any(|column| column.name == field.name());
        let is_jepsens = has_name(Field::Type) && has_name(Field::F);
        let is_read = |column: &Column| {
            let within = |(field, outer): &(Field, &Column)| {
                column.is_within(outer)
                    && (*field != Field::Result
                        || self.inner_key(outer).is_none_or(|key| {
                            column.name[outer.name.len() + 1..].split('.').next() == Some(key)
                        }))
            };
            self.is_used(column)
                || column.name == "final?"
                || is_jepsens && is_known_key(&column.name)
                || self.fields.iter().any(within)
                || has_transfers && TRANSFER.contains(&column.key())
        };
        let columns = self.columns.iter().copied();
        columns
            .filter(|column| column.count > column.maps && !is_read(column))
            .collect()
    }

    /// Describes the fields as `--field` would name them, without those that had no effect.
    pub(super) fn describe(&self, idle: &[Field]) -> String {
        let fields = self
            .fields
            .iter()
            .filter(|(field, _)| !idle.contains(field));
        let mut fields: Vec<&(Field, &Column)> = fields.collect();
        fields.sort_by_key(|(field, _)| *field);
        some_of(fields.into_iter().map(|(field, column)| {
            let suffix = match (field, self.shown_unit(*field), self.inner_key(column)) {
                (Field::Result, _, Some(key)) => format!(".{key}"),
                (_, Some(unit), _) if column.times.has_numbers() => format!(":{unit}"),
                _ => String::new(),
            };
            format!("{}={}{suffix}", field.name(), column.name)
        }))
    }

    fn is_used(&self, column: &Column) -> bool {
        self.fields
            .iter()
            .any(|(_, used)| std::ptr::eq(*used, column))
    }

    fn has_function(&self, f: &str) -> bool {
        let is_f = |word: &str| self.named.function(word).is_some_and(|other| other == f);
        self.column(Field::F)
            .is_some_and(|column| column.count_words(is_f) > 0)
    }

    fn take_named(&mut self) -> Result<(), HistoryError> {
        for named in self
            .named
            .fields
            .iter()
            .filter(|named| !named.key.is_empty())
        {
            let Some(&column) = self.columns.iter().find(|column| column.name == named.key) else {
                return Err(HistoryError::Json(format!(
                    "no entry has the key `{}`, which `--field {}={0}` names: the keys are {}",
                    named.key,
                    named.field.name(),
                    self.survey.keys()
                )));
            };
            let is_also = |field: Field| match self.named.field(field) {
                Some(other) => other.key == named.key,
                None => {
                    let mut keys = column.flattened_from().into_iter().chain([column.key()]);
                    keys.any(|key| field.rank(key).is_some())
                }
            };
            match named.field {
                Field::Key if column.lists > 0 && is_also(Field::Value) => {}
                Field::Found if column.booleans() < column.count && is_also(Field::Result) => {}
                Field::Type if !self.marks_starts(column) => {
                    self.fields.push((Field::Outcome, column))
                }
                field => self.fields.push((field, column)),
            }
        }
        Ok(())
    }

    /// Returns whether a column tells starts from ends.
    fn marks_starts(&self, column: &Column) -> bool {
        let starts = column.count_words(|word| self.is_start(word));
        let may_be_whole = || {
            let has = |field| self.named.field(field).is_some() || self.best(field).is_some();
            has(Field::End) || has(Field::Duration)
        };
        // Each end has a start, but a log may have other entries, too.
        let is_frequent = starts > 0 && 4 * starts >= self.survey.entries();
        if column.booleans() > 0 {
            let is_named = self
                .named
                .field(Field::Type)
                .is_some_and(|named| named.key == column.name);
            return is_frequent
                && (is_named || among(&plain(column.key()), "kind type"))
                && !may_be_whole();
        }
        is_frequent && (starts < column.count || !may_be_whole())
    }

    fn find_form(&mut self) {
        if !self.has(Field::Type) {
            let marker = self
                .candidates(Field::Type)
                .into_iter()
                .find(|column| self.marks_starts(column));
            self.fields
                .extend(marker.map(|column| (Field::Type, column)));
        }
        if self.has(Field::Type) {
            self.form = Form::StartsAndEnds;
            self.find_one(Field::Time);
            self.find_one(Field::Id);
            return;
        }
        for field in [Field::Start, Field::End, Field::Duration] {
            if self.times() < 2 {
                self.find_one(field);
            }
        }
        // Next to a duration, a time may be the start or the end.
        if self.has(Field::End) && self.times() < 2 {
            let time = self.column(Field::Time).or_else(|| self.best(Field::Time));
            self.fields.retain(|(field, _)| *field != Field::Time);
            self.fields
                .extend(time.map(|column| (Field::Start, column)));
        }
        if self.times() >= 2 {
            self.form = Form::Whole;
        }
    }

    fn lacks_times(&self) -> bool {
        match self.form {
            Form::Whole => false,
            Form::StartsAndEnds => !self.has(Field::Time),
            Form::Ends => true,
        }
    }

    /// If the log lacks times, but a column has the name of one, says why that column is not read.
    pub(super) fn unread_times(&self) -> Option<String> {
        let fields: &[Field] = match self.form {
            Form::Whole => &[],
            Form::StartsAndEnds => &[Field::Time],
            Form::Ends => &[Field::Start, Field::End, Field::Time],
        };
        fields
            .iter()
            .filter(|field| self.lacks(**field))
            .find_map(|&field| {
                let mut columns = self.candidates(field);
                columns.retain(|column| !self.fits(field, column));
                let column = columns.first()?;
                let times = &column.times;
                Some(times.refusal(&column.name, times.example.as_ref()?))
            })
    }

    /// Returns whether the log has only ends, although its operations need starts.
    pub(super) fn lacks_starts(&self) -> bool {
        self.form == Form::Ends && !self.are_transactions()
    }

    fn are_transactions(&self) -> bool {
        let values = self.column(Field::Value);
        values.is_some_and(|column| column.count > 0 && column.transactions == column.count)
    }

    /// Counts which of the start, the end and the duration are known.
    fn times(&self) -> usize {
        let times = [Field::Start, Field::End, Field::Duration];
        times.into_iter().filter(|field| self.has(*field)).count()
    }

    /// Returns the free columns with a usual name of a field, the preferred first.
    fn candidates(&self, field: Field) -> Vec<&'a Column> {
        let ranked = self.columns.iter().filter_map(|column| {
            let is_free = !self.is_used(column) && self.may_hold(field, column);
            // A table has no column `output` around `output.value`.
            let is_inner = field == Field::Result && INNER.contains(&column.key());
            let key = if is_inner {
                column.flattened_from()
            } else {
                None
            };
            let rank = field.rank(column.key()).or_else(|| field.rank(key?));
            // A variant is a word under any name, and never data.
            let rank = match field {
                _ if !column.has_variants || Field::Error.rank(column.key()).is_some() => rank,
                Field::Type | Field::F | Field::Outcome => rank.or(Some(usize::MAX)),
                _ => None,
            };
            is_free.then_some((rank?, *column))
        });
        let mut ranked: Vec<(usize, &Column)> = ranked.collect();
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, column)| column).collect()
    }

    /// Returns whether the maps around a column allow this field.
    fn may_hold(&self, field: Field, column: &Column) -> bool {
        let is_of_result = matches!(
            field,
            Field::Result | Field::Error | Field::Outcome | Field::Found
        );
        let mut named = self
            .fields
            .iter()
            .filter(|(field, _)| matches!(field, Field::Value | Field::Ignore));
        !named.any(|(_, outer)| column.is_within(outer))
            && column
                .outer_keys()
                .all(|outer| match plain(outer).as_str() {
                    "value" | "val" | "v" => matches!(
                        field,
                        Field::Key | Field::Value | Field::Expected | Field::New
                    ),
                    _ if Field::Error.rank(outer).is_some() => field == Field::Error,
                    _ if Field::Result.rank(outer).is_some() => {
                        is_of_result && !self.is_part_of_values(column.key())
                    }
                    _ => true,
                })
    }

    /// Returns the best column for a field. A key of a few entries, such as those about faults, does
    /// not win against a key of most.
    fn best(&self, field: Field) -> Option<&'a Column> {
        let mut columns = self.candidates(field);
        columns.retain(|column| self.fits(field, column));
        let max_count = columns.iter().map(|column| column.count).max()?;
        match field {
            Field::Result | Field::Value | Field::Expected | Field::New => {}
            _ => columns.retain(|column| 2 * column.count > max_count || max_count == 0),
        }
        if field == Field::F {
            let is_known = |word: &str| self.named.function(word).is_some_and(|f| is_known(&f));
            columns.sort_by_key(|column| column.count_words(is_known) == 0);
        }
        columns.first().copied()
    }

    fn find_one(&mut self, field: Field) {
        if self.named.field(field).is_none() {
            self.fields
                .extend(self.best(field).map(|column| (field, column)));
        }
    }

    /// Returns whether the values of a column are of the right kind for a field.
    fn fits(&self, field: Field, column: &Column) -> bool {
        match field {
            Field::F => {
                let is_function = |word: &str| {
                    self.named.function(word).is_some() && words::usual_meaning(word).is_none()
                };
                let functions = column.count_words(is_function);
                let is_named = |word: &str| self.named.names_of(word).next().is_some();
                2 * functions > column.count
                    || column.count_words(|word| is_function(word) && is_named(word)) > 0
            }
            // A key may be a map of its parts.
            Field::Key if column.key() == "key" => column.count > 0 && !column.has_child("key"),
            Field::Process | Field::Id | Field::Key => column.count > 0 && column.maps == 0,
            // No operation may have ended.
            Field::End if column.count == 0 => Field::Result.rank(column.key()).is_none(),
            Field::Start | Field::End | Field::Time => {
                let dates = if self.takes_dates {
                    column.times.dates.readable()
                } else {
                    0
                };
                2 * (column.times.count + dates) > column.count
            }
            Field::Duration => {
                column.times.count > 0
                    || column.count_words(|word| duration_with_unit(word).is_some()) > 0
            }
            Field::Found => column.count > 0 && column.booleans() == column.count,
            // The map around other fields is not a value.
            Field::Value => !self.fields.iter().any(|(field, other)| {
                other.is_within(column) && !matches!(field, Field::Expected | Field::New)
            }),
            _ => true,
        }
    }

    fn find_outcomes(&mut self) {
        let mut outcomes = self.candidates(Field::Outcome);
        outcomes.retain(|column| column.count > 0 && column.is_plain());
        self.fields
            .extend(outcomes.into_iter().map(|column| (Field::Outcome, column)));
        // Keys such as `state` and `result` may hold anything, so their words decide.
        for column in self.candidates(Field::Type) {
            let is_outcome = |word: &str| {
                let is_name = word.starts_with(char::is_alphabetic) && !among(word, "true false");
                is_name && self.named.known_meaning(word).is_some() && !self.is_written(word)
            };
            let known = column.count_words(is_outcome);
            let is_result = Field::Result.rank(column.key()).is_some();
            if known > 0 && (known == column.count || !is_result && 2 * known > column.count) {
                self.fields.push((Field::Outcome, column));
            }
        }
        if self.named.field(Field::Error).is_none() {
            let errors = self.candidates(Field::Error);
            let is_inner = |column: &Column| errors.iter().any(|outer| column.is_within(outer));
            let outer = errors.iter().filter(|column| !is_inner(column));
            self.fields
                .extend(outer.map(|column| (Field::Error, *column)));
        }
        // Flags such as `"timeout": true`.
        for column in self.columns.clone() {
            let is_flag = column.count > 0 && column.booleans() == column.count;
            let is_free = !self.is_used(column) && self.may_hold(Field::Error, column);
            if is_flag && is_free && words::is_error_flag(column.key()) {
                self.fields.push((Field::Error, column));
            }
        }
    }

    /// Returns whether a word is among the values of the log, so that a result may be that value.
    pub(super) fn is_written(&self, word: &str) -> bool {
        let values = self
            .column(Field::Value)
            .or_else(|| self.best(Field::Value));
        let mut columns = values.into_iter().chain(self.column(Field::New));
        columns.any(|column| match word {
            "true" | "false" => {
                column.booleans() > 0
                    || ["true", "false"]
                        .iter()
                        .any(|literal| column.items.contains(*literal))
            }
            word => column.words.contains_key(word) || column.items.contains(word),
        })
    }

    fn require_fields(&self) -> Result<(), HistoryError> {
        let keys = self.survey.keys();
        if !self.has(Field::F) && !self.are_transactions() {
            return Err(self.survey.error(&format!(
                "has no :f, the operation, such as read or write. If a key has just that word, add \
                 `--field f=KEY`: the keys are {keys}"
            )));
        }
        if !self.lacks_starts() {
            return Ok(());
        }
        let time = self.column(Field::Time).or_else(|| self.best(Field::Time));
        if let (true, Some(Column { name, .. })) = (self.has(Field::Duration), time) {
            return Err(self.survey.error(&format!(
                "has a duration, but `{name}` may be the start or the end: add \
                 `--field start={name}` or `--field end={name}`"
            )));
        }
        let what = if self.has(Field::Outcome) {
            "is the end of an operation, and no entry is a start"
        } else {
            "has no :type, and no times of a start and an end"
        };
        Err(self.survey.error(&format!(
            "{what}. If other keys say it, name them: `--field start=KEY --field end=KEY`, \
             `--field start=KEY --field duration=KEY`, or `--field type=KEY --word invoke=WORD`: \
             the keys are {keys}"
        )))
    }

    /// Finds the unit of each time. An unknown unit does no harm while all times have the same one.
    fn find_units(&mut self) -> Result<(), HistoryError> {
        let stated = |field: Field, column: &Column| {
            let given = self.named.field(field).and_then(|named| named.unit);
            given.or_else(|| unit_in(column.key()))
        };
        let moments = self
            .fields
            .iter()
            .filter(|(field, _)| field.is_time() && *field != Field::Duration);
        let moments: Vec<(Field, &Column)> = moments.copied().collect();
        let ranges: Vec<&TimeRange> = moments.iter().map(|(_, column)| &column.times).collect();
        let has_stamps = ranges.iter().any(|range| range.has_dates());
        let shown = moments
            .iter()
            .find_map(|(field, column)| stated(*field, column));
        let shown = shown.or_else(|| date_unit(&ranges));
        let durations = self.column(Field::Duration);
        let all = ranges
            .iter()
            .copied()
            .chain(durations.map(|column| &column.times));
        let assumed = any_unit(&all.collect::<Vec<&TimeRange>>());
        let unknown = |field: Field, column: &Column, beside: &str| {
            HistoryError::Json(format!(
                "the unit of `{}` is unknown, and matters beside {beside}: add `--field {}={0}:UNIT`, \
                 with s, ms, us or ns as the unit",
                column.name,
                field.name()
            ))
        };
        // Starts and ends may be dates in different units.
        let column_unit = |column: &Column| date_unit(&[&column.times]);
        let are_dates = moments
            .iter()
            .all(|(_, column)| column_unit(column).is_some());
        let mut units = Vec::new();
        for &(field, column) in &moments {
            if let Some((least, greatest)) = column.times.mixed_dates() {
                return Err(HistoryError::Json(format!(
                    "`{}` has dates in different units, such as {least} and {greatest}",
                    column.name
                )));
            }
            if let Some(example) = &column.times.example
                && needs_real_day(&column.times, &ranges)
            {
                return Err(HistoryError::Json(
                    column.times.refusal(&column.name, example),
                ));
            }
            let unit = stated(field, column).or(shown);
            let unit = unit.or_else(|| if are_dates { column_unit(column) } else { None });
            if unit.is_none() && has_stamps && column.times.has_numbers() {
                return Err(unknown(field, column, "timestamps"));
            }
            units.push((field, unit.unwrap_or(assumed), unit.is_some()));
        }
        if let (Some(column), Some(&(field, moment))) = (durations, moments.first()) {
            let unit = stated(Field::Duration, column);
            let has_unit = unit.is_some() || !column.times.has_numbers();
            match (has_unit, shown.is_some() || has_stamps) {
                (true, false) => return Err(unknown(field, moment, &format!("`{}`", column.name))),
                (false, true) => {
                    return Err(unknown(
                        Field::Duration,
                        column,
                        &format!("`{}`", moment.name),
                    ));
                }
                _ => units.push((Field::Duration, unit.unwrap_or(assumed), unit.is_some())),
            }
        }
        self.units = units;
        Ok(())
    }
}

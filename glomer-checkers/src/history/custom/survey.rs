//! Surveys a whole log: which keys its entries have, and which kinds of values.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::{FxHashMap, FxHashSet};

use super::strict::functions::FORM;
use super::times::TimeRange;
use super::words::{among, some_of, text, usual_meaning};
use crate::history::entry::is_transaction;
use crate::history::origins::Location;
use crate::history::source::Source;

/// The maximum depth of a key in nested maps.
const MAX_DEPTH: usize = 5;
/// The maximum number of keys of one map. Values may be maps with ever new keys.
pub(super) const MAX_KEYS: usize = 200;
/// The number of different words that a column keeps.
pub(super) const MAX_WORDS: usize = 64;

/// All values under one key.
#[derive(Debug, Default)]
pub(super) struct Column {
    /// The key, or the keys of nested maps.
    pub(super) path: Vec<String>,
    /// The path with dots between its keys.
    pub(super) name: String,
    children: FxHashMap<String, usize>,
    /// The number of values other than null.
    pub(super) count: usize,
    pub(super) maps: usize,
    /// The number of maps with a single key.
    pub(super) single_keys: usize,
    /// Whether the words are the variants of an enum.
    pub(super) has_variants: bool,
    pub(super) lists: usize,
    pub(super) transactions: usize,
    /// The first plain values and all usual words for outcomes, with their counts.
    pub(super) words: FxHashMap<String, usize>,
    /// Whether `words` lacks some values.
    pub(super) has_more_words: bool,
    /// The last items of lists that may also be words for outcomes.
    pub(super) items: FxHashSet<String>,
    pub(super) times: TimeRange,
}

impl Column {
    /// Returns the value of an entry, unless it is missing or null.
    pub(super) fn value_in<'e>(&self, entry: &'e Edn) -> Option<&'e Edn> {
        self.cell(entry).filter(|value| !value.is_nil())
    }

    pub(super) fn is_null_in(&self, entry: &Edn) -> bool {
        self.cell(entry).is_some_and(Edn::is_nil)
    }

    fn cell<'e>(&self, entry: &'e Edn) -> Option<&'e Edn> {
        let mut keys = self.path.iter();
        keys.try_fold(entry, |value, key| value.get(key))
    }

    /// Returns the last key. The columns of a table may have the dots of flattened maps.
    pub(super) fn key(&self) -> &str {
        self.name.rsplit('.').next().unwrap_or_default()
    }

    /// Returns the keys of the maps around the values.
    pub(super) fn outer_keys(&self) -> impl Iterator<Item = &str> {
        self.name.rsplit('.').skip(1)
    }

    /// Returns the key of the map around the values, if a table has flattened that map.
    pub(super) fn flattened_from(&self) -> Option<&str> {
        if self.path.len() == 1 {
            self.outer_keys().next()
        } else {
            None
        }
    }

    pub(super) fn is_within(&self, outer: &Column) -> bool {
        self.path.len() > outer.path.len() && self.path.starts_with(&outer.path)
    }

    pub(super) fn has_child(&self, key: &str) -> bool {
        self.children.contains_key(key)
    }

    pub(super) fn is_plain(&self) -> bool {
        self.maps + self.lists == 0
    }

    /// Counts the values whose word passes a test.
    pub(super) fn count_words(&self, test: impl Fn(&str) -> bool) -> usize {
        let passing = self.words.iter().filter(|(word, _)| test(word));
        passing.map(|(_, count)| count).sum()
    }

    pub(super) fn booleans(&self) -> usize {
        self.count_words(|word| word == "true" || word == "false")
    }

    fn add(&mut self, value: &Edn) {
        if value.is_nil() {
            return;
        }
        self.count += 1;
        self.times.add(value);
        match value {
            Edn::Map(fields) => {
                self.maps += 1;
                self.single_keys += usize::from(fields.len() == 1);
            }
            Edn::List(_) | Edn::Vector(_) | Edn::Set(_) => {
                self.lists += 1;
                self.transactions += usize::from(is_transaction(value));
                let last = value.as_seq().and_then(<[Edn]>::last);
                let last = last.filter(|last| self.items.len() < MAX_WORDS && may_be_outcome(last));
                self.items.extend(last.and_then(text).map(String::from));
            }
            Edn::Int(_) | Edn::Float(_) if self.has_more_words => {}
            _ => self.add_word(value),
        }
    }

    fn add_word(&mut self, value: &Edn) {
        let Some(word) = text(value) else { return };
        if let Some(count) = self.words.get_mut(&*word) {
            *count += 1;
        } else if self.words.len() < MAX_WORDS || may_be_outcome(value) {
            self.words.insert(word.into_owned(), 1);
        } else {
            self.has_more_words = true;
        }
    }
}

/// Returns whether a value is a flag or a usual word for an outcome.
fn may_be_outcome(value: &Edn) -> bool {
    let is_usual = |word: &str| {
        let is_short = word.len() < 40 && !word.contains(|c: char| c.is_ascii_digit());
        is_short && (among(word, "true false") || usual_meaning(word).is_some())
    };
    value.as_bool().is_some() || value.name().is_some_and(is_usual)
}

/// The columns of a log.
#[derive(Debug)]
pub(in crate::history) struct Survey {
    /// The first column stands for the entries themselves.
    columns: Vec<Column>,
    /// The first entry, for messages.
    first: Option<(Location, String)>,
}

impl Default for Survey {
    fn default() -> Survey {
        Survey {
            columns: vec![Column::default()],
            first: None,
        }
    }
}

impl Survey {
    pub(in crate::history) fn new(source: &Source<'_>) -> Result<Survey, HistoryError> {
        let mut survey = Survey::default();
        source.each(&mut |location, entry| survey.add(location, &entry))?;
        Ok(survey)
    }

    pub(in crate::history) fn add(
        &mut self,
        location: Location,
        entry: &Edn,
    ) -> Result<(), HistoryError> {
        let entry = match entry {
            Edn::Tagged(_, entry) => entry,
            entry => entry,
        };
        if entry.as_map().is_none() {
            return Err(location.error(format!(
                "expected an operation map, found {}{FORM}",
                Excerpt(entry)
            )));
        }
        self.first
            .get_or_insert_with(|| (location, Excerpt(entry).to_string()));
        self.add_to(0, entry);
        Ok(())
    }

    fn add_to(&mut self, column: usize, value: &Edn) {
        self.columns[column].add(value);
        if self.columns[column].path.len() == MAX_DEPTH {
            return;
        }
        for (key, value) in value.as_map().unwrap_or_default() {
            if let Some(child) = key.name().and_then(|key| self.child(column, key)) {
                self.add_to(child, value);
            }
        }
    }

    fn child(&mut self, column: usize, key: &str) -> Option<usize> {
        let next = self.columns.len();
        let outer = &mut self.columns[column];
        if let Some(child) = outer.children.get(key) {
            return Some(*child);
        }
        if column > 0 && (outer.children.len() >= MAX_KEYS || next >= 10 * MAX_KEYS) {
            return None;
        }
        outer.children.insert(key.to_owned(), next);
        let path = [outer.path.as_slice(), &[key.to_owned()]].concat();
        self.columns.push(Column {
            name: path.join("."),
            path,
            ..Column::default()
        });
        Some(next)
    }

    pub(super) fn entries(&self) -> usize {
        self.columns[0].count
    }

    /// Returns the columns, the outer ones first.
    pub(super) fn columns(&self) -> Vec<&Column> {
        let mut columns: Vec<&Column> = self.columns[1..].iter().collect();
        columns.sort_by_key(|column| (column.path.len(), column.outer_keys().count()));
        columns
    }

    /// Returns the column of the entries themselves.
    pub(super) fn root(&self) -> &Column {
        &self.columns[0]
    }

    /// Returns the keys of the maps in a column, each with its column.
    pub(super) fn children<'s>(
        &'s self,
        column: &'s Column,
    ) -> impl Iterator<Item = (&'s str, &'s Column)> {
        let children = column.children.iter();
        children.map(|(key, child)| (key.as_str(), &self.columns[*child]))
    }

    pub(super) fn mark_variants(&mut self, name: &str) {
        let columns = self.columns.iter_mut().filter(|column| column.name == name);
        columns.for_each(|column| column.has_variants = true);
    }

    /// Lists the keys for a message.
    pub(super) fn keys(&self) -> String {
        some_of(self.columns().into_iter().map(|column| &column.name))
    }

    /// Returns an error about all entries, with the first one as an example.
    pub(super) fn error(&self, message: &str) -> HistoryError {
        let (location, entry) = self
            .first
            .clone()
            .unwrap_or((Location::Line(1), String::new()));
        location.error(format!("{entry} {message}"))
    }
}

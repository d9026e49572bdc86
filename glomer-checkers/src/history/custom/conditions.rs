//! Reads the conditions of writes: the value or the version that a write expects.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::{FxHashMap, FxHashSet};

use super::accesses::written;
use super::guess::{Effect, Guess, Reading};
use super::mapping::{Dropped, Mapping};
use super::names::{Field, words};
use super::survey::Column;
use super::words::{among, is_blank, is_delete, is_reader, is_write, plain, text};
use crate::history::entry::{EXPECTED_VERSION, Op, OpType, RETURNED_VERSION};
use crate::history::order::Whole;
use crate::history::origins::{Location, Origins};

const FIELDS: [Field; 3] = [Field::Expected, Field::New, Field::Version];

/// The expected value, the new value and the version of an operation.
type Values = [Option<Edn>; 3];

/// The conditions of the entries of a log.
#[derive(Default)]
pub(super) struct Conditions {
    /// By origin. A start or an end may have them.
    values: FxHashMap<usize, Values>,
    /// The origins of the entries that expect null.
    nulls: FxHashSet<usize>,
    /// The first empty expectation that counts as none, if that is a guess.
    first_empty: Option<(Location, Edn)>,
    /// The origins of the writes that became a `cas`.
    converted: FxHashSet<usize>,
}

impl Conditions {
    pub(super) fn watch(&mut self, mapping: &Mapping<'_>, entry: &Edn, origin: usize) {
        let values = FIELDS.map(|field| mapping.get(field, entry).cloned());
        if values.iter().any(Option::is_some) {
            self.values.insert(origin, values);
        }
        let column = mapping.column(Field::Expected);
        if column.is_some_and(|column| column.is_null_in(entry)) && !mapping.is_table {
            self.nulls.insert(origin);
        }
    }

    fn values_for(&self, operation: &Whole) -> Values {
        let start = &operation.invocation;
        let end = &operation.completion;
        let origins = [Some(start.index), end.as_ref().map(|end| end.index)];
        let mut both = origins.map(|origin| self.values.get(&origin?));
        // A request has the condition, and a reply has the version that a read returned.
        if is_reader(&start.f) {
            both.reverse();
        }
        [0, 1, 2].map(|field| both.iter().find_map(|values| (*values)?[field].clone()))
    }

    /// Returns how much an operation says about its expected value: nothing, null, or a value.
    fn fullness(&self, operation: &Whole) -> u8 {
        match self.values_for(operation) {
            [Some(_), ..] => 2,
            _ => self.nulls.contains(&operation.invocation.index).into(),
        }
    }

    /// Gives each operation its condition. A write that expects a value becomes a `cas`.
    pub(super) fn apply(
        &mut self,
        operations: &mut [Whole],
        mapping: &Mapping<'_>,
        origins: &Origins,
        dropped: &mut Dropped,
    ) -> Result<(), HistoryError> {
        if !FIELDS.into_iter().any(|field| mapping.has(field)) {
            return Ok(());
        }
        let has_versions =
            mapping.has(Field::Version) || mapping.column(Field::Expected).is_some_and(is_version);
        let has_cas = operations
            .iter()
            .any(|operation| operation.invocation.f == "cas");
        // Programs write null or a zero for "no condition", so only the emptiest form may mean that.
        let mut emptiest: FxHashMap<String, u8> = FxHashMap::default();
        for operation in &*operations {
            let least = emptiest.entry(operation.invocation.f.clone()).or_insert(2);
            *least = self.fullness(operation).min(*least);
        }
        for operation in operations {
            let [mut expected, mut new, mut version] = self.values_for(operation);
            let fullness = self.fullness(operation);
            let start = &mut operation.invocation;
            let end = &mut operation.completion;
            let f = start.f.clone();
            let writes = is_write(&f) || is_delete(&f) || f == "cas";
            if has_versions && (writes || among(&f, "read get")) {
                let (expects, returns) = match mapping.column(Field::Expected) {
                    // A single key has both versions.
                    None if writes && mapping.lacks(Field::Expected) => (version.take(), None),
                    Some(column)
                        if !writes && plain(column.key()) == "version" && version.is_none() =>
                    {
                        (None, expected.take())
                    }
                    _ if writes => (
                        expected.take(),
                        version.take().filter(|version| !is_blank(version)),
                    ),
                    _ => (None, version.take()),
                };
                for (name, version) in [(EXPECTED_VERSION, expects), (RETURNED_VERSION, returns)] {
                    let Some(version) = version else { continue };
                    let Some(number) = text(&version).and_then(|text| text.parse().ok()) else {
                        let message = format!("the version {version} is not a whole number");
                        return Err(origins.location(start.index).error(message));
                    };
                    start.extra.push((name.to_owned(), Edn::Int(number)));
                }
                if f == "cas" {
                    start.f = "put".to_owned();
                    start.value = new.take().unwrap_or_else(|| start.value.clone());
                }
            } else if f == "cas" && mapping.has(Field::Expected) {
                if expected.is_some() || new.is_some() || start.value.as_seq().is_none() {
                    let pair = [expected.take(), new.take().or(Some(start.value.clone()))];
                    start.value = Edn::vector(pair.map(Option::unwrap_or_default));
                }
            } else if writes && fullness > 0 && mapping.has_conditions() {
                let old = expected.take().unwrap_or_default();
                let is_clear = !is_blank(&old) || fullness > emptiest[&f];
                let given = is_blank(&old).then(|| mapping.named.is_condition(&word_of(&old)));
                if given.flatten().unwrap_or(is_clear) {
                    let new = new.take().unwrap_or_else(|| start.value.clone());
                    let new = if is_delete(&f) { Edn::Nil } else { new };
                    start.f = "cas".to_owned();
                    start.value = Edn::vector([old, new]);
                    self.converted.insert(start.index);
                } else if given == Some(None) && !has_cas {
                    let location = origins.location(start.index);
                    self.first_empty.get_or_insert((location, old));
                }
            }
            for (field, left) in FIELDS.into_iter().zip([expected, new, version]) {
                if left.is_some_and(|left| !is_blank(&left) || writes && !has_cas) {
                    dropped.insert((field, f.clone()));
                }
            }
            if let Some(end) = end {
                end.f.clone_from(&start.f);
                end.extra.clone_from(&start.extra);
            }
        }
        Ok(())
    }

    /// Returns a guess if writes that expect null or a zero may have a condition.
    pub(super) fn guess_about_empty(&self, mapping: &Mapping<'_>) -> Option<Guess> {
        // A key that is always null is not in use.
        let is_used = mapping.column(Field::Expected)?.count > 0;
        if !is_used {
            return None;
        }
        let (first, value) = self.first_empty.as_ref()?;
        let word = word_of(value);
        let readings = vec![
            Reading::new(Effect::None, "such a write has none").word("write", &word),
            Reading::new(Effect::Tightens, "it is the condition").word("cas", &word),
        ];
        Some(Guess::new(
            format!("the expected {word} (first in {first}) does not count as a condition"),
            readings,
        ))
    }

    /// Returns a guess if a write succeeded although nobody wrote the value that it expects.
    pub(super) fn guess_about_unwritten(
        &self,
        operations: &[Whole],
        mapping: &Mapping<'_>,
    ) -> Option<Guess> {
        let name = &mapping.column(Field::Expected)?.name;
        if self.converted.is_empty() || mapping.named.field(Field::Expected).is_some() {
            return None;
        }
        let values: FxHashSet<&Edn> = written(operations).collect();
        let ends = operations
            .iter()
            .filter(|operation| self.converted.contains(&operation.invocation.index))
            .filter_map(|operation| operation.completion.as_ref());
        let unwritten = ends
            .filter(|end| end.kind == OpType::Ok)
            .filter_map(|end| end.value.as_seq()?.first())
            .find(|old| !is_blank(old) && !values.contains(old))?;
        Some(Guess::new(
            format!(
                "the expected {} counts as a value, although no operation wrote it",
                Excerpt(unwritten)
            ),
            vec![
                Reading::new(Effect::None, "that is right").field("expected", name),
                Reading::new(Effect::None, "it is a version").field("version", name),
                Reading::new(Effect::Relaxes, "it is not a condition").field("ignore", name),
            ],
        ))
    }
}

/// Returns whether an operation expects a value or a version, and so ends as a `cas` does.
pub(super) fn is_conditional(op: &Op) -> bool {
    op.f == "cas" || op.extra(EXPECTED_VERSION).is_some()
}

/// Returns an empty value as `--word` names it.
fn word_of(empty: &Edn) -> String {
    match empty {
        Edn::Nil => "null".to_owned(),
        empty => empty.to_string(),
    }
}

/// Returns whether the name of a key says that it has versions.
fn is_version(column: &Column) -> bool {
    let words = words(column.key());
    words.iter().any(|word| among(word, "version revision rev"))
}

/// Returns a guess if unread keys may have the versions that writes expect.
pub(super) fn versions(mapping: &Mapping<'_>) -> Option<Guess> {
    let mut columns = mapping.unread();
    columns.retain(|column| is_version(column));
    let is_expected = |column: &&Column| {
        let words = words(&column.name);
        let mut marks = words.iter();
        marks.any(|word| among(word, "expected expect if prev old input args request"))
    };
    let (expected, others): (Vec<&Column>, Vec<&Column>) =
        columns.into_iter().partition(is_expected);
    // A revision alone is mostly that of the whole store.
    let is_paired = !expected.is_empty() || mapping.has(Field::Expected);
    let mut others = others.into_iter();
    let returned = others.find(|column| is_paired || plain(column.key()) == "version");
    let fields = [
        (Field::Expected, expected.first().copied()),
        (Field::Version, returned),
    ];
    let mut reading = Reading::new(
        Effect::Changes,
        "each write expects a version and raises it",
    );
    let mut ignoring = Reading::new(Effect::None, "versions do not matter");
    let mut names = Vec::new();
    for (field, column) in fields {
        if let Some(Column { name, .. }) = column {
            reading = reading.field(field.name(), name);
            ignoring = ignoring.field("ignore", name);
            names.push(name.as_str());
        }
    }
    let mut readings = vec![reading, ignoring];
    if let Some(Column { name, .. }) = returned
        && !is_paired
    {
        let returning = Reading::new(Effect::None, "each write returns its new version");
        readings.insert(1, returning.field("version", name).field("expected", ""));
    }
    (!names.is_empty()).then(|| {
        Guess::new(
            format!("the versions in `{}` are not read", names.join("` and `")),
            readings,
        )
    })
}

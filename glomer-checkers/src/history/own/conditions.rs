//! Reads the conditions of writes: the value or the version that a write expects.

use rustc_hash::FxHashMap;

use super::doubt::{Doubt, Effect, Reading};
use super::mapping::{Dropped, Mapping};
use super::names::{Field, among, plain, words};
use super::survey::Column;
use super::words::{is_blank, is_delete, is_reader, is_write, text};
use crate::edn::Edn;
use crate::history::entry::{EXPECTED_VERSION, RETURNED_VERSION};
use crate::history::error::HistoryError;
use crate::history::order::Whole;
use crate::history::origins::Origins;

const FIELDS: [Field; 3] = [Field::Expected, Field::New, Field::Version];

/// The values of [`FIELDS`] by origin. A start or an end may have them.
#[derive(Default)]
pub(super) struct Conditions(FxHashMap<usize, [Option<Edn>; 3]>);

impl Conditions {
    pub(super) fn watch(&mut self, mapping: &Mapping<'_>, entry: &Edn, origin: usize) {
        let values = FIELDS.map(|field| mapping.get(field, entry).cloned());
        if values.iter().any(Option::is_some) {
            self.0.insert(origin, values);
        }
    }

    /// Gives each operation its condition. A write that expects a value becomes a `cas`.
    pub(super) fn apply(
        &self,
        operations: &mut [Whole],
        mapping: &Mapping<'_>,
        origins: &Origins,
        dropped: &mut Dropped,
    ) -> Result<(), HistoryError> {
        let has_versions =
            mapping.has(Field::Version) || mapping.column(Field::Expected).is_some_and(is_version);
        let has_cas = operations.iter().any(|it| it.invocation.f == "cas");
        // Go writes a zero for a missing value.
        let is_condition = |value: &Edn| {
            let is_written = || text(value).is_some_and(|word| mapping.is_written(&word));
            mapping.has_conditions() && (!is_blank(value) || !has_cas && is_written())
        };
        for operation in operations {
            let (start, end) = (&mut operation.invocation, &mut operation.completion);
            let origins_of_both = [Some(start.index), end.as_ref().map(|end| end.index)];
            let [first, last] = origins_of_both.map(|origin| self.0.get(&origin?));
            let [mut expected, mut new, mut version] = [0, 1, 2].map(|field| {
                let mut values = [first, last].map(|values| values?[field].clone());
                // A request has the condition, and a reply has the version that a read returned.
                if is_reader(&start.f) {
                    values.reverse();
                }
                values.into_iter().flatten().next()
            });
            let f = start.f.clone();
            let writes = is_write(&f) || is_delete(&f) || f == "cas";
            if has_versions && (writes || is_reader(&f)) {
                let (expects, returns) = match mapping.column(Field::Expected) {
                    // A single key has both versions.
                    None if writes => (version.take(), None),
                    Some(column)
                        if !writes && plain(column.key()) == "version" && version.is_none() =>
                    {
                        (None, expected.take())
                    }
                    _ if writes => (expected.take(), version.take().filter(|it| !is_blank(it))),
                    _ => (None, version.take()),
                };
                for (name, version) in [(EXPECTED_VERSION, expects), (RETURNED_VERSION, returns)] {
                    let Some(version) = version else { continue };
                    let Some(number) = text(&version).and_then(|text| text.parse().ok()) else {
                        let message = format!("the version {version} is not a whole number");
                        return Err(origins.place(start.index).error(message));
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
            } else if let Some(old) = expected.take_if(|old| writes && is_condition(old)) {
                let new = new.take().unwrap_or_else(|| start.value.clone());
                let new = if is_delete(&f) { Edn::Nil } else { new };
                (start.f, start.value) = ("cas".to_owned(), Edn::vector([old, new]));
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
}

/// Returns whether the name of a key says that it has versions.
fn is_version(column: &Column) -> bool {
    let words = words(column.key());
    words.iter().any(|word| among(word, "version revision rev"))
}

/// Returns a doubt if unread keys may have the versions that writes expect.
pub(super) fn versions(mapping: &Mapping<'_>) -> Option<Doubt> {
    let entries = mapping.survey.entries();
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
    // The same version in all entries is that of the program.
    let is_of_key =
        |it: &Column| plain(it.key()) == "version" && (it.words.len() > 1 || it.count < entries);
    let returned = others.into_iter().find(|it| is_paired || is_of_key(it));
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
    (!names.is_empty()).then(|| Doubt {
        guess: format!("the versions in `{}` are not read", names.join("` and `")),
        readings: vec![reading, ignoring],
        needs_warning: false,
    })
}

//! Flattens enums as serde writes them, so that the only key of such a map counts as a word.
//!
//! | entry | keys afterwards |
//! | --- | --- |
//! | `"op": {"Put": {"key": 1}}` | `op` is `Put`, `op.key` is 1 |
//! | `"out": {"GetOk": 2}` | `out` is `GetOk`, `out.value` is 2 |
//! | `"event": {"Start": {"Put": 3}}` | `event` is `Start`, `event.Start` is `Put`, `event.value` is 3 |

use glomer_checkers_core::edn::Edn;
use rustc_hash::FxHashMap;

use super::names::{Field, Named};
use super::survey::{Column, Survey};
use super::words::{among, is_known, plain};

/// The key of the variant if the entries themselves are enums.
const VARIANT: &str = "variant";

/// The plan to flatten the values of a column. Without inner plans, the values stay as they are.
#[derive(Default)]
pub(super) struct Enums {
    /// The name of the column afterwards.
    name: String,
    has_variants: bool,
    inner: FxHashMap<String, Enums>,
}

impl Enums {
    pub(super) fn find(survey: &Survey, named: &Named) -> Enums {
        Enums::from_column(survey.root(), "", None, survey, named)
    }

    /// `outer` is the name of the enum that has this column as a variant.
    fn from_column(
        column: &Column,
        name: &str,
        outer: Option<&str>,
        survey: &Survey,
        named: &Named,
    ) -> Enums {
        let key = column.key();
        let is_enum = is_enum(column, outer.is_some(), survey, named);
        // The content of a start is an operation, and that of an error is a word.
        let has_word = named.is_start(key) && column.maps == 0 || Field::Error.rank(key).is_some();
        let name = match outer {
            Some(outer) if !is_enum && !has_word && column.maps == 0 => joined(outer, "value"),
            _ => name.to_owned(),
        };
        let prefix = outer.unwrap_or(&name);
        let inner = survey.children(column).map(|(key, child)| {
            let plan = if is_enum {
                Enums::from_column(child, &joined(&name, key), Some(prefix), survey, named)
            } else {
                Enums::from_column(child, &joined(prefix, key), None, survey, named)
            };
            (key.to_owned(), plan)
        });
        let mut inner: FxHashMap<String, Enums> = inner.collect();
        if !is_enum && outer.is_none() && inner.values().all(Enums::is_empty) {
            inner.clear();
        }
        Enums {
            name: if name.is_empty() {
                VARIANT.to_owned()
            } else {
                name
            },
            has_variants: is_enum,
            inner,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.inner.is_empty()
    }

    pub(super) fn flatten(&self, entry: Edn) -> Edn {
        if self.is_empty() {
            return entry;
        }
        let mut flat = Vec::new();
        self.add(entry, &mut flat);
        Edn::Map(flat)
    }

    fn add(&self, value: Edn, flat: &mut Vec<(Edn, Edn)>) {
        match value {
            Edn::Map(fields) if !self.is_empty() => {
                for (key, value) in fields {
                    if self.has_variants {
                        flat.push((self.name.as_str().into(), key.clone()));
                    }
                    if let Some(inner) = key.name().and_then(|key| self.inner.get(key)) {
                        inner.add(value, flat);
                    }
                }
            }
            Edn::Tagged(_, value) if !self.is_empty() => self.add(*value, flat),
            value => flat.push((self.name.as_str().into(), value)),
        }
    }

    /// Marks the columns of variants in the survey of the flat entries.
    pub(super) fn mark(&self, flat: &mut Survey) {
        if self.has_variants {
            flat.mark_variants(&self.name);
        }
        self.inner.values().for_each(|inner| inner.mark(flat));
    }

    /// Returns the user's names with the flat name for each key of the file.
    pub(super) fn rename(&self, named: &Named) -> Named {
        let mut named = named.clone();
        for field in &mut named.fields {
            let mut keys = field.key.split('.');
            if let Some(plan) = keys.try_fold(self, |plan, key| plan.inner.get(key)) {
                field.key.clone_from(&plan.name);
            }
        }
        named
    }
}

fn joined(outer: &str, key: &str) -> String {
    match outer {
        "" => key.to_owned(),
        outer => format!("{outer}.{key}"),
    }
}

/// Returns whether a column has variants, and not data or a struct with one field.
fn is_enum(column: &Column, is_content: bool, survey: &Survey, named: &Named) -> bool {
    let is = |fields: &[Field]| {
        let mut given = named.fields.iter();
        given.any(|choice| fields.contains(&choice.field) && choice.key == column.name)
    };
    let keys = || survey.children(column).map(|(key, _)| key);
    let is_value = |key: &str| among(&plain(key), "value val v");
    let is_written = |key: &str| {
        let mut values = survey.columns().into_iter();
        values.any(|other| is_value(other.key()) && other.has_child(key))
    };
    if column.maps == 0
        || column.single_keys < column.maps
        || column.name.split('.').any(is_value)
        || is(&[Field::Value, Field::Result, Field::Key, Field::Ignore])
        || keys().any(is_written)
    {
        return false;
    }
    let is_usual =
        |fields: &[Field], key: &str| fields.iter().any(|field| field.rank(key).is_some());
    let is_capital = |key: &str| key.starts_with(char::is_uppercase);
    let has_data = keys().any(|key| is_value(key) || among(&plain(key), "key result"));
    let varies = keys().count() + column.words.len() > 1;
    let is_variant = |key: &str| {
        let is_request =
            named.is_start(key) && varies || named.function(key).is_some_and(|f| is_known(&f));
        // A single `response` is more often a map around fields.
        let is_outcome =
            named.known_meaning(key).is_some() && (varies || !is_usual(&[Field::Result], key));
        // These may be the fields of a struct, too: `ok`, `error`, or `read` in a result.
        let may_be_field = is_usual(&[Field::Outcome, Field::Error], key)
            || is_request && is_usual(&[Field::Result], column.key());
        (is_request || is_outcome) && (!may_be_field || is_capital(key) && !has_data)
    };
    let of_words = [Field::F, Field::Type, Field::Outcome];
    let has_words = (is_content || is_usual(&of_words, column.key())) && varies && !has_data;
    is(&of_words) || keys().any(is_variant) || has_words && keys().all(is_capital)
}

//! Writes the advice for a log that gets no verdict: the strict form, and a draft jq filter that
//! converts the log to it.

use std::collections::BTreeMap;

use glomer_checkers_core::history::HistoryError;
use serde_json::json;

use super::mapping::Mapping;
use super::names::Field;
use super::strict::functions::{FORM, FUNCTIONS, Kind};
use super::survey::Column;
use super::words::{FAULT, Meaning, is_delete, is_known, is_reader, is_write, some_of};

/// Stands for all that only the user knows. jq refuses to run a filter with this word.
const TODO: &str = "TODO";

/// Appends to an error how to convert the log to the strict form.
pub(super) fn with_advice(error: &HistoryError, mapping: &Mapping<'_>) -> HistoryError {
    HistoryError::Json(format!("{error}{}", advice(mapping)))
}

/// Returns the advice for a log without a verdict. It begins with a new line.
pub(super) fn advice(mapping: &Mapping<'_>) -> String {
    let mut text = String::new();
    let words = mapping.all(Field::F).flat_map(|column| column.words.keys());
    let words = words.map(|word| (word, mapping.named.function(word).unwrap_or_default()));
    let functions: BTreeMap<&String, String> = words.collect();
    let unknown = functions
        .iter()
        .filter(|(_, f)| !is_known(f) && *f != FAULT);
    let unknown = some_of(
        unknown
            .map(|(word, _)| word)
            .filter(|word| !word.is_empty()),
    );
    if !unknown.is_empty() {
        text += &format!(
            "\n  These operations are not known: {unknown}. Name each with `--word NAME=WORD`. NAME is an \
             operation such as read, write, cas or delete, or fault to leave such entries out."
        );
    }
    let unread = match some_of(mapping.unread().iter().map(|column| &column.name)) {
        keys if keys.is_empty() => keys,
        keys => format!("These keys are not read: {keys}. Add those that matter. "),
    };
    // The filter below reads JSON.
    if mapping.is_table {
        return format!("{text}{FORM}\n{unread}Begin with the filter for a table on that page.");
    }
    let filter = filter(mapping, &functions).replace('\'', r"'\''");
    // jq skips a line on which a filter fails. `catch` prints a string instead, which the strict form refuses.
    format!(
        "{text}{FORM}\nBegin with this filter. Replace each {TODO} by a key such as .name, by a constant, or by null:\n  \
         jq -c 'try ({filter}) catch .' FILE | glomer check --strict -\n\
         {unread}For integers above 2^53, use jaq, because jq 1.6 rounds them."
    )
}

fn filter(mapping: &Mapping<'_>, functions: &BTreeMap<&String, String>) -> String {
    let path_for = |field| mapping.column(field).map_or(TODO.to_owned(), path);
    let or_value = |field| {
        path_for(if mapping.has(field) {
            field
        } else {
            Field::Value
        })
    };
    let inner = mapping
        .column(Field::Result)
        .and_then(|column| mapping.inner_key(column));
    let read = or_value(Field::Result) + &inner.map_or(String::new(), |key| format!(".{key}"));
    let [mut names, mut values, mut expected, mut results] = [const { BTreeMap::new() }; 4];
    for (word, f) in functions {
        let row = FUNCTIONS.iter().find(|(name, _)| match *name {
            "read" => f == "read" || f == "get",
            "write" => is_write(f),
            "delete" => is_delete(f),
            name => f == name,
        });
        names.insert(word.as_str(), quoted(row.map(|(name, _)| *name)));
        let Some(&(f, [_, value, result])) = row else {
            continue;
        };
        if f == "cas" {
            expected.insert(f, path_for(Field::Expected));
            values.insert(f, or_value(Field::New));
        } else if value != Kind::Null {
            values.insert(f, path_for(Field::Value));
        }
        if result != Kind::Null {
            results.insert(f, if is_reader(f) { &read } else { TODO }.to_owned());
        }
    }
    let keys: Vec<String> = mapping.all(Field::Key).map(path).collect();
    let key = if keys.len() > 1 {
        format!("[{}]", keys.join(", "))
    } else {
        path_for(Field::Key)
    };
    let f = lookup(&names, &format!("{} | tostring", path_for(Field::F)));
    let [process, start, end] = [Field::Process, Field::Start, Field::End].map(path_for);
    let value = lookup(&values, "$f");
    let result = lookup(&results, "$f");
    let expected = if expected.is_empty() && !mapping.has(Field::Expected) {
        String::new()
    } else {
        format!(" expected: {},", lookup(&expected, "$f"))
    };
    format!(
        "{f} as $f | {{process: {process}, f: $f, key: {key},{expected} value: {value}, result: {result}, \
         outcome: {}, start: {start}, end: {end}}} | if .outcome == \"ok\" then . else del(.result) end",
        outcome(mapping)
    )
}

/// Returns the filter of the outcome. Of the words of the log, it translates only those for success.
fn outcome(mapping: &Mapping<'_>) -> String {
    let outcomes = mapping.all(Field::Outcome).chain(mapping.all(Field::Error));
    match outcomes.collect::<Vec<&Column>>()[..] {
        [] if mapping.unread().is_empty() => quoted(Some("ok")),
        [column] if column.is_plain() && column.words.len() <= 8 => {
            let is_error = mapping.has(Field::Error);
            let is_ok = |word| !is_error && mapping.named.outcome(word) == Meaning::Ok;
            let words = column.words.keys().map(String::as_str);
            let words = words.map(|word| (word, quoted(is_ok(word).then_some("ok"))));
            let is_omitted = column.count < mapping.survey.entries();
            let omitted = is_omitted.then(|| ("null", quoted(is_error.then_some("ok"))));
            lookup(
                &words.chain(omitted).collect(),
                &format!("{} | tostring", path(column)),
            )
        }
        _ => TODO.to_owned(),
    }
}

fn quoted(word: Option<&str>) -> String {
    word.map_or(TODO.to_owned(), |word| json!(word).to_string())
}

fn lookup(table: &BTreeMap<&str, String>, index: &str) -> String {
    let rows = table
        .iter()
        .map(|(key, value)| format!("{}: {value}", json!(key)));
    if table.is_empty() {
        TODO.to_owned()
    } else {
        format!("{{{}}}[{index}]", rows.collect::<Vec<String>>().join(", "))
    }
}

/// Returns the filter of a column. The file does not have the names of flattened enums.
fn path(column: &Column) -> String {
    let is_plain = |key: &str| key.chars().all(|c| c.is_ascii_alphabetic() || c == '_');
    let keys = column.path.iter().map(|key| match key {
        _ if column.has_variants || key.contains('.') => TODO.to_owned(),
        key if is_plain(key) => format!(".{key}"),
        key => format!(".{}", json!(key)),
    });
    keys.collect()
}

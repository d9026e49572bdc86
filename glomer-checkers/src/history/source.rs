//! Splits the input into its entries, as often as a reader asks, without keeping them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Items;
use serde_json::value::RawValue;

use super::origins::Location;
use super::table::Table;

/// The content of a history file.
pub(super) struct Source<'a> {
    /// The whole text of the file.
    original: &'a str,
    /// The part with the entries.
    text: Cow<'a, str>,
    /// The number of the line at which `text` begins.
    first_line: u32,
    format: Format,
    /// Whether a truncated line and a line of plain text are errors.
    is_whole: bool,
}

enum Format {
    Json,
    Edn,
    Table(Table),
}

/// The lines that have no entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LeftOut {
    /// The last line, if it ends within an entry.
    pub(super) truncated: Option<u32>,
    /// The lines of plain text.
    pub(super) non_json: Vec<u32>,
}

type Visit<'v> = dyn FnMut(Location, Edn) -> Result<(), HistoryError> + 'v;

impl<'a> Source<'a> {
    /// Finds the format of the input.
    pub(super) fn new(original: &'a str) -> Source<'a> {
        let (text, first_line) = without_frame(original);
        let start = text.trim_start();
        let is_json = start.starts_with(['[', '{'])
            && start
                .trim_start_matches(|c: char| c.is_whitespace() || "[{".contains(c))
                .starts_with('"');
        let (text, format) = if is_json {
            (with_quoted_infinities(text), Format::Json)
        } else if let Some(table) = Table::find(text) {
            (table.tidy(text), Format::Table(table))
        } else {
            (text.into(), Format::Edn)
        };
        Source {
            original,
            text,
            first_line,
            format,
            is_whole: false,
        }
    }

    pub(super) fn edn(text: &'a str) -> Source<'a> {
        Source {
            original: text,
            text: text.into(),
            first_line: 1,
            format: Format::Edn,
            is_whole: true,
        }
    }

    pub(super) fn json(text: &'a str) -> Source<'a> {
        Source {
            format: Format::Json,
            ..Source::edn(text)
        }
    }

    /// Makes a source that leaves out no line.
    pub(super) fn whole(self) -> Source<'a> {
        Source {
            is_whole: true,
            ..self
        }
    }

    pub(super) fn original(&self) -> &'a str {
        self.original
    }

    pub(super) fn is_json(&self) -> bool {
        matches!(self.format, Format::Json)
    }

    pub(super) fn is_edn(&self) -> bool {
        matches!(self.format, Format::Edn)
    }

    /// Calls `visit` with each entry and its location.
    pub(super) fn each(&self, visit: &mut Visit<'_>) -> Result<LeftOut, HistoryError> {
        let mut cursor = Cursor {
            text: &self.text,
            line_end: if self.text.contains('\n') {
                b'\n'
            } else {
                b'\r'
            },
            at: 0,
            line: self.first_line,
            last_line: 0,
            entries: 0,
        };
        let mut left_out = LeftOut::default();
        match &self.format {
            Format::Json => left_out = self.each_json(&mut cursor, visit)?,
            Format::Edn => self.each_edn(&mut cursor, visit)?,
            Format::Table(table) => {
                let truncated = table.each(&self.text, !self.is_whole, &mut |at, row| {
                    let location = cursor.entry_at(at);
                    let row =
                        row.map_err(|error| HistoryError::Json(format!("{location}, {error}")));
                    visit(location, row?)
                })?;
                left_out.truncated = truncated.map(|at| cursor.line_at(at));
            }
        }
        Ok(left_out)
    }

    fn each_edn(&self, cursor: &mut Cursor<'_>, visit: &mut Visit<'_>) -> Result<(), HistoryError> {
        let mut items = Items::of(&self.text);
        loop {
            let at = items.position();
            let Some(value) = items.next().transpose()? else {
                return Ok(());
            };
            match entries_within(&value) {
                Some(entries) if cursor.entries == 0 => entries
                    .iter()
                    .try_for_each(|entry| visit(cursor.entry_at(at), entry.clone()))?,
                _ => visit(cursor.entry_at(at), value)?,
            }
        }
    }

    fn each_json(
        &self,
        cursor: &mut Cursor<'_>,
        visit: &mut Visit<'_>,
    ) -> Result<LeftOut, HistoryError> {
        let text: &str = &self.text;
        let offset = |part: &str| part.as_ptr().addr() - text.as_ptr().addr();
        let mut left_out = LeftOut::default();
        let mut may_be_wrapped = true;
        let mut rest = text.trim_start();
        while !rest.is_empty() {
            let at = offset(rest);
            let first_line = || rest.lines().next().unwrap_or_default();
            if !self.is_whole && !rest.starts_with('{') && is_plain_text(first_line()) {
                left_out.non_json.push(cursor.line_at(at));
                rest = rest[first_line().len()..].trim_start();
                continue;
            }
            let mut values = serde_json::Deserializer::from_str(rest).into_iter::<&RawValue>();
            let value = match values.next().transpose() {
                Ok(None) => break,
                Ok(Some(value)) => value,
                Err(_) if !self.is_whole && cursor.entries > 0 && is_truncated_line(rest) => {
                    left_out.truncated = Some(cursor.line_at(at));
                    break;
                }
                Err(error) => return Err(cursor.json_error(at, &error)),
            };
            let list = if value.get().starts_with('[') {
                serde_json::from_str(value.get()).ok()
            } else if may_be_wrapped {
                raw_entries_within(value)
            } else {
                None
            };
            may_be_wrapped = list.is_some();
            for entry in list.as_deref().unwrap_or(&[value]) {
                let at = offset(entry.get());
                let entry = Edn::from_json(entry.get());
                let entry = entry.map_err(|error| cursor.json_error(at, &error))?;
                visit(cursor.entry_at(at), entry)?;
            }
            rest = rest[value.get().len()..].trim_start();
        }
        Ok(left_out)
    }
}

/// Counts lines and entries while a reader moves forward through the input.
struct Cursor<'a> {
    text: &'a str,
    line_end: u8,
    at: usize,
    line: u32,
    /// The line of the last entry.
    last_line: u32,
    entries: u32,
}

impl Cursor<'_> {
    fn line_at(&mut self, at: usize) -> u32 {
        let passed = self.text.as_bytes()[self.at..at].iter();
        self.line += passed.filter(|byte| **byte == self.line_end).count() as u32;
        self.at = at;
        self.line
    }

    /// Returns the location of the next entry.
    fn entry_at(&mut self, at: usize) -> Location {
        let line = self.line_at(at);
        self.entries += 1;
        if std::mem::replace(&mut self.last_line, line) == line {
            Location::Entry(self.entries)
        } else {
            Location::Line(line)
        }
    }

    /// Moves the position of an error from the value at `at` to the file.
    fn json_error(&mut self, at: usize, error: &serde_json::Error) -> HistoryError {
        let line = self.line_at(at) as usize + error.line().saturating_sub(1);
        let start = self.text[..at].rfind('\n').map_or(0, |end| end + 1);
        let column = error.column() + if error.line() <= 1 { at - start } else { 0 };
        let text = error.to_string();
        let cause = text.split(" at line ").next().unwrap_or_default();
        HistoryError::Json(format!("{cause} at line {line} column {column}"))
    }
}

/// Returns whether a line among lines of JSON is plain text, such as `killing n2`.
fn is_plain_text(line: &str) -> bool {
    let is_list = line
        .strip_prefix('[')
        .is_some_and(|rest| !rest.starts_with(char::is_alphanumeric));
    !is_list
        && line.contains(char::is_alphabetic)
        && !line.contains(['{', '}'])
        && !line.contains("\":")
}

/// Returns whether a string is one line with the beginning of an object.
fn is_truncated_line(text: &str) -> bool {
    let text = text.trim_end();
    let ends_early = || serde_json::from_str::<&RawValue>(text).is_err_and(|error| error.is_eof());
    text.starts_with('{') && !text.contains('\n') && ends_early()
}

/// Quotes `Infinity` and `NaN`, which Python writes although JSON does not have them.
fn with_quoted_infinities(text: &str) -> Cow<'_, str> {
    if !text.contains("Infinity") && !text.contains("NaN") {
        return text.into();
    }
    let mut quoted = String::new();
    let mut copied = 0;
    let mut in_string = false;
    let mut is_escaped = false;
    for (at, c) in text.char_indices() {
        match c {
            _ if std::mem::take(&mut is_escaped) => {}
            '\\' => is_escaped = true,
            '"' => in_string = !in_string,
            '\n' => in_string = false,
            '-' | 'I' | 'N' if !in_string && at >= copied => {
                let mut words = ["-Infinity", "Infinity", "NaN"].into_iter();
                if let Some(word) = words.find(|word| text[at..].starts_with(word)) {
                    quoted.extend([&text[copied..at], "\"", word, "\""]);
                    copied = at + word.len();
                }
            }
            _ => {}
        }
    }
    match copied {
        0 => text.into(),
        _ => (quoted + &text[copied..]).into(),
    }
}

/// Returns a string without comments above the entries, and without the fence of a code block, which
/// copied text may have. Also returns the number of its first line.
fn without_frame(text: &str) -> (&str, u32) {
    let is_frame = |line: &str| {
        let line = line.trim();
        line.is_empty()
            || line == "#"
            || ["# ", "//", "```"]
                .iter()
                .any(|mark| line.starts_with(mark))
    };
    let mut rest = text;
    let mut first_line = 1;
    while let Some((line, after)) = rest.split_once('\n')
        && is_frame(line)
    {
        rest = after;
        first_line += 1;
    }
    (
        rest.trim_end().strip_suffix("```").unwrap_or(rest),
        first_line,
    )
}

/// Returns whether a key shows that its map is an entry, and not an object around entries.
fn marks_entry(key: &str) -> bool {
    let key = key.trim_start_matches(':').to_lowercase();
    ["type", "f", "op", "process", "client"].contains(&key.as_str())
}

/// Returns the entries in a map around them, such as `{:events […]}`.
fn entries_within(value: &Edn) -> Option<&[Edn]> {
    let fields = value.as_map()?;
    if fields
        .iter()
        .any(|(key, _)| key.name().is_some_and(marks_entry))
    {
        return None;
    }
    let is_entry = |item: &Edn| item.as_map().is_some_and(|fields| fields.len() > 1);
    let lists = fields.iter().filter_map(|(_, value)| value.as_seq());
    let mut lists = lists.filter(|items| !items.is_empty() && items.iter().all(is_entry));
    let first = lists.next()?;
    lists.next().is_none().then_some(first)
}

/// Like [`entries_within`], for JSON, whose entries keep their locations in the text.
fn raw_entries_within(value: &RawValue) -> Option<Vec<&RawValue>> {
    let fields =
        |value| serde_json::from_str::<BTreeMap<String, &RawValue>>(RawValue::get(value)).ok();
    let outer = fields(value).filter(|outer| !outer.keys().any(|key| marks_entry(key)))?;
    let lists = outer
        .into_values()
        .filter_map(|list| serde_json::from_str::<Vec<&RawValue>>(list.get()).ok());
    let mut lists = lists.filter(|items| {
        !items.is_empty()
            && items
                .iter()
                .all(|item| fields(item).is_some_and(|fields| fields.len() > 1))
    });
    let first = lists.next()?;
    lists.next().is_none().then_some(first)
}

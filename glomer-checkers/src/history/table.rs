//! Reads tables: CSV files, and what spreadsheets make of them.

use std::borrow::Cow;

use csv::{ReaderBuilder, StringRecord};
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;

const SEPARATORS: [u8; 4] = *b",;\t|";

/// The maximum number of lines above the names of the columns.
const TITLE_LINES: usize = 20;

/// The layout of a table.
pub(super) struct Table {
    separator: u8,
    names: Vec<String>,
    /// The position of the first row in the text, in bytes.
    start: usize,
}

/// Receives the position of a row, and its entry or what is wrong with it.
type Visit<'v> = dyn FnMut(usize, Result<Edn, String>) -> Result<(), HistoryError> + 'v;

impl Table {
    /// Finds the names of the columns. Returns `None` if the text is not a table.
    pub(super) fn find(text: &str) -> Option<Table> {
        let mut start = 0;
        // Exports have a title or empty lines above the table.
        for line in text.split_inclusive(['\n', '\r']).take(2 * TITLE_LINES) {
            if line.starts_with(['{', '[', '(', ':']) {
                return None;
            }
            let readings = SEPARATORS.into_iter().map(|separator| {
                let row = rows(line, separator).into_records().flatten().next();
                (separator, row.unwrap_or_default())
            });
            let (separator, row) = readings.max_by_key(|(_, row)| row.len())?;
            let names: Vec<String> = row
                .iter()
                .map(|name| name.trim().trim_matches('"').to_owned())
                .collect();
            start += line.len();
            if names.iter().filter(|name| !name.is_empty()).count() < 2 {
                if line.starts_with('#') {
                    return None;
                }
                continue;
            }
            let is_name = |name: &String| {
                name.is_empty() || name.starts_with(|c: char| c.is_alphabetic() || c == '_')
            };
            // A unit may follow a name, as in `start (ms)`.
            let is_table = names.iter().all(is_name) && !line.contains(['{', '[']);
            return is_table.then_some(Table {
                separator,
                names,
                start,
            });
        }
        None
    }

    /// Removes the space that people type between a separator and a quote, because CSV would read
    /// such a quote as text.
    pub(super) fn tidy<'a>(&self, text: &'a str) -> Cow<'a, str> {
        let (head, body) = text.split_at(self.start);
        let separator = char::from(self.separator);
        let spaced = format!("{separator} \"");
        // Within a quoted cell, quotes are doubled.
        let opens_cell = |after: &str| {
            !after.starts_with('"') || after[1..].starts_with([separator, '\r', '\n'])
        };
        if !body.split(&spaced).skip(1).any(opens_cell) {
            return text.into();
        }
        (head.to_owned() + &body.replace(&spaced, &format!("{separator}\""))).into()
    }

    /// Calls `visit` for each row. If `may_be_truncated` and the last row is truncated, returns its position.
    pub(super) fn each(
        &self,
        text: &str,
        may_be_truncated: bool,
        visit: &mut Visit<'_>,
    ) -> Result<Option<usize>, HistoryError> {
        let body = &text[self.start..];
        let mut reader = rows(body, self.separator);
        let mut row = StringRecord::new();
        let mut from = 0;
        let mut are_full = None;
        while reader
            .read_record(&mut row)
            .map_err(|error| HistoryError::Json(error.to_string()))?
        {
            let to = reader.position().byte() as usize;
            let raw = body[from..to].trim_start_matches(['\r', '\n']);
            let at = self.start + to - raw.len();
            from = to;
            // Joined files repeat the names.
            let cells = || row.iter().map(str::trim);
            if cells().all(str::is_empty) || cells().eq(self.names.iter().map(String::as_str)) {
                continue;
            }
            let is_full = row.len() >= self.names.len();
            let is_unfinished = to == body.len() && !body.ends_with(['\r', '\n']);
            if may_be_truncated && is_unfinished && !is_full && are_full == Some(true) {
                return Ok(Some(at));
            }
            are_full = Some(is_full && are_full != Some(false));
            visit(at, self.entry(&row, raw))?;
        }
        Ok(None)
    }

    /// Converts a row. `raw` is its text, which alone shows whether an empty cell has quotes.
    fn entry(&self, row: &StringRecord, raw: &str) -> Result<Edn, String> {
        if let Some(cell) = row
            .iter()
            .skip(self.names.len())
            .find(|cell| !cell.trim().is_empty())
        {
            return Err(format!(
                "after the last column: the cell `{cell}` has no name. Put quotes around each cell \
                 that contains `{}`",
                char::from(self.separator)
            ));
        }
        let mut fields = Vec::with_capacity(row.len());
        let mut at = 0;
        for (name, cell) in self.names.iter().zip(row) {
            let is_quoted = raw.as_bytes().get(at) == Some(&b'"');
            at += cell.len()
                + 1
                + if is_quoted {
                    2 + cell.matches('"').count()
                } else {
                    0
                };
            if !name.is_empty() {
                let value = self.value(cell, is_quoted);
                let value = value.map_err(|error| format!("column {name}: {error}"))?;
                fields.push((Edn::String(name.clone()), value));
            }
        }
        Ok(Edn::Map(fields))
    }

    /// Converts a cell. A cell stays text unless its number prints back the same, so that `007`
    /// differs from `7`, and `1.10` from `1.1`.
    fn value(&self, cell: &str, is_quoted: bool) -> Result<Edn, String> {
        // Some keyboards write full-width digits.
        let digit = |c: char| match c {
            '０'..='９' => char::from(b'0' + (c as u32 - '０' as u32) as u8),
            c => c,
        };
        let text: String = cell.trim().chars().map(digit).collect();
        let is_number = text.starts_with(|c: char| c.is_ascii_digit() || c == '-');
        if is_number && text.to_uppercase().contains("E+") {
            let number = without_exponent(&text).and_then(|digits| self.number(&digits));
            return number.ok_or_else(|| format!(
                "a spreadsheet rounded this number to {text}. Format the column as a number without \
                 decimals, and save the file again"
            ));
        }
        if is_number
            && text.to_uppercase().contains("E-")
            && let Ok(fraction) = text.replace(',', ".").parse()
        {
            return Ok(Edn::Float(fraction));
        }
        Ok(match text.as_str() {
            "" if is_quoted => "".into(),
            "" | "nil" | "null" | "NULL" => Edn::Nil,
            "true" | "True" | "TRUE" => true.into(),
            "false" | "False" | "FALSE" => false.into(),
            _ if text.starts_with(['[', '{']) => match Edn::from_json(&text) {
                Ok(value) => value,
                Err(_) => Edn::parse(&text).unwrap_or_else(|_| text.into()),
            },
            _ if is_number => self.number(&text).unwrap_or_else(|| text.into()),
            _ => text.into(),
        })
    }

    fn number(&self, text: &str) -> Option<Edn> {
        // Where decimals have a comma, columns have semicolons.
        let text = match self.separator {
            b',' => text.to_owned(),
            _ => text.replace(',', "."),
        };
        let number = match text.parse() {
            Ok(whole) => Edn::Int(whole),
            Err(_) => Edn::Float(text.parse().ok()?),
        };
        let printed = match number {
            Edn::Float(decimal) => format!("{decimal:?}"),
            _ => number.to_string(),
        };
        (printed == text).then_some(number)
    }
}

/// Turns `1.00E+02` into `100`. Returns `None` if the digits do not reach the ones place.
fn without_exponent(text: &str) -> Option<String> {
    let (mantissa, exponent) = text.split_once(['e', 'E'])?;
    let (whole, decimals) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
    let (shifted, rest) = decimals.split_at_checked(exponent.parse().ok()?)?;
    Some(match rest.trim_end_matches('0') {
        "" => format!("{whole}{shifted}"),
        fraction => format!("{whole}{shifted}.{fraction}"),
    })
}

fn rows(text: &str, separator: u8) -> csv::Reader<&[u8]> {
    let mut builder = ReaderBuilder::new();
    builder
        .delimiter(separator)
        .has_headers(false)
        .flexible(true);
    builder.from_reader(text.as_bytes())
}

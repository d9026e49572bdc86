//! Reads operations in the logs of Jepsen: `history.txt`, `jepsen.log`, and copied terminal output.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;

use super::collect::{Collected, Collector};
use super::custom::Named;
use super::entry::OpType;
use super::origins::Location;
use crate::input;

/// The separators between the parts of an operation: tabs, or spaces in copied terminal output.
const BLANK: [char; 2] = ['\t', ' '];

/// Returns whether a line has an operation.
pub(super) fn is_operation(line: &str) -> bool {
    parts(line).is_some()
}

/// Reads the operations in a log.
pub(super) fn read(text: &str, named: &Named) -> Result<Collected, HistoryError> {
    let mut entries = Collector::new(text, named.clone());
    for (line, number) in input::lines(text).zip(1..) {
        if let Some(op) = operation(line) {
            entries.push(Location::Line(number), op)?;
        }
    }
    if entries.is_empty() {
        return Err(HistoryError::Json(
            "no operations found: a history contains operations in EDN, such as {:type :invoke, \
             :process 0, :f :read}, or in JSON"
                .to_owned(),
        ));
    }
    entries.finish()
}

/// Returns the operation of a line as a map, if the line has one.
fn operation(line: &str) -> Option<Edn> {
    let (process, kind, rest) = parts(line)?;
    let (f, rest) = rest.split_once(BLANK).unwrap_or((rest, ""));
    // The error follows the value, and is not always EDN.
    let (value, error) = match Edn::parse_all(rest) {
        Ok(values) => {
            let mut values = values.into_iter();
            (values.next(), values.next())
        }
        Err(_) => {
            let (value, error) = rest.trim_start().split_once('\t').unwrap_or((rest, ""));
            (Edn::parse(value).ok(), Some(error.into()))
        }
    };
    let mut map = Edn::map([
        ("type", Edn::kw(kind.name())),
        ("process", process),
        ("f", Edn::kw(f.trim().trim_start_matches(':'))),
    ]);
    if let Some(value) = value {
        map.insert("value", value);
    }
    if let Some(error) = error {
        map.insert("error", error);
    }
    Some(map)
}

/// Returns the process, the type and the rest of a line, without the log's prefix.
fn parts(line: &str) -> Option<(Edn, OpType, &str)> {
    let kinds = [OpType::Invoke, OpType::Ok, OpType::Fail, OpType::Info];
    kinds.into_iter().find_map(|kind| {
        let (before, rest) = line.split_once(&format!(":{}", kind.name()))?;
        let is_word = before.ends_with(BLANK) && rest.starts_with(BLANK);
        let process = match before.split_whitespace().next_back()? {
            ":nemesis" => Edn::kw("nemesis"),
            number => Edn::Int(number.parse().ok()?),
        };
        is_word.then(|| (process, kind, rest.trim_start()))
    })
}

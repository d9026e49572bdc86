//! Finds the operations, processes and times in a string without a phrase: a warning, an error, or a line of a
//! user's checker. `Reason::because` and `Recording::cite` take such strings.

use std::ops::Range;
use std::time::Duration;

use glomer_checkers_core::history::typed::Moment;
use glomer_checkers_core::internal::{Form, Part, Phrase};

use super::entry::Op;

/// A part of a sentence that refers to the history.
#[derive(Clone, Copy)]
enum Reference {
    Operation(usize),
    Process(u64),
    Time,
}

/// Returns the phrase of a line. `entries` returns the start and the end of an operation.
pub(super) fn phrase<'a>(line: &str, entries: impl Fn(usize) -> Option<[&'a Op; 2]>) -> Phrase {
    let references = references(line);
    let mut parts = Vec::new();
    let mut copied = 0;
    for (number, (range, reference)) in references.iter().enumerate() {
        let before = &line[..range.start];
        let words = &line[range.clone()];
        let part = match *reference {
            Reference::Process(process) => Some(Part::Process(process)),
            Reference::Operation(index) => {
                let is_aside = before.matches('(').count() > before.matches(')').count();
                let form = match (words.starts_with('O'), is_aside) {
                    (true, _) => Form::Start,
                    (false, true) => Form::Aside,
                    (false, false) => Form::Within,
                };
                Some(Part::Operation(index, form))
            }
            Reference::Time => {
                // A time belongs to the next operation of its sentence.
                let (earlier, later) = references.split_at(number);
                let prefers_start = before.ends_with("from ") || before.ends_with("began at ");
                let mut near = later.iter().chain(earlier.iter().rev());
                near.find_map(|(_, reference)| {
                    let Reference::Operation(index) = *reference else {
                        return None;
                    };
                    let [start, end] = entries(index)?.map(moment);
                    let order = if prefers_start {
                        [start, end]
                    } else {
                        [end, start]
                    };
                    let found = order.into_iter().find(|moment| moment.to_string() == words);
                    found.map(Part::Moment)
                })
            }
        };
        if let Some(part) = part {
            parts.extend([Part::Text(line[copied..range.start].to_owned()), part]);
            copied = range.end;
        }
    }
    parts.push(Part::Text(line[copied..].to_owned()));
    Phrase(parts)
}

fn moment(op: &Op) -> Moment {
    Moment {
        index: op.index,
        time: Duration::from_nanos(op.time.max(0).unsigned_abs()),
    }
}

/// Finds `operation 4`, `process 1` and `0.118 s` in a line, but not in quoted values.
fn references(line: &str) -> Vec<(Range<usize>, Reference)> {
    let mut found = Vec::new();
    let mut in_string = false;
    let mut is_escaped = false;
    let mut previous = ' ';
    for (at, c) in line.char_indices() {
        match c {
            _ if std::mem::take(&mut is_escaped) => {}
            '\\' => is_escaped = true,
            '"' => in_string = !in_string,
            _ if !in_string && " (".contains(previous) => {
                found.extend(
                    reference(&line[at..]).map(|(length, reference)| (at..at + length, reference)),
                );
            }
            _ => {}
        }
        previous = c;
    }
    found
}

/// Returns the reference at the start of a string, and its length.
fn reference(text: &str) -> Option<(usize, Reference)> {
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();
    let (word, rest) = text.split_once(' ')?;
    let number = &rest[..digits(rest)];
    let length = word.len() + 1 + number.len();
    match word {
        "operation" | "Operation" => Some((length, Reference::Operation(number.parse().ok()?))),
        "process" => Some((length, Reference::Process(number.parse().ok()?))),
        _ => {
            let (seconds, fraction) = word.split_once('.')?;
            let is_time =
                digits(seconds) == seconds.len() && digits(fraction) == 3 && fraction.len() == 3;
            let ends = !rest.strip_prefix('s')?.starts_with(char::is_alphanumeric);
            (is_time && ends).then_some((word.len() + 2, Reference::Time))
        }
    }
}

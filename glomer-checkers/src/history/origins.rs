//! Remembers where a file has each entry of its history, and cites entries in the file's own terms.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use super::HistoryError;
use super::entry::{Op, OpType, Process};
use super::typed::Moment;

/// The place of an entry in its file, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    Line(u32),
    /// The number of an entry that shares its line with the one before.
    Entry(u32),
}

impl Place {
    pub(super) fn error(self, message: impl fmt::Display) -> HistoryError {
        HistoryError::Json(format!("{self}: {message}"))
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Place::Line(number) => write!(f, "line {number}"),
            Place::Entry(number) => write!(f, "entry {number}"),
        }
    }
}

/// The places and times of starts and ends, numbered in the order of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Origins {
    places: Vec<Place>,
    /// The times as the file has them, one after the other.
    times: String,
    /// The end of each time in `times`. An origin without a time there has that of its entry.
    time_ends: Vec<usize>,
    /// The nanoseconds in a unit of the file's times; `None` if it has no times.
    pub(super) unit: Option<i64>,
    /// The origin of each entry of the history. Empty if the history has the order of the file.
    order: Vec<u32>,
}

/// The way to cite an operation.
#[derive(Clone, Copy)]
pub(super) struct Style {
    /// The file's word for a process without a name; `None` if the file has no processes.
    pub(super) role: Option<&'static str>,
    /// Whether the number of an operation stays before its line.
    pub(super) keeps_numbers: bool,
}

/// A part of a sentence that refers to the history.
#[derive(Clone, Copy)]
enum Reference {
    Operation(usize),
    Process(u64),
    Time,
}

impl Origins {
    /// Adds an origin, and returns its number.
    pub(super) fn push(&mut self, place: Place, time: Option<&str>) -> usize {
        if let Some(time) = time {
            self.time_ends.resize(self.places.len(), self.times.len());
            self.times.push_str(time);
            self.time_ends.push(self.times.len());
        }
        self.places.push(place);
        self.places.len() - 1
    }

    pub(super) fn place(&self, origin: usize) -> Place {
        self.places[origin]
    }

    /// Numbers entries from 0. Until now, their indices were their origins.
    pub(super) fn renumber(&mut self, ops: &mut [Op]) {
        let entries = ops.iter_mut().enumerate();
        let origins = entries.map(|(index, op)| std::mem::replace(&mut op.index, index) as u32);
        self.order = origins.collect();
    }

    fn origin(&self, position: usize) -> usize {
        self.order
            .get(position)
            .map_or(position, |origin| *origin as usize)
    }

    fn time(&self, ops: &[Op], position: usize) -> String {
        let origin = self.origin(position);
        let Some(unit) = self.unit else {
            return self.place(origin).to_string();
        };
        let own = self.time_ends.get(origin).map(|end| {
            let start = origin
                .checked_sub(1)
                .map_or(0, |before| self.time_ends[before]);
            &self.times[start..*end]
        });
        match own {
            None | Some("") => (ops[position].time / unit).to_string(),
            Some(own) => own.to_owned(),
        }
    }

    /// Rewrites the operations, processes and times that a checker cites.
    pub(super) fn cite(&self, ops: &[Op], style: Style, text: &str) -> String {
        if self.places.is_empty() {
            return text.to_owned();
        }
        let lines = text
            .split('\n')
            .map(|line| self.cite_line(ops, style, line));
        lines.collect::<Vec<String>>().join("\n")
    }

    fn cite_line(&self, ops: &[Op], style: Style, line: &str) -> String {
        let references = references(line);
        let name = |op: &Op| match (op.client(), style.role) {
            (Some(client), _) => Some(format!(
                "client {}",
                client
                    .name()
                    .map_or_else(|| client.to_string(), str::to_owned)
            )),
            (None, role) => Some(format!("{} {}", role?, op.process)),
        };
        let (mut cited, mut copied) = (String::new(), 0);
        for (number, (range, reference)) in references.iter().enumerate() {
            cited.push_str(&line[copied..range.start]);
            let old = &line[range.clone()];
            let new = match *reference {
                Reference::Process(process) => ops
                    .iter()
                    .find(|op| op.process == Process::Client(process))
                    .and_then(name),
                Reference::Operation(index) => entries(ops, index).map(|(start, end)| {
                    let places = self.places_of(start, end);
                    let is_aside = cited.matches('(').count() > cited.matches(')').count();
                    let sentence = cited.rsplit(". ").next().unwrap_or_default();
                    let places = match (style.keeps_numbers, is_aside) {
                        (true, true) => format!("{old}, {places}"),
                        (true, false) => return format!("{old} ({places})"),
                        (false, _) => places,
                    };
                    match name(&ops[start]) {
                        _ if old.starts_with('O') => format!("The operation in {places}"),
                        _ if !is_aside => format!("the operation in {places}"),
                        Some(name) if !sentence.contains(&format!("{name} ")) => {
                            format!("{places}, {name}")
                        }
                        _ => places,
                    }
                }),
                Reference::Time => {
                    // A time belongs to the next operation of its sentence.
                    let (before, after) = references.split_at(number);
                    let prefers_start = cited.ends_with("from ") || cited.ends_with("began at ");
                    let mut near = after.iter().chain(before.iter().rev());
                    let position = near.find_map(|(_, reference)| {
                        let Reference::Operation(index) = *reference else {
                            return None;
                        };
                        let (start, end) = entries(ops, index)?;
                        let order = if prefers_start {
                            [start, end]
                        } else {
                            [end, start]
                        };
                        order
                            .into_iter()
                            .find(|position| printed_time(&ops[*position]) == old)
                    });
                    position.map(|position| self.time(ops, position))
                }
            };
            cited.push_str(new.as_deref().unwrap_or(old));
            copied = range.end;
        }
        cited + &line[copied..]
    }

    fn places_of(&self, start: usize, end: usize) -> String {
        match [start, end].map(|position| self.place(self.origin(position))) {
            [start, end] if start == end => start.to_string(),
            [Place::Line(start), Place::Line(end)] => format!("lines {start} and {end}"),
            [start, end] => format!("{start} and {end}"),
        }
    }
}

/// Returns the positions of the entry with this index and of its end. Without an end, both are the
/// same.
fn entries(ops: &[Op], index: usize) -> Option<(usize, usize)> {
    let start = ops.binary_search_by_key(&index, |op| op.index).ok()?;
    let next = (start + 1..ops.len()).find(|next| ops[*next].process == ops[start].process);
    let is_end =
        |next: &usize| ops[start].kind == OpType::Invoke && ops[*next].kind != OpType::Invoke;
    Some((start, next.filter(is_end).unwrap_or(start)))
}

fn printed_time(op: &Op) -> String {
    let time = Duration::from_nanos(op.time.max(0).unsigned_abs());
    Moment {
        index: op.index,
        time,
    }
    .to_string()
}

/// Finds `operation 4`, `process 1` and `0.118 s` in a line, but not in quoted values.
fn references(line: &str) -> Vec<(Range<usize>, Reference)> {
    let mut found = Vec::new();
    let (mut in_string, mut is_escaped, mut previous) = (false, false, ' ');
    for (at, c) in line.char_indices() {
        match c {
            _ if std::mem::take(&mut is_escaped) => {}
            '\\' => is_escaped = true,
            '"' => in_string = !in_string,
            _ if !in_string && " (".contains(previous) => {
                found.extend(reference(&line[at..]).map(|(length, it)| (at..at + length, it)));
            }
            _ => {}
        }
        previous = c;
    }
    found
}

/// Returns the reference at the start of a text, and its length.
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

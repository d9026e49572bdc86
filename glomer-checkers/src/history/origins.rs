//! Remembers where a file has each entry of its history, and cites entries in the file's own terms.

use std::fmt;

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::Moment;
use glomer_checkers_core::history::{History, HistoryError};
use glomer_checkers_core::internal::{Form, Part, Phrase};

use super::entry::{Op, Process};

/// The location of an entry in its file, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Location {
    Line(u32),
    /// The number of an entry that shares its line with the one before.
    Entry(u32),
}

impl Location {
    pub(super) fn error(self, message: impl fmt::Display) -> HistoryError {
        HistoryError::Json(format!("{self}: {message}"))
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Location::Line(number) => write!(f, "line {number}"),
            Location::Entry(number) => write!(f, "entry {number}"),
        }
    }
}

/// The locations and times of starts and ends, numbered in the order of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Origins {
    locations: Vec<Location>,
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

impl Origins {
    /// Adds an origin, and returns its number.
    pub(super) fn push(&mut self, location: Location, time: Option<&str>) -> usize {
        if let Some(time) = time {
            self.time_ends
                .resize(self.locations.len(), self.times.len());
            self.times.push_str(time);
            self.time_ends.push(self.times.len());
        }
        self.locations.push(location);
        self.locations.len() - 1
    }

    pub(super) fn location(&self, origin: usize) -> Location {
        self.locations[origin]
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

    /// Returns the location of the entry at this position of the history.
    pub(super) fn location_of(&self, position: usize) -> Location {
        self.location(self.origin(position))
    }

    fn time(&self, ops: &[Op], position: usize) -> String {
        let origin = self.origin(position);
        let Some(unit) = self.unit else {
            return self.location(origin).to_string();
        };
        let as_written = self.time_ends.get(origin).map(|end| {
            let start = origin
                .checked_sub(1)
                .map_or(0, |before| self.time_ends[before]);
            &self.times[start..*end]
        });
        match as_written {
            None | Some("") => (ops[position].time / unit).to_string(),
            Some(as_written) => as_written.to_owned(),
        }
    }

    fn locations_of(&self, start: usize, end: usize) -> String {
        match [start, end].map(|position| self.location_of(position)) {
            [start, end] if start == end => start.to_string(),
            [Location::Line(start), Location::Line(end)] => format!("lines {start} and {end}"),
            [start, end] => format!("{start} and {end}"),
        }
    }
}

/// Writes the sentences of checkers in the terms of a file.
pub(super) struct Terms<'a> {
    origins: &'a Origins,
    ops: &'a [Op],
    pairs: Vec<(&'a Op, Option<&'a Op>)>,
    style: Style,
}

impl<'a> Terms<'a> {
    pub(super) fn new(origins: &'a Origins, history: &'a History, style: Style) -> Terms<'a> {
        Terms {
            origins,
            ops: &history.0,
            pairs: history.pairs(),
            style,
        }
    }

    /// Rewrites a checker's message.
    pub(super) fn rewrite(&self, phrase: &Phrase) -> Phrase {
        if self.origins.locations.is_empty() {
            return phrase.clone();
        }
        // The words of a model are plain text, and those of locks name processes.
        let has_locks = self.ops.iter().any(|op| op.f == "acquire");
        let parts = phrase.0.iter().flat_map(|part| match part {
            Part::Text(text) if has_locks => Phrase::parse(text).0,
            part => vec![part.clone()],
        });
        self.write(&parts.collect::<Vec<Part>>())
    }

    /// Gives each entry in a checker's results the time that the file has for it.
    pub(super) fn rewrite_times(&self, results: &mut Edn) {
        let index = results.get("index").and_then(Edn::as_int);
        let position = index.and_then(|index| self.position(index.try_into().ok()?));
        match results {
            Edn::Map(fields) => {
                for (name, value) in fields {
                    match (name.name(), position) {
                        (Some("time"), Some(position)) if self.origins.unit.is_some() => {
                            let time = self.origins.time(self.ops, position);
                            *value = Edn::from_json(&time).unwrap_or_else(|_| time.into());
                        }
                        // This is the user's data.
                        (Some("value"), _) => {}
                        _ => self.rewrite_times(value),
                    }
                }
            }
            Edn::List(items) | Edn::Vector(items) | Edn::Set(items) => {
                items.iter_mut().for_each(|item| self.rewrite_times(item));
            }
            Edn::Tagged(_, value) => self.rewrite_times(value),
            _ => {}
        }
    }

    fn write(&self, parts: &[Part]) -> Phrase {
        let mut written = Vec::new();
        // The words since the last operation are about the next one.
        let mut since = String::new();
        for (number, part) in parts.iter().enumerate() {
            let as_written = match part {
                Part::Text(_) => None,
                Part::Process(process) => {
                    let mut ops = self.ops.iter();
                    let first = ops.find(|op| op.process == Process::Client(*process));
                    first.and_then(|op| self.client(op))
                }
                Part::Moment(moment) => self
                    .position(moment.index)
                    .map(|at| self.origins.time(self.ops, at)),
                Part::Time(time) => self
                    .entry_at(time, parts, number)
                    .map(|at| self.origins.time(self.ops, at)),
                Part::Operation(index, form) => {
                    let words = self.operation(*index, *form, &std::mem::take(&mut since));
                    if self.style.keeps_numbers || words.is_none() {
                        written.push(part.clone());
                    }
                    written.extend(words.map(Part::Text));
                    continue;
                }
            };
            let part = as_written.map_or_else(|| part.clone(), Part::Text);
            since += &part.to_string();
            written.push(part);
        }
        Phrase(written)
    }

    /// Returns the position of the entry that has the time in part `number`. A time belongs to the next operation of
    /// its sentence.
    fn entry_at(&self, time: &str, parts: &[Part], number: usize) -> Option<usize> {
        let (earlier, later) = parts.split_at(number);
        let before = earlier.last().map(Part::to_string).unwrap_or_default();
        let prefers_start = before.ends_with("from ") || before.ends_with("began at ");
        later.iter().chain(earlier.iter().rev()).find_map(|part| {
            let Part::Operation(index, _) = part else {
                return None;
            };
            let [start, end] = self.entries(*index)?;
            let order = if prefers_start {
                [start, end]
            } else {
                [end, start]
            };
            order.into_iter().find(|entry| {
                let op = &self.ops[*entry];
                let since_start = Duration::from_nanos(op.time.max(0).unsigned_abs());
                Moment {
                    index: op.index,
                    time: since_start,
                }
                .to_string()
                    == time
            })
        })
    }

    /// Names an operation by its locations, and by its client unless the words `before` it do. These words follow its
    /// number if that stays.
    fn operation(&self, index: usize, form: Form, before: &str) -> Option<String> {
        let [start, end] = self.entries(index)?;
        let mut locations = self.origins.locations_of(start, end);
        match (self.style.keeps_numbers, form) {
            (true, Form::Aside) => locations = format!(", {locations}"),
            (true, _) => return Some(format!(" ({locations})")),
            (false, _) => {}
        }
        Some(match (form, self.client(&self.ops[start])) {
            (Form::Start, _) => format!("The operation in {locations}"),
            (Form::Within, _) => format!("the operation in {locations}"),
            (Form::Aside, Some(client)) if !before.contains(&format!("{client} ")) => {
                format!("{locations}, {client}")
            }
            (Form::Aside, _) => locations,
        })
    }

    fn client(&self, op: &Op) -> Option<String> {
        match op.client() {
            Some(client) => Some(match client.name() {
                Some(name) => format!("client {name}"),
                None => format!("client {client}"),
            }),
            None => Some(format!("{} {}", self.style.role?, op.process)),
        }
    }

    fn position(&self, index: usize) -> Option<usize> {
        self.ops.binary_search_by_key(&index, |op| op.index).ok()
    }

    /// Returns the positions of the entry with this index and of its end. Without an end, both are the
    /// same.
    fn entries(&self, index: usize) -> Option<[usize; 2]> {
        let pair = self.pairs.binary_search_by_key(&index, |(op, _)| op.index);
        let end = pair.ok().and_then(|pair| self.pairs[pair].1);
        Some([
            self.position(index)?,
            self.position(end.map_or(index, |end| end.index))?,
        ])
    }
}

//! Reads and checks schedules, which may come from other people, before anything uses them.

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::io;
use std::path::Path;

use glomer_checkers_core::input::read_within;
use glomer_runtime::driver::NodeName;
use serde::de::Error as _;
use serde_json::value::RawValue;

use super::Schedule;
use super::codec::VERSION;
use super::file::ScheduleFile;
use crate::faults::limits::{self, MAX_CLIENTS, MAX_FILE_BYTES, MAX_NODES};
use crate::faults::script::Script;
use crate::version;

/// What is wrong with a schedule, and in which part of it.
#[derive(Debug)]
pub struct ScheduleError {
    key: &'static str,
    /// Index in the array under the key.
    index: Option<usize>,
    problem: String,
}

impl ScheduleError {
    pub(in crate::faults) fn new(key: &'static str, problem: impl Into<String>) -> ScheduleError {
        ScheduleError {
            key,
            index: None,
            problem: problem.into(),
        }
    }

    pub(in crate::faults) fn at(
        key: &'static str,
        index: usize,
        problem: impl Into<String>,
    ) -> ScheduleError {
        ScheduleError {
            index: Some(index),
            ..ScheduleError::new(key, problem)
        }
    }

    /// Returns the error of a reader, with the line in the text of the schedule.
    fn in_text(&self, text: &str) -> serde_json::Error {
        let Some(part) = self.part(text) else {
            return serde_json::Error::custom(self);
        };
        let before = &text[..part.as_ptr().addr() - text.as_ptr().addr()];
        let line = 1 + before.matches('\n').count();
        let location = self.location();
        let problem = &self.problem;
        serde_json::Error::custom(format!("{location} in line {line}: {problem}"))
    }

    fn location(&self) -> String {
        match self.index {
            Some(index) => format!("{}[{index}]", self.key),
            None => self.key.to_owned(),
        }
    }

    /// Returns the wrong part of the text.
    fn part<'a>(&self, text: &'a str) -> Option<&'a str> {
        let parts: BTreeMap<String, &'a RawValue> = serde_json::from_str(text).ok()?;
        let part = parts.get(self.key)?.get();
        let Some(index) = self.index else {
            return Some(part);
        };
        let items: Vec<&'a RawValue> = serde_json::from_str(part).ok()?;
        Some(items.get(index)?.get())
    }
}

impl fmt::Display for ScheduleError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.location(), self.problem)
    }
}

impl std::error::Error for ScheduleError {}

/// Reads a schedule from a file, and its key `shrunk`.
///
/// # Errors
/// As [`Schedule::open`].
pub fn open_schedule(file: &Path) -> io::Result<(Schedule, Option<bool>)> {
    let named = |error: &dyn Display| io::Error::other(format!("{}: {error}", file.display()));
    let text = read_within(MAX_FILE_BYTES, file).map_err(|error| named(&error))?;
    read(&text).map_err(|error| named(&error))
}

fn read(text: &str) -> serde_json::Result<(Schedule, Option<bool>)> {
    // Check the version first, since a newer format may have unknown fields.
    version::check(text, VERSION)?;
    let file: ScheduleFile = serde_json::from_str(text)?;
    let is_shrunk = file.shrunk;
    let schedule = Schedule::from(file);
    schedule.check().map_err(|error| error.in_text(text))?;
    Ok((schedule, is_shrunk))
}

impl Schedule {
    /// Reads a schedule from a file.
    ///
    /// # Errors
    /// If the file cannot be read or is not a schedule. The error names the file.
    pub fn open(file: impl AsRef<Path>) -> io::Result<Schedule> {
        open_schedule(file.as_ref()).map(|(schedule, _)| schedule)
    }

    /// Reads a schedule from the JSON of a file.
    ///
    /// # Errors
    /// If the JSON is not a schedule, a newer version of Glomer wrote it in a newer format, or a
    /// name or a number is invalid. The error names the line.
    pub fn from_json(text: &str) -> serde_json::Result<Schedule> {
        read(text).map(|(schedule, _)| schedule)
    }

    /// Checks everything that does not depend on the workload. Returns the script, without its operations.
    ///
    /// # Errors
    /// If a name is invalid, a number exceeds its limits, or a part refers to a missing one.
    pub(in crate::faults) fn check(&self) -> Result<Script, ScheduleError> {
        self.check_sizes()?;
        NodeName::of_test(&self.nodes)
            .map_err(|(index, error)| ScheduleError::at("nodes", index, error.to_string()))?;
        for (index, op) in self.operations.iter().enumerate() {
            let invalid = |problem| ScheduleError::at("operations", index, problem);
            limits::time(op.at).map_err(invalid)?;
            if op.thread >= self.concurrency {
                return Err(invalid(format!(
                    "thread {} does not exist, since the concurrency is {}; use 0 to {}",
                    op.thread,
                    self.concurrency,
                    self.concurrency - 1
                )));
            }
        }
        Script::decode_faults(self)
    }

    fn check_sizes(&self) -> Result<(), ScheduleError> {
        let nodes = self.nodes.len();
        if nodes == 0 {
            return Err(ScheduleError::new(
                "nodes",
                "the schedule has no nodes; name at least one, such as n0",
            ));
        }
        if nodes > MAX_NODES {
            return Err(ScheduleError::new(
                "nodes",
                format!("the schedule has {nodes} nodes; the maximum is {MAX_NODES}"),
            ));
        }
        if !(1..=MAX_CLIENTS).contains(&self.concurrency) {
            let problem = format!(
                "{} is not a number of clients; use a number from 1 to {MAX_CLIENTS}",
                self.concurrency
            );
            return Err(ScheduleError::new("concurrency", problem));
        }
        let time_limit = limits::time(self.time_limit);
        time_limit.map_err(|problem| ScheduleError::new("time-limit", problem))?;
        Ok(())
    }
}

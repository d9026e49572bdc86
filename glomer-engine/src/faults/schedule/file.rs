//! The JSON of a schedule, with the version of its format.

use std::io::{self, Write};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::codec::{KEEPS_ORDER, VERSION};
use super::{Planned, PlannedFault, Schedule, integer, seconds};
use crate::version;

/// The content of a file: a schedule and the version of its format.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct ScheduleFile {
    #[serde(default, deserialize_with = "version::known::<_, VERSION>")]
    version: u64,
    workload: String,
    #[serde(deserialize_with = "integer::deserialize")]
    seed: u64,
    nodes: Vec<String>,
    #[serde(deserialize_with = "integer::deserialize")]
    concurrency: usize,
    #[serde(with = "seconds")]
    time_limit: Duration,
    #[serde(default)]
    arguments: Vec<String>,
    pub(super) shrunk: Option<bool>,
    keeps_order: Option<bool>,
    operations: Vec<Planned>,
    faults: Vec<PlannedFault>,
}

impl From<ScheduleFile> for Schedule {
    fn from(file: ScheduleFile) -> Schedule {
        let mut schedule = Schedule {
            workload: file.workload,
            seed: file.seed,
            nodes: file.nodes,
            concurrency: file.concurrency,
            time_limit: file.time_limit,
            arguments: file.arguments,
            operations: file.operations,
            faults: file.faults,
        };
        if file.keeps_order.unwrap_or(file.version >= 4) && !schedule.keeps_order() {
            schedule.arguments.push(KEEPS_ORDER.to_owned());
        }
        schedule
    }
}

impl Schedule {
    /// Returns the JSON of the schedule, with a line for each operation and each fault.
    ///
    /// # Errors
    /// If a number is not finite.
    pub fn to_json(&self) -> serde_json::Result<String> {
        let mut text = Vec::new();
        self.write_json(self.command(), false, &mut text)
            .map_err(serde_json::Error::io)?;
        Ok(String::from_utf8_lossy(&text).into_owned())
    }
}

/// Writes a JSON array with a line for each item.
fn write_lines(items: &[impl Serialize], output: &mut impl Write) -> io::Result<()> {
    for (number, item) in items.iter().enumerate() {
        write!(output, "{}\n    ", if number == 0 { "[" } else { "," })?;
        serde_json::to_writer(&mut *output, item)?;
    }
    write!(output, "{}", if items.is_empty() { "[]" } else { "\n  ]" })
}

/// The methods of [`Schedule`] that are not part of the API.
pub trait ScheduleExt {
    /// Returns the arguments of the command that created the schedule, as its file has them.
    fn command(&self) -> &[String];

    /// Sets the arguments that [`command`](ScheduleExt::command) returns.
    fn set_command(&mut self, words: Vec<String>);

    /// Returns whether the schedule changes the fate of a single message.
    fn changes_messages(&self) -> bool;

    /// Writes the JSON of the schedule with these arguments, a line at a time. `is_shrunk` marks it as
    /// that of a smallest run.
    ///
    /// # Errors
    /// As [`to_json`](Schedule::to_json), and if `output` returns an error.
    fn write_json(
        &self,
        arguments: &[String],
        is_shrunk: bool,
        output: &mut impl Write,
    ) -> io::Result<()>;
}

impl ScheduleExt for Schedule {
    fn command(&self) -> &[String] {
        &self.arguments[..self.arguments.len() - usize::from(self.keeps_order())]
    }

    fn set_command(&mut self, words: Vec<String>) {
        self.arguments.splice(..self.command().len(), words);
    }

    fn changes_messages(&self) -> bool {
        self.message_entries().next().is_some()
    }

    fn write_json(
        &self,
        arguments: &[String],
        is_shrunk: bool,
        output: &mut impl Write,
    ) -> io::Result<()> {
        let head = serde_json::to_value(Schedule {
            workload: self.workload.clone(),
            seed: self.seed,
            nodes: self.nodes.clone(),
            concurrency: self.concurrency,
            time_limit: self.time_limit,
            arguments: arguments.to_vec(),
            operations: Vec::new(),
            faults: Vec::new(),
        })?;
        let version = self.version();
        writeln!(output, "{{\n  \"version\": {version},")?;
        if version >= 5 {
            writeln!(output, "  \"keeps-order\": {},", self.keeps_order())?;
        }
        if is_shrunk {
            writeln!(output, "  \"shrunk\": true,")?;
        }
        let names = [
            "workload",
            "seed",
            "nodes",
            "concurrency",
            "time-limit",
            "arguments",
        ];
        for name in names {
            if let Some(value) = head.get(name) {
                writeln!(output, "  \"{name}\": {value},")?;
            }
        }
        write!(output, "  \"operations\": ")?;
        write_lines(&self.operations, output)?;
        write!(output, ",\n  \"faults\": ")?;
        write_lines(&self.faults, output)?;
        writeln!(output, "\n}}")
    }
}

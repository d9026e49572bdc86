//! The JSON of a schedule, with the version of its format.

use std::io::{self, Write};
use std::time::Duration;

use serde::{Deserialize, Serialize, Serializer};

use super::codec::{DRAWS_BY_COUNT, FLAGS, KEEPS_ORDER, SHUFFLES_LINKS, VERSION, flags};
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
    #[serde(default)]
    shuffles_links: bool,
    draws_by_count: Option<bool>,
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
        for flag in flags([
            file.keeps_order.unwrap_or(file.version >= 4),
            file.shuffles_links,
            file.draws_by_count.unwrap_or(file.version < 12),
        ]) {
            if !schedule.has_flag(&flag) {
                schedule.arguments.push(flag);
            }
        }
        schedule
    }
}

/// A schedule as serde writes it. It has no version, so it must say that it draws by time.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct SerializedSchedule<'a> {
    workload: &'a str,
    seed: u64,
    nodes: &'a [String],
    concurrency: usize,
    #[serde(with = "seconds")]
    time_limit: Duration,
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    arguments: &'a [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    draws_by_count: Option<bool>,
    operations: &'a [Planned],
    faults: &'a [PlannedFault],
}

impl Serialize for Schedule {
    fn serialize<S: Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
        let mut arguments = self.arguments.clone();
        arguments.retain(|word| word != DRAWS_BY_COUNT);
        let schedule = SerializedSchedule {
            workload: &self.workload,
            seed: self.seed,
            nodes: &self.nodes,
            concurrency: self.concurrency,
            time_limit: self.time_limit,
            arguments: &arguments,
            draws_by_count: (!self.has_flag(DRAWS_BY_COUNT)).then_some(false),
            operations: &self.operations,
            faults: &self.faults,
        };
        schedule.serialize(output)
    }
}

impl Schedule {
    /// Returns the JSON of the schedule, with a line for each operation and each fault.
    ///
    /// # Errors
    /// If a number is not finite.
    pub fn to_json(&self) -> serde_json::Result<String> {
        let mut text = Vec::new();
        self.write_json(&self.command(), false, &mut text)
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
    fn command(&self) -> Vec<String>;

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
    fn command(&self) -> Vec<String> {
        let words = self.arguments.iter();
        words
            .filter(|word| !FLAGS.contains(&word.as_str()))
            .cloned()
            .collect()
    }

    fn set_command(&mut self, words: Vec<String>) {
        self.arguments.retain(|word| FLAGS.contains(&word.as_str()));
        self.arguments.splice(..0, words);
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
            writeln!(output, "  \"keeps-order\": {},", self.has_flag(KEEPS_ORDER))?;
        }
        if self.has_flag(SHUFFLES_LINKS) {
            writeln!(output, "  \"shuffles-links\": true,")?;
        }
        if version >= 12 && self.has_flag(DRAWS_BY_COUNT) {
            writeln!(output, "  \"draws-by-count\": true,")?;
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

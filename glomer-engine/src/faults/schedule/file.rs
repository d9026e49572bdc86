//! `schedule.json` in the newest version of its format.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::read_bytes;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::ser::Formatter;

use super::check::ScheduleError;
use super::effects::{NamedEffect, NodeIndices};
use super::forms::{edn, integer, maybe_seconds, seconds};
use super::{FinalCrash, Modes, Planned, PlannedFault, RunSize, Schedule, TestCheck, migration};
use crate::faults::limits::MAX_FILE_BYTES;
use crate::version;

const VERSION: u64 = 17;

/// The oldest version that differs from the newest only by the keys that it lacks.
const OLDEST_ALIKE: u64 = 13;

#[derive(Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct ScheduleFile<'a> {
    pub(super) version: u64,
    pub(super) workload: String,
    #[serde(deserialize_with = "integer::deserialize")]
    pub(super) seed: u64,
    pub(super) nodes: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) client_nodes: Option<Vec<String>>,
    #[serde(deserialize_with = "integer::deserialize")]
    pub(super) concurrency: usize,
    #[serde(with = "seconds")]
    pub(super) time_limit: Duration,
    #[serde(default)]
    pub(super) settings: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) shrunk: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) shrunk_from: Option<RunSize>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) modes: Modes,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) choices: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) message_changes: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) final_crash: Option<FinalCrash>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) failed_check: Option<TestCheck>,
    pub(super) operations: Cow<'a, [Planned]>,
    pub(super) faults: Vec<FaultEntry>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) triggers: Vec<TriggerEntry>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct FaultEntry {
    pub(super) fault: String,
    #[serde(with = "edn")]
    pub(super) value: Edn,
    #[serde(with = "seconds")]
    pub(super) begin: Duration,
    #[serde(default, with = "maybe_seconds")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) end: Option<Duration>,
    pub(super) effects: Vec<NamedEffect>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TriggerEntry {
    #[serde(with = "seconds")]
    pub(super) begin: Duration,
    #[serde(with = "seconds")]
    pub(super) end: Duration,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl ScheduleFile<'_> {
    fn new(schedule: &Schedule) -> ScheduleFile<'_> {
        let named = |effect| NamedEffect::new(effect, &schedule.nodes);
        let faults = schedule.faults.iter().map(|fault| FaultEntry {
            fault: fault.fault.clone(),
            value: fault.value.clone(),
            begin: fault.begin,
            end: fault.end,
            effects: fault.effects.iter().map(named).collect(),
        });
        let triggers = schedule.triggers.iter().map(|write| TriggerEntry {
            begin: write.start,
            end: write.end,
        });
        ScheduleFile {
            version: VERSION,
            workload: schedule.workload.clone(),
            seed: schedule.seed,
            nodes: schedule.nodes.clone(),
            client_nodes: schedule.client_nodes.clone(),
            concurrency: schedule.concurrency,
            time_limit: schedule.time_limit,
            settings: schedule.settings.clone(),
            shrunk: schedule.is_shrunk,
            shrunk_from: schedule.shrunk_from.clone(),
            modes: schedule.modes,
            choices: schedule.choices.clone(),
            message_changes: schedule
                .message_changes
                .iter()
                .map(ToString::to_string)
                .collect(),
            final_crash: schedule.final_crash,
            failed_check: schedule.failed_check,
            operations: Cow::Borrowed(&schedule.operations),
            faults: faults.collect(),
            triggers: triggers.collect(),
        }
    }

    pub(super) fn into_schedule(self) -> Result<Schedule, ScheduleError> {
        let mut schedule = Schedule {
            workload: self.workload,
            seed: self.seed,
            nodes: self.nodes,
            client_nodes: self.client_nodes,
            concurrency: self.concurrency,
            time_limit: self.time_limit,
            settings: self.settings,
            is_shrunk: self.shrunk,
            shrunk_from: self.shrunk_from,
            modes: self.modes,
            operations: self.operations.into_owned(),
            triggers: self
                .triggers
                .iter()
                .map(|write| write.begin..write.end)
                .collect(),
            choices: self.choices,
            final_crash: self.final_crash,
            failed_check: self.failed_check,
            ..Schedule::default()
        };
        schedule.check_cluster()?;

        let nodes: NodeIndices<'_> = schedule.nodes.iter().map(String::as_str).zip(0..).collect();
        for (index, entry) in self.faults.into_iter().enumerate() {
            let effects = entry
                .effects
                .into_iter()
                .map(|effect| effect.into_effect(&nodes));
            let effects: Result<_, String> = effects.collect();
            schedule.faults.push(PlannedFault {
                fault: entry.fault,
                value: entry.value,
                begin: entry.begin,
                end: entry.end,
                effects: effects.map_err(|problem| ScheduleError::at("faults", index, problem))?,
            });
        }
        for (index, text) in self.message_changes.iter().enumerate() {
            let invalid = |problem: String| ScheduleError::at("message-changes", index, problem);
            schedule
                .message_changes
                .push(text.parse().map_err(invalid)?);
        }
        schedule.check()?;
        Ok(schedule)
    }
}

impl Schedule {
    /// Reads a schedule from a file.
    ///
    /// # Errors
    /// If the file cannot be read or is not a schedule. The error names the file.
    pub fn open(file: impl AsRef<Path>) -> io::Result<Schedule> {
        let file = file.as_ref();
        let named = |error: &dyn Display| io::Error::other(format!("{}: {error}", file.display()));
        let bytes = read_bytes(MAX_FILE_BYTES, file).map_err(|error| named(&error))?;
        let text = str::from_utf8(&bytes).map_err(|_| named(&"save the file as UTF-8"))?;
        read(text.trim_prefix('\u{feff}'), file).map_err(|error| named(&error))
    }

    /// Reads a schedule from the JSON of a file.
    ///
    /// # Errors
    /// If the JSON is not a schedule, a newer version of Glomer wrote it in a newer format, or a
    /// name or a number is invalid. The error names the line.
    pub fn from_json(text: &str) -> serde_json::Result<Schedule> {
        read(text, Path::new(""))
    }

    /// Returns the JSON of the schedule, with a line for each operation and each fault.
    ///
    /// # Errors
    /// If a value cannot be written.
    pub fn to_json(&self) -> serde_json::Result<String> {
        let mut text = Vec::new();
        self.write_json(self.is_shrunk, &mut text)
            .map_err(serde_json::Error::io)?;
        Ok(String::from_utf8_lossy_owned(text))
    }

    /// Writes that JSON a line at a time. `shrunk` marks it as that of a smallest run.
    #[doc(hidden)]
    pub fn write_json(&self, shrunk: bool, output: &mut impl Write) -> io::Result<()> {
        let file = ScheduleFile {
            shrunk,
            ..ScheduleFile::new(self)
        };
        file.serialize(&mut serde_json::Serializer::with_formatter(
            output,
            EntryLines::default(),
        ))?;
        Ok(())
    }
}

fn read(text: &str, file: &Path) -> serde_json::Result<Schedule> {
    if version::check(text, VERSION)? < OLDEST_ALIKE {
        return migration::read(text, file);
    }
    let file: ScheduleFile<'_> = serde_json::from_str(text)?;
    file.into_schedule().map_err(|error| error.in_text(text))
}

impl Serialize for Schedule {
    fn serialize<S: Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
        ScheduleFile::new(self).serialize(output)
    }
}

impl<'de> Deserialize<'de> for Schedule {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Schedule, D::Error> {
        let json = serde_json::Value::deserialize(input)?;
        Schedule::from_json(&json.to_string()).map_err(D::Error::custom)
    }
}

/// Starts a line for each key of the file, and for each object in its lists.
#[derive(Default)]
struct EntryLines {
    /// The number of open objects.
    depth: usize,
    /// Whether the value of the current key of the file is a list, and whether that has an object.
    is_in_list: bool,
    has_entry: bool,
}

impl Formatter for EntryLines {
    fn begin_object<W: ?Sized + Write>(&mut self, output: &mut W) -> io::Result<()> {
        let is_entry = self.depth == 1 && self.is_in_list;
        self.has_entry |= is_entry;
        self.depth += 1;
        output.write_all(if is_entry { b"\n    {" } else { b"{" })
    }

    fn end_object<W: ?Sized + Write>(&mut self, output: &mut W) -> io::Result<()> {
        self.depth -= 1;
        output.write_all(if self.depth == 0 { b"\n}\n" } else { b"}" })
    }

    fn begin_object_key<W: ?Sized + Write>(
        &mut self,
        output: &mut W,
        first: bool,
    ) -> io::Result<()> {
        output.write_all(if first { b"" } else { b"," })?;
        output.write_all(if self.depth == 1 { b"\n  " } else { b"" })
    }

    fn begin_object_value<W: ?Sized + Write>(&mut self, output: &mut W) -> io::Result<()> {
        output.write_all(if self.depth == 1 { b": " } else { b":" })
    }

    fn begin_array<W: ?Sized + Write>(&mut self, output: &mut W) -> io::Result<()> {
        self.is_in_list |= self.depth == 1;
        output.write_all(b"[")
    }

    fn end_array<W: ?Sized + Write>(&mut self, output: &mut W) -> io::Result<()> {
        self.is_in_list &= self.depth > 1;
        let has_lines = self.depth == 1 && std::mem::take(&mut self.has_entry);
        output.write_all(if has_lines { b"\n  ]" } else { b"]" })
    }
}

//! Reads the options of a stored run: from `run.json`, from the schedule of an earlier version, or from
//! the log of Maelstrom.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use glomer_checkers_core::checker::{Availability, ConsistencyModel};
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::{AnyWorkload, Workloads, options_in};
use glomer_test::internal::case::rules::Rules;
use glomer_test::internal::case::{Case, Concurrency, forms};
use glomer_test::internal::stored::folder::{self, SCHEDULE};
use glomer_test::internal::stored::save::JEPSEN_LOG;
use glomer_test::internal::stored::summary::RunSummary;

/// Number of bytes at the start of Maelstrom's log in which its command line is.
const LOG_START: u64 = 64 << 10;

/// Reads the schedule of the run in `dir`.
///
/// # Errors
/// If it is missing or damaged, or the run is half-written. The error names the file.
pub(crate) fn schedule(dir: &Path) -> io::Result<Schedule> {
    folder::require_finished(dir)?;
    if folder::has_file(dir, SCHEDULE)? {
        Schedule::open(dir.join(SCHEDULE))
    } else {
        Err(folder::missing(dir, SCHEDULE))
    }
}

/// Returns the workload and the case with which the run in `dir` and its schedule were recorded.
///
/// # Errors
/// If the run has none, or a wrong one. The error names the file.
pub(crate) fn workload_and_case(
    dir: &Path,
    schedule: &Schedule,
    workloads: &Workloads,
) -> io::Result<(AnyWorkload, Case)> {
    let wrong = |error: String| in_file(dir, SCHEDULE, error);
    let case: Case = match RunSummary::open(dir)?.and_then(|summary| summary.case) {
        Some(case) => case,
        None if schedule.settings.is_empty() => {
            return Err(wrong("the settings of the run are missing".to_owned()));
        }
        None => Case::recorded_in(schedule).map_err(wrong)?,
    };
    Ok((
        workloads.get(&schedule.workload).map_err(wrong)?.clone(),
        case,
    ))
}

fn in_file(dir: &Path, file: &str, error: impl Display) -> io::Error {
    folder::with_path(&dir.join(file))(io::Error::other(error.to_string()))
}

/// The options of a run that decide how its history is checked.
#[derive(Default)]
pub(crate) struct CheckOptions {
    /// Name of the file that has them.
    pub(crate) file: &'static str,
    pub(crate) workload: Option<String>,
    pub(crate) consistency_models: Option<Vec<ConsistencyModel>>,
    pub(crate) availability: Option<Availability>,
    /// The number of nodes of a run of Maelstrom, and its clients.
    pub(crate) cluster: Option<(usize, Concurrency)>,
}

impl CheckOptions {
    /// Reads them from a folder of Glomer or of Maelstrom. Another folder has none. Options that `given`
    /// replaces are left out, even if their recorded values are wrong.
    ///
    /// # Errors
    /// If a file is damaged, or has a wrong value. The error names the file.
    pub(crate) fn from_dir(dir: &Path, given: &Case) -> io::Result<CheckOptions> {
        let needs_models = given.consistency_models.is_none();
        let needs_availability = given.availability.is_none();
        let summary = RunSummary::open(dir)?.unwrap_or_default();
        if let Some(case) = summary.case {
            return Ok(CheckOptions {
                file: RunSummary::FILE,
                workload: summary.workload,
                consistency_models: if needs_models {
                    case.consistency_models
                } else {
                    None
                },
                availability: if needs_availability {
                    case.availability
                } else {
                    None
                },
                cluster: None,
            });
        }
        let (file, words) = if folder::has_file(dir, SCHEDULE)? {
            (SCHEDULE, schedule(dir)?.typed_command)
        } else {
            (JEPSEN_LOG, maelstrom_command(dir)?)
        };
        let options: BTreeMap<&str, String> = options_in(&words).into_iter().collect();
        let value = |name: &str| options.get(name).map(String::as_str);
        let models = if needs_models {
            value("consistency-models")
        } else {
            None
        };
        let models = models.map(|models| {
            let models = models.split(',').map(|model| model.trim().parse());
            models.collect::<Result<Vec<ConsistencyModel>, _>>()
        });
        let availability = if needs_availability {
            value("availability").map(forms::availability)
        } else {
            None
        };
        let wrong =
            |option: &str, error: &dyn Display| in_file(dir, file, format!("{option}: {error}"));
        let node_count = value("node-count").and_then(|count| count.parse().ok());
        let concurrency = value("concurrency").unwrap_or("1n").parse().ok();
        let workload = value("workload").or_else(|| value("w"));
        Ok(CheckOptions {
            file,
            workload: workload.map(str::to_owned),
            cluster: node_count.zip(concurrency),
            consistency_models: models
                .transpose()
                .map_err(|error| wrong("--consistency-models", &error))?,
            availability: availability
                .transpose()
                .map_err(|error| wrong("--availability", &error))?,
        })
    }

    /// Returns the case of a run of which only these options are known.
    pub(crate) fn case(&self) -> Case {
        Case {
            consistency_models: self.consistency_models.clone(),
            availability: self.availability,
            rules: Rules::lenient(),
            ..Case::default()
        }
    }
}

/// Returns the words of the command line in the log of Maelstrom. Without a log, there are none.
fn maelstrom_command(dir: &Path) -> io::Result<Vec<String>> {
    if !folder::has_file(dir, JEPSEN_LOG)? {
        return Ok(Vec::new());
    }
    let mut start = Vec::new();
    let read = File::open(dir.join(JEPSEN_LOG))
        .and_then(|log| log.take(LOG_START).read_to_end(&mut start));
    read.map_err(|error| in_file(dir, JEPSEN_LOG, error))?;
    let start = String::from_utf8_lossy(&start);
    let mut lines = start
        .lines()
        .skip_while(|line| !line.ends_with("Command line:"));
    // The tests of databases have options of the same names with other values.
    let line = lines.nth(1).filter(|line| line.contains(" --bin"));
    Ok(line.and_then(shlex::split).unwrap_or_default())
}

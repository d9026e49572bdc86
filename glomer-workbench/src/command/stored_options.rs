//! Reads the options of a stored run: from `run.json`, from the schedule of an earlier version, or from
//! the log of Maelstrom.

use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use super::options::TestOptions;
use super::test;
use crate::checker::{Availability, ConsistencyModel};
use crate::faults::schedule::Schedule;
use crate::internal::stored::schedule::StoredSchedule;
use crate::internal::{ScheduleExt, Workloads};
use crate::outcome::case::{Case, Settings};
use crate::report::save::JEPSEN_LOG;
use crate::report::store::{self, SCHEDULE};
use crate::report::summary::RunSummary;

/// Number of bytes at the start of Maelstrom's log in which its command line is.
const LOG_START: u64 = 64 << 10;

/// Reads the schedule of the run in `dir`.
///
/// # Errors
/// If it is missing or damaged, or the run is half-written. The error names the file.
pub(super) fn schedule(dir: &Path) -> io::Result<StoredSchedule> {
    store::require_finished(dir)?;
    match store::has_file(dir, SCHEDULE)? {
        true => StoredSchedule::open(&dir.join(SCHEDULE)),
        false => Err(store::missing(dir, SCHEDULE)),
    }
}

/// Returns the options with which the run in `dir` and its schedule were recorded.
///
/// # Errors
/// If the run has none, or wrong ones. The error names the file.
pub(super) fn of_run(
    dir: &Path,
    schedule: &Schedule,
    workloads: &Workloads,
) -> io::Result<TestOptions> {
    let options = match RunSummary::open(dir)?.and_then(|summary| summary.case) {
        Some(case) => {
            let known = workloads.get(&schedule.workload);
            let workload = known.map_err(|error| in_file(dir, SCHEDULE, error))?;
            TestOptions::of_case(workload.name(), case)
        }
        None => migrate(schedule, workloads).map_err(|error| in_file(dir, SCHEDULE, error))?,
    };
    Ok(TestOptions {
        is_stored: true,
        ..options
    })
}

/// Returns the options of a run from before `run.json` had a case. Its schedule has the words of its command.
fn migrate(schedule: &Schedule, workloads: &Workloads) -> io::Result<TestOptions> {
    match schedule.has_command() {
        true => test::options(schedule.command(), workloads),
        false => Err(io::Error::other(
            "\"arguments\" is missing, the command that created the run",
        )),
    }
}

fn in_file(dir: &Path, file: &str, error: impl Display) -> io::Error {
    store::named(&dir.join(file))(io::Error::other(error.to_string()))
}

/// The options of a run that decide how its history is checked.
#[derive(Default)]
pub(super) struct CheckOptions {
    /// Name of the file that has them.
    pub(super) file: &'static str,
    pub(super) workload: Option<String>,
    pub(super) consistency_models: Option<Vec<ConsistencyModel>>,
    pub(super) availability: Option<Availability>,
}

impl CheckOptions {
    /// Reads them from a folder of Glomer or of Maelstrom. Another folder has none.
    ///
    /// # Errors
    /// If a file is damaged, or has a wrong value. The error names the file.
    pub(super) fn of_folder(dir: &Path) -> io::Result<CheckOptions> {
        let summary = RunSummary::open(dir)?.unwrap_or_default();
        if let Some(Case { settings, .. }) = summary.case {
            let models = Some(settings.consistency_models);
            return Ok(CheckOptions {
                file: RunSummary::FILE,
                workload: summary.workload,
                consistency_models: models
                    .filter(|it| *it != Settings::default().consistency_models),
                availability: settings.availability,
            });
        }
        let (file, words) = match store::has_file(dir, SCHEDULE)? {
            true => (SCHEDULE, schedule(dir)?.schedule.arguments),
            false => (JEPSEN_LOG, maelstrom_command(dir)?),
        };
        let models = value(&words, "--consistency-models").map(|models| {
            let models = models.split(',').map(|model| model.trim().parse());
            models.collect::<Result<Vec<ConsistencyModel>, _>>()
        });
        let availability = value(&words, "--availability").map(str::parse::<Availability>);
        let wrong =
            |option: &str, error: &dyn Display| in_file(dir, file, format!("{option}: {error}"));
        let workload = value(&words, "--workload").or_else(|| value(&words, "-w"));
        Ok(CheckOptions {
            file,
            workload: workload.map(str::to_owned),
            consistency_models: models
                .transpose()
                .map_err(|error| wrong("--consistency-models", &error))?,
            availability: availability
                .transpose()
                .map_err(|error| wrong("--availability", &error))?,
        })
    }

    /// Returns the case of a run of which only these options are known.
    pub(super) fn case(&self) -> Case {
        let mut case = Case::default();
        if let Some(models) = &self.consistency_models {
            case.settings.consistency_models.clone_from(models);
        }
        case.settings.availability = self.availability;
        case
    }

    /// Returns the options of the checkers as arguments of a command.
    pub(super) fn to_args(&self) -> Vec<String> {
        let mut words = Vec::new();
        if let Some(models) = &self.consistency_models {
            let names: Vec<&str> = models.iter().map(|model| model.name()).collect();
            words.extend(["--consistency-models".to_owned(), names.join(",")]);
        }
        if let Some(share) = self.availability {
            words.extend(["--availability".to_owned(), share.to_string()]);
        }
        words
    }
}

/// Returns the last value of an option, before the arguments of the node.
fn value<'a>(words: &'a [String], option: &str) -> Option<&'a str> {
    let words = words.split(|word| word == "--").next()?;
    let mut places = words.iter().enumerate().rev();
    places.find_map(|(place, word)| match word.strip_prefix(option)? {
        "" => words.get(place + 1).map(String::as_str),
        rest => rest.strip_prefix('='),
    })
}

/// Returns the words of the command line in the log of Maelstrom. Without a log, there are none.
fn maelstrom_command(dir: &Path) -> io::Result<Vec<String>> {
    if !store::has_file(dir, JEPSEN_LOG)? {
        return Ok(Vec::new());
    }
    let mut start = Vec::new();
    let read =
        File::open(dir.join(JEPSEN_LOG)).and_then(|it| it.take(LOG_START).read_to_end(&mut start));
    read.map_err(|error| in_file(dir, JEPSEN_LOG, error))?;
    let start = String::from_utf8_lossy(&start);
    let mut lines = start
        .lines()
        .skip_while(|line| !line.ends_with("Command line:"));
    // The tests of databases have options of the same names with other values.
    let line = lines.nth(1).filter(|line| line.contains(" --bin"));
    Ok(line.and_then(shlex::split).unwrap_or_default())
}

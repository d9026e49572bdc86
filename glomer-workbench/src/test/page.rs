//! Writes the report of a failed test to a folder beside the programs that Cargo built.

use std::path::{Path, PathBuf};
use std::{fs, io};

use glomer_runtime::sim::command_for;

use super::Tested;
use super::search_cache::place_of_test;
use crate::outcome::shrink::Shrunk;
use crate::report::store::{NODE_LOGS, SCHEDULE, SMALLEST};
use crate::report::{self, store};

const FOLDER: &str = "glomer-reports";

/// Returns an empty folder for the report of the test on this thread. Returns `None` for a program
/// that `cargo test` did not build, or if the folder cannot be created.
pub(super) fn folder() -> Option<PathBuf> {
    let folder = place_of_test(FOLDER)?;
    if folder.exists() {
        fs::remove_dir_all(&folder).ok()?;
    }
    store::make_dir(&folder).ok()?;
    Some(folder)
}

/// Writes the reports of a run and of the smallest one that fails in the same way, and returns the path
/// of the first. Returns `None` if that is not possible, since the text of the failure says enough.
pub(super) fn write(whole: &Tested, smallest: Option<&Shrunk<Tested>>) -> Option<PathBuf> {
    let folder = folder()?;
    write_run(&folder, whole, &command_for(whole.seed)).ok()?;
    if let Some(smallest) = smallest {
        // The seed repeats the whole run, whose messages have other numbers.
        write_run(&folder.join(SMALLEST), &smallest.outcome, "").ok()?;
        report::link_smallest(&folder, &smallest.to_string()).ok()?;
    }
    Some(folder.join("index.html"))
}

fn write_run(folder: &Path, tested: &Tested, replay: &str) -> io::Result<()> {
    let Tested { run, plan, .. } = tested;
    fs::create_dir_all(folder)?;
    if let Some(records) = &tested.records {
        records.write(&folder.join(NODE_LOGS), run.startup)?;
    }
    let schedule = run.schedule.to_json().map_err(io::Error::other)?;
    store::write(&folder.join(SCHEDULE), &schedule)?;
    let options = [
        ("nodes", plan.setting.nodes.len().to_string()),
        ("clients", plan.setting.concurrency.to_string()),
        ("clock", "virtual".to_owned()),
    ];
    let options = options.map(|(name, value)| (name.to_owned(), value));
    tested.write_report(folder, "", &options, replay)
}

//! Writes the report of a failed test to a folder beside the programs that Cargo built.

use std::path::{Path, PathBuf};
use std::{fs, io};

use glomer_runtime::sim::command_for;

use super::Tested;
use super::search_cache::place_of_test;
use crate::drivers::logs;
use crate::outcome::shrink::Shrunk;
use crate::report::store::{RunDir, SMALLEST};
use crate::report::summary::RunSummary;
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
    write_run(&folder, whole, Some(command_for(whole.seed))).ok()?;
    if let Some(smallest) = smallest {
        // The seed repeats the whole run, whose messages have other numbers.
        write_run(&folder.join(SMALLEST), &smallest.outcome, None).ok()?;
        report::link_smallest(&folder, &smallest.to_string()).ok()?;
    }
    Some(folder.join("index.html"))
}

/// Writes the same files as the command, so that `glomer explain` reads them.
fn write_run(folder: &Path, tested: &Tested, replay: Option<String>) -> io::Result<()> {
    let dir = RunDir::within(folder.to_owned())?;
    if let Some(records) = &tested.records {
        logs::write_records(records, &dir.logs(), tested.run.startup)?;
    }
    let options = tested.case().described();
    tested.export(&dir, &tested.case().arguments())?;
    let command = replay.as_deref().unwrap_or_default();
    tested.write_report(folder, &tested.fault_periods(), &options, command)?;
    let summary = RunSummary {
        test_command: replay,
        ..RunSummary::of(tested, options)
    };
    summary.write(&dir)
}

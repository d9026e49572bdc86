//! Stores the run of a failed test in a folder beside the programs that Cargo built.

use std::ffi::OsString;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use glomer_runtime::sim::command_for;

use super::paths::path_for_test;
use crate::inquiry::shrink::Shrunk;
use crate::printable::quoted;
use crate::report::Report;
use crate::stored::folder::{self, SCHEDULE, SMALLEST};
use crate::stored::page_input::PageWriter;
use crate::stored::save::{self, Files};
use crate::stored::steps;
use crate::stored::summary::RunSummary;

const FOLDER: &str = "glomer-reports";

const NOT_INSTALLED: &str = "\n  The PATH has no `glomer`: install glomer-workbench, or use `cargo glomer` where that exists.";

/// Returns whether the PATH has a `glomer`.
pub fn is_installed() -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut files =
        std::env::split_paths(&path).flat_map(|folder| folder.join("glomer").metadata());
    files.any(|file| file.is_file() && file.mode() & 0o111 != 0)
}

/// Returns the folder for a failure of the test on this thread. Its name has the seed, if one is given.
pub(super) fn folder(seed: Option<u64>) -> Option<PathBuf> {
    let mut dir = path_for_test(FOLDER)?.into_os_string();
    dir.extend(seed.map(|seed| OsString::from(format!(".seed-{seed}"))));
    Some(dir.into())
}

/// Lets `fill` store runs in `dir` after emptying it, and return the folder of the run that the failure explains.
/// Returns the text that leads to its report, or says why it has none.
pub(super) fn store(dir: Option<&Path>, fill: impl FnOnce(&Path) -> io::Result<PathBuf>) -> String {
    let Some(dir) = dir else {
        return "The run has no report, because it is not on the thread of a #[test].".to_owned();
    };
    let stored = folder::make_dir(dir)
        .and_then(|()| folder::make_empty_dir(dir))
        .and_then(|()| folder::mark_unfinished(dir))
        .and_then(|()| fill(dir));
    let dir = match stored {
        Ok(dir) => dir,
        Err(error) => return format!("The run has no report: {error}"),
    };

    let report = if PageWriter::registered().is_some() {
        format!("Report: {}", dir.join("index.html").display())
    } else {
        let dir = quoted(&dir.display().to_string());
        let missing = if is_installed() { "" } else { NOT_INSTALLED };
        format!("For a report, run: glomer explain {dir}{missing}")
    };
    match steps::pointer(&dir) {
        Some(steps) => format!("{steps}\n{report}"),
        None => report,
    }
}

/// Returns the schedule of the smallest run in the folder of a failure.
pub(super) fn smallest_schedule(dir: &Path) -> Option<PathBuf> {
    let file = dir.join(SMALLEST).join(SCHEDULE);
    file.exists().then_some(file)
}

/// Writes a run and the smallest one that fails in the same way to `dir`. Returns the folder of the smaller.
pub(super) fn write(
    dir: &Path,
    whole: &Report,
    smallest: Option<&Shrunk<Report>>,
) -> io::Result<PathBuf> {
    write_run(dir, whole, Some(command_for(whole.seed)))?;
    match smallest {
        Some(smallest) => add_smallest(dir, smallest),
        None => Ok(dir.to_owned()),
    }
}

/// Adds the smallest run to the run in `dir`. Returns its folder.
pub(super) fn add_smallest(dir: &Path, smallest: &Shrunk<Report>) -> io::Result<PathBuf> {
    // The seed reproduces the whole run, whose messages have other numbers.
    let small = dir.join(SMALLEST);
    write_run(&small, &smallest.outcome, None)?;
    if let Some(pages) = PageWriter::registered() {
        (pages.link_smallest)(dir, &smallest.to_string())?;
    }
    Ok(small)
}

fn write_run(dir: &Path, report: &Report, replay: Option<String>) -> io::Result<()> {
    let summary = RunSummary {
        test_command: replay.clone(),
        ..RunSummary::from_run(report, report.case.described(&report.plan))
    };
    save::report(
        dir,
        report,
        &summary,
        &replay.unwrap_or_default(),
        None,
        Files::All,
    )
}

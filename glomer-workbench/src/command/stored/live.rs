//! The page data of a real-time run in progress. `glomer serve` requests it by creating a file in
//! the run's directory.

use std::path::Path;
use std::thread::{self, JoinHandle};
use std::{fs, io};

use glomer_checkers_core::history::History;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::Engine;
use glomer_engine::internal::engine::journal::Journal;
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::Inquiry;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::judge::Trial;
use glomer_test::internal::report::Report;
use glomer_test::internal::stored::page_input::ReportInput;
use glomer_test::internal::stored::summary::RunSummary;
use glomer_test::internal::stored::{folder, save};
use nix::sys::signal::kill;
use nix::unistd::Pid;

use crate::drivers::progress::RunFollower;
use crate::report::store::RunDir;

/// Name of the file that asks for the page.
const WATCHED: &str = "watched";
/// Name of the empty file that a run has while it can be watched.
const RUNNING: &str = "running";
/// Name of the folder with the data, and of the one in which the next data is written.
pub(in crate::command) const LIVE: &str = "live";
const NEXT: &str = "live.next";

/// Number of network events after which the page is no longer rewritten, since that would take too
/// long.
const MAX_EVENTS: usize = 20_000;

/// The thread that writes a page.
#[derive(Default)]
struct Writer(Option<JoinHandle<()>>);

impl Drop for Writer {
    fn drop(&mut self) {
        if let Some(writing) = self.0.take() {
            let _ = writing.join();
        }
    }
}

/// Notes that the run in `dir` begins. Returns a follower that writes its page when somebody watches
/// it.
///
/// # Errors
/// If a file cannot be written.
pub(in crate::command) fn begin(case: &Case, dir: &Path) -> io::Result<RunFollower> {
    folder::write(&dir.join(RUNNING), "")?;
    let case = case.clone();
    let dir = dir.to_owned();
    let mut writer = Writer::default();
    Ok(Box::new(move |engine: &Engine| {
        let is_busy = writer
            .0
            .as_ref()
            .is_some_and(|writing| !writing.is_finished());
        if is_busy || engine.origin().is_none() || !dir.join(WATCHED).exists() {
            return;
        }
        let (history, journal) = engine.snapshot();
        if journal.count() > MAX_EVENTS {
            return;
        }
        let case = case.clone();
        let plan = engine.plan().clone();
        let dir = dir.clone();
        // The run must not wait for the page, and continues if the page cannot be written.
        writer.0 = Some(thread::spawn(move || {
            let _ = write(plan, case, &dir, history, journal);
        }));
    }))
}

/// Removes the page after the run.
///
/// # Errors
/// If a file cannot be removed.
pub(in crate::command) fn end(dir: &Path) -> io::Result<()> {
    for folder in [LIVE, NEXT].map(|name| dir.join(name)) {
        if folder.exists() {
            fs::remove_dir_all(folder)?;
        }
    }
    for file in [WATCHED, RUNNING].map(|name| dir.join(name)) {
        if file.exists() {
            fs::remove_file(file)?;
        }
    }
    Ok(())
}

/// Returns whether a process performs or stores the run in `dir`.
pub(in crate::command) fn is_running(dir: &Path) -> bool {
    let process = folder::read(dir, folder::UNFINISHED).ok().flatten();
    let process = process.and_then(|process| process.parse().ok());
    process.is_some_and(|process| process > 0 && kill(Pid::from_raw(process), None).is_ok())
}

/// Notes that no process will finish the run in `dir`, although this one continues.
pub(in crate::command) fn abandon(dir: &Path) {
    if is_running(dir) {
        let _ = folder::write(&dir.join(folder::UNFINISHED), "");
    }
}

/// Asks for the page of the run in `dir`. Returns whether it is there.
///
/// # Errors
/// If the file that asks for it cannot be written.
pub(in crate::command) fn watch(dir: &Path) -> io::Result<bool> {
    if dir.join(RUNNING).exists() {
        folder::write(&dir.join(WATCHED), "")?;
    }
    Ok(dir.join(LIVE).exists())
}

fn write(plan: Plan, case: Case, dir: &Path, history: History, journal: Journal) -> io::Result<()> {
    let run = Run {
        lacks_final_phase: true,
        ..Run::recorded(history, journal)
    };
    let report = Report::new(Inquiry::new(Trial::new(case, plan, run)));
    let options = report.case.described(&report.plan);
    let summary = RunSummary {
        verdict: Some(Validity::Unknown.to_string()),
        case: None,
        is_running: true,
        ..RunSummary::from_run(&report, options)
    };
    // The reasons so far give no verdict yet.
    let mut results = report.results.clone();
    results.map.insert("valid?", Validity::Unknown.into());
    let input = ReportInput {
        results: &results,
        ending: Ending::Unknown,
        ..ReportInput::of(&report, &[], "")
    };
    // A reader never sees a part of the data.
    let next = RunDir::within(dir.join(NEXT))?;
    save::data(next.path(), &dir.join(folder::NODE_LOGS), &input, &summary)?;
    let live = dir.join(LIVE);
    if live.exists() {
        fs::remove_dir_all(&live)?;
    }
    fs::rename(next.path(), live)
}

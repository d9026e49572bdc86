//! Stores a run: one of the command, of a `Test` or of a `Cluster`, or a checked file.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, Op};
use glomer_engine::faults::schedule::Schedule;

use super::events;
use super::folder::{self, NODE_LOGS, SCHEDULE};
use super::page_input::{PageWriter, ReportInput};
use super::summary::RunSummary;
use crate::judge::Ending;
use crate::report::results;

/// The files with the whole history of a run.
pub const HISTORIES: [&str; 2] = ["history.edn", "history.jsonl"];

/// The files with the entries after the main phase.
pub const PROBES: [&str; 2] = ["probes.edn", "probes.jsonl"];

/// The files of a run to which its page links.
pub const FILES: [&str; 6] = [
    "results.edn",
    results::FILE,
    HISTORIES[0],
    HISTORIES[1],
    PROBES[0],
    SCHEDULE,
];

/// Name of Maelstrom's log. Scripts read the results and the closing line at its end.
pub const JEPSEN_LOG: &str = "jepsen.log";

/// Returns those of [`FILES`] that `dir` has.
pub fn files_in(dir: &Path) -> Vec<String> {
    let files = FILES.into_iter().filter(|name| dir.join(name).exists());
    files.map(str::to_owned).collect()
}

/// Stores a run in `dir`, which has its logs. Also writes its page, if this program can write pages.
///
/// # Errors
/// If a file cannot be written.
pub fn run(dir: &Path, run: &ReportInput<'_>, summary: &RunSummary) -> io::Result<()> {
    data(dir, &dir.join(NODE_LOGS), run, summary)?;
    PageWriter::registered().map_or(Ok(()), |pages| (pages.write)(dir, run))
}

/// Stores a run without a page. `logs` is the folder with its logs.
///
/// # Errors
/// If a file cannot be written.
pub fn data(
    dir: &Path,
    logs: &Path,
    run: &ReportInput<'_>,
    summary: &RunSummary,
) -> io::Result<()> {
    folder::mark_unfinished(dir)?;
    write_results(dir, &run.results.map, run.ending)?;
    let spooled = HISTORIES.map(|name| dir.join(NODE_LOGS).join(name));
    if spooled.iter().all(|file| file.exists()) {
        for (file, name) in spooled.iter().zip(HISTORIES) {
            fs::rename(file, dir.join(name))?;
        }
    } else {
        write_entries(dir, HISTORIES, run.history)?;
    }
    if !run.probes.0.is_empty() {
        write_entries(dir, PROBES, run.probes)?;
    }
    events::write(dir, run.journal, run.nodes, logs)?;
    summary.write(dir)?;
    folder::mark_finished(dir)
}

/// Stores the schedule of a run, before the [`run`] itself. The schedule says whether it is that of a smallest run.
///
/// # Errors
/// If a file cannot be written.
pub fn schedule(dir: &Path, schedule: &Schedule, is_shrunk: bool) -> io::Result<()> {
    folder::mark_unfinished(dir)?;
    folder::write_with(&dir.join(SCHEDULE), |file| {
        schedule.write_json(is_shrunk, file)
    })
}

/// Writes the results as EDN, as JSON, and as the end of Maelstrom's log.
pub fn write_results(dir: &Path, map: &Edn, ending: Ending) -> io::Result<()> {
    let text = map.pretty(Edn::RESULTS_WIDTH);
    folder::write(&dir.join("results.edn"), &text)?;
    folder::write(&dir.join(results::FILE), &results::json(map)?)?;
    let closing = ending.closing_line();
    folder::write(
        &dir.join(JEPSEN_LOG),
        &format!("{}\n\n\n{closing}\n", text.trim_end()),
    )
}

fn write_entries(dir: &Path, [edn, jsonl]: [&str; 2], history: &History) -> io::Result<()> {
    let mut entries = history.0.iter().map(Op::to_edn);
    folder::write_with(&dir.join(edn), |file| {
        entries.try_for_each(|entry| writeln!(file, "{entry}"))
    })?;
    let mut entries = history.0.iter().map(Op::to_edn);
    folder::write_with(&dir.join(jsonl), |file| {
        entries.try_for_each(|entry| {
            serde_json::to_writer(&mut *file, &entry)?;
            writeln!(file)
        })
    })
}

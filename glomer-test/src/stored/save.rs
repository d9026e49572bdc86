//! Stores a run: one of the command, of a `Test` or of a `Cluster`, or a checked file.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, Op};

use super::folder::{self, NODE_LOGS, SCHEDULE};
use super::page_input::{PageWriter, ReportInput};
use super::summary::RunSummary;
use super::{events, steps};
use crate::judge::ending::{Ending, Reader};
use crate::log_files::write_records;
use crate::report::results::Results;
use crate::report::{Report, results};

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

/// The files that storing a run writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Files {
    /// All of a new run.
    All,
    /// The results, the summary and the page of a stored run. The long values of its history have left the memory.
    Words,
}

/// Stores a judged run in `dir`, with its schedule and the logs of nodes in this process. `replay` and `challenge` are
/// the commands for its page.
///
/// # Errors
/// If a file cannot be written.
pub fn report(
    dir: &Path,
    report: &Report,
    summary: &RunSummary,
    replay: &str,
    challenge: Option<&str>,
    files: Files,
) -> io::Result<()> {
    let options = report.case.described(&report.plan);
    let page = ReportInput {
        challenge,
        ..ReportInput::of(report, &options, replay)
    };
    folder::make_dir(dir)?;
    folder::mark_unfinished(dir)?;
    // The schedule may fill the disk, and the results matter more.
    write_results(dir, &report.results, report.ending())?;
    steps::write(dir, &report.inquiry.experiments.all_turns)?;
    if files == Files::Words {
        summary.write(dir)?;
        folder::mark_finished(dir)?;
        return write_page(dir, &page);
    }

    folder::write_with(&dir.join(SCHEDULE), |file| {
        report.run.schedule.write_json(report.rules.is_shrunk, file)
    })?;
    if let Some(records) = &report.logs.records {
        write_records(records, &dir.join(NODE_LOGS), report.run.startup)?;
    }
    run(dir, &page, summary)
}

/// Stores a run in `dir`, which has its logs. Also writes its page, if this program can write pages.
///
/// # Errors
/// If a file cannot be written.
pub fn run(dir: &Path, run: &ReportInput<'_>, summary: &RunSummary) -> io::Result<()> {
    data(dir, &dir.join(NODE_LOGS), run, summary)?;
    write_page(dir, run)
}

fn write_page(dir: &Path, run: &ReportInput<'_>) -> io::Result<()> {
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
    write_results(dir, run.results, run.ending)?;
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

/// Writes the results as EDN, as JSON, and as the end of Maelstrom's log.
fn write_results(dir: &Path, results: &Results, ending: Ending) -> io::Result<()> {
    let map = &results.map;
    let text = map.pretty(Edn::RESULTS_WIDTH);
    folder::write(&dir.join("results.edn"), &text)?;
    folder::write(&dir.join(results::FILE), &results::json(map)?)?;
    let closing = ending.closing(results.caveat.as_deref(), Reader::Script);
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

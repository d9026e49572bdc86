//! Writes the results, the schedule, the history and the events of a run, for the command and for `Test`.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use super::events;
use super::folder::{self, NODE_LOGS, SCHEDULE};
use crate::edn::Edn;
use crate::history::{History, Op};
use crate::internal::ScheduleExt;
use crate::outcome::results::{self, Ending};
use crate::outcome::tested::Tested;

/// The files with the whole history of a run.
pub const HISTORIES: [&str; 2] = ["history.edn", "history.jsonl"];

/// The files with the entries after the cut.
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

impl Tested {
    /// Writes the files of the run to `dir`, which has the logs. The schedule gets the `arguments` of the command
    /// that replays it, and says whether it is that of a smallest run. The run is half-written until it has its
    /// summary.
    ///
    /// # Errors
    /// If a file cannot be written.
    #[doc(hidden)]
    pub fn export(&self, dir: &Path, arguments: &[String], is_shrunk: bool) -> io::Result<()> {
        let run = &self.run;
        folder::mark_unfinished(dir)?;
        write_results(dir, &self.results.map, self.ending())?;
        folder::write_with(&dir.join(SCHEDULE), |file| {
            run.schedule.write_json(arguments, is_shrunk, file)
        })?;
        let spooled = HISTORIES.map(|name| dir.join(NODE_LOGS).join(name));
        if spooled.iter().all(|file| file.exists()) {
            for (file, name) in spooled.iter().zip(HISTORIES) {
                fs::rename(file, dir.join(name))?;
            }
        } else {
            write_history(dir, &run.history)?;
        }
        if !run.epilogue.history.0.is_empty() {
            write_entries(dir, PROBES, &run.epilogue.history)?;
        }
        let (faults, nodes) = (self.fault_periods(), &self.plan.setting.nodes);
        events::write(dir, &run.journal, &faults, nodes, &dir.join(NODE_LOGS))
    }
}

/// Writes the results as EDN, as JSON, and as the end of Maelstrom's log.
///
/// # Errors
/// If a file cannot be written.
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

/// Writes a history as EDN and as JSON.
///
/// # Errors
/// If a file cannot be written.
pub fn write_history(dir: &Path, history: &History) -> io::Result<()> {
    write_entries(dir, HISTORIES, history)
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

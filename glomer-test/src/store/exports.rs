//! Writes the results, the schedule, the history and the events of a run, for the command and for `Test`.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use super::events;
use super::store::{RunDir, SCHEDULE};
use crate::drivers::spool;
use crate::edn::Edn;
use crate::history::{History, Op};
use crate::internal::ScheduleExt;
use crate::outcome::results::{self, Ending};
use crate::outcome::tested::Tested;

/// The files of a run to which its page links.
pub(crate) const FILES: [&str; 5] = [
    "results.edn",
    results::FILE,
    spool::FILES[0],
    spool::FILES[1],
    SCHEDULE,
];

/// Name of Maelstrom's log. Scripts read the results and the closing line at its end.
pub(crate) const JEPSEN_LOG: &str = "jepsen.log";

/// Returns those of [`FILES`] that `dir` has.
pub(crate) fn files_in(dir: &Path) -> Vec<String> {
    let files = FILES.into_iter().filter(|name| dir.join(name).exists());
    files.map(str::to_owned).collect()
}

impl Tested {
    /// Writes these files to `dir`, which has the logs. The schedule gets the `arguments` of the command
    /// that replays it.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(crate) fn export(&self, dir: &RunDir, arguments: &[String]) -> io::Result<()> {
        let run = &self.run;
        write_results(dir, &self.results.map, self.ending())?;
        dir.write_with(SCHEDULE, |file| run.schedule.write_json(arguments, file))?;
        let spooled = spool::FILES.map(|name| dir.logs().join(name));
        if spooled.iter().all(|file| file.exists()) {
            for (file, name) in spooled.iter().zip(spool::FILES) {
                fs::rename(file, dir.path().join(name))?;
            }
        } else {
            write_history(dir, &run.history)?;
        }
        let (faults, nodes) = (self.fault_periods(), &self.plan.setting.nodes);
        events::write(dir.path(), &run.journal, &faults, nodes, &dir.logs())
    }
}

/// Writes the results as EDN, as JSON, and as the end of Maelstrom's log.
///
/// # Errors
/// If a file cannot be written.
pub(crate) fn write_results(dir: &RunDir, map: &Edn, ending: Ending) -> io::Result<()> {
    let text = map.pretty(Edn::RESULTS_WIDTH);
    dir.write("results.edn", &text)?;
    dir.write(results::FILE, &results::json(map)?)?;
    let closing = ending.closing_line();
    dir.write(JEPSEN_LOG, &format!("{}\n\n\n{closing}\n", text.trim_end()))
}

/// Writes a history as EDN and as JSON.
///
/// # Errors
/// If a file cannot be written.
pub(crate) fn write_history(dir: &RunDir, history: &History) -> io::Result<()> {
    let [edn, jsonl] = spool::FILES;
    let mut entries = history.0.iter().map(Op::to_edn);
    dir.write_with(edn, |file| {
        entries.try_for_each(|entry| writeln!(file, "{entry}"))
    })?;
    let mut entries = history.0.iter().map(Op::to_edn);
    dir.write_with(jsonl, |file| {
        entries.try_for_each(|entry| {
            serde_json::to_writer(&mut *file, &entry)?;
            writeln!(file)
        })
    })
}

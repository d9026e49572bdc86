//! Reads the entries of a run that Glomer stored, and checks that they are whole.

use std::fs::File;
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};

use glomer_checkers::history::read_lines;
use glomer_checkers::input::history_in;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, OpType};
use glomer_checkers_core::verdict::{Validity, Verdict};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine;
use glomer_test::internal::report::results;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::save::{HISTORIES, JEPSEN_LOG, PROBES};
use glomer_test::internal::stored::summary::RunSummary;

use super::upgrade;

/// Reads the history in `dir`, which must have the size that the other files state. With the `plan`
/// of the run, may truncate long values, and then also returns the verdict of the workload on the
/// whole ones.
pub(super) fn read(
    dir: &Path,
    summary: &RunSummary,
    recorded: &Edn,
    plan: Option<&Plan>,
) -> io::Result<(History, Option<Verdict>)> {
    let belongs_to_run = |file: &PathBuf| file.parent() == Some(dir) && !file.ends_with(JEPSEN_LOG);
    let file = history_in(dir).ok().filter(belongs_to_run);
    let file = file.ok_or_else(|| folder::missing(dir, HISTORIES[0]))?;
    folder::has_file(dir, file.file_name().unwrap_or_default())?;
    let (history, verdict) = match plan {
        // The history readers reject an empty file.
        _ if summary.entries == Some(0) => (History::default(), None),
        Some(plan) if file.ends_with(HISTORIES[0]) => {
            let (history, verdict) = checked(&file, plan).map_err(folder::with_path(&file))?;
            (history, Some(verdict))
        }
        _ => (History::open(&file)?, None),
    };
    require_whole(&file, &history, summary, recorded)?;
    Ok((history, verdict))
}

/// Checks each entry as it is read, and keeps only as much of it as the run did.
fn checked(file: &Path, plan: &Plan) -> io::Result<(History, Verdict)> {
    let mut checker = plan.workload.recheck(&plan.setting);
    let mut bytes = 0;
    let history = read_lines(BufReader::new(File::open(file)?), |entry| {
        checker.add(entry);
        bytes += engine::bytes(&entry.value);
        if bytes > plan.history_limits.memory {
            engine::shorten(entry);
        }
    })?;
    Ok((history, checker.verdict()))
}

/// Adds the entries after the main phase to a run. `entries` is their expected number.
pub(super) fn add_probes(dir: &Path, entries: usize, run: &mut Run) -> io::Result<()> {
    if entries == 0 {
        return Ok(());
    }
    if !folder::has_file(dir, PROBES[0])? {
        return Err(folder::missing(dir, PROBES[0]));
    }
    let file = dir.join(PROBES[0]);
    let mut history = History::open(&file)?;
    if history.0.len() != entries {
        let text = format!(
            "the file is truncated or changed: it has {} entries, but the run had {entries}",
            history.0.len()
        );
        return Err(folder::with_path(&file)(io::Error::other(text)));
    }
    for (op, index) in history.0.iter_mut().zip(run.history.0.len()..) {
        op.index = index;
    }
    run.epilogue.history = history;
    Ok(())
}

/// Compares a history with the other files of the run in `dir`, as far as they exist. Returns whether the
/// run ended before its final phase was over.
///
/// # Errors
/// If the history is truncated, or another file is damaged. The error names the file.
pub(in crate::command) fn confirm(dir: &Path, file: &Path, history: &History) -> io::Result<bool> {
    let summary = RunSummary::open(dir)?.unwrap_or_default();
    let recorded = if folder::has_file(dir, results::FILE)? {
        super::results::read(dir)?
    } else {
        Edn::Nil
    };
    require_whole(file, history, &summary, &recorded)?;
    Ok(upgrade::lacks_final_phase(&summary, &recorded))
}

/// Checks that the history in a file has the size that the other files of its run state.
fn require_whole(
    file: &Path,
    history: &History,
    summary: &RunSummary,
    recorded: &Edn,
) -> io::Result<()> {
    let counted = recorded
        .get("stats")
        .and_then(|stats| stats.get("count")?.as_int());
    let completed = history
        .client_ops()
        .filter(|op| op.kind != OpType::Invoke)
        .count();
    let (what, found, other, stated) = match (summary.entries, counted) {
        (Some(stated), _) => ("entries", history.0.len(), RunSummary::FILE, stated as i64),
        (None, Some(stated)) => ("completed operations", completed, results::FILE, stated),
        (None, None) => return Ok(()),
    };
    if found as i64 == stated {
        return Ok(());
    }
    let verdict = Validity::of(recorded).unwrap_or(Validity::Unknown);
    Err(io::Error::other(format!(
        "{}: the file is truncated or changed: it has {found} {what}, but {other} counts {stated}. The \
         stored verdict is {verdict}. To check the file as it is, copy it out of the folder",
        file.display()
    )))
}

//! Supplies what the folder of an earlier version or of another tool lacks. The folder stays as it is.
//!
//! These folders did not record all facts, so this module reads words, names and pages instead.

mod crash;
mod faults;
mod findings;
mod foreign;
mod messages;
pub mod page;
mod requests;
mod wording;

use std::io;

use glomer_checkers_core::edn::Edn;
use glomer_engine::faults::Faults;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::Journal;
use glomer_engine::workloads::Setting;
use glomer_test::internal::checks::finding::Identity;
use glomer_test::internal::stored::events::{self, Events};
use glomer_test::internal::stored::folder::{self, SCHEDULE};
use glomer_test::internal::stored::summary::RunSummary;

use super::load::{Folder, Record};

pub(in crate::command) use self::crash::maelstrom_crash;
pub(super) use self::findings::{findings, had_other_rules};
pub(super) use self::wording::reworded;

/// Reads a folder without a `run.json`: one of the first versions, or of another tool. `workload` is for a run
/// that does not name its own.
pub(super) fn without_summary(folder: Folder<'_>, workload: Option<&str>) -> io::Result<Record> {
    if folder.dir.join(events::FILE).exists() {
        return Err(folder::missing(folder.dir, RunSummary::FILE));
    }
    if folder.dir.join(SCHEDULE).exists() {
        folder.record(RunSummary::default())
    } else {
        foreign::record(folder, workload)
    }
}

/// Gives a failure that was stored only in words the identity of these words.
pub(in crate::command) fn with_failure(mut summary: RunSummary) -> RunSummary {
    let reason = summary.reason.as_deref();
    summary.failure = summary.failure.or_else(|| reason.map(Identity::from_words));
    summary
}

/// Returns whether a run must have a schedule. Before the file of events, each run had one, and no case.
pub(super) fn has_schedule(summary: &RunSummary) -> bool {
    summary.case.is_some() || summary.glomer.is_none()
}

pub(super) fn lacks_final_phase(summary: &RunSummary, recorded: &Edn) -> bool {
    let has_ended_early = recorded.get("problem").is_some();
    summary.lacks_final_phase.unwrap_or(has_ended_early)
}

/// Reads the events from their file, or from the page of a version without that file.
pub(super) fn events(
    folder: Folder<'_>,
    summary: &RunSummary,
    nodes: &[String],
) -> io::Result<Events> {
    let Folder { dir, logs, .. } = folder;
    // A verdict alone does not need the file.
    if summary.glomer.is_some() && (logs.is_some() || dir.join(events::FILE).exists()) {
        return events::read(dir, logs);
    }
    let mut journal = Journal::default();
    if let Some(logs) = logs {
        journal = page::journal(dir)?;
        page::write_logs(dir, logs, nodes)?;
    }
    Ok(Events {
        journal,
        has_causes: false,
        has_amounts: false,
    })
}

/// Derives the faults and the operations of requests from the history, for a run that did not record them.
pub fn add_causes(run: &mut Run, nemesis: &Faults, setting: &Setting) {
    for (message, operation) in requests::operations(run, setting) {
        run.journal.add_request(message, operation);
    }
    let derived = faults::periods(run.entries(), nemesis);
    let stored = run.journal.faults_mut();
    // Version 1 of the events has periods without changes, even for faults that this program lacks.
    for period in stored.iter_mut() {
        period.changes = faults::changes(&period.kind, period.detail.as_ref().unwrap_or(&Edn::Nil));
        let same = derived
            .iter()
            .find(|other| other.start == period.start && other.kind == period.kind);
        period.repair = same.and_then(|other| other.repair.clone());
    }
    if stored.is_empty() {
        *stored = derived;
    }
    add_amounts(run);
}

/// Derives the amounts of faults from their values in the history, for a run that did not record them.
pub(super) fn add_amounts(run: &mut Run) {
    for period in run.journal.faults_mut() {
        period.amounts = period.detail.as_ref().map_or(Vec::new(), faults::amounts);
    }
}

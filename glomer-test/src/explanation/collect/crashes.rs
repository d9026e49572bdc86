//! Finds the crashes before a failure.

use glomer_engine::internal::drivers::run::Run;

use super::cited;
use crate::explanation::draft::Focus;
use crate::explanation::experiments::Stall;
use crate::explanation::facts::Suspect;

/// Returns all of them. If the run needs each of its faults, any crash may have done the harm.
pub(super) fn suspects<'a>(
    focus: &Focus,
    kills_all: bool,
    stall: &'a Stall,
    run: &'a Run,
) -> Vec<Suspect<'a>> {
    if run.explains_itself() {
        return Vec::new();
    }
    let changes = stall.restart.iter().chain(&stall.peer_restarts);
    let mut suspects: Vec<Suspect<'_>> = changes.map(Suspect::RestartChanges).collect();

    // The path of a missing value names its kills, and a kill of all nodes has its own sentence.
    let needs_restarts = focus.missing_at.is_none() && !kills_all;
    let end = *cited::times(focus, run).end();
    for event in run
        .journal
        .crashes()
        .iter()
        .filter(|event| event.time <= end)
    {
        let crash = &event.crash;
        let undid_checked_state = run.violation.is_some() && crash.was_seen;
        let lost_writes = !crash.lost.is_empty() || !crash.unsynced.is_empty();
        let is_final = run.violation.is_none() && run.epilogue.power_loss == Some(event.time);
        if undid_checked_state || lost_writes || crash.after.is_some() {
            suspects.push(Suspect::Crash {
                event,
                undid_checked_state,
            });
        } else if needs_restarts && !is_final {
            suspects.push(Suspect::Restart(event));
        }
    }
    suspects
}

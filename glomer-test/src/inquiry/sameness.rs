//! Decides whether two runs are the same. Each purpose tolerates other differences; the strictest test comes first.

use glomer_checkers_core::history::Op;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::NetEvent;
use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_runtime::driver::NodeName;

use super::difference;
use crate::checks::finding::Finding;
use crate::judge::Trial;
use crate::judge::recording::Logs;

/// Compares the messages, the history and the logs of a run with those of its repetition, and describes the first
/// difference.
pub(super) fn first_difference(runs: [(&Run, &Logs); 2]) -> Option<String> {
    let [(first, first_logs), (second, second_logs)] = runs;
    difference::between(first, second).or_else(|| {
        let runs = [
            (first, &*first_logs.folder.as_ref()?.path),
            (second, &*second_logs.folder.as_ref()?.path),
        ];
        let nodes = NodeName::of_test(&first.schedule.nodes).ok()?;
        // An early end kills nodes while they may still write.
        difference::between_logs(&nodes, runs, second.problem.is_some())
    })
}

/// Returns whether a replay with markers had the same events at the same times, and the same failure. Values may
/// differ, and so may the order of a hash set that has them.
pub(super) fn has_same_events(original: &Trial, marked: &Trial) -> bool {
    let entry = |op: &Op| (op.time, op.kind);
    let event = |event: &NetEvent| (event.time, event.kind, event.id, event.dest.clone());
    let [entries, marked_entries] = [original, marked].map(|trial| trial.run.entries().map(entry));
    // Markers are longer, so a journal that is full ends earlier with them.
    let mut events = original.run.journal.all().zip(marked.run.journal.all());

    has_same_failure(original, marked)
        && original.cited_operations() == marked.cited_operations()
        && entries.eq(marked_entries)
        && events.all(|(one, other)| event(&one) == event(&other))
}

/// Returns whether both runs have failed, and a search would count them as one kind.
pub(super) fn has_same_failure(first: &Trial, second: &Trial) -> bool {
    first.has_failed() && second.has_failed() && first.identity() == second.identity()
}

/// Returns whether a smaller run may stand for the whole one. With another main failure, it would explain the wrong bug.
pub(super) fn shows_same_bug(whole: &Trial, smaller: &Trial) -> bool {
    let Some((original, failure)) = whole.failure().zip(smaller.failure()) else {
        return false;
    };
    smaller.ending() == whole.ending()
        && (smaller.identity() == whole.identity() || failure.is_case_of(original))
        && unknown_name(smaller) == unknown_name(whole)
        // With all nodes dead, correct ones may lose data, too.
        && failure.all_dead() <= original.all_dead()
}

/// Returns the name outside the network that ended a run. In a smaller run, it may be a node or a client that
/// shrinking has removed.
fn unknown_name(trial: &Trial) -> Option<&str> {
    match &trial.run.problem.as_ref()?.kind {
        ProblemKind::Stranger { name, .. } => Some(name),
        _ => None,
    }
}

/// Returns whether a replay has the main failure of a stored run, although the user may have edited the program since.
pub fn has_stored_failure(stored: &Trial, replay: &Trial) -> bool {
    // For a safety violation after the main phase, a stored run has only the verdict and its text.
    if let Some(Finding::Stored(_)) = stored.failures().next() {
        return replay.run.epilogue.refuted.is_some();
    }
    // A panic's source location moves whenever the program changes.
    let main = stored.failures().next().map(Finding::identity_anywhere);
    replay
        .failures()
        .any(|finding| Some(finding.identity_anywhere()) == main)
}

/// Returns whether as many scheduled operations have a result after a change, including the cited ones. Otherwise,
/// the change may only hide the wrong reply.
pub(super) fn keeps_results(before: &Trial, after: &Trial) -> bool {
    let runs = [before, after].map(with_results);
    let indices = before.cited_operations();
    let mut cited = runs[0].iter().filter(|(_, op)| indices.contains(&op.index));
    runs[1].len() >= runs[0].len()
        && cited.all(|(thread, op)| {
            let is_alike = |other: &&(usize, &Op)| {
                (other.0, &other.1.f, &other.1.value) == (*thread, &op.f, &op.value)
            };
            runs[1].iter().filter(is_alike).count() >= runs[0].iter().filter(is_alike).count()
        })
}

/// Returns the threads and invocations of the scheduled operations that have a result. An error that the checker
/// examines, such as a missing key, is one.
fn with_results(Trial { run, plan, .. }: &Trial) -> Vec<(usize, &Op)> {
    let scheduled = run.schedule.operations.iter().zip(run.history.pairs());
    scheduled
        .filter(|(_, (begun, ended))| plan.workload.answer(begun, *ended).is_result())
        .map(|(planned, (begun, _))| (planned.thread, begun))
        .collect()
}

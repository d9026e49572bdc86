//! Finds the crashes that may have undone what a failure is about.

use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::CrashEvent;
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::internal::period::{Change, Condition};
use glomer_runtime::sim::{Crash, CrashCause, NodeStep};

use super::cited;
use crate::explanation::draft::Focus;
use crate::explanation::facts::Fact;
use crate::explanation::index::is_small;

/// In a run with at most this many crashes, each one at a call on a file is a suspect. The smallest run of a bug in a snapshot
/// has many operations, but few crashes.
const FEW_CRASHES: usize = 6;

/// Returns the crashes that concern a reason.
pub(super) fn facts<'a>(focus: &Focus, run: &'a Run) -> Vec<Fact<'a>> {
    let crashes = concerning(focus, run);
    if crashes.is_empty() {
        return Vec::from_iter(restart(focus, run).map(Fact::Restart));
    }
    let facts = crashes.into_iter().flat_map(|event| {
        let was_checked = run.violation.is_some() && event.crash.was_seen;
        [Fact::Crash(event)]
            .into_iter()
            .chain(was_checked.then_some(Fact::UndoneState))
    });
    facts.collect()
}

/// Returns a crash, or the pair of it and another one if the second came in the restart after the first. Either may
/// have done the harm.
fn of_outage<'a>(event: &'a CrashEvent, run: &'a Run) -> Vec<&'a CrashEvent> {
    let crashes = run.journal.crashes().iter();
    let of_node: Vec<&CrashEvent> = crashes.filter(|other| other.node == event.node).collect();
    // A kill between turns has no event, so the event before that of a restart may belong to another outage.
    let kill = Change::Node(event.node.clone(), Condition::Killed);
    let is_one_outage = |pair: &[&CrashEvent]| {
        let between = pair[0].time + 1..=pair[1].time;
        let mut faults = run.journal.faults().iter();
        !faults.any(|fault| between.contains(&fault.start) && fault.changes.contains(&kill))
    };
    let pair = of_node
        .windows(2)
        .find(|pair| pair.contains(&event) && pair[1].crash.in_restart && is_one_outage(pair));
    pair.map_or(vec![event], <[_]>::to_vec)
}

/// Returns the problem that ended the run, if it is that a node ended by itself.
pub(crate) fn ended_by_itself(run: &Run) -> Option<&Problem> {
    run.problem
        .as_ref()
        .filter(|problem| matches!(problem.kind, ProblemKind::Crashed { .. }))
}

/// Returns the last crash that a node of a small run had during the failure.
fn restart<'a>(focus: &Focus, run: &'a Run) -> Option<&'a CrashEvent> {
    // The description of a missing value's path already names the kills.
    if !is_small(run) || focus.missing_at.is_some() {
        return None;
    }
    let times = cited::times(focus, run);
    let is_concerned = |node: &String| match &run.violation {
        Some(violation) => violation.node == *node,
        None => focus.nodes.contains(node) && !focus.operations.is_empty(),
    };
    run.journal
        .crashes()
        .iter()
        // The crash of all nodes has its own sentence.
        .filter(|event| run.violation.is_some() || run.epilogue.power_loss != Some(event.time))
        .rfind(|event| times.contains(&event.time) && is_concerned(&event.node))
}

/// Returns the crashes that may have undone what a reason is about, in order.
///
/// A smallest run needs each of its crashes, and any of them may have done the harm. A long run has many harmless
/// ones, so it gets only the most likely.
pub(crate) fn concerning<'a>(focus: &Focus, run: &'a Run) -> Vec<&'a CrashEvent> {
    let suspects = suspects(focus, run);
    let is_short = is_small(run) || run.journal.crashes().len() <= FEW_CRASHES;
    let is_confirmed = run.violation.is_some() && suspects.iter().any(|event| event.crash.was_seen);
    let named = if is_short && !is_confirmed {
        suspects
    } else {
        Vec::from_iter(most_likely(suspects, focus, run))
    };
    let mut named: Vec<&CrashEvent> = named
        .into_iter()
        .flat_map(|event| of_outage(event, run))
        .collect();
    named.sort_by_key(|event| (event.time, &event.node));
    named.dedup();
    named
}

fn suspects<'a>(focus: &Focus, run: &'a Run) -> Vec<&'a CrashEvent> {
    let has_ended = ended_by_itself(run).is_some();
    // Correct nodes cope with the loss of writes that were not durable, and a long run has many such losses.
    let is_suspect = |crash: &Crash| {
        if is_small(run) {
            crash.after.is_some() || !crash.lost.is_empty() || !crash.unsynced.is_empty()
        } else {
            !crash.unsynced.is_empty()
                || is_at_file(crash) && (has_ended || run.journal.crashes().len() <= FEW_CRASHES)
                || !crash.lost.is_empty() && (crash.disk_lied || crash.cause == CrashCause::Wipe)
        }
    };
    let crashes = run.journal.crashes().iter();
    if run.violation.is_some() {
        let suspects = crashes.filter(|event| event.crash.was_seen || is_suspect(&event.crash));
        return suspects.collect();
    }

    let mut suspects: Vec<&CrashEvent> = crashes.filter(|event| is_suspect(&event.crash)).collect();
    if let Some(node) = failed_node(run) {
        suspects.retain(|event| event.node == *node);
    } else if !suspects.is_empty() {
        let end = *cited::times(focus, run).end();
        suspects.retain(|event| event.time <= end);
    }
    suspects
}

fn most_likely<'a>(
    mut suspects: Vec<&'a CrashEvent>,
    focus: &Focus,
    run: &Run,
) -> Option<&'a CrashEvent> {
    if let Some(violation) = &run.violation {
        let suspects = suspects.into_iter();
        return suspects.max_by_key(|event| (event.crash.was_seen, event.node == violation.node));
    }
    // A node that cannot restart has stumbled over what its last crash left.
    if failed_node(run).is_some() || suspects.is_empty() {
        return suspects.pop();
    }
    let times = cited::times(focus, run);
    let last_seen = last_seen(focus, run);
    suspects.into_iter().min_by_key(|event| {
        (
            event.time < *times.start(),
            !focus.nodes.contains(&event.node),
            Some(event.time) < last_seen,
        )
    })
}

/// Returns the node whose problem ended the run.
fn failed_node(run: &Run) -> Option<&String> {
    run.problem.as_ref()?.node.as_ref()
}

/// Returns when a missing value was last known to exist. The reason's last operation is the read that lacks it.
fn last_seen(focus: &Focus, run: &Run) -> Option<i64> {
    focus.missing_at.as_ref()?;
    let invocations = run.pairs().into_iter().map(|(begun, _)| begun);
    let mut cited = invocations.filter(|begun| focus.operations.contains(&begun.index));
    cited.nth_back(1).map(|begun| begun.time)
}

pub(crate) fn is_at_file(crash: &Crash) -> bool {
    !matches!(crash.after, None | Some(NodeStep::Sent(..)))
}

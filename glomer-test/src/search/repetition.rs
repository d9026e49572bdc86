//! Runs a seed a second time. That one run shows whether the nodes are deterministic, and records their states if the
//! first run lacks them.

use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::Asks;

use super::limits::Hosting;
use super::nodes::{Detail, Nodes, Recording};
use super::{difference, sameness};
use crate::checks::finding::Finding;
use crate::results::tested::Tested;

/// A failed run in this process is not shrunk if it takes longer than this, in real time.
pub(crate) const SLOW: Duration = Duration::from_secs(10);

/// Repeats the last run of a thread, and returns the run with what that has shown.
pub fn check(nodes: &dyn Nodes, mut tested: Tested, thread: usize, needs_states: bool) -> Tested {
    let host = nodes.host(&tested);
    // A process that hangs would hang as long again. Nodes in this process have no logs without a repetition.
    let is_in_vain = !tested.can_run_again() || tested.run.timing.unrepeatable().is_some();
    if is_in_vain && host != Hosting::InProcess || nodes.is_interrupted() {
        return tested;
    }

    let plan = Plan {
        log_net_send: false,
        log_net_recv: false,
        ..tested.plan.clone()
    };
    let detail = if needs_states {
        Detail::States
    } else {
        Detail::Messages
    };
    let mut has_new_logs = false;
    let repeated = match nodes.repeat(&tested.case, plan, thread, detail) {
        Ok(second) if host == Hosting::InProcess || !is_aborted(&second.run) => {
            let would_shrink = tested.can_run_again() && nodes.limits(host).is_some();
            if needs_states && second.took >= SLOW && would_shrink {
                tested = explain_slowness(nodes, tested, second.took);
            }
            if let Some(why) = nondeterminism(nodes, &tested, &second) {
                tested = unrepeatable(tested, why, host);
            } else if needs_states {
                tested = with_states(tested, second);
                has_new_logs = true;
            }
            Ok(())
        }
        aborted => aborted.map(drop),
    };

    // A full disk must not hide the failure.
    match repeated.and(nodes.keep_logs(thread, has_new_logs.then_some(&tested))) {
        Ok(()) => tested,
        Err(error) => tested.warning(format!(
            "the run could not be repeated, so its seed may not reproduce it: {error}"
        )),
    }
}

/// Returns whether the user or the machine has ended a run.
fn is_aborted(run: &Run) -> bool {
    let problem = run.problem.as_ref();
    problem.is_some_and(|problem| !problem.depends_on_the_seed())
}

/// Says why a repetition differs from its run, if it does.
fn nondeterminism(nodes: &dyn Nodes, first: &Tested, second: &Recording) -> Option<String> {
    let host = nodes.host(first);
    let mut difference = sameness::first_difference(&first.run, second)?;
    if host == Hosting::InProcess && first.has_failed() {
        // A `HashSet` in the nodes' own messages is no reason to do without trails.
        if first.run.entries().eq(second.run.entries()) {
            return None;
        }
    } else if cfg!(feature = "seeded-hashes")
        && host == Hosting::InProcess
        && !first.run.checked_states.is_empty()
    {
        // Each hash table of an invariant changes the keys of the tables that nodes create later.
        let third = nodes.repeat(&first.case, first.plan.clone(), 0, Detail::Messages);
        difference = sameness::first_difference(&second.run, &third.ok()?)?;
    }

    // The tracer seeds hash tables, too.
    if host != Hosting::Traced
        && let Some(why) = difference::in_order_of_items(&first.run, &second.run)
    {
        return Some(why);
    }
    Some(match host {
        Hosting::InProcess => format!("{}. {difference}", difference::causes()),
        Hosting::Processes | Hosting::Traced => format!(
            "a second run with this seed was different, so the nodes are not deterministic; {}. {difference}",
            difference::causes_in_process(host == Hosting::Traced)
        ),
    })
}

fn unrepeatable(tested: Tested, why: String, host: Hosting) -> Tested {
    // The command prints the reason itself, and so does a test that passes.
    if host != Hosting::InProcess || !tested.has_failed() {
        return tested.unrepeatable(why);
    }
    let note = format!(
        "a second run with this seed had a different history, so the nodes are not deterministic; {why}"
    );
    tested.unrepeatable(why).noting(note)
}

fn with_states(mut tested: Tested, second: Recording) -> Tested {
    tested.records = second.records;
    let again = second.run;
    tested.amended(|run, _| {
        if run.explains_itself() && again.explains_itself() {
            run.problem = again.problem;
            run.unsettled = again.unsettled;
        }
        run.journal = again.journal;
        run.last_states = again.last_states;
    })
}

/// Notes whether the checker or the nodes make a failed run slow. It is not shrunk, unless smaller runs can do
/// without the slow part.
fn explain_slowness(nodes: &dyn Nodes, mut tested: Tested, took: Duration) -> Tested {
    let mut plan = tested.plan.clone();
    plan.setting.skips_checker = true;
    if !tested.run.epilogue.has_probed && plan.asks == Asks::Probes {
        plan.asks = Asks::Reads;
    }
    let without_checker = nodes.repeat(&tested.case, plan, 0, Detail::States);
    let unchecked = without_checker.map_or(took, |recording| recording.took);
    let checking = took.saturating_sub(unchecked);

    let checker = format!(
        "the checker of {} takes {checking:.0?} of real time for this run",
        tested.plan.workload
    );
    let can_skip = tested.failure().is_some_and(Finding::outranks_checker);
    if can_skip && unchecked < SLOW && checking > unchecked {
        return tested.noting(format!("{checker}, so shrinking does without it"));
    }
    let note = if checking > unchecked {
        format!(
            "{checker}, too long for shrinking; it is faster with fewer concurrent and indeterminate operations"
        )
    } else {
        format!(
            "this run takes {took:.0?} of real time, too long for shrinking; check whether its handlers block"
        )
    };
    tested.remarks.is_too_slow = true;
    tested.noting(note)
}

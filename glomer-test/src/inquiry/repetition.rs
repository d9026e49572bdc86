//! Runs a seed a second time. That one run shows whether the nodes are deterministic, and records the states and steps that the
//! first run lacks.

use std::io;
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::Asks;

use super::{Detail, Hosting, Inquiry, Lab, Purpose, difference, sameness};
use crate::checks::finding::Finding;
use crate::judge::Trial;
use crate::judge::recording::Recording;

/// A failed run in this process is not shrunk if it takes longer than this, in real time.
pub(crate) const SLOW: Duration = Duration::from_secs(10);

/// Repeats a run, and adds what that has shown. With `wants_states`, a deterministic run also gets its states.
pub fn check(lab: &Lab<'_>, mut inquiry: Inquiry, wants_states: bool) -> Inquiry {
    let trial = &inquiry.trial;
    let is_in_process = lab.nodes.hosting(trial) == Hosting::InProcess;
    if trial.can_run_again() && !lab.can_run_again(trial) && lab.limits(trial).is_some() {
        let note = "Not shrunk: the message loop makes each run slow.";
        inquiry.notes.push(note.to_owned());
    }
    // A process that hangs would hang as long again. Nodes in this process have no logs without a repetition.
    let is_in_vain = !lab.can_run_again(trial) || inquiry.unrepeatable.is_some();
    if is_in_vain && !is_in_process || lab.is_interrupted() {
        return inquiry;
    }

    let plan = Plan {
        log_net_send: false,
        log_net_recv: false,
        ..trial.plan.clone()
    };
    let needs_states = wants_states && !trial.logs.has_states;
    let detail = if needs_states {
        Detail::States
    } else {
        Detail::Messages
    };
    let second = match repeat(lab, trial, plan, detail) {
        Ok(second) if is_in_process || !is_aborted(&second.run) => second,
        Ok(_) => return inquiry,
        // A full disk must not hide the failure.
        Err(error) => {
            inquiry.warnings.push(format!(
                "the run could not be repeated, so its seed may not reproduce it: {error}"
            ));
            return inquiry;
        }
    };

    if needs_states
        && second.took >= SLOW
        && lab.can_run_again(trial)
        && lab.limits(trial).is_some()
    {
        explain_slowness(lab, &mut inquiry, second.took);
    }
    if let Some(why) = nondeterminism(lab, &inquiry.trial, &second) {
        // The command prints the reason itself, and so does a test that passes.
        if is_in_process && inquiry.trial.has_failed() {
            inquiry.notes.push(format!(
                "a second run with this seed had a different history, so the nodes are not deterministic; {why}"
            ));
        }
        inquiry.unrepeatable = Some(why);
    } else if needs_states {
        inquiry.trial = with_states(inquiry.trial, second);
    } else if inquiry.trial.logs.has_states && !second.run.journal.steps.is_empty() {
        inquiry.trial.run.journal.steps = second.run.journal.steps;
        inquiry.trial.trace.take();
    }
    inquiry
}

fn repeat(lab: &Lab<'_>, first: &Trial, plan: Plan, detail: Detail) -> io::Result<Recording> {
    lab.nodes
        .run(&first.case, plan, Purpose::Repetition(first, detail))
}

/// Returns whether the user or the machine has ended a run.
fn is_aborted(run: &Run) -> bool {
    let problem = run.problem.as_ref();
    problem.is_some_and(|problem| !problem.depends_on_the_seed())
}

/// Says why a repetition differs from its run, if it does.
fn nondeterminism(lab: &Lab<'_>, first: &Trial, second: &Recording) -> Option<String> {
    let host = lab.nodes.hosting(first);
    let mut difference =
        sameness::first_difference([(&first.run, &first.logs), (&second.run, &second.logs)])?;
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
        let third = repeat(lab, first, first.plan.clone(), Detail::Messages).ok()?;
        difference = difference::between(&second.run, &third.run)?;
    }

    // The tracer seeds hash tables, too.
    let is_traced =
        host == Hosting::Traced || host == Hosting::Processes && first.case.traced == Some(true);
    if !is_traced && let Some(why) = difference::in_order_of_items(&first.run, &second.run) {
        return Some(why);
    }
    Some(match host {
        Hosting::InProcess => format!("{}. {difference}", difference::causes()),
        Hosting::Processes | Hosting::Traced => format!(
            "a second run with this seed was different, so the nodes are not deterministic; {}. {difference}",
            difference::causes_in_process(is_traced)
        ),
    })
}

/// Returns the run with the logs and states of a repetition that had the same history.
fn with_states(mut first: Trial, second: Recording) -> Trial {
    let explains_itself = first.run.explains_itself() && second.run.explains_itself();
    first.logs = second.logs;
    first.run.journal = second.run.journal;
    first.trace.take();
    first.run.last_states = second.run.last_states;
    if !explains_itself {
        return first;
    }

    // Replicas explain their failure only in a run with states.
    first.run.problem = second.run.problem;
    first.run.unsettled = second.run.unsettled;
    let failed_checks = first.failed_checks().into_iter().map(Finding::FailedCheck);
    let trial = Trial {
        logs: first.logs,
        original: first.original,
        ..Trial::new(first.case, first.plan, first.run)
    };
    trial.with_findings(failed_checks)
}

/// Notes whether the checker or the nodes make a failed run slow. It is not shrunk, unless smaller runs can do
/// without the slow part.
fn explain_slowness(lab: &Lab<'_>, inquiry: &mut Inquiry, took: Duration) {
    let trial = &inquiry.trial;
    let mut plan = trial.plan.clone();
    plan.setting.skips_checker = true;
    if !trial.run.epilogue.has_probed && plan.asks == Asks::Probes {
        plan.asks = Asks::Reads;
    }
    let without_checker = repeat(lab, trial, plan, Detail::States);
    let unchecked = without_checker.map_or(took, |recording| recording.took);
    let checking = took.saturating_sub(unchecked);

    let checker = format!(
        "the checker of {} takes {checking:.0?} of real time for this run",
        trial.plan.workload
    );
    let can_skip = trial.failure().is_some_and(Finding::outranks_checker);
    inquiry.is_too_slow = !can_skip || unchecked >= SLOW || checking <= unchecked;
    inquiry.notes.push(if !inquiry.is_too_slow {
        format!("{checker}, so shrinking does without it")
    } else if checking > unchecked {
        format!(
            "{checker}, too long for shrinking; it is faster with fewer concurrent and indeterminate operations"
        )
    } else {
        format!(
            "this run takes {took:.0?} of real time, too long for shrinking; check whether its handlers block"
        )
    });
}

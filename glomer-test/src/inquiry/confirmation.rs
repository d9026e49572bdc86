//! Repeats a run without its shortcuts, if they may have made correct nodes too slow.
//!
//! At full speed, faults affect other messages, so a repetition may miss a bug that the first run found. So nodes
//! that never recovered must first do so in the *same* run, of which only the end is at full speed.
//!
//! A repetition is bounded by work and not by time, so that the seed still decides the result.
//!
//! Only the runs that the user asked for are repeated. Shrinking would take many times as long with that, so it keeps
//! the shortcuts of the run that counts.

use std::io;
use std::time::Duration;

use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::workloads::Asks;

use super::sameness::has_same_failure;
use super::{Detail, Inquiry, Lab, Purpose};
use crate::checks::finding::Kind;
use crate::explanation::Explanation;
use crate::explanation::experiments::Experiments;
use crate::explanation::words::sentences;
use crate::judge::Trial;

/// The further turns, message events and polls that a repetition gets at least.
const EXTRA_WORK: u64 = 1_000_000;
/// Their number for each node and millisecond. A silent poller needs one turn and two polls.
const WORK_PER_MILLISECOND: u64 = 4;

/// What a run's repetitions have shown.
enum Outcome {
    /// One of them reached its bound, or was interrupted.
    Open,
    /// The failure remains. The first run counts, because it shrinks faster.
    Confirmed,
    /// The last repetition has another result, which counts.
    Replaced(Box<Trial>),
}

/// Returns whether the shortcuts of a run may have decided its result. A shortcut only slows nodes down, so it cannot
/// cause a safety violation.
///
/// A run with `--what-if` is never repeated, because its message numbers would name other messages. Neither is a run
/// that fails only a check of `Test::judge`, because that failure counts as an error, and not as slowness.
pub fn is_needed(lab: &Lab<'_>, first: &Trial) -> bool {
    if first.run.epilogue.shortcuts.is_empty() || lab.changes_messages {
        return false;
    }
    first.suspected_shortcuts().is_some()
        || first.validity() == Validity::True && !(lab.missed_targets)(first).is_empty()
}

/// Tells the user why the result takes longer.
pub fn announcement(first: &Trial) -> String {
    format!(
        "{} in the run with seed {}, and nodes may have been too slow. Repeating it at full speed.",
        sentences::shortcuts(first.run.epilogue.shortcuts),
        first.seed
    )
}

/// Repeats a run without shortcuts. Returns the run that counts, with a warning that says why.
pub(crate) fn confirm(lab: &Lab<'_>, first: Trial) -> Inquiry {
    let shortcuts = sentences::shortcuts(first.run.epilogue.shortcuts);
    let (trial, warning) = match repeat(lab, &first) {
        Err(error) => (
            first,
            format!("the run could not be repeated at full speed: {error}"),
        ),
        Ok(Outcome::Open) => (
            first,
            format!("{shortcuts}, and gave up on a repetition at full speed"),
        ),
        Ok(Outcome::Confirmed) => (
            first,
            format!("{shortcuts}, but a repetition at full speed failed in the same way"),
        ),
        Ok(Outcome::Replaced(second)) => {
            let mut warning =
                format!("this run is a repetition at full speed; in the first, {shortcuts}");
            let why = Explanation::new(&first, &Experiments::default());
            if let Some(reason) = why.decisive_reason() {
                warning += &format!(", and found: {}", reason.headline());
            }
            (*second, warning)
        }
    };
    Inquiry {
        warnings: vec![warning],
        ..Inquiry::new(trial)
    }
}

fn repeat(lab: &Lab<'_>, first: &Trial) -> io::Result<Outcome> {
    let detail = if first.logs.has_states {
        Detail::States
    } else {
        Detail::Checks
    };
    let run = |plan: Plan| -> io::Result<Option<Trial>> {
        let purpose = Purpose::Repetition(first, detail);
        let recording = lab.nodes.run(&first.case, plan, purpose)?;
        let problem = recording.run.problem.as_ref();
        let has_ended =
            problem.is_none_or(|problem| !problem.is_past_limit() && !problem.is_interruption());
        Ok(has_ended.then(|| lab.judge(first.case.clone(), recording)))
    };
    let max_work = max_work(first);
    let at_full_speed = |since| {
        let mut plan = first.plan.clone();
        plan.experiment.full_speed_since = Some(since);
        plan.experiment.max_work = Some(max_work);
        plan
    };

    if !gets_short_repetition(first)
        && let Some(since) = first.waited_in_vain_since()
    {
        let mut plan = at_full_speed(since);
        // Only retried reads tell a lost write from a late one.
        if plan.asks == Asks::Nothing {
            plan.asks = Asks::Reads;
        }
        match run(plan)? {
            None => return Ok(Outcome::Open),
            Some(same) if same.waited_in_vain_since().is_some() => return Ok(Outcome::Confirmed),
            Some(_) => {}
        }
    }

    Ok(match run(at_full_speed(Duration::ZERO))? {
        None => Outcome::Open,
        Some(second) if has_same_failure(first, &second) => Outcome::Confirmed,
        Some(second) => Outcome::Replaced(Box::new(second)),
    })
}

/// A loop that outlasts its run is probably endless, and then uses up any bound. So it gets only one short repetition.
/// But only the same run shows whether what a custom checker rejects is a violation of safety.
fn gets_short_repetition(first: &Trial) -> bool {
    let may_be_unsafe = first.plan.workload.is_custom() && first.has_reason(Kind::BrokenPromise);
    let shortcuts = first.run.epilogue.shortcuts;
    shortcuts.delayed_loop && shortcuts.loop_outlasts_run && !may_be_unsafe
}

fn max_work(first: &Trial) -> u64 {
    let run = &first.run;
    let work = run.timing.turns() + run.journal.total();
    if gets_short_repetition(first) {
        return work;
    }
    let millis = run.end().max(0) as u64 / 1_000_000;
    let nodes = first.plan.setting.nodes.len() as u64;
    work + EXTRA_WORK.max(WORK_PER_MILLISECOND * nodes * millis)
}

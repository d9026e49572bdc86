//! Turns the verdicts of the checkers into findings.

use std::ops::RangeInclusive;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Name, ReasonExt, VerdictExt, without_numbers};
use glomer_checkers_core::verdict::{Reason, Validity, Verdict};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;

use super::finding::{Finding, Kind};
use super::verdicts::Verdicts;

/// The figures of checkers that name a failure, unless they are empty or 0.
const FAILURE_FIGURES: [&str; 5] = [
    "anomaly-types",
    "bad-error-types",
    "lost-count",
    "duplicated-count",
    "stale-count",
];

pub(super) fn findings(
    run: &Run,
    plan: &Plan,
    checked: &Verdicts,
    denies_late: bool,
) -> Vec<Finding> {
    if checked.validity() == Validity::True {
        return Vec::new();
    }
    let repeated = after_repeated_reads(run, plan, &checked.workload, denies_late);
    let workload = repeated.as_ref().unwrap_or(&checked.workload);
    let of_workload = kind_of_rejection(workload, &checked.stats);
    let nodes = &plan.setting.nodes;
    let mut findings = Vec::new();
    for (checker, verdict, kind) in [
        ("workload", workload, of_workload),
        ("availability", &checked.availability, Kind::TooFewSucceeded),
        ("stats", &checked.stats, Kind::NeverSucceeded),
    ] {
        if verdict.validity() == Validity::True {
            continue;
        }
        if verdict.reasons().is_empty() {
            // Figures cite no operations, so the failure may have happened at any time.
            findings.push(Finding::Rejected {
                kind,
                label: label(checker, verdict, &failed_figures(verdict).join(", ")),
                place: None,
                reason: Box::new(reason_of_figures(verdict, kind)),
                all_dead: all_dead(run, nodes, i64::MIN..=i64::MAX),
            });
            continue;
        }
        // The headlines of Glomer's own checkers differ only in numbers, so they need no source location.
        let is_custom = kind == of_workload && plan.workload.is_custom();
        // A span takes a pass over the history, which a run without faults can skip.
        let has_faults = !run.journal.faults().is_empty();
        for reason in verdict.reasons() {
            let place = if is_custom {
                reason.place().map(ToString::to_string)
            } else {
                None
            };
            findings.push(Finding::Rejected {
                kind,
                label: label(checker, verdict, &reason.kind()),
                place,
                reason: Box::new(reason.clone()),
                all_dead: (has_faults && all_dead(run, nodes, span(run, plan, reason)))
                    || follows_power_loss(run, plan, reason),
            });
        }
    }
    findings
}

/// Returns what it means if the workload's checker does not accept the history.
fn kind_of_rejection(workload: &Verdict, stats: &Verdict) -> Kind {
    if workload.validity() == Validity::False {
        return Kind::BrokenPromise;
    }
    // A checker may not be able to read a history only because it lacks results.
    let lacks_results = workload.is_inconclusive() || stats.validity() != Validity::True;
    if workload.error().is_some() && !lacks_results {
        return Kind::Unreadable;
    }
    Kind::NothingChecked
}

/// Returns the label of a finding, such as `workload: lost` or `unknown: stats`.
fn label(checker: &str, verdict: &Verdict, failure: &str) -> String {
    let prefix = if verdict.validity() == Validity::Unknown {
        "unknown: "
    } else {
        ""
    };
    if failure.is_empty() {
        format!("{prefix}{checker}")
    } else {
        format!("{prefix}{checker}: {failure}")
    }
}

/// Returns the verdict that replaces the main phase's, if the checker accepts the retried final
/// reads.
fn after_repeated_reads(
    run: &Run,
    plan: &Plan,
    main_phase: &Verdict,
    denies_late: bool,
) -> Option<Verdict> {
    run.epilogue.accepted.as_ref()?;
    let late = match &run.epilogue.late {
        Some(late) if denies_late => late,
        // The retried reads do not show whether the nodes agreed within the time that the user gave.
        None if plan.given_recovery_time().is_some() => {
            return Some(Verdict::inconclusive(
                "final reads failed at the end of the recovery time, and succeeded only later",
            ));
        }
        _ => return Some(Verdict::new(true)),
    };
    let node = &late.node;
    let time = late.time as f64 / 1e9;
    let text = format!("A later read from {node}, at {time:.3} s, was right.");
    let reason = main_phase.reasons().first()?.clone().of_late_value();
    Some(Verdict::new(false).because(reason.because(text, [])))
}

/// Returns a reason for the verdict of a workload that has none.
fn reason_of_figures(verdict: &Verdict, kind: Kind) -> Reason {
    let name = match kind {
        Kind::Unreadable => Name::Unreadable,
        Kind::NothingChecked => Name::Inconclusive,
        _ => Name::CustomCheck,
    };
    name.reason(match verdict.error() {
        Some(error) => error.trim_end_matches('.').to_owned(),
        None => format!(
            "the checker of the workload finds the run {}; its figures are under :workload",
            verdict.validity()
        ),
    })
}

/// Returns the failures that the figures of a verdict name.
fn failed_figures(verdict: &Verdict) -> Vec<String> {
    let mut names = Vec::new();
    let figures = verdict.figures().iter();
    for (name, value) in figures.filter(|(name, _)| FAILURE_FIGURES.contains(&&**name)) {
        match value {
            Edn::Int(count) if *count > 0 => {
                names.push(name.trim_end_matches("-count").to_owned());
            }
            Edn::Vector(items) | Edn::List(items) | Edn::Set(items) => {
                names.extend(items.iter().map(|item| without_numbers(&item.to_string())));
            }
            _ => {}
        }
    }
    names
}

/// Returns whether the checker's reason rests on operations after the crash of all nodes that ended the run.
pub(crate) fn follows_power_loss(run: &Run, plan: &Plan, reason: &Reason) -> bool {
    let Some(time) = run.epilogue.power_loss else {
        return false;
    };
    if run.epilogue.refuted.is_none() {
        return false;
    }
    // The checker of a final phase accepted everything before it, and may cite only the lost write.
    plan.workload.has_final_phase(&plan.setting) || time < *span(run, plan, reason).end()
}

/// Returns the time from the first to the last operation of a reason, in ns. It is empty if the reason cites none.
fn span(run: &Run, plan: &Plan, reason: &Reason) -> RangeInclusive<i64> {
    let mut from = i64::MAX;
    let mut until = i64::MIN;
    let mut cites_write = false;
    for (invoked, completed) in run.pairs() {
        if reason.operations().contains(&invoked.index) {
            cites_write |= plan.workload.is_write(invoked);
            from = from.min(invoked.time);
            until = until.max(completed.map_or(i64::MAX, |op| op.time));
        }
    }
    // A wrong sum may lack any earlier addition.
    if reason.is_of_convergence() && !cites_write {
        from = i64::MIN;
    }
    from..=until
}

/// Returns whether all nodes were dead at the start of a fault within this time.
fn all_dead(run: &Run, nodes: &[String], span: RangeInclusive<i64>) -> bool {
    let faults = run.journal.faults();
    let is_dead = |node: &str, time: i64| {
        faults
            .iter()
            .any(|fault| fault.covers(time) && fault.killed(node))
    };
    faults
        .iter()
        .map(|fault| fault.start)
        .filter(|time| span.contains(time))
        .any(|time| nodes.iter().all(|node| is_dead(node, time)))
}

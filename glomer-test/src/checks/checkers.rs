//! Turns the verdicts of the checkers into findings.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{ReasonExt, VerdictExt, without_numbers};
use glomer_checkers_core::verdict::{Reason, Validity, Verdict};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::period::FaultPeriod;

use super::expectations::Expectations;
use super::verdicts::Verdicts;
use crate::judge::finding::{Finding, Kind};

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
    expected: &Expectations,
    checked: &Verdicts,
) -> Vec<Finding> {
    if checked.validity() == Validity::True {
        return Vec::new();
    }
    let repeated = after_repeated_reads(run, plan, &checked.workload);
    let workload = repeated.as_ref().unwrap_or(&checked.workload);
    // A checker may not be able to read a history only because it lacks results.
    let is_unreadable = workload.error().is_some()
        && !workload.is_inconclusive()
        && checked.stats.validity() == Validity::True;
    let of_workload = match workload.validity() {
        Validity::False => Kind::BrokenPromise,
        _ if is_unreadable => Kind::Unreadable,
        _ => Kind::NothingChecked,
    };
    let faults = run.journal.faults();
    let mut findings: Vec<Finding> = Vec::new();
    for (part, verdict, kind) in [
        ("workload", workload, of_workload),
        ("availability", &checked.availability, Kind::TooFewSucceeded),
        ("stats", &checked.stats, Kind::NeverSucceeded),
    ] {
        let name = |text: &str| match (verdict.validity(), text) {
            (Validity::Unknown, "") => format!("unknown: {part}"),
            (Validity::Unknown, _) => format!("unknown: {part}: {text}"),
            (_, "") => part.to_owned(),
            _ => format!("{part}: {text}"),
        };
        let all_dead = |span: (i64, i64)| all_dead(faults, &expected.setting.nodes, span);
        match verdict.reasons() {
            _ if verdict.validity() == Validity::True => {}
            [] => findings.push(Finding::Rejected {
                kind,
                name: name(&failed_figures(verdict).join(", ")),
                all_dead: all_dead((i64::MIN, i64::MAX)),
                place: None,
                reason: Box::new(reason_of_figures(verdict)),
            }),
            reasons => findings.extend(reasons.iter().map(|reason| {
                // The headlines of Glomer's own checkers differ only in numbers.
                let is_custom = kind == of_workload && expected.workload.is_custom();
                Finding::Rejected {
                    kind,
                    name: name(&reason.kind()),
                    place: if is_custom {
                        reason.place().map(ToString::to_string)
                    } else {
                        None
                    },
                    all_dead: !faults.is_empty() && all_dead(span(run, reason))
                        || follows_power_loss(run, plan, reason),
                    reason: Box::new(reason.clone()),
                }
            })),
        }
    }
    findings
}

/// Returns the verdict that replaces the main phase's, if the checker accepts the retried final
/// reads.
fn after_repeated_reads(run: &Run, plan: &Plan, main_phase: &Verdict) -> Option<Verdict> {
    run.epilogue.accepted.as_ref()?;
    let Some(limit) = plan.given_recovery_time() else {
        return Some(Verdict::new(true));
    };
    // The retried reads do not show when the nodes agreed.
    let Some(late) = &run.epilogue.late else {
        return Some(Verdict::inconclusive(
            "final reads failed at the end of the recovery time, and succeeded only later",
        ));
    };
    let node = &late.node;
    let time = late.time as f64 / 1e9;
    let limit = limit.as_secs_f64();
    let text = format!(
        "Nothing is lost: {node} caught up at {time:.3} s, after the recovery time of {limit} s."
    );
    let reason = main_phase.reasons().first()?.clone().of_late_value();
    Some(Verdict::new(false).because(reason.because(text, [])))
}

/// Returns a reason for the verdict of a workload that has none.
fn reason_of_figures(verdict: &Verdict) -> Reason {
    Reason::new(match verdict.error() {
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
    let time = if run.epilogue.refuted.is_some() {
        run.epilogue.power_loss
    } else {
        None
    };
    // The checker of a final phase accepted everything before it, and may cite only the lost write.
    time.is_some_and(|time| {
        plan.workload.has_final_phase(&plan.setting) || time < span(run, reason).1
    })
}

/// Returns the time from the first to the last operation of a reason, in ns.
fn span(run: &Run, reason: &Reason) -> (i64, i64) {
    let cited = run.pairs().into_iter();
    let cited = cited.filter(|(invoked, _)| reason.operations().contains(&invoked.index));
    cited.fold(
        (i64::MAX, i64::MIN),
        |(from, until), (invoked, completed)| {
            let end = completed.map_or(i64::MAX, |op| op.time);
            (from.min(invoked.time), until.max(end))
        },
    )
}

/// Returns whether all nodes were dead at some moment of this time.
fn all_dead(faults: &[FaultPeriod], nodes: &[String], (from, until): (i64, i64)) -> bool {
    let moments = faults.iter().map(|fault| fault.start);
    let mut moments = moments.filter(|time| (from..=until).contains(time));
    moments.any(|time| {
        nodes.iter().all(|node| {
            let mut faults = faults.iter();
            faults.any(|fault| fault.covers(time) && fault.killed(node))
        })
    })
}

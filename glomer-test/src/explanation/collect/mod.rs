//! Collects the drafts of a run's reasons in their final order, each with all facts that may explain it.

pub(crate) mod cited;
mod copied_requests;
pub(crate) mod crashes;
pub(super) mod findings;
pub(crate) mod incident;
mod outages;
mod overwrites;
mod repeats;
mod replies;
mod stale_reads;
mod stderr;
mod stuck;
pub(crate) mod suspects;
mod unhandled;

use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Run;

use super::draft::{Draft, Drafts, Focus, MAX_REASONS};
use super::facts::{CopiedRequest, Fact, Overwrite, StaleRead};
use super::index::Index;
use crate::checks::answers::{Missing, Probes};
use crate::checks::finding::{Finding, Kind};
use crate::checks::follows_power_loss;
use crate::judge::Judgement;
use crate::results::judged::Judged;

pub(super) fn collect<'a>(judged: &'a Judged, index: &'a Index<'_>) -> Drafts<'a> {
    let judgement = &judged.judgement;
    let order = order(judged, index.run);
    let reasons = Vec::from_iter(order.iter().map(|index| &judged.findings[*index]));
    let leading = reasons
        .iter()
        .take_while(|finding| is_of_driver(finding))
        .count();
    let (of_driver, of_checkers) = reasons.split_at(leading);
    let tolerated = order[..leading]
        .iter()
        .take_while(|index| !judgement.failures.contains(index));
    let decisive = tolerated.count();

    let draft =
        |finding: &&'a Finding| findings::draft(finding, index, &judged.experiments.stall, false);
    let mut all = Vec::from_iter(of_driver.iter().map(draft));
    let rejections = of_checkers.iter().take(MAX_REASONS).map(draft);
    let is_unavailable = of_checkers
        .iter()
        .any(|finding| finding.kind() == Kind::TooFewSucceeded);
    all.extend(with_messages(rejections.collect(), is_unavailable, index));

    let kill = of_checkers
        .first()
        .and_then(|finding| kill_of_all(finding, index));
    let kills_all = kill.is_some();
    if let Some(draft) = all.get_mut(leading) {
        draft.candidates.extend(kill);
        draft.candidates.extend(inconclusive(judged, index));
    }

    let Index { run, plan, .. } = *index;
    let is_invalid = judgement.validity == Validity::False;
    // The evidence of a broken invariant has its crash already.
    let wants_crashes = (is_invalid || crashes::ended_by_itself(run).is_some())
        && run.violation.is_none()
        && !run.explains_itself();
    for (
        position,
        Draft {
            focus, candidates, ..
        },
    ) in all.iter_mut().enumerate()
    {
        if position == decisive && wants_crashes {
            candidates.extend(crashes::facts(focus, run));
        }
        if position == 0 {
            candidates.extend(unhandled::facts(focus, run));
        }
        if position == decisive {
            // Shrinking judges many runs without experiments, and need not read their messages.
            if is_invalid && !judged.experiments.causes.is_empty() {
                let suspects = suspects::suspects(focus, kills_all, index);
                candidates.extend(suspects.into_iter().map(Fact::Suspect));
            }
            candidates.extend(judged.suspected_shortcuts(run, plan).map(Fact::Shortcuts));
        }
    }
    Drafts {
        all,
        leading,
        decisive,
        left_out: of_checkers.len().saturating_sub(MAX_REASONS),
    }
}

/// Returns the indices of the reasons. A tolerated panic or error leads as a possible cause, unless it came after the
/// violation.
fn order(judged: &Judged, run: &Run) -> Vec<usize> {
    let Judgement {
        reasons, failures, ..
    } = &judged.judgement;
    let mut order = reasons.clone();
    // A write stays lost until the end, even if its reason cites no read.
    if let Some(Finding::Rejected {
        kind: Kind::BrokenPromise,
        reason,
        ..
    }) = judged.at(failures).next()
        && !reason.is_of_convergence()
    {
        order.sort_by_cached_key(|index| {
            let time = match &judged.findings[*index] {
                Finding::Panicked(_) => run
                    .journal
                    .stderr
                    .panics
                    .iter()
                    .map(|panic| panic.time)
                    .min()
                    .flatten(),
                Finding::NodeErrors { .. } => incident::first_error(run).map(|turn| turn.time),
                _ => None,
            };
            time.is_some_and(|time| time > *cited::times(&Focus::new(reason), run).end())
        });
    }
    order
}

fn is_of_driver(finding: &Finding) -> bool {
    finding.kind() < Kind::BrokenPromise
        || matches!(finding.kind(), Kind::NoProgress | Kind::FailedCheck)
}

/// Completes the drafts of checkers, which see no messages. `is_unavailable` says whether too few operations succeeded.
pub(super) fn with_messages<'a>(
    mut drafts: Vec<Draft<'a>>,
    is_unavailable: bool,
    index: &'a Index<'_>,
) -> Vec<Draft<'a>> {
    if drafts.is_empty() {
        return drafts;
    }
    let run = index.run;
    // After an early end, operations lack replies anyway.
    if run.problem.is_none() {
        let missing = replies::missing(run, is_unavailable);
        let malformed =
            replies::malformed(&run.history, &index.plan.setting.cast(), is_unavailable);
        drafts.splice(0..0, missing.into_iter().chain(malformed).map(Draft::new));
    }
    cited::follow_values(&mut drafts, index);
    cited::locate_operations(&mut drafts, index);

    let Draft {
        reason,
        focus,
        candidates,
    } = &mut drafts[0];
    let stale = StaleRead::find(focus, index).into_iter().flatten();
    candidates.extend(stale.map(Fact::StaleRead));
    candidates.push(Fact::FreshReads);
    let copied = CopiedRequest::find(focus, index).into_iter().flatten();
    candidates.extend(copied.map(Box::new).map(Fact::CopiedRequest));
    if reason.is_of_convergence() {
        let overwrite = focus
            .operations
            .iter()
            .max()
            .and_then(|read| Overwrite::find(*read, index));
        candidates.extend(overwrite.map(Box::new).map(Fact::Overwrite));
        candidates.extend(stderr::of_unsent_write(focus, index));
    }
    drafts
}

fn kill_of_all<'a>(finding: &Finding, index: &'a Index<'_>) -> Option<Fact<'a>> {
    let Index { run, plan, .. } = *index;
    if let (Some(time), Finding::Rejected { reason, .. }) = (run.epilogue.power_loss, finding)
        && follows_power_loss(run, plan, reason)
    {
        return Some(Fact::FinalCrash(time, &run.epilogue));
    }
    let is_violation = finding.kind() == Kind::BrokenPromise;
    (is_violation && finding.all_dead() && run.schedule.nodes.len() > 1).then_some(Fact::KillOfAll)
}

/// Returns why a function that never succeeded does not make the run invalid.
fn inconclusive<'a>(judged: &'a Judged, index: &Index<'_>) -> Option<Fact<'a>> {
    let answers = &judged.answers;
    if judged.judgement.inconclusive.is_none()
        || answers.failed.is_empty()
        || answers.missing <= Some(Missing::NoData)
    {
        return None;
    }
    match answers.probes {
        Probes::Passed => Some(Fact::WorksWhenHealed(answers, index.plan.setting.latency)),
        Probes::Absent if answers.has_faults => Some(Fact::NotRetried),
        Probes::Absent | Probes::Failed => None,
    }
}

//! Collects the drafts of a run's reasons in their final order, each with all facts that may explain it.

pub(crate) mod cited;
mod copied_requests;
mod crashes;
pub(super) mod findings;
pub(crate) mod incident;
mod last_words;
mod overwrites;
mod replies;
mod stale_reads;
pub(crate) mod stuck;
pub(crate) mod suspects;
mod unhandled;
pub(super) mod unwritten;

use glomer_checkers_core::internal::ReasonExt;

use super::draft::{Draft, Drafts, MAX_REASONS};
use super::experiments::Experiments;
use super::facts::{Evidence, Fact};
use super::index::Index;
use crate::checks::answers::{Missing, Probes};
use crate::checks::finding::{Finding, Kind};
use crate::checks::follows_power_loss;
use crate::judge::Trial;

pub(super) fn collect<'a>(
    trial: &'a Trial,
    experiments: &'a Experiments,
    index: &'a Index<'_>,
) -> Drafts<'a> {
    let run = index.run;
    let (reasons, decisive) = trial.ordered_reasons();
    let leading = reasons
        .iter()
        .take_while(|finding| is_of_driver(finding))
        .count();
    let (of_driver, of_checkers) = reasons.split_at(leading);

    let stall = &experiments.stall;
    let draft = |finding: &&'a Finding| findings::draft(finding, index, false);
    let mut all: Vec<Draft<'_>> = of_driver.iter().map(draft).collect();
    let rejections = of_checkers.iter().take(MAX_REASONS).map(draft);
    let is_unavailable = of_checkers
        .iter()
        .any(|finding| finding.kind() == Kind::TooFewSucceeded);
    let mut rejections = with_messages(rejections.collect(), is_unavailable, index);
    // A node that is stuck on a rejected request has that reason already.
    rejections.retain(|draft| {
        all.iter()
            .all(|known| known.reason.headline() != draft.reason.headline())
    });
    all.extend(rejections);

    let kill = of_checkers
        .first()
        .and_then(|finding| kill_of_all(finding, index));
    let kills_all = kill.is_some();
    if let Some(draft) = all.get_mut(leading) {
        let evidence = kill.into_iter().chain(inconclusive(trial, index));
        draft.candidates.extend(evidence.map(Fact::Evidence));
    }
    if let Some(draft) = all.first_mut() {
        draft.errors = unhandled::errors(&draft.focus, run);
    }
    if let Some(Draft {
        reason,
        focus,
        candidates,
        ..
    }) = all.get_mut(decisive)
    {
        let is_of_missing_write = reason.is_of_convergence()
            || focus.missing_at.is_some()
            || index.stuck.is_some_and(|stuck| stuck.lacks.is_some());
        if is_of_missing_write && run.schedule.nodes.len() > 1 && index.has_silent_nodes() {
            candidates.push(Fact::Evidence(Evidence::SilentNodes));
        }
        let logged = experiments.logged.as_ref().map(Evidence::Logged);
        let is_of_checker = matches!(
            reasons.get(decisive),
            Some(Finding::Rejected {
                kind: Kind::BrokenPromise,
                ..
            })
        );
        let overwrite = is_of_checker
            .then(|| overwrites::evidence(focus, index))
            .flatten();
        let evidence = logged
            .into_iter()
            .chain(cited::topics(focus, index))
            .chain(overwrite);
        candidates.extend(evidence.map(Fact::Evidence));
        // Only a confirmed cause is worth reading the messages.
        if !experiments.causes.is_empty() {
            let mut found = crashes::suspects(focus, kills_all, stall, run);
            found.extend(suspects::suspects(focus, kills_all, index));
            candidates.extend(found.into_iter().map(Fact::Suspect));
        }
        let shortcuts = trial.suspected_shortcuts();
        candidates.extend(shortcuts.map(Evidence::Shortcuts).map(Fact::Evidence));
    }
    // A node whose replies reach no client only looks stuck.
    if matches!(of_driver, [Finding::Stuck { .. }])
        && all.len() > 1
        && run.problem.is_none()
        && !replies::missing(run, false).is_empty()
    {
        all.swap(0, 1);
    }

    Drafts {
        all,
        leading,
        decisive,
        left_out: of_checkers.len().saturating_sub(MAX_REASONS),
    }
}

fn is_of_driver(finding: &Finding) -> bool {
    finding.kind() < Kind::BrokenPromise
        || matches!(finding.kind(), Kind::NoProgress | Kind::FailedCheck)
}

/// Completes the drafts of checkers, which see no messages. `is_unavailable` says whether too few operations succeeded.
fn with_messages<'a>(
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
        let rejected = replies::rejected(index, is_unavailable);
        drafts.splice(0..0, missing.into_iter().chain(rejected).map(Draft::new));
    }
    cited::follow_values(&mut drafts, index);
    cited::locate_operations(&mut drafts, index);

    let first = &mut drafts[0];
    let stale = stale_reads::evidence(&first.focus, index);
    first
        .candidates
        .extend(stale.into_iter().map(Fact::Evidence));
    drafts
}

fn kill_of_all<'a>(finding: &Finding, index: &'a Index<'_>) -> Option<Evidence<'a>> {
    let Index { run, plan, .. } = *index;
    if let (Some(time), Finding::Rejected { reason, .. }) = (run.epilogue.power_loss, finding)
        && follows_power_loss(run, plan, reason)
    {
        return Some(Evidence::FinalCrash(time, &run.epilogue));
    }
    let is_violation = finding.kind() == Kind::BrokenPromise;
    (is_violation && finding.all_dead() && run.schedule.nodes.len() > 1)
        .then_some(Evidence::KillOfAll)
}

/// Returns why a function that never succeeded does not make the run invalid.
fn inconclusive<'a>(trial: &'a Trial, index: &Index<'_>) -> Option<Evidence<'a>> {
    let answers = &trial.answers;
    if trial.judgement.inconclusive.is_none()
        || answers.failed.is_empty()
        || answers.missing <= Some(Missing::NoData)
    {
        return None;
    }
    match answers.probes {
        Probes::Passed => Some(Evidence::WorksWhenHealed(
            answers,
            index.plan.setting.latency,
        )),
        Probes::Absent if answers.has_faults => Some(Evidence::NotRetried),
        Probes::Absent | Probes::Failed => None,
    }
}

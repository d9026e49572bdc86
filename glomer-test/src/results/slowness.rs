//! Decides whether the shortcuts of a run may explain its result.

use std::time::Duration;

use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_engine::internal::engine::shortcuts::Shortcuts;

use super::judged::Judged;
use crate::case::rules::Role;
use crate::checks::answers::{Missing, Probes};
use crate::checks::finding::{Finding, Kind};

impl Judged {
    /// Returns the shortcuts of a run, if they may be the only cause of its failure or the cause of a caveat.
    pub(crate) fn suspected_shortcuts(&self, run: &Run, plan: &Plan) -> Option<Shortcuts> {
        let mut taken = run.epilogue.shortcuts;
        // Older runs record only this.
        taken.delayed_loop |= run.epilogue.loops.iter().any(|found| found.is_delayed);
        if taken.is_empty() || self.answers.is_rejected() {
            return None;
        }

        let judgement = &self.judgement;
        let is_slow = |finding| self.may_be_slowness(finding, run, plan);
        // A search does not hold it against the nodes that faults or a lack of data left little to check.
        let is_excused = judgement.inconclusive.is_some()
            && self.rules.role == Role::Search
            && (self.answers.has_faults || self.answers.missing <= Some(Missing::NoData))
            && self.answers.probes == Probes::Passed;
        let is_suspected = if judgement.validity == Validity::True || is_excused {
            // As a caveat, a checker's finding only says that a replay was small.
            self.at(&judgement.caveats)
                .any(|caveat| !matches!(caveat, Finding::Rejected { .. }) && is_slow(caveat))
        } else {
            self.at(&judgement.failures).all(is_slow)
        };
        is_suspected.then_some(taken)
    }

    /// If nodes never recovered or never got a write, returns from when on the run waited for that, since their start.
    pub(crate) fn waited_in_vain_since(&self, run: &Run, plan: &Plan) -> Option<Duration> {
        let probes = run.epilogue.last_change().unwrap_or_else(|| run.end());
        let probes = Some(Duration::from_nanos(probes.max(0) as u64));
        let recovery = Some(plan.time_limit);
        let findings = self
            .at(&self.judgement.failures)
            .chain(self.at(&self.judgement.caveats));
        let times = findings.filter_map(|finding| match finding {
            Finding::Stuck { .. } | Finding::NoFailover { .. } | Finding::MissedReplication(_) => {
                probes
            }
            Finding::Unsettled(_) | Finding::Endless(_) => recovery,
            _ if finding.kind() != Kind::BrokenPromise => None,
            _ if has_caught_up(run) || self.answers.checked_no_success() => None,
            // The final reads of a custom workload are not retried.
            _ if plan.workload.is_custom() => recovery,
            _ => probes,
        });
        Some(run.startup + times.min()?)
    }

    /// Returns whether correct nodes may have this finding if they are slow enough.
    fn may_be_slowness(&self, finding: &Finding, run: &Run, plan: &Plan) -> bool {
        match finding {
            Finding::EarlyEnd { problem, .. } => matches!(
                problem.kind,
                ProblemKind::NoInit { .. } | ProblemKind::SetupFailed { .. }
            ),
            Finding::Rejected {
                kind: Kind::BrokenPromise,
                reason,
                ..
            } => {
                // A custom checker does not say which of its reasons demand convergence.
                let is_unclear =
                    plan.workload.is_custom() && plan.workload.has_final_phase(&plan.setting);
                reason.is_of_convergence()
                    || is_unclear
                    || has_caught_up(run)
                    || self.answers.checked_no_success()
            }
            Finding::Rejected { kind, .. } => *kind != Kind::Unreadable,
            Finding::Stuck { .. }
            | Finding::NoFailover { .. }
            | Finding::Unsettled(_)
            | Finding::MissedTarget(_)
            | Finding::MissedReplication(_)
            | Finding::IdleInvariant(_)
            | Finding::Late(_)
            | Finding::Unanswered { .. }
            | Finding::TimedOut { .. }
            | Finding::Unfinished(_)
            | Finding::Endless(_) => true,
            _ => false,
        }
    }
}

/// Returns whether the checker accepts the retried final reads, and all that followed.
fn has_caught_up(run: &Run) -> bool {
    run.epilogue.accepted.is_some() && run.epilogue.refuted.is_none()
}

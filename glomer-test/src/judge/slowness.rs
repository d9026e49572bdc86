//! Decides whether a finding is unsafe or only slow, and so whether the shortcuts of a run may explain its result.

use std::time::Duration;

use glomer_checkers_core::internal::{Name, ReasonExt};
use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::engine::problem::{Limit, ProblemKind};
use glomer_engine::internal::engine::shortcuts::Shortcuts;

use super::Trial;
use crate::checks::answers::{Missing, Probes};
use crate::checks::finding::{Finding, Kind};

/// What a finding says about the nodes. Correct nodes may have any but the first two, if they are slow enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Diagnosis {
    /// They violated a safety property or the protocol.
    Unsafe,
    /// They crashed, reported an error or rejected a request.
    Error,
    /// They served all probes, but still lacked a write when the run stopped waiting.
    LostWrite,
    /// They had not recovered when the run stopped waiting.
    Stuck,
    /// They did not serve some requests in time.
    Unserved,
    /// They had all writes in the end, but not at the final reads.
    Late,
}

impl Trial {
    /// Returns the shortcuts of a run, if they may be the only cause of its failure or the cause of a caveat.
    pub(crate) fn suspected_shortcuts(&self) -> Option<Shortcuts> {
        let taken = self.run.epilogue.shortcuts;
        if taken.is_empty() || self.answers.is_rejected() {
            return None;
        }

        let judgement = &self.judgement;
        let is_slow =
            |finding| !matches!(self.diagnose(finding), Diagnosis::Unsafe | Diagnosis::Error);
        // It is not held against the nodes that faults or a lack of data left little to check.
        let is_excused = judgement.inconclusive.is_some()
            && (self.answers.has_faults || self.answers.missing <= Some(Missing::NoData))
            && self.answers.probes == Probes::Passed;
        let is_suspected = if judgement.validity == Validity::True || is_excused {
            self.at(&judgement.caveats).any(is_slow)
        } else {
            self.at(&judgement.failures).all(is_slow)
        };
        is_suspected.then_some(taken)
    }

    /// If nodes never recovered or never got a write, returns from when on the run waited for that, since their start.
    pub(crate) fn waited_in_vain_since(&self) -> Option<Duration> {
        let Trial { run, plan, .. } = self;
        let probes = run.epilogue.last_change().unwrap_or_else(|| run.end());
        let probes = Some(Duration::from_nanos(probes.max(0) as u64));
        let recovery = Some(plan.time_limit);
        let findings = self
            .at(&self.judgement.failures)
            .chain(self.at(&self.judgement.caveats));
        let times = findings.filter_map(|finding| match finding {
            Finding::Stuck { .. } | Finding::NoFailover { .. } => probes,
            Finding::NotReplicated(..) if self.denied.contains(&Name::NotReplicated) => probes,
            Finding::Unsettled(_) | Finding::Endless { .. } => recovery,
            _ if finding.kind() != Kind::BrokenPromise => None,
            _ if matches!(
                self.diagnose(finding),
                Diagnosis::Late | Diagnosis::Unserved
            ) =>
            {
                None
            }
            // The final reads of a custom workload are not retried.
            _ if plan.workload.is_custom() => recovery,
            _ => probes,
        });
        Some(run.startup + times.min()?)
    }

    /// Returns the failures and the caveats that a correct node would not have just by being slow, the worst first.
    pub fn beyond_slowness(&self) -> impl Iterator<Item = &Finding> {
        let all = self.failures().chain(self.at(&self.judgement.caveats));
        all.filter(|finding| match finding {
            Finding::Unanswered { .. } => true,
            Finding::Late(_) | Finding::NoOperation => false,
            Finding::EarlyEnd { problem, .. } => !matches!(
                problem.kind,
                ProblemKind::Limit {
                    limit: Limit::Work,
                    ..
                }
            ),
            _ => self.diagnose(finding) != Diagnosis::Unserved,
        })
    }

    /// Returns whether requests timed out without a fault.
    pub fn has_timeouts(&self) -> bool {
        self.answers.has_timeout && !self.answers.has_faults
    }

    /// Returns whether the [failure](Trial::failure) is unsafe, or may be only slow.
    pub fn diagnosis(&self) -> Option<Diagnosis> {
        Some(self.diagnose(self.failure()?))
    }

    fn diagnose(&self, finding: &Finding) -> Diagnosis {
        let Trial { run, plan, .. } = self;
        match finding {
            Finding::Rejected {
                kind: Kind::BrokenPromise,
                reason,
                ..
            } => {
                let epilogue = &run.epilogue;
                // A custom checker does not say which of its reasons demand convergence.
                let is_unclear =
                    plan.workload.is_custom() && plan.workload.has_final_phase(&plan.setting);

                if epilogue.accepted.is_some() && epilogue.refuted.is_none() {
                    Diagnosis::Late
                } else if self.answers.checked_no_success() {
                    Diagnosis::Unserved
                } else if !reason.is_of_convergence() && !is_unclear {
                    Diagnosis::Unsafe
                } else if epilogue.stuck.is_empty() {
                    Diagnosis::LostWrite
                } else {
                    // A node that no longer answers may still have what its last reads lack.
                    Diagnosis::Stuck
                }
            }
            Finding::Rejected { kind, .. } if *kind != Kind::Unreadable => Diagnosis::Unserved,
            Finding::EarlyEnd { kind, problem, .. } => match (kind, &problem.kind) {
                (_, ProblemKind::NoInit { .. } | ProblemKind::SetupFailed { .. }) => {
                    Diagnosis::Unserved
                }
                (Kind::BrokenInvariant | Kind::BrokenProtocol, _) => Diagnosis::Unsafe,
                _ => Diagnosis::Error,
            },
            Finding::Stuck { .. }
            | Finding::NoFailover { .. }
            | Finding::Unsettled(_)
            | Finding::Endless { .. } => Diagnosis::Stuck,
            Finding::NotReplicated(..) if self.denied.contains(&Name::NotReplicated) => {
                Diagnosis::Stuck
            }
            Finding::IdleInvariant(_) | Finding::Unanswered { .. } | Finding::Unfinished(_) => {
                Diagnosis::Unserved
            }
            Finding::DirtyWrites(_) => Diagnosis::Unsafe,
            Finding::Late(_) | Finding::MissedTarget(_) => Diagnosis::Late,
            _ => Diagnosis::Error,
        }
    }
}

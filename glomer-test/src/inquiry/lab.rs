//! The nodes of a search, with what the user demands of their runs and allows for further ones.

use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::CrashedCheck;

use super::limits::{Limits, USUAL_LIMIT};
use super::nodes::{Nodes, Purpose};
use crate::case::Case;
use crate::checks::finding::Finding;
use crate::judge::recording::Recording;
use crate::judge::{Diagnosis, Ending, Trial};

/// The number of further messages with which a loop still runs at full speed. They take a few seconds.
const CHEAP_LOOP: u64 = 250_000;

/// Runs and judges cases.
#[allow(missing_debug_implementations, reason = "nodes hold closures")]
pub struct Lab<'a> {
    /// The nodes.
    pub nodes: &'a dyn Nodes,
    /// Adds the findings of the user's own checks.
    pub check: &'a (dyn Fn(Trial) -> Trial + Sync),
    /// Returns the targets of its challenge that a run misses. They count only for a valid run that the user asked for.
    pub missed_targets: fn(&Trial) -> Vec<Finding>,
    /// Whether the user changes single messages, whose numbers would name others in another run.
    pub changes_messages: bool,
    /// The user's case, from which shrinking may draw further runs. `None` if the user chose the operations and faults.
    pub given: Option<Case>,
    /// The limit of shrinking, unless it is turned off.
    pub shrink_limit: Option<Duration>,
    /// Whether the replay of a smallest run shrinks again.
    pub shrinks_again: bool,
    /// Number of parallel runs of shrinking.
    pub threads: usize,
    /// The file that keeps a smallest run for the next search.
    pub cache: Option<PathBuf>,
    /// Set when the user wants to stop.
    pub interrupt: &'a AtomicBool,
}

impl<'a> Lab<'a> {
    /// Returns a lab that has no further checks, does not shrink, and is never interrupted.
    pub fn new(nodes: &'a dyn Nodes) -> Lab<'a> {
        static NEVER: AtomicBool = AtomicBool::new(false);
        Lab {
            nodes,
            check: &|trial| trial,
            missed_targets: |_| Vec::new(),
            changes_messages: false,
            given: None,
            shrink_limit: None,
            shrinks_again: true,
            threads: 1,
            cache: None,
            interrupt: &NEVER,
        }
    }

    /// Runs the plan of a case, and judges the run. The delay of idle loops makes a run unknown, so it stays only if
    /// such a loop is endless and costly, and all that is wrong. Otherwise, the plan runs again without the delay.
    ///
    /// # Errors
    /// If the run cannot take place.
    pub fn run(&self, case: Case, plan: Plan, purpose: Purpose<'_>) -> io::Result<Trial> {
        let recording = self.nodes.run(&case, plan, purpose)?;
        let mut trial = self.judge(case, recording);

        // Only a valid run may lack values. If the repetition passes, the nodes are not deterministic.
        if trial.ending() != Ending::Valid {
            trial.plan.experiment.truncates_history = false;
            if trial.run.is_truncated {
                let whole = self.run(trial.case.clone(), trial.plan.clone(), purpose)?;
                return Ok(if whole.ending() < trial.ending() {
                    trial
                } else {
                    whole
                });
            }
        }

        let shortcuts = trial.run.epilogue.shortcuts;
        let has_delayed = shortcuts.delayed_idle_loops;
        let keeps_delay = has_delayed
            && shortcuts.loop_outlasts_run
            && shortcuts.is_empty()
            && shortcuts.saved_messages > CHEAP_LOOP
            && trial.judgement.reasons.len() == 1
            && trial.judgement.caveats.is_empty()
            && (self.missed_targets)(&trial).is_empty();

        // Repetitions and variants of the run begin with its plan.
        trial.plan.experiment.delays_idle_loops = keeps_delay;
        if has_delayed && !keeps_delay && !self.is_interrupted() {
            return self.run(trial.case, trial.plan, purpose);
        }
        Ok(trial)
    }

    pub(super) fn judge(&self, case: Case, recording: Recording) -> Trial {
        (self.check)(Trial::from_recording(case, recording))
    }

    /// Adds the missed targets to a valid run.
    pub fn with_targets(&self, trial: Trial) -> Trial {
        if trial.ending() != Ending::Valid {
            return trial;
        }
        let missed = (self.missed_targets)(&trial);
        trial.with_findings(missed)
    }

    /// Runs a changed case. Returns `None` if the program that checks states crashes, which may only expect more data.
    pub(crate) fn run_variant(
        &self,
        case: Case,
        mut plan: Plan,
        purpose: Purpose<'_>,
    ) -> io::Result<Option<Trial>> {
        plan.log_net_send = false;
        plan.log_net_recv = false;
        match self.run(case, plan, purpose) {
            Err(error)
                if error
                    .get_ref()
                    .is_some_and(|error| error.is::<CrashedCheck>()) =>
            {
                Ok(None)
            }
            trial => trial.map(Some),
        }
    }

    /// Returns the limits for shrinking a run, unless that is turned off.
    pub(crate) fn limits(&self, trial: &Trial) -> Option<Limits> {
        if trial.rules.is_shrunk && !self.shrinks_again {
            return None;
        }
        let hosting = self.nodes.hosting(trial);
        Some(Limits::within(self.shrink_limit?, hosting, self.threads))
    }

    /// Returns whether further runs can show something about a run, in reasonable time. If nodes only lack progress
    /// beside an endless loop, the run's warning names that loop, so only a replay is worth a long wait.
    pub(super) fn can_run_again(&self, trial: &Trial) -> bool {
        let has_costly_loop = trial.run.epilogue.shortcuts.loop_outlasts_run
            && matches!(
                trial.diagnosis(),
                Some(Diagnosis::Stuck | Diagnosis::Unserved)
            )
            && self.work(trial)
                > Limits::within(USUAL_LIMIT, self.nodes.hosting(trial), 1).experiments;
        trial.can_run_again() && (!has_costly_loop || trial.case.schedule.is_some())
    }

    /// Returns the work of a run as the time that it takes on a usual machine, with nodes of this kind.
    pub fn cost(&self, trial: &Trial) -> Duration {
        let per_second = self.nodes.hosting(trial).work_per_second();
        Duration::from_secs_f64(self.work(trial) as f64 / per_second as f64)
    }

    pub(crate) fn work(&self, trial: &Trial) -> u64 {
        self.nodes.hosting(trial).work(trial)
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupt.load(Ordering::Relaxed)
    }
}

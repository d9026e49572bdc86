//! Accounts for the runs that shrink and explain a failure.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use std::{fmt, io};

use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_runtime::internal::find_first_on;
use serde::{Deserialize, Serialize};

use super::limits::{Headway, Limits};
use super::lock::locked;
use super::{Lab, Purpose};
use crate::case::Case;
use crate::judge::Trial;

/// However large its runs, shrinking gives up only after this number of them without progress. Delta
/// debugging needs as many to get down to sixteenths.
const PATIENT_RUNS: u64 = 30;

/// Why shrinking ended while further removals were untried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum EarlyStop {
    Limit,
    NoProgress,
    Interruption,
}

impl fmt::Display for EarlyStop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            EarlyStop::Limit => "the search reached its limit",
            EarlyStop::NoProgress => "the search gave up",
            EarlyStop::Interruption => "the search was interrupted",
        })
    }
}

/// The result of a run.
#[derive(Debug)]
pub(super) struct Tried<T> {
    /// Its [work](super::limits::Hosting::work).
    pub(super) work: u64,
    /// Result of the run, if it fails in the same way.
    pub(super) outcome: Option<T>,
}

impl<T> Tried<T> {
    /// A run that could not take place. Finding that out takes time, too.
    pub(super) const SKIPPED: Tried<T> = Tried {
        work: 1,
        outcome: None,
    };

    pub(super) fn map<U>(self, change: impl FnOnce(T) -> U) -> Tried<U> {
        Tried {
            work: self.work,
            outcome: self.outcome.map(change),
        }
    }
}

/// What remains of the limits. Each step is [allowed](Budget::allow) some work, and may begin runs until it has done
/// that. So it exceeds its allowance by at most one run.
pub(super) struct Budget<'a> {
    pub(super) lab: &'a Lab<'a>,
    /// Gets the headway before each run of shrinking, on any thread.
    pub(super) show: &'a (dyn Fn(Headway) + Sync),
    limits: Limits,
    began: Instant,
    headway: Headway,
    spent: u64,
    /// The spent work at which the current step ends.
    allowed: u64,
    /// The spent work at which shrinking ends, unless it makes progress.
    end: u64,
    /// The size of the smallest schedule at the last progress, which is the removal of a fifth of its operations, faults
    /// and nodes.
    milestone: usize,
    end_in_real_time: Duration,
    /// Whether the user has interrupted shrinking, and now waits for the explanation.
    was_interrupted: bool,
    /// The error that ended shrinking.
    error: Option<io::Error>,
}

impl<'a> Budget<'a> {
    pub(super) fn new(lab: &'a Lab<'a>, limits: Limits) -> Budget<'a> {
        Budget {
            lab,
            show: &|_| {},
            limits,
            began: Instant::now(),
            headway: Headway {
                elapsed: Duration::ZERO,
                runs: 0,
                operations: usize::MAX,
                faults: 0,
            },
            spent: 0,
            allowed: 0,
            end: 0,
            milestone: usize::MAX,
            end_in_real_time: limits.time,
            was_interrupted: false,
            error: None,
        }
    }

    pub(super) fn limits(&self) -> Limits {
        self.limits
    }

    pub(super) fn spent(&self) -> u64 {
        self.spent
    }

    pub(super) fn runs(&self) -> u64 {
        self.headway.runs
    }

    /// Notes a failing schedule and the cost of its run. Shrinking begins with the first one.
    pub(super) fn note(&mut self, schedule: &Schedule, work: u64) {
        let headway = &mut self.headway;
        if schedule.operations.len() + schedule.faults.len() < headway.operations + headway.faults {
            headway.operations = schedule.operations.len();
            headway.faults = schedule.faults.len();
        }

        let size = schedule.operations.len() + schedule.removable_faults() + schedule.nodes.len();
        if size <= self.milestone - self.milestone.div_ceil(5) {
            self.milestone = size;
            let patience = self.limits.patience.max(PATIENT_RUNS * work);
            self.end = self.spent.saturating_add(patience).min(self.limits.work);
        }
    }

    /// Lets the current step do this much further work.
    pub(super) fn allow(&mut self, work: u64) {
        self.allowed = self.spent.saturating_add(work);
    }

    /// Ends shrinking, and allows this much work for experiments. A fixed amount gives a remembered run the same
    /// explanation.
    pub(super) fn begin_experiments(&mut self, work: u64) {
        self.allow(work);
        self.end = self.allowed;
        self.end_in_real_time = self
            .began
            .elapsed()
            .saturating_add(self.limits.time_of_experiments);
        self.was_interrupted = self.lab.is_interrupted();
    }

    /// Returns whether the current step must end.
    pub(super) fn is_over(&self) -> bool {
        self.spent >= self.allowed || self.is_exhausted()
    }

    /// Returns whether no step may begin another run.
    pub(super) fn is_exhausted(&self) -> bool {
        self.spent >= self.end
            || self.began.elapsed() >= self.end_in_real_time
            || self.error.is_some()
            || self.lab.is_interrupted()
    }

    /// Returns why the budget is exhausted.
    pub(super) fn stop(&self) -> EarlyStop {
        if self.lab.is_interrupted() {
            EarlyStop::Interruption
        } else if (self.end..self.limits.work).contains(&self.spent) {
            EarlyStop::NoProgress
        } else {
            EarlyStop::Limit
        }
    }

    /// Returns the error that ended shrinking, if any.
    pub(super) fn check(&mut self) -> io::Result<()> {
        self.error.take().map_or(Ok(()), Err)
    }

    /// Adds a run to the account, and returns its outcome.
    pub(super) fn charge<T>(&mut self, tried: Tried<T>) -> Option<T> {
        self.headway.runs += 1;
        self.spent += tried.work;
        tried.outcome
    }

    /// Runs an experiment, unless the budget is spent.
    pub(super) fn experiment(&mut self, case: Case, plan: Plan) -> io::Result<Option<Trial>> {
        if self.is_over() {
            return Ok(None);
        }
        self.replay(case, plan)
    }

    /// Runs a replay that the explanation needs, even if the budget is spent.
    pub(super) fn replay(&mut self, case: Case, plan: Plan) -> io::Result<Option<Trial>> {
        if self.lab.is_interrupted() && !self.was_interrupted {
            return Ok(None);
        }
        let outcome = self.lab.run_variant(case, plan, Purpose::Experiment)?;
        let work = outcome.as_ref().map_or(0, |trial| self.lab.work(trial));
        Ok(self.charge(Tried { work, outcome }))
    }

    /// Runs candidates until one fails, and returns its outcome. The runs are parallel, but the result and the cost are
    /// those of one run after the other. `attempt` also gets the number of its thread.
    pub(super) fn race<C: Send, T: Send>(
        &mut self,
        mut candidates: impl Iterator<Item = C> + Send,
        attempt: impl Fn(usize, C) -> io::Result<Tried<T>> + Sync,
    ) -> Option<T> {
        let waiting: Mutex<BTreeMap<u64, C>> = Mutex::default();
        let ended: Mutex<BTreeMap<u64, io::Result<Tried<T>>>> = Mutex::default();
        let indices = (0..).map_while(|index| {
            let work: u64 = locked(&ended).values().flatten().map(|run| run.work).sum();
            if self.spent + work >= self.allowed.min(self.end) || self.is_exhausted() {
                return None;
            }
            locked(&waiting).insert(index, candidates.next()?);
            (self.show)(Headway {
                elapsed: self.began.elapsed(),
                runs: self.headway.runs + index,
                ..self.headway
            });
            Some(index)
        });
        find_first_on(self.limits.threads, indices.fuse(), |thread, index| {
            let candidate = locked(&waiting).remove(&index)?;
            let tried = attempt(thread, candidate);
            let continues = tried.as_ref().is_ok_and(|tried| tried.outcome.is_none());
            locked(&ended).insert(index, tried);
            (!continues).then_some(())
        });

        // Other threads may have run ahead.
        for tried in std::mem::take(&mut *locked(&ended)).into_values() {
            if self.spent >= self.allowed.min(self.end) {
                break;
            }
            match tried.map(|tried| self.charge(tried)) {
                Ok(None) => {}
                Ok(found) => return found,
                Err(error) => {
                    self.error = Some(error);
                    break;
                }
            }
        }
        None
    }
}

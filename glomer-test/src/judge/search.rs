//! The verdict on all runs of a search.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::ending::Ending;
use super::{Inconclusive, Judgement};
use crate::case::rules::{Role, Rules};
use crate::checks::answers::Answers;

/// A function without probes that fails without a fault in this many runs, and never succeeds, makes a search invalid.
/// After fewer runs, the search is unknown.
const RUNS_TO_BLAME: u64 = 3;

/// What the judge needs to know of a search.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// Whether the user ended the search before its last run.
    pub is_interrupted: bool,
    /// Whether the search passes if its transactions succeed and never depend on each other, as a `Test` does.
    pub(crate) accepts_independence: bool,
    /// The seed of an exhaustive search whose run without deviations is inconclusive.
    pub(crate) empty_baseline: Option<u64>,
    /// Number of runs with each ending.
    pub(crate) endings: [u64; 4],
    rules: Rules,
    has_failure: bool,
    /// The worst ending of the runs that are not inconclusive.
    worst: Option<Ending>,
    /// The smallest seed of an inconclusive run.
    inconclusive: Option<u64>,
    lacked_dependencies: bool,
    /// Whether each invariant checked a state in some run.
    has_states: bool,
    succeeded: BTreeSet<String>,
    /// The functions that never succeeded in some inconclusive run.
    failed: BTreeMap<String, FailedFunction>,
}

/// The inconclusive runs in which a function never succeeded.
#[derive(Clone, Copy, Debug)]
struct FailedFunction {
    smallest_seed: u64,
    /// Number of runs in which neither a fault nor missing data explains the failures.
    unexplained_runs: u64,
}

/// The reason why a search fails although none of its runs did.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(
    missing_docs,
    reason = "`seed` is that of a run that shows it, and `runs` the number of all"
)]
pub enum Shortfall {
    /// A function succeeded in no run.
    NeverSucceeded {
        function: String,
        seed: u64,
        runs: u64,
        is_blamed: bool,
    },
    /// In each run, an invariant checked no state.
    NoState { seed: u64, runs: u64 },
    /// Each run was inconclusive.
    NothingJudged { seed: u64, runs: u64 },
    /// The run without deviations of an exhaustive search is inconclusive.
    EmptyBaseline { seed: u64 },
    /// The user accepts unknown runs, but no run was valid.
    NoValidRun,
    /// No run reached these cases of `sometimes`.
    Unreached(Vec<String>),
    /// A fault that the user named took effect in no run. The text says which one, and the way out.
    IdleFault(String),
}

impl Tally {
    pub(crate) fn add(
        &mut self,
        seed: u64,
        judgement: &Judgement,
        answers: &Answers,
        rules: Rules,
    ) {
        self.endings[judgement.ending as usize] += 1;
        self.rules = rules;
        self.has_failure |= judgement.has_failed;
        self.has_states |= judgement.inconclusive != Some(Inconclusive::NoState);
        self.succeeded.extend(answers.succeeded.iter().cloned());
        let Some(why) = judgement.inconclusive else {
            self.worst = self.worst.max(Some(judgement.ending));
            return;
        };
        self.inconclusive = Some(self.inconclusive.unwrap_or(seed).min(seed));
        self.lacked_dependencies |= why == Inconclusive::NoDependencies;
        for function in &answers.failed {
            let failed = self
                .failed
                .entry(function.clone())
                .or_insert(FailedFunction {
                    smallest_seed: seed,
                    unexplained_runs: 0,
                });
            failed.smallest_seed = failed.smallest_seed.min(seed);
            failed.unexplained_runs += u64::from(answers.is_unexplained());
        }
    }

    /// Decides the verdict of the search. `untested` is something that the user asked for, and no run had.
    pub(crate) fn judge(&self, untested: Option<Shortfall>) -> (Ending, Option<Shortfall>) {
        if self.is_interrupted {
            // Further runs could not have undone a violated guarantee.
            if self.has_run(Ending::Invalid) {
                return (Ending::Invalid, None);
            }
            return (Ending::Broken, None);
        }

        let worst = self.worst.unwrap_or(Ending::Valid);
        // A failed run fails the search, however little the other runs examined.
        if self.has_failure {
            return (worst, None);
        }

        if let Some(shortfall) = self.shortfall()
            && !self.tolerates_shortfall()
        {
            return (shortfall.ending().max(worst), Some(shortfall));
        }
        // A user who accepts unknown runs still needs one run that passed.
        if !self.has_run(Ending::Valid) && !self.is_independent() {
            return (Ending::Unknown.max(worst), Some(Shortfall::NoValidRun));
        }
        // That matters only to a search that would otherwise be valid.
        if worst == Ending::Valid && untested.is_some() {
            return (Ending::Unknown, untested);
        }
        (worst, None)
    }

    /// Returns why the runs so far are inconclusive, although none of them failed.
    pub fn shortfall(&self) -> Option<Shortfall> {
        if let Some(seed) = self.empty_baseline
            && !self.has_failure
        {
            return Some(Shortfall::EmptyBaseline { seed });
        }
        // A run that is not valid has a reason of its own.
        if self.worst.is_some_and(|worst| worst != Ending::Valid) {
            return None;
        }

        let has_conclusive_run = self.worst.is_some();
        // The few operations of a schedule need not let each function succeed.
        if has_conclusive_run && self.rules.role_of_search() == Role::Replay {
            return None;
        }

        let runs = self.endings.iter().sum();
        if let Some(seed) = self.inconclusive
            && !self.has_states
        {
            return Some(Shortfall::NoState { seed, runs });
        }
        if let Some((function, failed)) = self.most_suspect_function() {
            return Some(Shortfall::NeverSucceeded {
                function: function.clone(),
                seed: failed.smallest_seed,
                runs,
                is_blamed: failed.unexplained_runs >= RUNS_TO_BLAME,
            });
        }
        if has_conclusive_run {
            return None;
        }
        let seed = self.inconclusive?;
        Some(Shortfall::NothingJudged { seed, runs })
    }

    /// Of the functions that succeeded in no run, returns the first with the most unexplained failures.
    fn most_suspect_function(&self) -> Option<(&String, &FailedFunction)> {
        self.failed
            .iter()
            .filter(|(function, _)| !self.succeeded.contains(*function))
            .min_by_key(|(_, failed)| Reverse(failed.unexplained_runs))
    }

    /// Returns a shortfall that the rules accept, so that it only gets a warning.
    pub(crate) fn tolerated(&self) -> Option<Shortfall> {
        if self.tolerates_shortfall() {
            self.shortfall()
        } else {
            None
        }
    }

    fn tolerates_shortfall(&self) -> bool {
        self.has_states
            && (self.rules.tolerates_unknown
                || self.is_independent() && self.empty_baseline.is_none())
    }

    fn has_run(&self, ending: Ending) -> bool {
        self.endings[ending as usize] > 0
    }

    /// Returns whether transactions lacked dependencies, and the search accepts that.
    fn is_independent(&self) -> bool {
        self.accepts_independence && self.lacked_dependencies
    }
}

impl Shortfall {
    /// Returns the seed of a run that shows the shortfall, if a single run can.
    pub fn seed(&self) -> Option<u64> {
        match self {
            Shortfall::NeverSucceeded { seed, .. }
            | Shortfall::NoState { seed, .. }
            | Shortfall::NothingJudged { seed, .. }
            | Shortfall::EmptyBaseline { seed } => Some(*seed),
            Shortfall::NoValidRun | Shortfall::Unreached(_) | Shortfall::IdleFault(_) => None,
        }
    }

    fn ending(&self) -> Ending {
        match self {
            Shortfall::NeverSucceeded {
                is_blamed: true, ..
            } => Ending::Invalid,
            _ => Ending::Unknown,
        }
    }
}

/// Shows the reason as the end of a sentence.
impl fmt::Display for Shortfall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let any = |runs: &u64| match runs {
            1 => "the only run".to_owned(),
            _ => format!("any of the {runs} runs"),
        };
        match self {
            Shortfall::NeverSucceeded { function, runs, .. } => write!(f, "no `{function}` succeeded in {}", any(runs)),
            Shortfall::NoState { runs, .. } => write!(f, "an invariant checked no state in {}", any(runs)),
            Shortfall::NothingJudged { runs, .. } => write!(f, "the checks could not judge {}", any(runs)),
            Shortfall::EmptyBaseline { .. } => f.write_str(
                "the run without deviations is inconclusive; if the nodes are right, choose another seed, or raise \
                 the rate or the time limit",
            ),
            Shortfall::NoValidRun => f.write_str("no run was valid, so the test is inconclusive"),
            Shortfall::IdleFault(text) => f.write_str(text),
            Shortfall::Unreached(cases) => write!(
                f,
                "no run reached {}, which `sometimes` demands; add seeds, time or faults, or name the case in \
                 `Test::allow_unreached` or --allow-unreached",
                Vec::from_iter(cases.iter().map(|case| format!("{case:?}"))).join(" or ")
            ),
        }
    }
}

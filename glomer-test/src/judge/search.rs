//! The verdict on all runs of a search.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::ending::Ending;
use super::rules::{Role, Rules};
use super::{Inconclusive, Judgement};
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
    succeeded: BTreeSet<String>,
    /// For each function that never succeeded in some inconclusive run: the smallest of their seeds, and
    /// the number of those in which it failed without a fault.
    failed: BTreeMap<String, (u64, u64)>,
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
    /// Each run was inconclusive.
    NothingJudged { seed: u64, runs: u64 },
    /// The run without deviations of an exhaustive search is inconclusive.
    EmptyBaseline { seed: u64 },
    /// The user accepts unknown runs, but no run was valid.
    NoValidRun,
    /// No run reached these cases of `sometimes`.
    Unreached(Vec<String>),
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
        self.succeeded.extend(answers.succeeded.iter().cloned());
        let Some(why) = judgement.inconclusive else {
            self.worst = self.worst.max(Some(judgement.ending));
            return;
        };
        self.inconclusive = Some(self.inconclusive.unwrap_or(seed).min(seed));
        self.lacked_dependencies |= why == Inconclusive::NoDependencies;
        for function in &answers.failed {
            let (first, blamed) = self.failed.entry(function.clone()).or_insert((seed, 0));
            *first = seed.min(*first);
            *blamed += u64::from(answers.is_unexplained());
        }
    }

    /// Decides the verdict of the search. `unreached` has the cases that it had to reach, and did not.
    pub(crate) fn judge(&self, unreached: Vec<String>) -> (Ending, Option<Shortfall>) {
        let has = |ending: Ending| self.endings[ending as usize] > 0;
        let worst = self.worst.unwrap_or(Ending::Valid);
        let shortfall = match self.shortfall() {
            // Further runs could not have undone a violated guarantee.
            _ if self.is_interrupted && has(Ending::Invalid) => return (Ending::Invalid, None),
            _ if self.is_interrupted => return (Ending::Broken, None),
            _ if self.has_failure => return (worst, None),
            Some(shortfall) if self.tolerated().is_none() => shortfall,
            _ if !has(Ending::Valid) && !self.is_independent() => Shortfall::NoValidRun,
            _ if worst == Ending::Valid && !unreached.is_empty() => Shortfall::Unreached(unreached),
            _ => return (worst, None),
        };
        let ending = match shortfall {
            Shortfall::NeverSucceeded {
                is_blamed: true, ..
            } => Ending::Invalid,
            _ => Ending::Unknown,
        };
        (ending.max(worst), Some(shortfall))
    }

    /// Returns why the runs so far are inconclusive, although none of them failed.
    pub fn shortfall(&self) -> Option<Shortfall> {
        if let Some(seed) = self.empty_baseline
            && !self.has_failure
        {
            return Some(Shortfall::EmptyBaseline { seed });
        }
        // The few operations of a schedule need not let each function succeed.
        if self.worst > Some(Ending::Valid)
            || self.worst.is_some() && self.rules.role == Role::Replay
        {
            return None;
        }
        let runs: u64 = self.endings.iter().sum();
        let failed = self
            .failed
            .iter()
            .filter(|(function, _)| !self.succeeded.contains(*function));
        match failed.min_by_key(|(_, (_, blamed))| Reverse(*blamed)) {
            Some((function, &(seed, blamed))) => Some(Shortfall::NeverSucceeded {
                function: function.clone(),
                seed,
                runs,
                is_blamed: blamed >= RUNS_TO_BLAME,
            }),
            None if self.worst.is_some() => None,
            None => self
                .inconclusive
                .map(|seed| Shortfall::NothingJudged { seed, runs }),
        }
    }

    /// Returns a shortfall that the rules accept, so that it only gets a warning.
    pub(crate) fn tolerated(&self) -> Option<Shortfall> {
        let is_accepted =
            self.rules.tolerates_unknown || self.is_independent() && self.empty_baseline.is_none();
        if is_accepted { self.shortfall() } else { None }
    }

    fn is_independent(&self) -> bool {
        self.accepts_independence && self.lacked_dependencies
    }
}

/// Decides the ending of a challenge, from that of its last run. A missed target fails it like a
/// violated guarantee.
pub fn judge_challenge(last: Ending, are_targets_met: bool) -> Ending {
    match last {
        Ending::Valid if !are_targets_met => Ending::Invalid,
        ending => ending,
    }
}

impl Shortfall {
    /// Returns the seed of a run that shows the shortfall, if a single run can.
    pub fn seed(&self) -> Option<u64> {
        match self {
            Shortfall::NeverSucceeded { seed, .. }
            | Shortfall::NothingJudged { seed, .. }
            | Shortfall::EmptyBaseline { seed } => Some(*seed),
            Shortfall::NoValidRun | Shortfall::Unreached(_) => None,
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
            Shortfall::NothingJudged { runs, .. } => write!(f, "the checks could not judge {}", any(runs)),
            Shortfall::EmptyBaseline { .. } => f.write_str(
                "the run without deviations is inconclusive; if the nodes are right, choose another seed, or raise \
                 the rate or the time limit",
            ),
            Shortfall::NoValidRun => f.write_str("no run was valid, so the test is inconclusive"),
            Shortfall::Unreached(cases) => write!(
                f,
                "no run reached {}, which `sometimes` demands; add seeds, time or faults, or name the case in \
                 `Test::allow_unreached` or --allow-unreached",
                Vec::from_iter(cases.iter().map(|case| format!("{case:?}"))).join(" or ")
            ),
        }
    }
}

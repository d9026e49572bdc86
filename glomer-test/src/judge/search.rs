//! The verdict on all runs of a search.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use glomer_checkers_core::internal::Name;

use super::demands::{Demands, SearchCaveat};
use super::ending::Ending;
use super::{Inconclusive, Trial};
use crate::case::rules::Denied;

/// A search has a caveat if at least one in this many runs was inconclusive.
const MANY_INCONCLUSIVE: u64 = 5;

/// What the judge needs to know of any number of runs, including one.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// Whether the user ended the search before its last run.
    pub is_interrupted: bool,
    /// Number of runs with each ending.
    pub(crate) endings: [u64; 4],
    pub(crate) inconclusive_runs: u64,
    pub(crate) demands: Demands,
    /// The smallest seed that may not reproduce its run.
    pub(crate) unrepeatable: Option<u64>,
    /// The seed of an exhaustive search whose run without deviations examined too little.
    empty_baseline: Option<u64>,
    denied: Denied,
    tolerates_unknown: bool,
    has_failure: bool,
    has_valid_run: bool,
    /// The worst ending of the runs that are not inconclusive.
    worst: Option<Ending>,
    /// The smallest seed of an inconclusive run.
    inconclusive: Option<u64>,
    /// Whether each invariant checked a state in some run.
    has_states: bool,
    succeeded: BTreeSet<String>,
    /// The functions that never succeeded in some inconclusive run, each with the smallest such seed.
    failed: BTreeMap<String, u64>,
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
    /// The user has denied this caveat about all runs together.
    Denied(Name, String),
}

impl Tally {
    pub(crate) fn add(&mut self, trial: &Trial) {
        let Trial {
            seed,
            judgement,
            answers,
            ..
        } = trial;
        self.endings[judgement.ending as usize] += 1;
        self.demands.add(trial);
        self.denied.clone_from(&trial.denied);
        self.tolerates_unknown = trial.rules.tolerates_unknown;
        self.has_failure |= trial.has_failed();
        self.has_valid_run |= judgement.ending == Ending::Valid;
        self.has_states |= judgement.inconclusive != Some(Inconclusive::NoState);
        self.succeeded.extend(answers.succeeded.iter().cloned());
        if judgement.inconclusive.is_none() {
            self.worst = self.worst.max(Some(judgement.ending));
            return;
        }

        self.inconclusive_runs += 1;
        self.inconclusive = Some(self.inconclusive.unwrap_or(*seed).min(*seed));
        for function in &answers.failed {
            let smallest = self.failed.entry(function.clone()).or_insert(*seed);
            *smallest = *seed.min(smallest);
        }
    }

    /// Lets the run without deviations decide whether an exhaustive search has examined enough. All its runs have the
    /// same few operations.
    pub(crate) fn add_baseline(&mut self, baseline: &Trial) {
        if baseline.examined_something() {
            self.has_valid_run = true;
        } else {
            self.empty_baseline = Some(baseline.seed);
        }
    }

    /// Returns the number of runs.
    pub(crate) fn total(&self) -> u64 {
        self.endings.iter().sum()
    }

    /// Decides the verdict on all runs, and why they fail together if none of them did.
    pub(crate) fn judge(&self) -> (Ending, Option<Shortfall>) {
        if self.is_interrupted {
            // Further runs could not have undone a violated guarantee.
            if self.endings[Ending::Invalid as usize] > 0 {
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
            return (Ending::Unknown.max(worst), Some(shortfall));
        }
        // A user who accepts unknown runs still needs one run that passed.
        if !self.has_valid_run {
            return (Ending::Unknown.max(worst), Some(Shortfall::NoValidRun));
        }
        // The rest matters only to a search that would otherwise be valid.
        if worst == Ending::Valid
            && let Some(untested) = self.demands.untested().or_else(|| self.denied_caveat())
        {
            return (Ending::Unknown, Some(untested));
        }
        (worst, None)
    }

    /// Returns the caveats about all runs together. Each run has its own, too.
    pub(crate) fn caveats(&self) -> impl Iterator<Item = SearchCaveat> {
        let runs = self.inconclusive_runs;
        let total = self.total();
        let caveat = |name: Name, text: String| SearchCaveat {
            name,
            text,
            advice: String::new(),
        };
        let inconclusive = (runs > 0 && runs * MANY_INCONCLUSIVE >= total).then(|| {
            caveat(
                Name::ManyInconclusive,
                format!("{runs} of {total} runs were inconclusive"),
            )
        });
        // Only the seeds of a search stand for their runs.
        let unrepeatable = match self.unrepeatable {
            Some(seed) if total > 1 => Some(caveat(
                Name::Unrepeatable,
                format!("seed {seed} may not reproduce its run"),
            )),
            _ => None,
        };
        inconclusive
            .into_iter()
            .chain(self.demands.caveats())
            .chain(unrepeatable)
    }

    fn denied_caveat(&self) -> Option<Shortfall> {
        let caveat = self
            .caveats()
            .find(|caveat| self.denied.contains(&caveat.name))?;
        Some(Shortfall::Denied(caveat.name, caveat.with_advice()))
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

        // The few operations of a schedule need not let each function succeed.
        if self.has_valid_run && self.demands.is_of_schedule {
            return None;
        }

        let runs = self.total();
        if let Some(seed) = self.inconclusive
            && !self.has_states
        {
            return Some(Shortfall::NoState { seed, runs });
        }
        let mut failed = self.failed.iter();
        if let Some((function, &seed)) =
            failed.find(|(function, _)| !self.succeeded.contains(*function))
        {
            let function = function.clone();
            return Some(Shortfall::NeverSucceeded {
                function,
                seed,
                runs,
            });
        }
        if self.has_valid_run {
            return None;
        }
        let seed = self.inconclusive?;
        Some(Shortfall::NothingJudged { seed, runs })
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
        self.has_states && self.tolerates_unknown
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
            _ => None,
        }
    }

    /// Returns the sentence that ends a command. `subject` is what fails, such as "search".
    pub fn sentence(&self, subject: &str) -> String {
        format!("The {subject} fails because {self} [{}].", self.name())
    }

    /// Returns the stable name.
    pub(crate) fn name(&self) -> Name {
        match self {
            Shortfall::NeverSucceeded { .. } => Name::NeverSucceeded,
            Shortfall::NoState { .. } => Name::IdleInvariant,
            Shortfall::Unreached(_) => Name::UnreachedCase,
            Shortfall::IdleFault(_) => Name::IdleFault,
            Shortfall::Denied(name, _) => *name,
            _ => Name::Inconclusive,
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
            Shortfall::Denied(_, text) => write!(f, "a caveat is denied: {text}"),
            Shortfall::Unreached(cases) => write!(
                f,
                "no run reached {}, which `sometimes` demands; add seeds, time or faults, or name the case in \
                 `Test::allow_unreached` or --allow-unreached",
                Vec::from_iter(cases.iter().map(|case| format!("{case:?}"))).join(" or ")
            ),
        }
    }
}

//! Runs a case again, to check its result, to shrink it, and to find its causes. No further run changes a verdict.
//!
//! A module imports only from the rows below it:
//!
//! | modules | responsibility |
//! | --- | --- |
//! | `shrink` | finds a smaller run that fails in the same way |
//! | `experiments`, `confirmation`, `repetition` | run a case again, to explain or to check its result |
//! | `budget`, `base`, `sameness`, `difference` | account for runs, build their input, and compare them |
//! | `lab`, `nodes`, `limits` | what runs and judges a case, and what that may cost |

mod base;
mod budget;
pub mod confirmation;
pub mod difference;
pub(crate) mod experiments;
mod lab;
pub(crate) mod limits;
mod lock;
mod nodes;
pub mod repetition;
pub mod sameness;
pub mod shrink;

use glomer_checkers_core::internal::Name;

pub use self::lab::Lab;
pub use self::limits::{Headway, Hosting};
pub use self::lock::locked;
pub use self::nodes::{Detail, Nodes, Purpose};
use crate::explanation::Explanation;
use crate::explanation::experiments::Experiments;
use crate::explanation::saving_change::SavingChange;
use crate::judge::Trial;

/// A trial, and what further runs have shown about it.
#[derive(Debug)]
pub struct Inquiry {
    /// The run that counts.
    pub trial: Trial,
    /// Why the seed may not reproduce the run. Its driver may know that without a repetition.
    pub unrepeatable: Option<String>,
    /// The confirmed causes, the trails and the turns.
    pub experiments: Experiments,
    /// The change to a message with which the run was valid.
    pub remedy: Option<SavingChange>,
    /// What the other runs of a challenge found, if this one stands for all of them.
    pub further: Option<FurtherRuns>,
    /// For a smallest run, whether Maelstrom would accept the run that it was shrunk from.
    pub original_passes_maelstrom: bool,
    /// What the further runs changed, or why they could not take place.
    pub warnings: Vec<String>,
    /// The warnings that belong to the failure of a test.
    pub notes: Vec<String>,
    /// Whether the run takes too much real time for shrinking.
    is_too_slow: bool,
}

/// The caveats of all runs of a challenge.
#[derive(Clone, Debug, Default)]
pub struct FurtherRuns {
    /// The caveat of the closing line.
    pub caveat: Option<String>,
    /// The names of all caveats.
    pub names: Vec<Name>,
    /// A warning for each run with a new caveat.
    pub warnings: Vec<String>,
    /// The commands with which these warnings end.
    pub commands: Vec<String>,
}

impl Inquiry {
    /// Begins an inquiry, without any further run.
    pub fn new(trial: Trial) -> Inquiry {
        Inquiry {
            unrepeatable: trial.run.timing.unrepeatable().map(str::to_owned),
            trial,
            experiments: Experiments::default(),
            remedy: None,
            further: None,
            original_passes_maelstrom: false,
            warnings: Vec::new(),
            notes: Vec::new(),
            is_too_slow: false,
        }
    }

    /// Returns the reasons for the verdict, with the causes that are confirmed so far.
    pub(crate) fn explanation(&self) -> Explanation {
        Explanation::new(&self.trial, &self.experiments)
    }

    /// Returns whether Maelstrom would accept the run, and the one that it was shrunk from.
    pub(crate) fn passes_maelstrom(&self) -> bool {
        self.trial.passes_maelstrom()
            && (!self.trial.rules.is_shrunk || self.original_passes_maelstrom)
    }
}

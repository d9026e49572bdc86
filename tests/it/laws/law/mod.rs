//! The laws, one in each file.

mod advice;
mod agreement;
mod claims;
mod clocks;
mod correct;
mod idle;
mod nats;
mod printed;
mod progress;
mod record;
mod searches;
mod subjects;
mod survival;
mod words;

use glomer_runtime::Rng;

use crate::laws::case::{Case, Way};
use crate::laws::folder::{CaseFolder, Outcome};
use crate::laws::stored::Stored;
use crate::laws::tally::Tally;
use crate::laws::terminal::{self, Diagram};

/// A case that has run.
struct Trial<'a> {
    case: &'a Case,
    sandbox: &'a CaseFolder,
    outcome: &'a Outcome,
}

impl Trial<'_> {
    /// Returns the stored runs, and their smallest runs.
    fn runs(&self) -> impl Iterator<Item = &Stored> {
        self.outcome.runs.iter().flat_map(Stored::with_smallest)
    }

    /// Returns the smallest run, if the output describes exactly one.
    fn smallest(&self) -> Option<&Stored> {
        let mut all = self
            .outcome
            .runs
            .iter()
            .flat_map(|run| run.smallest.as_deref());
        let is_described = !self.case.has("json") && !self.case.has("results");
        let first = all.next()?;
        (all.next().is_none() && is_described).then_some(first)
    }

    /// Returns the diagram of the [`smallest`](Trial::smallest) run.
    fn diagram(&self) -> Option<Diagram<'_>> {
        terminal::diagrams(&self.outcome.text).pop()
    }

    /// Returns random numbers for this purpose.
    fn rng(&self, purpose: &str) -> Rng {
        Rng::named(self.case.seed, &[purpose])
    }
}

/// Runs a case, and checks each law that applies to it.
pub(crate) fn check(case: &Case, sandbox: &CaseFolder, tally: &mut Tally) {
    if case.way == Way::Nats {
        return nats::check(case, sandbox, tally);
    }
    let outcome = &sandbox.run_case(case);
    let trial = &Trial {
        case,
        sandbox,
        outcome,
    };
    correct::check(trial, tally);
    record::check(trial, tally);
    subjects::check(trial, tally);
    claims::check(trial, tally);
    printed::check(trial, tally);
    words::check(trial, tally);
    clocks::check(trial, tally);
    progress::check(trial, tally);
    survival::check(trial, tally);
    searches::check(trial, tally);
    agreement::check(trial, tally);
    // These laws also apply to the commands of the others.
    advice::check(trial, tally);
    idle::check(trial, tally);
    // No other law could read the run after this.
    agreement::check_truncated_run(trial, tally);
}

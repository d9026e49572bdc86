//! The cases that a search must reach, and how many of its runs did.

use std::collections::BTreeMap;

use glomer_checkers_core::internal::counted;
use glomer_engine::internal::drivers::run::Run;

/// The cases of a search.
#[derive(Clone, Debug, Default)]
pub(crate) struct Coverage {
    /// The number of runs that reached each case.
    runs: BTreeMap<String, usize>,
    /// The cases that no run has to reach.
    optional: Vec<String>,
}

impl Coverage {
    pub(crate) fn with_optional(cases: &[String]) -> Coverage {
        Coverage {
            optional: cases.to_vec(),
            ..Coverage::default()
        }
    }

    /// Returns a warning for each optional case that no node or invariant named.
    pub(crate) fn unknown_optional(&self) -> impl Iterator<Item = String> {
        let optional = self.optional.iter();
        let unknown = optional.filter(|case| !self.runs.contains_key(*case));
        unknown.map(|case| {
            format!("allowing {case:?} to be unreached has no effect, because no call of `sometimes` named it")
        })
    }

    pub(crate) fn add(&mut self, run: &Run) {
        for (case, is_reached) in &run.cases {
            *self.runs.entry(case.clone()).or_default() += usize::from(*is_reached);
        }
    }

    /// Returns the end of the line of evidence: `; "a leader changed" in 12 runs`. Empty without cases.
    pub(crate) fn evidence(&self) -> String {
        let part =
            |(case, runs): (&String, &usize)| format!("; {case:?} in {}", counted(*runs, "run"));
        self.runs.iter().map(part).collect()
    }

    /// Returns the cases that no run reached.
    pub(crate) fn unreached(&self) -> Vec<String> {
        let unreached = self
            .runs
            .iter()
            .filter(|(case, runs)| **runs == 0 && !self.optional.contains(case));
        unreached.map(|(case, _)| case.clone()).collect()
    }
}

//! The cases that a search must reach, and how many of its runs did.

use std::collections::BTreeMap;

use crate::drivers::run::Run;
use crate::internal::counted;

/// The cases of a search.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage {
    /// The number of runs that reached each case.
    runs: BTreeMap<String, usize>,
    /// The cases that no run has to reach.
    optional: Vec<String>,
}

impl Coverage {
    pub(super) fn with_optional(cases: &[String]) -> Coverage {
        Coverage {
            optional: cases.to_vec(),
            ..Coverage::default()
        }
    }

    /// Returns a warning for each optional case that no node or invariant named.
    pub(super) fn unknown_optional(&self) -> impl Iterator<Item = String> {
        let optional = self.optional.iter();
        let unknown = optional.filter(|case| !self.runs.contains_key(*case));
        unknown.map(|case| {
            format!("allowing {case:?} to be unreached has no effect, because no call of `sometimes` named it")
        })
    }

    pub(super) fn add(&mut self, run: &Run) {
        for (case, is_reached) in &run.cases {
            *self.runs.entry(case.clone()).or_default() += usize::from(*is_reached);
        }
    }

    /// Returns the end of the line of evidence: `; "a leader changed" in 12 runs`. Empty without cases.
    pub(super) fn evidence(&self) -> String {
        let part =
            |(case, runs): (&String, &usize)| format!("; {case:?} in {}", counted(*runs, "run"));
        self.runs.iter().map(part).collect()
    }

    /// Names the cases that no run reached, if there are any.
    pub(super) fn unreached(&self) -> Option<String> {
        let unreached = self
            .runs
            .iter()
            .filter(|(case, runs)| **runs == 0 && !self.optional.contains(case));
        let cases: Vec<String> = unreached.map(|(case, _)| format!("{case:?}")).collect();
        (!cases.is_empty()).then(|| {
            format!(
                "no run reached {}, which `sometimes` demands; add seeds, time or faults, or name \
                 the case in `Test::allow_unreached` or --allow-unreached",
                cases.join(" or ")
            )
        })
    }
}

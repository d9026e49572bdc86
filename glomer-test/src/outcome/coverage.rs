//! The cases that a search must reach, and how many of its runs did.

use std::collections::BTreeMap;

use crate::drivers::run::Run;
use crate::internal::counted;

/// The number of runs that reached each case.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage(BTreeMap<String, usize>);

impl Coverage {
    pub(super) fn add(&mut self, run: &Run) {
        for (case, is_reached) in &run.cases {
            *self.0.entry(case.clone()).or_default() += usize::from(*is_reached);
        }
    }

    /// Returns the end of the line of evidence: `; "a leader changed" in 12 runs`. Empty without cases.
    pub(super) fn evidence(&self) -> String {
        let part =
            |(case, runs): (&String, &usize)| format!("; {case:?} in {}", counted(*runs, "run"));
        self.0.iter().map(part).collect()
    }

    /// Names the cases that no run reached, if there are any.
    pub(super) fn unreached(&self) -> Option<String> {
        let unreached = self.0.iter().filter(|(_, runs)| **runs == 0);
        let cases: Vec<String> = unreached.map(|(case, _)| format!("{case:?}")).collect();
        (!cases.is_empty()).then(|| {
            format!(
                "no run reached {}, which `sometimes` demands; add seeds, time or faults",
                cases.join(" or ")
            )
        })
    }
}

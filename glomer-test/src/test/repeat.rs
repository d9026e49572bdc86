//! Repeats a passing run, to find out whether seeds repeat their runs.

use glomer_runtime::sim::Program;

use super::{Test, Tested};
use crate::outcome::difference::{self, CAUSES};

impl Test {
    /// Repeats a run, and returns a warning if the second run differs.
    pub(super) fn repeat(
        &self,
        first: &Tested,
        program: &(dyn Fn(usize) -> Program + Sync),
    ) -> Option<String> {
        // Checks may count the runs that they see.
        let unchecked = Test {
            checks: Vec::new(),
            invariants: Vec::new(),
            ..self.clone()
        };
        let second = unchecked.run_plan(first.plan.clone(), program, None);
        let mut difference = difference::between(&first.run, &second.run)?;
        // Each hash table of an invariant changes the keys of the tables that nodes create later.
        if cfg!(feature = "seeded-hashes") && !self.invariants.is_empty() {
            let third = unchecked.run_plan(first.plan.clone(), program, None);
            difference = difference::between(&second.run, &third.run)?;
        }
        Some(format!(
            "a second run with seed {} was different, so a failure would neither repeat nor shrink; \
             {CAUSES}. {difference}",
            first.seed
        ))
    }
}

//! What the checks of a run examined, and what its faults struck.

use crate::drivers::run::Run;
pub(crate) use crate::engine::impact::FaultUse;

/// What the checks of a run examined.
#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence {
    /// Number of invariants.
    pub(crate) invariants: usize,
    /// Number of states that an invariant checked.
    pub(crate) states: u64,
    /// The faults that the user asked for.
    pub(crate) faults: Vec<FaultUse>,
}

impl Evidence {
    pub(super) fn of(run: &Run) -> Evidence {
        let checked = run.checked_states.iter().flatten();
        Evidence {
            invariants: run.checked_states.len(),
            states: checked.copied().max().unwrap_or(0),
            faults: run.impact.faults.clone(),
        }
    }
}

//! The power loss that ends a run. It is an entry among the faults, so shrinking can remove it.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;

use super::{AFTER_PROBES, Meaning, NamedEffect, POWER_LOSS, PlannedFault, Schedule};

impl Schedule {
    /// Returns whether the schedule has the entry for a power loss after the probes.
    #[doc(hidden)]
    pub fn has_power_loss(&self) -> bool {
        self.faults
            .iter()
            .any(|fault| fault.meaning() == Meaning::PowerLoss)
    }

    pub(crate) fn add_power_loss(&mut self) {
        let entry = PlannedFault {
            fault: POWER_LOSS.to_owned(),
            value: Edn::kw(AFTER_PROBES),
            begin: Duration::ZERO,
            end: None,
            effects: Vec::new(),
        };
        self.faults.insert(0, entry);
    }

    /// Returns whether one fault kills all nodes.
    pub(crate) fn kills_all(&self) -> bool {
        self.faults.iter().any(|fault| {
            let is_killed =
                |node: &String| fault.effects.contains(&NamedEffect::Kill(node.clone()));
            self.nodes.iter().all(is_killed)
        })
    }
}

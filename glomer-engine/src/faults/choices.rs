//! The values of the nodes' options in plans and schedules.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::{Chooser, Chosen};

use super::plan::Plan;
use super::schedule::{CHOICE, Meaning, PlannedFault, Schedule};

impl Plan {
    /// Returns the source of the nodes' options. The values of the plan override those of its schedule.
    pub fn chooser(&self) -> Chooser {
        let scheduled = self.schedule.iter().flat_map(|schedule| schedule.choices());
        let scheduled = scheduled.map(|(name, value)| (name.to_owned(), value.to_owned()));
        Chooser {
            seed: (self.setting.draws_choices && self.schedule.is_none()).then_some(self.seed),
            values: scheduled.chain(self.setting.choices.clone()).collect(),
        }
    }
}

impl Schedule {
    /// Returns the names and values of the nodes' options. Options with their first values are missing.
    pub fn choices(&self) -> impl Iterator<Item = (&str, &str)> {
        self.faults.iter().filter_map(PlannedFault::choice)
    }

    /// Adds the options of a run. As faults, shrinking removes them like any other.
    pub(crate) fn add_choices(&mut self, choices: &BTreeMap<String, Chosen>) {
        let others = choices.iter().filter(|(_, chosen)| !chosen.is_first);
        let planned = others.map(|(name, chosen)| PlannedFault {
            fault: CHOICE.to_owned(),
            value: Edn::vector([name.as_str(), chosen.value.as_str()]),
            begin: Duration::ZERO,
            end: None,
            effects: Vec::new(),
        });
        self.faults.splice(0..0, planned);
    }
}

impl PlannedFault {
    /// Returns the name and the value of an option, if this entry of a schedule is one.
    pub(super) fn choice(&self) -> Option<(&str, &str)> {
        if self.meaning() != Meaning::Choice {
            return None;
        }
        match self.value.as_seq()? {
            [name, value] => name.name().zip(value.name()),
            _ => None,
        }
    }
}

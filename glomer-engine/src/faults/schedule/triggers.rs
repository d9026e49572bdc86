//! The writes that ended the rounds of a run. Each is an entry among the faults, from its invocation to its
//! acknowledgement.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;

use super::{ACKNOWLEDGED_WRITE, Meaning, PlannedFault, Schedule, TRIGGER};

impl Schedule {
    /// Returns the times of the triggers that end before the time limit, in order.
    pub(crate) fn triggers(&self) -> Vec<Range<Duration>> {
        let triggers = self.faults.iter().filter_map(PlannedFault::trigger);
        let triggers = triggers.filter(|write| write.end < self.time_limit);
        let mut triggers: Vec<Range<Duration>> = triggers.collect();
        triggers.sort_by_key(|write| write.start);
        triggers
    }

    /// Returns the index of a trigger that ends after the next one has begun.
    pub(in crate::faults) fn overlapping_trigger(&self) -> Option<usize> {
        let entries = self.faults.iter().enumerate();
        let triggers = entries.filter_map(|(index, entry)| Some((entry.trigger()?, index)));
        let mut triggers: Vec<(Range<Duration>, usize)> = triggers.collect();
        triggers.sort_by_key(|(write, _)| (write.start, write.end));
        let pair = triggers
            .windows(2)
            .find(|pair| pair[1].0.start < pair[0].0.end)?;
        Some(pair[0].1)
    }

    pub(crate) fn add_trigger(&mut self, write: Range<Duration>) {
        self.faults.push(PlannedFault {
            fault: TRIGGER.to_owned(),
            value: Edn::kw(ACKNOWLEDGED_WRITE),
            begin: write.start,
            end: Some(write.end),
            effects: Vec::new(),
        });
    }

    /// Removes the triggers whose write is gone, or that no fault follows.
    pub(super) fn without_idle_triggers(mut self) -> Schedule {
        let invocations: BTreeSet<Duration> = self.operations.iter().map(|op| op.at).collect();
        let faults = self.faults.iter().filter(|entry| entry.is_fault());
        let last_change = faults.map(|fault| fault.end.unwrap_or(fault.begin)).max();
        let is_used = |write: Range<Duration>| {
            invocations.contains(&write.start)
                && write.end < self.time_limit
                && Some(write.end) < last_change
        };
        self.faults
            .retain(|entry| entry.trigger().is_none_or(is_used));
        self
    }
}

impl PlannedFault {
    /// Returns the times of a write, if this entry of a schedule is a trigger.
    #[doc(hidden)]
    pub fn trigger(&self) -> Option<Range<Duration>> {
        let end = self.end?;
        (self.meaning() == Meaning::Trigger && self.begin <= end && self.effects.is_empty())
            .then_some(self.begin..end)
    }
}

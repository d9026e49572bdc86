//! Smaller versions of a schedule, which shrinking and experiments try.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use glomer_runtime::sim::MessageChange;

use super::Schedule;
use crate::faults::Effect;
use crate::faults::limits::LONGEST;
use crate::workloads::{AnyWorkload, Notation};

#[doc(hidden)]
impl Schedule {
    /// Returns the schedule without the operations with these ascending indices, and without those that depend on them.
    pub fn without_operations(&self, removed: &[usize], workload: &AnyWorkload) -> Schedule {
        let operations = self.operations.iter().map(|op| (op.thread, op.notation()));
        let operations: Vec<(usize, Notation)> = operations.collect();
        let mut kept = BTreeSet::new();
        for (index, needed) in workload.dependencies(&operations).into_iter().enumerate() {
            let has_needed = needed.is_none_or(|needed| kept.contains(&needed));
            if has_needed && removed.binary_search(&index).is_err() {
                kept.insert(index);
            }
        }
        self.with_operations(&kept)
    }

    /// Returns the schedule with these operations only.
    pub fn with_operations(&self, kept: &BTreeSet<usize>) -> Schedule {
        let mut smaller = self.clone();
        let mut indices = 0..;
        smaller
            .operations
            .retain(|_| indices.next().is_some_and(|index| kept.contains(&index)));
        smaller.without_idle_triggers()
    }

    /// Returns the schedule with another seed.
    pub fn with_seed(&self, seed: u64) -> Schedule {
        Schedule {
            seed,
            ..self.clone()
        }
    }

    /// Multiplies all times by a factor.
    pub fn stretch(&mut self, factor: f64) {
        let later = |time: Duration| time.mul_f64(factor).min(LONGEST);
        for op in &mut self.operations {
            op.at = later(op.at);
        }
        for fault in &mut self.faults {
            fault.begin = later(fault.begin);
            fault.end = fault.end.map(later);
        }
        for write in &mut self.triggers {
            *write = later(write.start)..later(write.end);
        }
        self.time_limit = later(self.time_limit);
    }

    /// Returns the schedule up to a time.
    pub fn until(&self, end: Duration) -> Schedule {
        let mut shorter = self.clone();
        shorter.time_limit = end;
        shorter.operations.retain(|op| op.at < end);
        shorter.faults.retain(|fault| fault.begin < end);
        shorter.without_idle_triggers()
    }

    /// Returns the number of options, final crashes, changed messages, faults and crashes in restarts. Triggers do
    /// not count, because they leave with their writes.
    pub fn removable_faults(&self) -> usize {
        self.choices.len()
            + usize::from(self.final_crash.is_some())
            + self.message_changes.len()
            + self.faults.len()
            + self
                .effects()
                .filter(|effect| matches!(effect, Effect::InRestart(_)))
                .count()
    }

    /// Returns the schedule without some of its [removable](Schedule::removable_faults) faults.
    pub fn without_faults(&self, removed: Range<usize>) -> Schedule {
        let mut smaller = self.clone();
        let mut indices = 0..;
        let mut stays = || {
            indices
                .next()
                .is_some_and(|index| !removed.contains(&index))
        };
        smaller.choices.retain(|_, _| stays());
        smaller.final_crash.take_if(|_| !stays());
        smaller.message_changes.retain(|_| stays());
        smaller.faults.retain_mut(|fault| {
            let is_kept = stays();
            fault
                .effects
                .retain(|effect| !matches!(effect, Effect::InRestart(_)) || stays());
            is_kept
        });
        smaller.without_idle_triggers()
    }

    /// Returns the schedule [without a node](glomer_checkers_core::internal::Cast::without_node), its clients, and
    /// the effects on it.
    pub fn without_node(&self, removed: usize) -> Schedule {
        let mut smaller = self.clone();
        let cast = self.cast();
        let rest = cast.without_node(removed);
        smaller.nodes = rest.nodes().to_vec();
        smaller.concurrency = rest.threads();
        if let Some(names) = &mut smaller.client_nodes {
            *names = rest
                .client_nodes()
                .iter()
                .map(|node| rest.nodes()[*node].clone())
                .collect();
        }
        smaller.operations.retain_mut(|op| {
            let thread = cast.thread_without_node(op.thread, removed);
            thread.inspect(|thread| op.thread = *thread).is_some()
        });

        let renumber = |node: usize| (node != removed).then(|| node - usize::from(node > removed));
        smaller.faults.retain_mut(|fault| {
            let effects = fault.effects.iter();
            fault.effects = effects
                .filter_map(|effect| effect.renumber(&renumber))
                .collect();
            !fault.effects.iter().all(Effect::is_crash_point)
        });

        let names = &self.nodes;
        let rename = |name: &str| Some(&names[renumber(cast.index(name)?)?]);
        let changes = self.message_changes.iter().filter_map(|change| {
            let [from, to] = [rename(&change.from)?, rename(&change.to)?];
            Some(MessageChange::new(from, to, change.number, change.fate))
        });
        smaller.message_changes = changes.collect();
        smaller.without_idle_triggers()
    }

    /// Returns the schedule without the nodes with these ascending indices. The last node with clients stays.
    pub fn without_nodes(&self, removed: impl DoubleEndedIterator<Item = usize>) -> Schedule {
        let mut smaller = self.clone();
        for node in removed.rev() {
            if smaller.cast().client_nodes() != [node] {
                smaller = smaller.without_node(node);
            }
        }
        smaller
    }

    /// Returns the time at which the last operation, fault or trigger starts or ends.
    pub fn last(&self) -> Duration {
        let operations = self.operations.iter().map(|op| op.at);
        let faults = self
            .faults
            .iter()
            .map(|fault| fault.begin.max(fault.end.unwrap_or_default()));
        let triggers = self.triggers.iter().map(|write| write.end);
        operations
            .chain(faults)
            .chain(triggers)
            .max()
            .unwrap_or_default()
    }

    /// Removes the triggers whose write is gone, or that no fault follows.
    fn without_idle_triggers(mut self) -> Schedule {
        let invocations: BTreeSet<Duration> = self.operations.iter().map(|op| op.at).collect();
        let last_change = self
            .faults
            .iter()
            .map(|fault| fault.end.unwrap_or(fault.begin))
            .max();
        self.triggers.retain(|write| {
            invocations.contains(&write.start)
                && write.end < self.time_limit
                && Some(write.end) < last_change
        });
        self
    }
}

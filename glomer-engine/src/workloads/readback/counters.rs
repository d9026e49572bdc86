//! Follows whether the last read of each thread has the sum of a counter.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, Outcome};
use glomer_checkers_core::internal::counter::possible_sums;
use glomer_checkers_core::internal::objects::AddOrRead;
use rustc_hash::FxHashMap;

use super::{Readback, Stage, Unseen};

#[derive(Default)]
pub(crate) struct CounterReads {
    acknowledged: i128,
    indeterminate: Vec<i128>,
    /// The acknowledged additions of the probes.
    probes: Vec<i128>,
    /// The index of each thread's last one.
    last_probes: BTreeMap<usize, usize>,
    /// Like `possible`, if each of these may be missing.
    possible_without_probes: OnceCell<Option<Vec<(i128, i128)>>>,
    /// The ranges of correct sums; `None` if they are too many.
    possible: OnceCell<Option<Vec<(i128, i128)>>>,
    has_negative: bool,
    /// Whether the probes have begun, so each node has had all additions of the main phase.
    is_probing: bool,
    /// Whether nodes may have to recover these additions again.
    had_outage: bool,
    /// The last read of each thread since the last addition.
    reads: FxHashMap<usize, Edn>,
}

impl CounterReads {
    fn lacks_only_probes(&self, read: i128) -> bool {
        let old = self.acknowledged - self.probes.iter().sum::<i128>();
        let sums = self
            .possible_without_probes
            .get_or_init(|| possible_sums(old, &[&self.indeterminate[..], &self.probes].concat()));
        sums.as_ref()
            .is_none_or(|all| all.iter().any(|(min, max)| (*min..=*max).contains(&read)))
    }
}

impl Readback<AddOrRead, Edn> for CounterReads {
    fn note(&mut self, thread: usize, stage: Stage, operation: &Operation<AddOrRead, Edn>) {
        match (&operation.op, &operation.outcome) {
            (AddOrRead::Add(Edn::Int(delta)), Outcome::Ok(_) | Outcome::Info) => {
                match operation.output() {
                    Some(_) => self.acknowledged += i128::from(*delta),
                    None => self.indeterminate.push((*delta).into()),
                }
                if stage == Stage::Probe && operation.output().is_some() {
                    self.probes.push((*delta).into());
                    self.last_probes.insert(thread, operation.invoked.index);
                }
                self.has_negative |= *delta < 0;
                self.is_probing = stage != Stage::Main;
                self.possible.take();
                self.possible_without_probes.take();
                self.reads.clear();
            }
            (AddOrRead::Read, Outcome::Ok(sum)) if stage == Stage::Final => {
                self.reads.insert(thread, sum.clone());
            }
            _ => {}
        }
    }

    fn repeat_probes(&mut self) {
        self.had_outage = true;
    }

    fn unseen(&self, thread: usize) -> Option<(AddOrRead, Unseen)> {
        let Some(read) = self.reads.get(&thread) else {
            return Some((AddOrRead::Read, Unseen::ALL));
        };
        let read = i128::from(read.as_int()?);
        let sum = self.acknowledged;
        let possible = self
            .possible
            .get_or_init(|| possible_sums(sum, &self.indeterminate));
        let lags = match possible.as_ref()?.iter().find(|(_, max)| read <= *max) {
            Some((min, _)) => read < *min,
            // Waiting repairs a sum that is too high only if the node may lack a negative addition.
            None => self.has_negative && (!self.is_probing || self.had_outage),
        };
        if !lags {
            return None;
        }
        let distance = u64::try_from(read.abs_diff(sum)).ok()?;
        Some((
            AddOrRead::Read,
            Unseen {
                has_old_write: !self.lacks_only_probes(read),
                ..Unseen::new(
                    distance,
                    format!("a part of the sum {sum}"),
                    self.last_probes.values().copied(),
                )
            },
        ))
    }
}

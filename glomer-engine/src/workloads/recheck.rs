//! Checks the stored history of a run entry by entry, as the run itself did, and so in the same memory.

use std::collections::HashMap;

use glomer_checkers_core::history::typed::Operation;
use glomer_checkers_core::history::{Op, OpType, Process};
use glomer_checkers_core::verdict::Verdict;

use super::checking::Checking;
use super::{Setting, Workload};

/// The checker of a workload of any type.
pub trait Recheck {
    /// Handles the next entry of the history.
    fn add(&mut self, entry: &Op);

    /// Returns the verdict, which is unknown if the workload could not read an entry.
    fn verdict(self: Box<Self>) -> Verdict;
}

pub(super) struct TypedRecheck<W: Workload> {
    checking: Checking<W>,
    /// The invocation of each operation in flight.
    invoked: HashMap<Process, Op>,
    error: Option<String>,
}

impl<W: Workload> TypedRecheck<W> {
    pub(super) fn new(workload: &W, setting: &Setting) -> TypedRecheck<W> {
        TypedRecheck {
            checking: Checking::new(workload, setting),
            invoked: HashMap::new(),
            error: None,
        }
    }

    fn read(
        &mut self,
        invoked: &Op,
        completed: Option<&Op>,
    ) -> Option<Operation<W::Op, W::Output>> {
        Operation::of_entries(invoked, completed).unwrap_or_else(|error| {
            self.error.get_or_insert(error);
            None
        })
    }
}

impl<W: Workload> Recheck for TypedRecheck<W> {
    fn add(&mut self, entry: &Op) {
        if entry.kind == OpType::Invoke {
            if let Some(begun) = self.read(entry, None) {
                self.checking.begins(&begun.op, begun.invoked, true);
                self.invoked.insert(entry.process, entry.clone());
            }
        } else if let Some(invoked) = self.invoked.remove(&entry.process)
            && let Some(ended) = self.read(&invoked, Some(entry))
        {
            self.checking.ends(ended);
        }
    }

    fn verdict(mut self: Box<Self>) -> Verdict {
        let invoked = std::mem::take(&mut self.invoked);
        let unfinished = invoked
            .values()
            .filter_map(|invocation| self.read(invocation, None))
            .collect();
        match self.error {
            Some(error) => Verdict::unknown(error),
            None => self.checking.verdict(unfinished),
        }
    }
}

//! What facts are read from: the record of a run, its messages, and what experiments showed.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::involves_client;

use super::stall::Stall;
use super::suspects::Cause;
use super::traffic::Traffic;
use super::trail::Trail;
use super::unhandled::ErrorKind;
use super::{FEW_OPERATIONS, MAX_EVENTS};
use crate::checks::Symptom;

/// What repetitions of a failed run showed. Only its explanation uses this.
#[derive(Clone, Debug, Default)]
pub struct Experiments {
    /// The events without which the run passed.
    pub causes: Vec<Cause>,
    /// The kinds of its errors that a passing run had, too.
    pub routine_errors: BTreeSet<ErrorKind>,
    /// The trails of the cited writes.
    pub trails: Vec<Trail>,
    /// The functions behind a stuck node, and its last restart.
    pub stall: Stall,
}

/// A run that is being explained.
pub(crate) struct Index<'a> {
    pub(super) run: &'a Run,
    pub(super) plan: &'a Plan,
    pub(super) experiments: &'a Experiments,
    /// The symptom of the node that was stuck first.
    pub(super) stuck: Option<&'a Symptom>,
    traffic: OnceCell<Traffic<'a>>,
}

impl<'a> Index<'a> {
    pub(crate) fn new(
        run: &'a Run,
        plan: &'a Plan,
        experiments: &'a Experiments,
        stuck: Option<&'a Symptom>,
    ) -> Index<'a> {
        Index {
            run,
            plan,
            experiments,
            stuck,
            traffic: OnceCell::new(),
        }
    }

    /// Returns the time from which [`traffic`](Index::traffic) has all messages.
    pub(super) fn complete_since(&self) -> i64 {
        let journal = &self.run.journal;
        let first = journal
            .all()
            .nth(journal.count().saturating_sub(MAX_EVENTS));
        first.map_or(i64::MAX, |event| event.time)
    }

    /// Returns the messages. They are read on the first call, because shrinking judges many runs that need none.
    ///
    /// Of a long run, these are the last ones, those of the stuck node's clients, and those during its first failures.
    pub(super) fn traffic(&self) -> &Traffic<'_> {
        self.traffic.get_or_init(|| {
            let last = self.complete_since();
            let failures = self
                .stuck
                .iter()
                .flat_map(|stuck| [&stuck.earlier, &stuck.alike]);
            let first = failures.flat_map(|ops| ops.iter().take(FEW_OPERATIONS));
            let writes = self.stuck.iter().flat_map(|stuck| stuck.writes.first());
            let first = Vec::from_iter(first.map(|op| op.index).chain(writes.copied()));

            Traffic::around(self.run, self.plan, &first, |event| {
                let is_of_stuck_node = self.stuck.is_some_and(|stuck| {
                    event.time >= stuck.since()
                        && [&*event.src, &*event.dest].contains(&&*stuck.node)
                });
                event.time >= last || is_of_stuck_node && involves_client(&event.src, &event.dest)
            })
        })
    }
}

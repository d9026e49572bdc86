//! What facts are read from: the record of a run, and its messages.

pub(crate) mod content;
pub mod fields;
pub mod journal_body;
pub(super) mod messages;
pub(crate) mod slice;
pub(super) mod store_calls;

use std::cell::OnceCell;
use std::sync::Arc;

use glomer_checkers_core::internal::Topic;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::{NetEvent, involves_client};

pub use self::messages::hops::hops;
use crate::checks::Symptom;
use crate::judge::Trial;
pub(crate) use crate::trace::MAX_EVENTS;
use crate::trace::Trace;
pub use crate::trace::kind_of;

/// In a run with at most this many operations, as after shrinking, each of them may cause the failure.
const FEW_OPERATIONS: usize = 10;

pub(crate) fn is_small(run: &Run) -> bool {
    !run.schedule.nodes.is_empty() && run.schedule.operations.len() <= FEW_OPERATIONS
}

/// A run that is being explained.
pub(crate) struct Index<'a> {
    pub(crate) run: &'a Run,
    pub(crate) plan: &'a Plan,
    /// The symptom of the node that was stuck first.
    pub(crate) stuck: Option<&'a Symptom>,
    pub(crate) topics: &'a [Topic],
    trial: Option<&'a Trial>,
    trace: OnceCell<Arc<Trace>>,
}

impl<'a> Index<'a> {
    pub(crate) fn new(run: &'a Run, plan: &'a Plan, stuck: Option<&'a Symptom>) -> Index<'a> {
        Index {
            run,
            plan,
            stuck,
            topics: &[],
            trial: None,
            trace: OnceCell::new(),
        }
    }

    /// Returns the index for the decisive reason of a trial.
    pub(crate) fn of_trial(trial: &'a Trial, stuck: Option<&'a Symptom>) -> Index<'a> {
        Index {
            topics: trial.topics(),
            trial: Some(trial),
            ..Index::new(&trial.run, &trial.plan, stuck)
        }
    }

    /// Returns whether the journal shows that the nodes only ever talked to clients, including after the main phase.
    pub(crate) fn has_silent_nodes(&self) -> bool {
        let journal = &self.run.journal;
        journal.count() > 0
            && !journal.is_truncated()
            && journal
                .all()
                .all(|event| involves_client(&event.src, &event.dest))
    }

    /// Returns the time from which [`trace`](Index::trace) has all messages.
    fn complete_since(&self) -> i64 {
        let journal = &self.run.journal;
        let first = journal
            .all()
            .nth(journal.count().saturating_sub(MAX_EVENTS));
        first.map_or(i64::MAX, |event| event.time)
    }

    /// Returns the messages. They are read on the first call, because shrinking judges many runs that need none.
    ///
    /// Of a long run, these are the last ones, those of the stuck node's clients, and those during its first failures.
    pub(crate) fn trace(&self) -> &Trace {
        self.trace.get_or_init(|| {
            let last = self.complete_since();
            let first = self
                .stuck
                .iter()
                .flat_map(|stuck| stuck.alike.iter().take(FEW_OPERATIONS));
            let writes = self.stuck.iter().flat_map(|stuck| stuck.writes.first());
            let first = Vec::from_iter(first.map(|op| op.index).chain(writes.copied()));

            let also = |event: &NetEvent| {
                let is_of_stuck_node = self.stuck.is_some_and(|stuck| {
                    event.time >= stuck.since()
                        && [&*event.src, &*event.dest].contains(&&*stuck.node)
                });
                event.time >= last || is_of_stuck_node && involves_client(&event.src, &event.dest)
            };
            match self.trial {
                Some(trial) => trial.trace_around(&first, also),
                None => Arc::new(Trace::around(self.run, self.plan, &first, also)),
            }
        })
    }
}

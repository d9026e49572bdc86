//! The script of a run: its operations and faults, as the engine and shrinking work with them.
//!
//! The public [`Schedule`](super::schedule::Schedule) has the same facts, but programs may name all its fields, so it
//! cannot get another one. A new fact becomes a field here, and only the [codec](super::schedule::codec) knows how
//! a schedule carries it.

mod edits;

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType, Process};
use glomer_checkers_core::internal::Cast;
use glomer_runtime::sim::{Delivery, MessageChange};

use super::plan::Plan;
use super::schedule::Planned;
use super::{Effect, Strike};
use crate::workloads::Notation;
use crate::workloads::cast::SettingExt;

/// What happens in a run. Everything else follows from the seed and the settings.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Script {
    /// Name of the workload.
    pub workload: String,
    /// Random seed.
    pub seed: u64,
    /// The nodes, and the threads that use them.
    pub cast: Cast,
    /// Duration of the load phase.
    pub time_limit: Duration,
    /// Whether the turn latency keeps the order of all messages to a node, if they have a latency.
    pub keeps_order: bool,
    /// Whether a node reads its links in any order after a pause. Schedules before version 11 keep the order of arrival.
    pub shuffles_links: bool,
    /// Whether a random draw depends on the number of earlier draws instead of its time, as in real time and in schedules
    /// before version 12.
    pub draws_by_count: bool,
    /// Operations, ordered by their times.
    pub operations: Vec<Planned>,
    /// The values of the nodes' options, unless these are their first ones.
    pub choices: BTreeMap<String, String>,
    /// The crash that follows the probes.
    pub final_crash: Option<FinalCrash>,
    /// Changes to the fate of single messages.
    pub message_changes: Vec<MessageChange>,
    /// Faults, ordered by the times at which they begin.
    pub faults: Vec<Episode>,
    /// The writes that ended rounds, each from its invocation to its acknowledgement, in order.
    pub triggers: Vec<Range<Duration>>,
}

/// A fault, from its beginning to its end.
#[derive(Clone, Debug, PartialEq)]
pub struct Episode {
    /// Name of the fault.
    pub name: String,
    /// Its value in the history.
    pub target: Edn,
    /// Time at which it begins.
    pub begin: Duration,
    /// Time at which it ends; `None` for the end of the run.
    pub end: Option<Duration>,
    /// Effects that apply when it begins.
    pub effects: Vec<Effect>,
}

/// The crash of all nodes that ends a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FinalCrash {
    /// A kill after the turn that acknowledged the last write.
    AfterTurn,
    /// A kill at the acknowledgement.
    Kill,
    /// A power loss at the acknowledgement.
    PowerLoss,
}

impl Script {
    /// Creates the script of a run that starts. The run adds its operations and faults.
    pub(crate) fn start(plan: &Plan, followed: Option<&Script>) -> Script {
        Script {
            workload: plan.workload.name().to_owned(),
            seed: plan.seed,
            cast: plan.setting.cast(),
            time_limit: plan.time_limit,
            keeps_order: plan.delivery == Delivery::InTurn
                && followed.is_none_or(|script| script.keeps_order),
            shuffles_links: followed.is_none_or(|script| script.shuffles_links),
            draws_by_count: !plan.draws_by_time(),
            message_changes: followed.map_or(Vec::new(), |script| script.message_changes.clone()),
            ..Script::default()
        }
    }

    pub(crate) fn begin_fault(&mut self, name: &str, at: Duration, strike: &Strike) {
        self.faults.push(Episode {
            name: name.to_owned(),
            target: strike.value.clone(),
            begin: at,
            end: None,
            effects: strike.effects.clone(),
        });
    }

    pub(crate) fn replace_last_effects(&mut self, effects: &[Effect]) {
        if let Some(fault) = self.faults.last_mut() {
            fault.effects = effects.to_vec();
        }
    }

    pub(crate) fn end_fault(&mut self, name: &str, at: Duration) {
        let is_active = |fault: &&mut Episode| fault.name == name && fault.end.is_none();
        if let Some(active) = self.faults.iter_mut().rfind(is_active) {
            active.end = Some(at);
        }
    }

    /// Adds the operations that clients invoked in these entries of a history.
    pub(crate) fn add_invoked(&mut self, entries: &[Op]) {
        let invocations = entries.iter().filter(|op| op.kind == OpType::Invoke);
        self.operations.extend(invocations.filter_map(|op| {
            let Process::Client(process) = op.process else {
                return None;
            };
            Some(Planned {
                thread: self.cast.thread(process)?,
                at: Duration::from_nanos(op.time.unsigned_abs()),
                f: op.f.clone(),
                value: op.value.clone(),
                extra: op.extra.clone(),
            })
        }));
    }

    /// Takes the operations of each thread with their times, in order.
    pub(crate) fn take_queues(&mut self) -> Vec<VecDeque<(Duration, Notation)>> {
        self.operations.sort_by_key(|op| op.at);
        let mut queues = vec![VecDeque::new(); self.cast.threads()];
        for op in std::mem::take(&mut self.operations) {
            let Planned {
                f, value, extra, ..
            } = op;
            queues[op.thread].push_back((op.at, Notation { f, value, extra }));
        }
        queues
    }

    /// Returns whether a node loses its unsynced writes.
    pub(super) fn drops_unsynced(&self) -> bool {
        let mut effects = self.faults.iter().flat_map(|fault| &fault.effects);
        self.final_crash == Some(FinalCrash::PowerLoss)
            || effects.any(|effect| matches!(effect, Effect::PowerLoss(_)))
    }

    /// Returns whether a resumed node reads its links in any order. Only a schedule with a pause says so,
    /// and without one, a replay would not know it.
    pub(crate) fn shuffles_links_now(&self) -> bool {
        let mut effects = self.faults.iter().flat_map(|fault| &fault.effects);
        self.shuffles_links && effects.any(|effect| matches!(effect, Effect::Pause(_)))
    }

    /// Returns whether one fault kills all nodes.
    pub(crate) fn kills_all(&self) -> bool {
        self.faults.iter().any(|fault| {
            let is_killed = |node| {
                fault
                    .effects
                    .iter()
                    .any(|effect| effect.victim() == Some(node))
            };
            (0..self.cast.nodes().len()).all(is_killed)
        })
    }
}

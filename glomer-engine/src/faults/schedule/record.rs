//! Records the schedule of a run while the engine executes it.

use std::collections::VecDeque;
use std::time::Duration;

use glomer_checkers_core::history::{Op, OpType, Process};

use super::{Modes, Planned, PlannedFault, Schedule};
use crate::faults::plan::Plan;
use crate::faults::{Effect, Strike};
use crate::workloads::Notation;

impl Schedule {
    /// Creates the schedule of a run that starts. The run adds its operations and faults, and its driver the settings.
    pub(crate) fn start(plan: &Plan) -> Schedule {
        let followed = plan.schedule.as_deref();
        Schedule {
            workload: plan.workload.name().to_owned(),
            seed: plan.seed,
            nodes: plan.setting.nodes.clone(),
            client_nodes: plan.setting.named_client_nodes.clone(),
            concurrency: plan.setting.concurrency,
            time_limit: plan.time_limit,
            shrunk_from: followed.and_then(|schedule| schedule.shrunk_from.clone()),
            modes: Modes {
                counts_file_calls: None,
                ..plan.modes()
            },
            message_changes: followed
                .map_or(Vec::new(), |schedule| schedule.message_changes.clone()),
            ..Schedule::default()
        }
    }

    pub(crate) fn begin_fault(&mut self, name: &str, at: Duration, strike: &Strike) {
        self.faults.push(PlannedFault {
            fault: name.to_owned(),
            value: strike.value.clone(),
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
        let is_active = |fault: &&mut PlannedFault| fault.fault == name && fault.end.is_none();
        if let Some(active) = self.faults.iter_mut().rfind(is_active) {
            active.end = Some(at);
        }
    }

    /// Adds the operations that clients invoked in these entries of a history.
    pub(crate) fn add_invoked(&mut self, entries: &[Op]) {
        let cast = self.cast();
        let invocations = entries.iter().filter(|op| op.kind == OpType::Invoke);
        self.operations.extend(invocations.filter_map(|op| {
            let Process::Client(process) = op.process else {
                return None;
            };
            Some(Planned {
                thread: cast.thread(process)?,
                at: Duration::from_nanos(op.time.unsigned_abs()),
                f: op.f.clone(),
                value: op.value.clone(),
                extra: op.extra.clone(),
            })
        }));
    }

    /// Returns the operations of each thread with their times, in order.
    pub(crate) fn queues(&self) -> Vec<VecDeque<(Duration, Notation)>> {
        let mut operations: Vec<&Planned> = self.operations.iter().collect();
        operations.sort_by_cached_key(|op| op.at);
        let mut queues = vec![VecDeque::new(); self.concurrency];
        for op in operations {
            queues[op.thread].push_back((op.at, op.notation()));
        }
        queues
    }

    /// Returns whether a resumed node reads its links in any order. A node that an experiment has stopped in place of a
    /// kill does so only in a run with a pause.
    pub(crate) fn shuffles_links_now(&self) -> bool {
        self.modes.shuffles_links
            && self
                .effects()
                .any(|effect| matches!(effect, Effect::Pause(_)))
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
            (0..self.nodes.len()).all(is_killed)
        })
    }
}

//! Ends a run whose phase exceeds its [length](super::watch::phase_length), and says what kept it going.

use std::time::Duration;

use glomer_checkers_core::history::{OpType, Process};
use glomer_checkers_core::internal::counted;

use super::problem::{Limit, Problem};
use super::watch::phase_length::{MAX_FINAL_STEPS, MAX_PROBES};
use super::{Engine, Phase};
use crate::workloads::text::excerpt;

impl Engine {
    /// Counts a step that the workload has chosen after the load phase. Returns whether the run continues.
    pub(super) fn admit_step(&mut self, now: Duration) -> bool {
        let max_steps = match self.phase {
            Phase::Probing(_) => MAX_PROBES,
            _ => MAX_FINAL_STEPS,
        };
        if self.phase_length.add_step(max_steps, self.history_bytes) {
            self.stop_endless_phase(now);
        }
        !self.is_over()
    }

    pub(crate) fn limit_phase(&mut self, now: Duration, turns: u64) {
        let has_own_end = matches!(self.phase, Phase::Load | Phase::Over);
        if !has_own_end && (self.phase_length).note_turns(now, self.plan.recovery_time, turns) {
            self.stop_endless_phase(now);
        }
    }

    fn stop_endless_phase(&mut self, now: Duration) {
        let workload = self.plan.workload.name();
        let steps = counted(self.phase_length.steps() as usize, "step");
        let seconds = self.phase_length.elapsed(now).as_secs();
        let length = format!("after {steps} and {seconds} s");
        let last = self.last_operation(now);
        let last = last.as_deref().unwrap_or(", in which no operation ended");

        let headline = match self.phase {
            Phase::Final(_) => format!(
                "the final phase of workload {workload} had not ended {length}{last}. If that is a bug of the nodes, let \
                 `final_step` return `Done` after some tries or some time, so that `check` sees it"
            ),
            Phase::Probing(_) => format!(
                "the probes of workload {workload} had not ended {length}{last}. Let `probe` return `None` after \
                 a few probes, and give no message a latency of hours"
            ),
            _ => format!(
                "the run was still {} after {seconds} s; give no message a latency of hours, and no request such \
                 a timeout",
                self.status(now).phase
            ),
        };
        let kind = Limit::Phase.exceeded(headline);
        self.stop(Problem::without_node(kind));
    }

    /// Describes the last operation that ended in this phase.
    fn last_operation(&self, now: Duration) -> Option<String> {
        let start = self.history_time(now - self.phase_length.elapsed(now));
        let mut entries = self.history.0.iter().chain(&self.epilogue.history.0);
        let op = entries.rfind(|op| op.kind != OpType::Invoke && op.time >= start)?;
        let Process::Client(process) = op.process else {
            return None;
        };
        let node = self.node_name(self.cast.node_index(self.cast.thread(process)?));

        let (how, result) = match &op.error {
            Some(error) => ("failed with", error),
            None => ("returned", &op.value),
        };
        let result = excerpt(result.to_string().as_bytes());
        Some(format!(
            ". Its last operation was `{}` at {node}, which {how} {result}",
            op.f
        ))
    }
}

//! Judges whether the nodes made progress after the faults had ended.

use std::collections::BTreeMap;

use super::failure_kind::FailureKind;
use super::inconclusive::breaks_a_promise;
use super::judge::NO_OPERATION;
use super::tested::Tested;
use crate::drivers::run::Unsettled;
use crate::history::{Op, OpType, Process};
use crate::internal::{SettingExt, counted, listed, without_numbers};
use crate::verdict::{Reason, Validity};

impl Tested {
    /// Makes a run invalid if a node failed its probes, or a check of the states did not hold in the end.
    pub(super) fn weigh_progress(&mut self) {
        if self.run.problem.is_some() {
            return;
        }
        let unsettled = self.run.unsettled.as_ref().map(unsettled);
        let is_broken = breaks_a_promise(&self.run, &self.results.checked.workload);
        for (kind, reason) in self.stuck_nodes().into_iter().chain(unsettled) {
            if is_broken {
                self.results.why.insert(self.reasons().count(), reason);
                self.failure_kinds.push(kind);
            } else {
                self.results.why.lead(reason);
                self.failure_kinds.insert(0, kind);
            }
            // The run shows this failure, also without operations.
            self.results.why.retain(|it| it.headline() != NO_OPERATION);
            self.results.validity = Validity::False;
            self.inconclusive = None;
        }
    }

    /// Returns the failure of the nodes whose last probes did not succeed.
    fn stuck_nodes(&self) -> Option<(FailureKind, Reason)> {
        if !self.plan.setting.requires_progress {
            return None;
        }
        let cast = self.plan.setting.cast();
        // For each node: its number of failed probes, and its last probe.
        let mut nodes: BTreeMap<&str, (usize, &Op, &Op)> = BTreeMap::new();
        for (invoked, completed) in self.run.history.pairs() {
            if let (true, Process::Client(process), Some(completed)) =
                (invoked.is_final, &invoked.process, completed)
            {
                let node = cast.node(*process)?;
                let before = nodes.get(node).map_or(0, |(failed, ..)| *failed);
                let failed = before + usize::from(completed.kind != OpType::Ok);
                nodes.insert(node, (failed, invoked, completed));
            }
        }
        nodes.retain(|_, (.., completed)| completed.kind != OpType::Ok);
        let (node, (failed, invoked, completed)) = nodes.first_key_value()?;
        let names: Vec<&str> = nodes.keys().copied().collect();
        let reason = Reason::new(format!(
            "{} made no progress after the faults ended",
            listed(&names)
        ));
        let error = completed
            .error
            .as_ref()
            .map(|error| format!(" with {error}"));
        let detail = format!(
            "On a calm network, after {} s to recover, {node} failed {}. The last `{}` ended at {:.3} s{}.",
            self.plan.recovery_time.as_secs_f64(),
            counted(*failed, "operation"),
            invoked.f,
            completed.time as f64 / 1e9,
            error.unwrap_or_default()
        );
        let reason = reason.of_kind(NO_PROGRESS).because(detail, [invoked.index]);
        Some((FailureKind::new(NO_PROGRESS), reason))
    }
}

const NO_PROGRESS: &str = "a node made no progress";

fn unsettled(check: &Unsettled) -> (FailureKind, Reason) {
    let lines: Vec<&str> = check.message.lines().map(str::trim).collect();
    let (message, place) = (lines.join("; "), &check.place);
    let mut reason = Reason::new(format!(
        "{message} (`eventually` at {place}, after the faults ended)"
    ));
    for (node, state) in &check.states {
        reason = reason.because(format!("State of {node}: {state}"), []);
    }
    // Further lines have the values of the assertion, which change as the run shrinks.
    let first = without_numbers(lines.first().unwrap_or(&""));
    (FailureKind::new(format!("{first}: {place}")), reason)
}

//! Finds the workload that a program speaks, after it did not understand the default one.

use std::io;
use std::sync::atomic::Ordering;

use super::attempt::{CheckedRun, RunSetup, hangs};
use super::scratch::Scratch;
use super::test;
use crate::drivers::NodeKind;
use crate::history::OpType;
use crate::verdict::Validity;

/// The options of a short run without faults, up to the name of the workload.
const TRIAL: &str = "test --bin node --node-count 1 --time-limit 2 --rate 20 --recovery-time 1 \
    --probes false --clock virtual -w";

impl RunSetup<'_> {
    /// Returns whether the user named no workload, and the nodes performed none of its writes.
    pub(super) fn may_speak_another_workload(&self, attempt: &CheckedRun) -> bool {
        let ops = || attempt.run.history.client_ops();
        !self.options.is_given("--workload")
            && matches!(self.nodes, NodeKind::Processes(_))
            && attempt.validity() != Validity::True
            && !hangs(&attempt.run)
            && ops().next().is_some()
            && !ops().any(|op| op.kind == OpType::Ok && op.f != "read")
    }

    /// Tries the other workloads with one node, and names those for which it passes.
    ///
    /// # Errors
    /// If temporary files cannot be written.
    pub(super) fn advice_on_workload(&self) -> io::Result<Option<String>> {
        let taken = &self.options.workload;
        let mut spoken: Vec<&str> = Vec::new();
        let names = self.workloads.iter().map(|workload| workload.name());
        for name in names.filter(|name| name != taken) {
            let words: Vec<String> = TRIAL.split(' ').chain([name]).map(str::to_owned).collect();
            let options = test::options(&words, self.workloads)?;
            let Ok(plan) = options.plan(self.workloads, 0) else {
                continue;
            };
            let scratch = Scratch::new()?;
            let trial = self.run_and_check(options, plan, scratch.path(), None)?;
            if hangs(&trial.run)
                || self.fails_with_any_seed(&trial.run)
                || self.interrupt.load(Ordering::Relaxed)
            {
                break;
            }
            if trial.validity() == Validity::True {
                spoken.push(name);
            }
        }
        Ok(spoken.first().map(|first| {
            let spoken = spoken.join(" or ");
            format!("The workload was {taken}, the default, but the node seems to speak {spoken}. Add -w {first}")
        }))
    }
}

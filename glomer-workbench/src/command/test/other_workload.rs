//! Finds the workload that a program speaks, after it did not understand the default one.

use std::io;
use std::time::Duration;

use glomer_checkers_core::verdict::Validity;
use glomer_test::internal::case::{Case, ClockKind};
use glomer_test::internal::inquiry::Purpose;
use glomer_test::internal::report::Report;

use super::job::Job;
use crate::command::terminal::layout::fitted;
use crate::drivers::NodeKind;

impl Job<'_> {
    /// Returns whether the user named no workload, and most functions of the default one never succeeded.
    pub(super) fn may_speak_another_workload(&self, report: &Report) -> bool {
        self.other_workloads.is_some()
            && matches!(self.nodes, NodeKind::Processes(_))
            && report.validity() != Validity::True
            && !report.hangs()
            && report.lacks_most_functions()
    }

    /// Tries the other workloads with one node, and names those for which it passes.
    pub(super) fn advise_on_workload(&self) -> io::Result<()> {
        let short = Case {
            node_count: Some(1),
            time_limit: Some(Duration::from_secs(2)),
            rate: Some(20.0),
            recovery_time: Some(Duration::from_secs(1)),
            probes: Some(false),
            clock: Some(ClockKind::Virtual),
            ..Case::default()
        };
        let taken = self.workload.name();
        let lab = self.lab();
        let others = self
            .other_workloads
            .iter()
            .flat_map(|all| all.iter())
            .filter(|workload| workload.name() != taken);
        let mut spoken: Vec<&str> = Vec::new();
        for plan in others.filter_map(|workload| short.plan(workload, 0).ok()) {
            let trial = lab.run(short.clone(), plan, Purpose::Verdict(0))?;
            if !trial.can_run_again() || self.is_interrupted() {
                break;
            }
            if trial.validity() == Validity::True {
                spoken.push(trial.plan.workload.name());
            }
        }
        if let Some(first) = spoken.first() {
            let spoken = spoken.join(" or ");
            self.progress.print_always(&fitted(format!(
                "The workload was {taken}, the default, but the node seems to speak {spoken}. Add -w {first}"
            )));
        }
        Ok(())
    }
}

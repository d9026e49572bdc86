//! Gathers the input of a report from a checked run.

use std::io;
use std::path::Path;

use glomer_runtime::driver::NodeName;

use super::store::NODE_LOGS;
use super::{FailedTurn, exports};
use crate::drivers::logs::LOG;
use crate::internal::period::{FaultPeriod, periods};
use crate::outcome::incident;
use crate::outcome::tested::Tested;

/// Returns the names of nodes, each with the path of its log.
pub(crate) fn logs_of(nodes: &[String]) -> io::Result<Vec<(String, String)>> {
    let nodes = NodeName::of_test(nodes).map_err(|(_, error)| io::Error::other(error))?;
    let folder = Path::new(NODE_LOGS);
    let log = |node: &NodeName| {
        (
            node.to_string(),
            node.file(folder, LOG).display().to_string(),
        )
    };
    Ok(nodes.iter().map(log).collect())
}

impl Tested {
    /// Returns the periods of the run's faults.
    pub(crate) fn fault_periods(&self) -> Vec<FaultPeriod<'_>> {
        periods(&self.run.history, &self.plan.faults)
    }

    /// Writes the report to `dir`, which has the logs.
    ///
    /// # Errors
    /// If a file cannot be written, or a log cannot be read.
    pub(crate) fn write_report(
        &self,
        dir: &Path,
        faults: &[FaultPeriod<'_>],
        options: &[(String, String)],
        replay: &str,
    ) -> io::Result<()> {
        let Tested {
            plan,
            expected,
            run,
            results,
            ..
        } = self;
        let problem = self.problems();
        let incident = self
            .reasons()
            .next()
            .and_then(|it| incident::explained_by(run, it));
        let failed = incident.map(|incident| FailedTurn {
            incident,
            breaks_invariant: run.violation.is_some(),
        });
        super::write_with_faults(
            dir,
            &super::ReportInput {
                workload: &expected.workload,
                options,
                seed: expected.seed,
                replay,
                problem: problem.as_deref(),
                history: &run.history,
                nemesis: &plan.faults,
                journal: &run.journal,
                results,
                node_errors: &run.node_errors,
                unrepeatable: run.timing.unrepeatable(),
                ending: self.ending(),
                logs: &logs_of(&plan.setting.nodes)?,
                files: &exports::files_in(dir),
            },
            faults,
            failed.as_ref(),
        )
    }
}

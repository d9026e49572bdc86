//! Gathers the input of a report from a checked run.

use std::io;
use std::path::Path;

use glomer_runtime::driver::NodeName;

use super::store::{NODE_LOGS, SCHEDULE};
use crate::drivers::logs::LOG;
use crate::drivers::spool;
use crate::outcome::results;
use crate::outcome::tested::Tested;

/// Returns the names of nodes, each with the path of its log. `to_run` leads to the directory of the run.
pub(crate) fn logs_of(nodes: &[String], to_run: &str) -> io::Result<Vec<(String, String)>> {
    let nodes = NodeName::of_test(nodes).map_err(|(_, error)| io::Error::other(error))?;
    let folder = Path::new(to_run).join(NODE_LOGS);
    let log = |node: &NodeName| {
        (
            node.to_string(),
            node.file(&folder, LOG).display().to_string(),
        )
    };
    Ok(nodes.iter().map(log).collect())
}

impl Tested {
    /// Writes the report to `dir`, from which `to_run` leads to the directory of the run.
    ///
    /// # Errors
    /// If a file cannot be written, or a log cannot be read.
    pub(crate) fn write_report(
        &self,
        dir: &Path,
        to_run: &str,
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
        let [edn, jsonl] = spool::FILES;
        let names = ["results.edn", results::FILE, edn, jsonl, SCHEDULE];
        let problem = self.problems();
        let files = names.map(|name| format!("{to_run}{name}")).into_iter();
        let files = files.filter(|file| dir.join(file).exists());
        super::write(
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
                logs: &logs_of(&plan.setting.nodes, to_run)?,
                files: &files.collect::<Vec<_>>(),
            },
        )
    }
}

//! The input of a report, gathered from a checked run. `glomer-workbench` builds the page from it.

use std::io;
use std::path::Path;

use glomer_runtime::driver::NodeName;

use super::exports;
use super::folder::NODE_LOGS;
use crate::drivers::node_errors::NodeErrors;
use crate::drivers::run::Incident;
use crate::engine::journal::Journal;
use crate::faults::Faults;
use crate::history::History;
use crate::internal::AnyWorkload;
use crate::internal::period::{FaultPeriod, periods_of};
use crate::outcome::incident;
use crate::outcome::results::{Ending, Results};
use crate::outcome::tested::Tested;
use crate::stored::logs::LOG;

/// The input of a report.
#[derive(Clone, Copy, Debug)]
pub struct ReportInput<'a> {
    /// The workload, which explains its figures.
    pub workload: &'a AnyWorkload,
    /// The options of the run as names and values, such as `("node-count", "5")`, in their order on
    /// the page.
    pub options: &'a [(String, String)],
    /// Random seed of the run.
    pub seed: u64,
    /// The whole command that repeats the run.
    pub replay: &'a str,
    /// The problem that ended the run early, if any, in several lines.
    pub problem: Option<&'a str>,
    /// Operations of clients and of the nemesis.
    pub history: &'a History,
    /// Faults of the run. Their periods follow from the operations of the nemesis.
    pub nemesis: &'a Faults,
    /// Messages on the network.
    pub journal: &'a Journal,
    /// Results of the run, with the explanation of the verdict.
    pub results: &'a Results,
    /// Errors that nodes reported.
    pub node_errors: &'a NodeErrors,
    /// The reason why the run cannot be repeated, if it is known.
    pub unrepeatable: Option<&'a str>,
    /// How the run ended.
    pub ending: Ending,
    /// Names of the nodes, each with the path of its log within the report's directory: `("n0",
    /// "node-logs/n0.log")`.
    pub logs: &'a [(String, String)],
    /// Paths of further files within the report's directory: `results.edn`, `history.edn`, …
    pub files: &'a [String],
}

/// The turn of a node that the first reason of a verdict is about.
#[derive(Clone, Debug)]
pub struct FailedTurn {
    /// The node, the time and the step.
    pub incident: Incident,
    /// Whether an invariant broke, which ends a run. Otherwise, the node reported an error.
    pub breaks_invariant: bool,
}

/// A function that writes a page to a folder. The page opens at the failed turn, if the run has one.
/// The history has the entries after the cut.
pub type WritePage = fn(
    &Path,
    &ReportInput<'_>,
    &History,
    &[FaultPeriod<'_>],
    Option<&FailedTurn>,
) -> io::Result<()>;

/// The functions that write pages. `glomer-workbench` registers them.
#[derive(Debug)]
pub struct PageWriter {
    /// Writes the page of a run.
    pub write: WritePage,
    /// Links the page in a folder with that of its smallest run, which has this size.
    pub link_smallest: fn(&Path, &str) -> io::Result<()>,
}

inventory::collect!(PageWriter);

impl PageWriter {
    /// Returns the functions, if this program has them.
    pub(crate) fn registered() -> Option<&'static PageWriter> {
        inventory::iter::<PageWriter>.into_iter().next()
    }
}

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
    #[doc(hidden)]
    pub fn fault_periods(&self) -> Vec<FaultPeriod<'_>> {
        periods_of(self.run.entries(), &self.plan.faults)
    }

    /// Writes the report to `dir`, which has the logs.
    ///
    /// # Errors
    /// If a file cannot be written, or a log cannot be read.
    #[doc(hidden)]
    pub fn write_report(
        &self,
        write: WritePage,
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
        write(
            dir,
            &ReportInput {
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
            &run.epilogue.history,
            faults,
            failed.as_ref(),
        )
    }
}

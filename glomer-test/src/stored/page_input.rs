//! The input of a report, gathered from a checked run. `glomer-workbench` builds the page from it.

use std::io;
use std::path::Path;

use glomer_checkers_core::history::History;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::node_errors::NodeErrors;
use glomer_engine::internal::drivers::run::{Incident, Run, Timing};
use glomer_engine::internal::engine::journal::Journal;
use glomer_engine::internal::engine::steps::Step;
use glomer_runtime::driver::NodeName;
use glomer_runtime::internal::StepEnd;

use super::folder::NODE_LOGS;
use crate::checks::finding::Finding;
use crate::checks::{Arrival, FailedCheck};
use crate::explanation::collect::incident;
use crate::explanation::turns::Turn;
use crate::judge::ending::{Ending, Reader};
use crate::log_files::LOG;
use crate::report::Report;
use crate::report::diagram::Diagram;
use crate::report::results::Results;
use crate::trace::infer;

/// What the files and the page of a run show.
#[derive(Clone, Debug)]
pub struct ReportInput<'a> {
    /// The workload, which explains its figures.
    pub workload: &'a AnyWorkload,
    /// The options of the run as names and values, such as `("node-count", "5")`, in their order on
    /// the page.
    pub options: &'a [(String, String)],
    /// Random seed of the run.
    pub seed: u64,
    /// The whole command that reproduces the run.
    pub replay: &'a str,
    /// The command of the run's challenge, which judges more strictly, and so comes before `replay`.
    pub challenge: Option<&'a str>,
    /// The problem that ended the run early, if any, in several lines.
    pub problem: Option<String>,
    /// Operations of clients and of the nemesis.
    pub history: &'a History,
    /// The entries after the main phase.
    pub probes: &'a History,
    /// The time at which the main phase ended, in ns, if the run continued after it.
    pub main_phase_end: Option<i64>,
    /// Messages and faults.
    pub journal: &'a Journal,
    /// Results of the run, with the explanation of the verdict.
    pub results: &'a Results,
    /// Errors that nodes reported.
    pub node_errors: &'a NodeErrors,
    /// The reason why the run cannot be reproduced, if it is known.
    pub unrepeatable: Option<&'a str>,
    /// How the run ended.
    pub ending: Ending,
    /// Whether the run has not ended yet.
    pub is_running: bool,
    /// Whether the run replays another one with changed messages.
    pub is_what_if: bool,
    /// Whether the run had virtual time, in which a replay gives each message the same name.
    pub is_virtual: bool,
    /// All steps of a failed run, if a replay has shown them.
    pub steps: &'a [Turn],
    /// Names of the nodes.
    pub nodes: &'a [String],
    /// The numbers of the messages that belong to the cited operations.
    pub sliced: Vec<u64>,
    /// The turn at which the page opens.
    pub failed: Option<FailedTurn>,
    /// The target of a challenge whose miss is the failure.
    pub missed_target: Option<&'a FailedCheck>,
    /// The node whose errors are the first reason.
    pub erring: Option<&'a str>,
    /// The node whose process exited and so ended the run. The page opens at the end of its log.
    pub exited: Option<&'a str>,
}

/// The turn of a node that the first reason of a verdict is about.
#[derive(Clone, Debug)]
pub struct FailedTurn {
    /// The node, the time and the step.
    pub incident: Incident,
    /// The number of the message that the node was handling.
    pub message: Option<u64>,
    /// The index of the journal's timer that it was running.
    pub timer: Option<usize>,
    /// What went wrong.
    pub failure: TurnFailure,
}

/// What went wrong in a turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TurnFailure {
    /// An invariant broke, which ends a run.
    BrokenInvariant,
    /// The node reported an error, such as a panic.
    Error,
    /// A panic ended the node's process.
    Exit,
}

impl FailedTurn {
    /// `exited` is the node whose process ended the run.
    fn find(run: &Run, results: &Results, exited: Option<&str>) -> Option<FailedTurn> {
        let steps = &run.journal.steps;
        let is_fatal = |step: &Step| step.end == StepEnd::Fatal && exited == Some(&step.node);
        let (incident, failure) = if let Some(number) = steps.iter().position(is_fatal) {
            (incident::of_step(run, number), TurnFailure::Exit)
        } else {
            let incident = incident::explained_by(run, results.why.reasons().first()?)?;
            match run.violation {
                Some(_) => (incident, TurnFailure::BrokenInvariant),
                None => (incident, TurnFailure::Error),
            }
        };

        let step = infer::step_of(&run.journal, &incident).unwrap_or_default();
        let message = step.input.message();
        Some(FailedTurn {
            incident,
            message,
            timer: step.timers.last().copied().filter(|_| message.is_none()),
            failure,
        })
    }
}

/// The functions that write pages. `glomer-workbench` registers them.
#[derive(Debug)]
pub struct PageWriter {
    /// Writes the page of a run.
    pub write: fn(&Path, &ReportInput<'_>) -> io::Result<()>,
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

impl<'a> ReportInput<'a> {
    /// Returns the input for a run without a plan. It has no nodes, options or seed yet.
    pub fn new(workload: &'a AnyWorkload, run: &'a Run, results: &'a Results) -> ReportInput<'a> {
        let exit = run
            .problem
            .as_ref()
            .filter(|problem| problem.has_ended_by_itself());
        let exited = exit.and_then(|problem| problem.node.as_deref());
        ReportInput {
            workload,
            exited,
            missed_target: None,
            erring: None,
            options: &[],
            seed: 0,
            replay: "",
            challenge: None,
            problem: None,
            history: &run.history,
            probes: &run.epilogue.history,
            main_phase_end: run.epilogue.cut,
            journal: &run.journal,
            results,
            node_errors: &run.node_errors,
            unrepeatable: None,
            ending: Ending::of(None, results.validity),
            is_running: false,
            is_what_if: false,
            is_virtual: matches!(run.timing, Timing::Virtual { .. }),
            steps: &[],
            nodes: &[],
            sliced: Vec::new(),
            failed: FailedTurn::find(run, results, exited),
        }
    }

    /// Returns the input for a judged run, with the options for its page and the command that
    /// reproduces it.
    pub fn of(
        report: &'a Report,
        options: &'a [(String, String)],
        replay: &'a str,
    ) -> ReportInput<'a> {
        ReportInput {
            options,
            seed: report.seed,
            replay,
            problem: report.problems(),
            unrepeatable: report.inquiry.unrepeatable.as_deref(),
            ending: report.ending(),
            steps: &report.inquiry.experiments.all_turns,
            is_what_if: !report.case.what_if.is_empty(),
            missed_target: report.missed_target(),
            erring: (report.run.node_errors.causes.first())
                .filter(|_| matches!(report.failures().next(), Some(Finding::NodeErrors { .. })))
                .map(|cause| &*cause.node),
            sliced: Diagram::sliced(report),
            nodes: &report.plan.setting.nodes,
            ..ReportInput::new(&report.plan.workload, &report.run, &report.results)
        }
    }

    /// Returns the last hop of the value that missed a latency target.
    pub fn slowest(&self) -> Option<&'a Arrival> {
        self.missed_target?.slowest.as_ref()
    }

    /// Returns the verdict as the terminal counts it.
    pub fn verdict(&self) -> String {
        match self.ending {
            Ending::Broken => Ending::NOT_COMPLETED.to_owned(),
            _ => self.results.validity.to_string(),
        }
    }

    /// Returns the closing line, as the terminal has it.
    pub fn closing(&self) -> String {
        self.ending
            .closing(self.results.caveat.as_deref(), Reader::Person)
    }

    /// Returns the names of the nodes, each with the path of its log: `("n0", "node-logs/n0.log")`.
    ///
    /// # Errors
    /// If a file cannot have such a name.
    pub fn logs(&self) -> io::Result<Vec<(String, String)>> {
        let nodes = NodeName::of_test(self.nodes).map_err(|(_, error)| io::Error::other(error))?;
        let log = |node: &NodeName| node.file(Path::new(NODE_LOGS), LOG).display().to_string();
        Ok(nodes
            .iter()
            .map(|node| (node.to_string(), log(node)))
            .collect())
    }
}

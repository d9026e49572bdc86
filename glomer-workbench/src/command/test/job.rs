//! What all runs of a command have in common.

use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::{AnyWorkload, Experiment, Workloads};
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::{Detail, Inquiry, Lab, locked};
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::search::{Search, Threads};
use glomer_test::internal::stored::folder::NODE_LOGS;
use glomer_test::internal::stored::summary::ChallengeSeed;

use crate::command::challenge;
use crate::command::options::Output;
use crate::command::stored::scratch::Scratch;
use crate::command::terminal::speed::note_if_unoptimised;
use crate::drivers::NodeKind;
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::DetectedClock;

/// The nodes of a command, with their case and their files.
pub(crate) struct Job<'a> {
    pub(crate) workload: AnyWorkload,
    pub(crate) case: Case,
    pub(crate) nodes: NodeKind<'a>,
    pub(crate) output: Output,
    pub(crate) progress: Progress,
    pub(crate) logs: Logs,
    /// Number of parallel runs; `None` if the user follows one run after the other.
    pub(crate) jobs: Option<usize>,
    /// The only seed whose run the user follows, if the other runs may be parallel.
    pub(crate) followed_seed: Option<u64>,
    /// Options beside the case that each printed command has.
    pub(crate) kept_options: Vec<String>,
    /// The challenge of the run that the command stores. A challenge stores only one.
    pub(crate) challenge: OnceLock<ChallengeSeed>,
    pub(crate) experiment: Experiment,
    /// The file of the case's schedule.
    pub(crate) schedule_file: Option<PathBuf>,
    /// Whether the case comes from a stored run, so that the user may not know its programs.
    pub(crate) is_stored: bool,
    /// The workloads that the nodes may speak instead, if the user named none.
    pub(crate) other_workloads: Option<&'a Workloads>,
    /// Set when the user interrupts the command.
    pub(crate) interrupt: Arc<AtomicBool>,
    /// How the nodes get their time in virtual time.
    pub(crate) clock: Arc<DetectedClock>,
}

/// Where nodes write their logs and disks.
pub(crate) enum Logs {
    /// Each run gets its folder in the store before it begins. This is the folder of the current run.
    InStore(Mutex<PathBuf>),
    /// The command stores only some runs, and copies their logs from here.
    Temporary(Scratch),
}

impl Logs {
    pub(crate) fn in_store() -> Logs {
        Logs::InStore(Mutex::default())
    }

    pub(crate) fn temporary() -> io::Result<Logs> {
        Scratch::new().map(Logs::Temporary)
    }

    /// Returns the path of a new folder for the logs of a run. All such paths have the same length.
    pub(super) fn unused_path(&self) -> PathBuf {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let number = format!("{:08}", COUNT.fetch_add(1, Ordering::Relaxed));
        match self {
            Logs::InStore(dir) => locked(dir).join(NODE_LOGS).with_extension(number),
            Logs::Temporary(scratch) => scratch.path().join(number),
        }
    }
}

impl<'a> Job<'a> {
    /// Returns a job that stores each of its runs, and that no signal interrupts.
    pub(crate) fn new(
        workload: AnyWorkload,
        case: Case,
        nodes: NodeKind<'a>,
        output: Output,
    ) -> Job<'a> {
        // A run in real time mostly waits for the clock.
        if case.is_virtual() && !output.quiet {
            note_if_unoptimised();
        }

        Job {
            workload,
            case,
            nodes,
            progress: Progress::new(output.quiet),
            output,
            logs: Logs::in_store(),
            jobs: None,
            followed_seed: None,
            kept_options: Vec::new(),
            challenge: OnceLock::new(),
            schedule_file: None,
            is_stored: false,
            experiment: Experiment::default(),
            other_workloads: None,
            interrupt: Arc::default(),
            clock: Arc::default(),
        }
    }

    /// Returns the lab of these nodes.
    pub(crate) fn lab(&self) -> Lab<'_> {
        let shrinks = !self.output.no_shrink;
        Lab {
            missed_targets: challenge::missed_targets,
            changes_messages: !self.case.what_if.is_empty(),
            given: self.schedule_file.is_none().then(|| Case {
                schedule: None,
                ..self.case.clone()
            }),
            shrink_limit: shrinks.then(|| Duration::from_secs(self.output.shrink_limit)),
            shrinks_again: false,
            threads: self.output.threads(),
            interrupt: &self.interrupt,
            ..Lab::new(self)
        }
    }

    /// Returns a search with these nodes, which adds its runs to a summary.
    pub(crate) fn search(&self, summary: Summary, ends_at_failure: bool) -> Search<'_> {
        let threads = self.jobs.map_or(Threads::This, Threads::New);
        let mut search = Search::new(self.lab(), threads, summary);
        search.repeats_first = self.jobs.is_some();
        if !ends_at_failure {
            search.ends_with = &|_| false;
        }
        search
    }

    /// Runs a seed outside of a search.
    pub(crate) fn run_seed(&self, seed: u64, detail: Detail) -> io::Result<Inquiry> {
        let input = self.input(seed).map_err(io::Error::other)?;
        let inquiry = self
            .lab()
            .run_seed(input, 0, detail, &|event| self.show(&event));
        self.progress.clear();
        inquiry
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupt.load(Ordering::Relaxed)
    }

    pub(crate) fn is_parallel(&self, seed: u64) -> bool {
        self.jobs.is_some() || self.followed_seed.is_some_and(|followed| followed != seed)
    }

    pub(super) fn progress_of(&self, seed: u64) -> Progress {
        self.progress
            .of_seed(self.is_parallel(seed).then_some(seed))
    }

    /// Returns the case and the plan of a seed.
    pub(crate) fn input(&self, seed: u64) -> Result<(Case, Plan), String> {
        let (case, mut plan) = self.case.of_seed(&self.workload, seed)?;
        plan.experiment = self.experiment.clone();
        (plan.log_net_send, plan.log_net_recv) =
            (self.output.log_net_send, self.output.log_net_recv);
        Ok((case, plan))
    }
}

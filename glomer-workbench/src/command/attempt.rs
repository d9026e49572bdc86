//! Runs a seed and checks the result.

use std::borrow::Borrow;
use std::fs;
use std::io;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::live_page;
use super::options::TestOptions;
use super::this_program::shell_command;
use crate::drivers::disks::Disks;
use crate::drivers::progress::Progress;
use crate::drivers::run::Run;
use crate::drivers::virtual_processes::{self, DetectedClock, RunControl, StateUse};
use crate::drivers::{NodeKind, node_names, processes};
use crate::engine::problem::ProblemKind;
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::internal::Workloads;
use crate::outcome::case::Case;
use crate::outcome::results::Ending;
use crate::outcome::tested::Tested;
use crate::report::summary::RunSummary;

/// The common parts of all runs of a command.
pub(super) struct RunSetup<'a> {
    /// Options of the command.
    pub(super) options: &'a TestOptions,
    /// Workloads of the command.
    pub(super) workloads: &'a Workloads,
    /// The nodes to run.
    pub(super) nodes: NodeKind<'a>,
    /// The schedule to replay, if any.
    pub(super) schedule: Option<&'a Arc<Schedule>>,
    /// Set when the user interrupts the command.
    pub(super) interrupt: &'a Arc<AtomicBool>,
    /// How the nodes get their time in virtual time.
    pub(super) clock: DetectedClock,
}

/// A checked run of the command.
pub(super) struct CheckedRun {
    pub(super) tested: Tested,
    /// Options of the run.
    pub(super) options: TestOptions,

    /// The same run without the changes to messages.
    pub(super) original: Option<Original>,
}

impl Deref for CheckedRun {
    type Target = Tested;

    fn deref(&self) -> &Tested {
        &self.tested
    }
}

impl Borrow<Tested> for CheckedRun {
    fn borrow(&self) -> &Tested {
        &self.tested
    }
}

impl DerefMut for CheckedRun {
    fn deref_mut(&mut self) -> &mut Tested {
        &mut self.tested
    }
}

/// A run for comparison, and the directory of its logs.
pub(super) struct Original {
    pub(super) attempt: Box<CheckedRun>,
    pub(super) logs: PathBuf,
    /// The verdict beside the schedule that the run repeats, if any.
    pub(super) stored_verdict: Option<String>,
}

impl RunSetup<'_> {
    /// Runs a seed. If the run fails in virtual time, runs it again to find out whether it is
    /// repeatable.
    ///
    /// # Errors
    /// If the options do not fit together, or files cannot be written or read.
    pub(super) fn attempt(
        &self,
        seed: u64,
        logs: &Path,
        mut progress: Option<&mut Progress>,
    ) -> io::Result<CheckedRun> {
        let mut options = self.options.clone();
        if let Some(schedule) = self.schedule {
            options.use_recorded_delay(schedule);
        }
        let plan = match self.schedule {
            None => options.plan(self.workloads, seed),
            Some(schedule) => {
                let schedule = Schedule {
                    seed,
                    ..Schedule::clone(schedule)
                };
                options.replay(self.workloads, &Arc::new(schedule))
            }
        };
        let mut plan = plan.map_err(io::Error::other)?;
        if (options.is_search || options.swarm) && self.schedule.is_none() {
            plan = options.draw(&plan);
        }
        let (plan, original) = self.with_messages(&options, plan, logs)?;
        let mut attempt = self.run_and_check(options, plan, logs, progress.as_deref_mut())?;
        attempt.original = original;
        let is_repeated =
            attempt.has_failed() && !self.fails_with_any_seed(&attempt.run) && !hangs(&attempt.run);
        if is_repeated {
            if let Some(progress) = &progress {
                progress.set_activity("repeating the run");
            }
            // A full disk must not hide the failure.
            if let Err(error) = self.repeat(&mut attempt, logs) {
                let warning = format!(
                    "the run could not be repeated, so its seed may not repeat it: {error}"
                );
                attempt.results.warnings.push(warning);
                attempt.results.update_map();
            }
        }
        Ok(attempt)
    }

    /// Returns the plan with the changes to single messages, and the run without them.
    fn with_messages(
        &self,
        options: &TestOptions,
        plan: Plan,
        logs: &Path,
    ) -> io::Result<(Plan, Option<Original>)> {
        if options.what_if.is_empty() {
            return Ok((plan, None));
        }
        let attempt = self.run_and_check(options.without_changes(), plan.clone(), logs, None)?;
        let original = logs.with_extension("original");
        if original.exists() {
            fs::remove_dir_all(&original)?;
        }
        fs::rename(logs, &original)?;
        // A run without a schedule creates one.
        let schedule = match &plan.schedule {
            Some(schedule) => Schedule::clone(schedule),
            None => attempt.run.schedule.clone(),
        };
        let changes = options.what_if.iter();
        let schedule = changes.fold(schedule, Schedule::with_message);
        let plan = Arc::new(schedule).plan(&plan).map_err(io::Error::other)?;
        let stored = options.schedule.as_deref().and_then(Path::parent);
        let original = Original {
            attempt: Box::new(attempt),
            logs: original,
            stored_verdict: stored.and_then(|dir| RunSummary::read(dir).verdict),
        };
        Ok((plan, Some(original)))
    }

    /// Runs a plan, and checks the result.
    pub(super) fn run_and_check(
        &self,
        options: TestOptions,
        plan: Plan,
        logs: &Path,
        mut progress: Option<&mut Progress>,
    ) -> io::Result<CheckedRun> {
        let dir = live_page::run_dir(logs).filter(|_| !options.is_virtual());
        if let (Some(progress), Some(dir)) = (&mut progress, &dir) {
            progress.set_follower(Some(live_page::begin(&plan, options.availability, dir)?));
        }
        let run = self.run(&options, plan.clone(), logs, progress.as_deref_mut())?;
        if let (Some(progress), Some(dir)) = (&mut progress, &dir) {
            progress.set_follower(None);
            live_page::end(dir)?;
        }
        if let Some(progress) = &progress {
            progress.set_activity("checking the history");
        }
        let attempt = CheckedRun::of(plan, run, options);
        let disks = Disks::new(logs, &node_names(&attempt.plan)?)?;
        disks.remove(attempt.ending() == Ending::Valid)?;
        Ok(attempt)
    }

    pub(super) fn run(
        &self,
        options: &TestOptions,
        plan: Plan,
        logs: &Path,
        progress: Option<&mut Progress>,
    ) -> io::Result<Run> {
        let mut quiet = Progress::new(true);
        let launch = match self.nodes {
            NodeKind::Processes(launch) => launch,
            NodeKind::Remote(nodes) => {
                return nodes.run(plan, self.interrupt, progress.unwrap_or(&mut quiet));
            }
        };
        match options.turn_latency(plan.seed) {
            Some(turn_latency) => {
                let control = RunControl {
                    interrupt: self.interrupt,
                    progress,
                    log_stderr: options.log_stderr,
                };
                let states = StateUse {
                    recorded: options.states,
                    always: options.always.last().map(PathBuf::as_path),
                    eventually: options.eventually.last().map(PathBuf::as_path),
                };
                let run = match options.traced {
                    true => virtual_processes::run_traced,
                    false => virtual_processes::run_any,
                };
                run(
                    &self.clock,
                    plan,
                    turn_latency,
                    launch,
                    logs,
                    control,
                    states,
                )
            }
            None => {
                let progress = progress.unwrap_or(&mut quiet);
                let interrupt = self.interrupt;
                processes::run(plan, launch, logs, options.log_stderr, interrupt, progress)
            }
        }
    }

    /// Returns whether a problem ended the run that every seed has.
    pub(super) fn fails_with_any_seed(&self, run: &Run) -> bool {
        let problem = run.problem.as_ref();
        problem.is_some_and(|problem| !problem.depends_on_the_seed())
    }
}

/// Returns whether a node hung, or nodes exceeded a limit. Each further run would take as long.
pub(super) fn hangs(run: &Run) -> bool {
    let problem = run.problem.as_ref();
    problem.is_some_and(|problem| {
        matches!(
            problem.kind,
            ProblemKind::Hangs { .. }
                | ProblemKind::Storm { .. }
                | ProblemKind::Flood { .. }
                | ProblemKind::Stored { .. }
        )
    })
}

impl CheckedRun {
    /// Judges a run.
    pub(super) fn of(plan: Plan, run: Run, options: TestOptions) -> CheckedRun {
        CheckedRun {
            tested: Tested::of(plan, run, options.availability, options.rules),
            options,
            original: None,
        }
    }

    /// Returns the settings and the programs of the run.
    pub(super) fn case(&self) -> Case {
        self.options.case(&self.plan)
    }

    /// Returns the settings and the program as names and values, for the page.
    pub(super) fn described(&self) -> Vec<(String, String)> {
        let options = &self.options;
        let mut shown = self.case().described(&self.plan);
        if options.is_given("--concurrency")
            && !options.swarm
            && self.plan.schedule.is_none()
            && let Some((_, clients)) = shown.iter_mut().find(|(name, _)| name == "concurrency")
        {
            *clients = options.concurrency.to_string();
        }
        let program = [options.program.to_args(), options.args.clone()].concat();
        if !program.is_empty() {
            shown.insert(1, ("program".to_owned(), shell_command(&program)));
        }
        if !options.what_if.is_empty() {
            let changes: Vec<String> = options.what_if.iter().map(ToString::to_string).collect();
            shown.push(("what-if".to_owned(), changes.join(", ")));
        }
        shown
    }

    /// Describes the options that the seed drew.
    pub(super) fn drawn(&self) -> String {
        self.options.drawn.described().join(", ")
    }
}

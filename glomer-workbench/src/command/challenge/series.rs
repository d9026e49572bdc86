//! Runs the [stages](super::stages) of a challenge until one fails.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_engine::internal::{AnyWorkload, Experiment};
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::Detail;
use glomer_test::internal::judge::Trial;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::search::{Event, Threads};

use super::Args;
use super::outcome::ChallengeRun;
use super::seeds::next_split;
use super::stages::{Habit, Stage};
use super::table::Challenge;
use crate::command::options::Output;
use crate::command::terminal::layout::fitted;
use crate::command::test::fit;
use crate::command::test::job::{Job, Logs};
use crate::command::test::seeds::any_seed;
use crate::drivers::NodeKind;
use crate::drivers::process::Launch;
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::DetectedClock;

const BLOCKS: &str = "Warning: a handler blocks its thread or never returns, and its node stands still meanwhile. To \
    wait, use `cx.sleep` in an `async fn` or `#[every]`, not `std::thread::sleep`.";

/// The runs of one challenge.
pub(super) struct Series<'a> {
    pub(super) challenge: &'a Challenge,
    pub(super) args: &'a Args,
    pub(super) workload: &'a AnyWorkload,
    pub(super) progress: Progress,
    /// The seed of the first official run.
    pub(super) first: u64,
    /// The program, and the settings that the user chose.
    given: &'a Case,
    launch: &'a Launch,
    clock: Arc<DetectedClock>,
    interrupt: &'a Arc<AtomicBool>,
}

/// The runs of a stage.
pub(super) struct StageRuns<'a> {
    pub(super) stage: &'a Stage,
    pub(super) job: Job<'a>,
    /// The runs before one that ended the stage.
    pub(super) summary: Summary,
    /// The run that ended the stage, or else the first one.
    pub(super) report: Report,
}

impl<'a> Series<'a> {
    pub(super) fn new(
        challenge: &'a Challenge,
        args: &'a Args,
        given: &'a Case,
        workload: &'a AnyWorkload,
        launch: &'a Launch,
        interrupt: &'a Arc<AtomicBool>,
    ) -> io::Result<Series<'a>> {
        let plan = fit::checked_plan(&given.clone().or(challenge.settings()), workload, None)?;
        Ok(Series {
            challenge,
            args,
            workload,
            progress: Progress::new(args.is_quiet()),
            first: args.seed.unwrap_or_else(|| next_split(&plan, any_seed())),
            given,
            launch,
            clock: Arc::default(),
            interrupt,
        })
    }

    pub(super) fn run(&self) -> io::Result<ChallengeRun> {
        self.run_stages(self.given)
    }

    fn run_stages(&self, given: &Case) -> io::Result<ChallengeRun> {
        let stages = self.challenge.stages(self.args, given);
        let mut passed: Vec<StageRuns<'_>> = Vec::new();
        for stage in &stages {
            let official = passed.iter().find(|runs| runs.stage.is_on_page);
            if let (Some(habit), Some(official)) = (stage.needs, official)
                && !self.has(habit, &official.report)
            {
                continue;
            }

            let runs = self.run_stage(stage)?;
            let has_failed = (stage.fails)(&runs.report);
            if runs.job.is_interrupted() && official.is_some() {
                return self.pass(passed);
            }
            if self.needs_real_clock(&runs.report) {
                self.progress.warn_of_blocking(&fitted(BLOCKS));
                return self.run_stages(&Case {
                    traced: Some(false),
                    ..given.clone()
                });
            }
            if has_failed {
                return self.fail(runs, official, &stages);
            }
            if runs.job.is_interrupted() {
                return Err(io::Error::other("the challenge was interrupted"));
            }
            passed.push(runs);
        }
        self.pass(passed)
    }

    /// Runs the seeds of a stage, until one ends it or there are enough.
    fn run_stage<'s>(&'s self, stage: &'s Stage) -> io::Result<StageRuns<'s>> {
        let mut job = self.job(stage)?;
        let plan = fit::checked_plan(&job.case, self.workload, None)?;
        let seed = |index: u64| self.seed(stage, &plan, index);
        // The logs of parallel runs would mix.
        let output = &job.output;
        let shows_logs = output.log_stderr || output.log_net_send || output.log_net_recv;
        if job.case.is_virtual() && (!shows_logs || output.jobs.is_some()) {
            job.followed_seed = Some(seed(0));
        }

        // A run in virtual time gets its states from a repetition, if it fails. The first official one gets a page anyway.
        let detail = |is_stored: bool| {
            if is_stored || !self.given.is_virtual() {
                Detail::States
            } else {
                Detail::Checks
            }
        };
        // The first run has the machine and the progress line to itself, and shows what the others will cost.
        let mut report = Report::new(job.run_seed(seed(0), detail(stage.is_on_page))?);
        let mut summary = Summary::default();
        if !stage.ends_with(&report) {
            summary.add(&report);
            let runs = stage.affordable_runs(job.lab().cost(&report));
            let ends_with = |trial: &Trial| stage.ends_with(trial);
            let mut search = job.search(summary, true);
            search.ends_with = &ends_with;
            search.detail = detail(false);
            search.is_ordered = true;
            if job.followed_seed.is_some() {
                search.threads = Threads::New(job.output.threads());
            }

            let last = search.find(1..runs, &|index| job.input(seed(index)), &mut |event| {
                if let Event::Investigated(run) = &event {
                    job.progress.set_activity(format!("{} runs", run.index + 1));
                }
                job.show(&event)
            })?;
            job.progress.clear();
            summary = search.summary().clone();
            if let Some((_, last)) = last {
                report = Report::new(last);
            }
        }
        Ok(StageRuns {
            stage,
            job,
            summary,
            report,
        })
    }

    /// Returns the seed of the run with this index. As the value of `--seed`, it gives the same run first.
    fn seed(&self, stage: &Stage, plan: &Plan, index: u64) -> u64 {
        if !stage.ends_split {
            return self.first.wrapping_add(index);
        }
        let after = |seed: u64| next_split(plan, seed.wrapping_add(1));
        (0..index).fold(next_split(plan, self.first), |seed, _| after(seed))
    }

    fn has(&self, habit: Habit, trial: &Trial) -> bool {
        match habit {
            // The thread of a node with the clock protocol is only its watchdog.
            Habit::Threads => self.clock.takes_long() && !trial.run.stderr.ids.is_empty(),
            Habit::Talk => trial.run.impact.nodes_talked,
        }
    }

    /// Returns whether a node with the clock protocol did not end a turn under the tracer, which the user did not ask for.
    /// A handler that sleeps needs the real clock, and so does the watchdog that names a handler with an endless loop.
    fn needs_real_clock(&self, trial: &Trial) -> bool {
        let problem = trial.run.problem.as_ref();
        problem.is_some_and(|problem| matches!(problem.kind, ProblemKind::Hangs { .. }))
            && trial.case.traced == Some(true)
            && self.args.options.time.traced.is_none()
            && !self.clock.takes_long()
    }

    /// Returns the job of a stage. Unless the page has the stage, its messages appear only if its run is reported.
    pub(super) fn job(&self, stage: &Stage) -> io::Result<Job<'a>> {
        let output = Output {
            quiet: self.args.is_quiet(),
            ..self.args.options.output.clone()
        };
        let progress = self.progress.for_part_of_challenge();
        progress.set_subject(format!(
            "{} with seed {}, runs {}: ",
            self.challenge.name, self.first, stage.name
        ));
        if !stage.is_on_page {
            progress.hold();
        }
        Ok(Job {
            logs: Logs::temporary()?,
            experiment: Experiment {
                delays_idle_loops: true,
                ..stage.experiment.clone()
            },
            kept_options: self.args.options.kept.clone(),
            progress,
            clock: Arc::clone(&self.clock),
            interrupt: Arc::clone(self.interrupt),
            ..Job::new(
                self.workload.clone(),
                stage.case.clone(),
                NodeKind::Processes(self.launch),
                output,
            )
        })
    }
}

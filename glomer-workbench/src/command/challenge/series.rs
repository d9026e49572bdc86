//! Runs the [stages](super::stages) of a challenge until one fails, and stores one run: the failed one, or else the
//! first official one.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::Duration;

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::{AnyWorkload, Experiment};
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::{self, Detail, Inquiry};
use glomer_test::internal::report::Report;
use glomer_test::internal::report::summary::Summary;

use super::Args;
use super::outcome::ChallengeRun;
use super::seeds::{ends_split, next_split};
use super::stages::{BUDGET, MAX_CATCH_UP, Purpose, Stage, operations};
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

/// The runs of one challenge.
pub(super) struct Series<'a> {
    pub(super) challenge: &'a Challenge,
    pub(super) args: &'a Args,
    pub(super) workload: &'a AnyWorkload,
    pub(super) progress: Progress,
    /// The seed of the first official run.
    pub(super) first: u64,
    stages: Vec<Stage>,
    launch: &'a Launch,
    clock: Arc<DetectedClock>,
    interrupt: &'a Arc<AtomicBool>,
}

/// The runs of a stage.
#[derive(Default)]
struct StageRuns {
    /// The runs that did not fail.
    summary: Summary,
    /// The first of these.
    first: Option<Report>,
    failed: Option<Inquiry>,
}

/// A challenge whose official runs have passed.
pub(super) struct Passed<'a> {
    pub(super) job: Job<'a>,
    /// The first official run, which has the figures of the challenge.
    pub(super) report: Report,
    pub(super) run: ChallengeRun,
}

impl<'a> Series<'a> {
    /// `given` has the program, and the settings that the user chose.
    pub(super) fn new(
        challenge: &'a Challenge,
        args: &'a Args,
        given: &Case,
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
            stages: challenge.stages(args, given),
            launch,
            clock: Arc::default(),
            interrupt,
        })
    }

    pub(super) fn run(&self) -> io::Result<ChallengeRun> {
        let Challenge { name, about, .. } = self.challenge;
        self.progress.print(&fitted(format!(
            "{name}: {about}, with seed {}",
            self.first
        )));

        let mut spent = Duration::ZERO;
        let mut passed: Option<Passed<'_>> = None;
        for stage in &self.stages {
            let has_threads = passed
                .as_ref()
                .is_some_and(|passed| !passed.report.run.stderr.ids.is_empty());
            let first_index = match &passed {
                Some(passed) if stage.purpose == Purpose::FurtherSeeds => passed.run.outcome.runs,
                _ => 0,
            };
            if stage.purpose == Purpose::Threads && !has_threads || first_index >= *stage.runs.end()
            {
                continue;
            }
            if passed.is_some() {
                self.progress
                    .print(&format!("{name}: further runs {}", stage.name));
            }

            let job = self.job_of(stage)?;
            let StageRuns {
                summary,
                first,
                failed,
            } = self.run_stage(stage, &job, first_index, &mut spent)?;
            match (stage.purpose, failed, &mut passed) {
                (Purpose::Short, Some(short), _) => {
                    if let Some((job, failed)) = self.confirm(job, short)? {
                        return self.measured(self.fail(stage, &job, failed, summary)?);
                    }
                }
                (_, _, Some(passed)) if job.is_interrupted() => {
                    passed.run.interrupt();
                    break;
                }
                (Purpose::Fault, Some(failed), Some(passed)) => {
                    self.add_caveat(passed, stage, &Report::new(failed))
                }
                (_, Some(failed), passed) => {
                    let failed = self.fail(stage, &job, failed, summary)?;
                    return Ok(match passed.take() {
                        Some(passed) => passed.run.overruled_by(failed),
                        None => failed,
                    });
                }
                (Purpose::Official, None, _) => {
                    let report = first.expect("each stage has a run");
                    let run = self.result(stage, &report, &summary);
                    passed = Some(Passed { job, report, run });
                }
                (Purpose::Partitions, None, Some(passed)) => {
                    passed
                        .run
                        .add_partitions(&summary, &first.expect("each stage has a run"));
                }
                (Purpose::FurtherSeeds, None, Some(passed)) => {
                    passed.run.outcome.short_runs = summary.total()
                }
                (_, None, _) => {}
            }
        }
        self.pass(passed.expect("each challenge has an official stage"))
    }

    /// Runs the seeds of a stage from this index on, until one fails or there are enough. Adds their work to `spent`.
    fn run_stage(
        &self,
        stage: &Stage,
        job: &Job<'_>,
        first_index: u64,
        spent: &mut Duration,
    ) -> io::Result<StageRuns> {
        let plan = fit::checked_plan(&job.case, self.workload, None)?;
        let spent_before = *spent;
        let mut runs = StageRuns::default();
        let mut index = first_index;
        // The first run has the machine and the progress line to itself.
        let mut end = index + 1;
        while index < end {
            let batch = index..end.min(index + self.threads(job));
            let seeds: Vec<u64> = batch.map(|index| self.seed(stage, &plan, index)).collect();
            for inquiry in self.run_at_once(stage, job, &seeds) {
                let inquiry = inquiry?;
                *spent += job.lab().cost(&inquiry.trial);
                index += 1;
                // No challenge is done by a run whose loop was delayed.
                let is_delayed = inquiry.trial.run.epilogue.shortcuts.delayed_idle_loops;
                if (stage.fails)(&inquiry.trial) || is_delayed {
                    runs.failed = Some(inquiry);
                    return Ok(runs);
                }
                // Further runs would reach the same limit.
                if inquiry.trial.run.problem.is_some() {
                    return Ok(runs);
                }
                let report = Report::new(inquiry);
                runs.summary.add(&report);
                runs.first.get_or_insert(report);

                let mean = (*spent - spent_before).div_f64((index - first_index) as f64);
                let affordable = BUDGET
                    .mul_f64(stage.share)
                    .saturating_sub(*spent)
                    .div_duration_f64(mean);
                end = (index + affordable as u64).clamp(*stage.runs.start(), *stage.runs.end());
                if index >= end {
                    break;
                }
            }
            if job.is_interrupted() && stage.purpose == Purpose::Official && index < end {
                return Err(io::Error::other("the challenge was interrupted"));
            }
            if job.is_interrupted() {
                break;
            }
            job.progress.set_activity(format!("{index} runs"));
        }
        job.progress.clear();
        Ok(runs)
    }

    /// Runs each seed on a thread of its own, and returns the runs in their order.
    fn run_at_once(&self, stage: &Stage, job: &Job<'_>, seeds: &[u64]) -> Vec<io::Result<Inquiry>> {
        let run = |thread: usize, seed: u64| {
            let (case, plan) = job.input(seed).map_err(io::Error::other)?;
            // Any other run gets a page only if it fails, and is then repeated, unless it is in real time.
            let gets_page = stage.purpose == Purpose::Official && seed == self.first
                || !self.official_case().is_virtual();
            let detail = if gets_page {
                Detail::States
            } else {
                Detail::Checks
            };
            if stage.purpose == Purpose::Short {
                let purpose = inquiry::Purpose::Seed(thread, Detail::States);
                return job.lab().run(case, plan, purpose).map(Inquiry::new);
            }
            job.lab()
                .run_seed((case, plan), thread, detail, &|event| job.show(&event))
        };
        if let [seed] = seeds
            && !job.is_parallel(*seed)
        {
            return vec![run(0, *seed)];
        }
        thread::scope(|scope| {
            let threads = seeds.iter().enumerate();
            let threads: Vec<_> = threads
                .map(|(thread, seed)| scope.spawn(move || run(thread, *seed)))
                .collect();
            let ended = threads.into_iter().map(|thread| thread.join());
            ended
                .map(|run| run.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
                .collect()
        })
    }

    /// Returns the number of parallel runs.
    fn threads(&self, job: &Job<'_>) -> u64 {
        job.followed_seed.map_or(1, |_| job.output.threads() as u64)
    }

    /// Returns the seed of the run with this index. As the value of `--seed`, it gives the same run first.
    fn seed(&self, stage: &Stage, plan: &Plan, index: u64) -> u64 {
        let after = |seed: u64| next_split(plan, seed.wrapping_add(1));
        match stage.purpose {
            Purpose::Partitions | Purpose::Fault if stage.case.nemesis_interval.is_none() => {
                (0..index).fold(next_split(plan, self.first), |seed, _| after(seed))
            }
            Purpose::Official if index > 0 && !ends_split(plan, self.first) => {
                after(self.first).wrapping_add(index - 1)
            }
            _ => self.first.wrapping_add(index),
        }
    }

    pub(super) fn official_case(&self) -> &Case {
        let official = self
            .stages
            .iter()
            .find(|stage| stage.purpose == Purpose::Official);
        &official.expect("each challenge has an official stage").case
    }

    fn job_of(&self, stage: &Stage) -> io::Result<Job<'a>> {
        let mut job = match stage.purpose {
            Purpose::Official | Purpose::Partitions => self.job(stage.case.clone())?,
            _ => self.silent_job(stage.case.clone())?,
        };
        // The logs of parallel runs would mix.
        let output = &job.output;
        let shows_logs = output.log_stderr || output.log_net_send || output.log_net_recv;
        if job.case.is_virtual() && (!shows_logs || output.jobs.is_some()) {
            let plan = job.case.unchecked_plan(self.workload, self.first);
            job.followed_seed = Some(self.seed(stage, &plan, 0));
        }
        // A correct node may hold a thread for each operation, so no run has more of them than an official one.
        if stage.purpose == Purpose::Threads {
            job.experiment.max_operations = Some(operations(self.official_case()) as u64);
            job.experiment.max_catch_up = Some(MAX_CATCH_UP);
        }
        Ok(job)
    }

    fn job(&self, case: Case) -> io::Result<Job<'a>> {
        let output = Output {
            quiet: self.args.is_quiet(),
            ..self.args.options.output.clone()
        };
        Ok(Job {
            logs: Logs::temporary()?,
            experiment: Experiment {
                delays_idle_loops: true,
                ..Experiment::default()
            },
            kept_options: self.args.options.kept.clone(),
            progress: self.progress.for_part_of_challenge(),
            clock: Arc::clone(&self.clock),
            interrupt: Arc::clone(self.interrupt),
            ..Job::new(
                self.workload.clone(),
                case,
                NodeKind::Processes(self.launch),
                output,
            )
        })
    }

    /// Returns a job whose messages appear only if its run is reported.
    pub(super) fn silent_job(&self, case: Case) -> io::Result<Job<'a>> {
        let job = self.job(case)?;
        job.progress.hold();
        Ok(job)
    }
}

//! The short runs around the official ones: a first one that finds most bugs sooner, and last ones with
//! many clients, with a fault that the page does not name, or in real time. None may blame a node for being slow.
//!
//! The first run exists only in virtual time. It has the seed and the rate of the official run, but at least
//! `MIN_RATE`. It ends the challenge only with a failure that would also fail an official run, such as missing
//! replication in 6b and 6c. A slow start, a late value, and the targets for messages and latency do not count.
//!
//! One second cannot tell a stuck node or a missing write from a slow start. So these failures must also show in a
//! *sparse* run, which has the official length and few requests. If the failure may come from a shortcut, such as a
//! delayed message loop, only the sparse run is repeated at full speed. The challenge then reports that run.

use std::io;
use std::time::Duration;

use glomer_engine::faults::TailLatency;
use glomer_engine::internal::Answer;
use glomer_engine::internal::engine::problem::Problem;
use glomer_test::internal::case::{Case, ClockKind, Concurrency, option};
use glomer_test::internal::inquiry::{Detail, Inquiry, Purpose, confirmation};
use glomer_test::internal::judge::Trial;
use glomer_test::internal::judge::{Diagnosis, Ending};
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::results::messages_per_operation;

use super::outcome::{BROKEN, ChallengeRun};
use super::seeds::next_split;
use super::series::{Part, Series};
use super::table::Sequel;
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::test::job::Job;

const LENGTH: Duration = Duration::from_secs(1);
const MIN_RATE: f64 = 100.0;

/// With this fault interval, a fault hardly ever ends before a short run does.
const LASTING_FAULT: Duration = Duration::from_secs(1_000);

/// Maximum number of tries of the run in real time. On two busy cores, each try of 3b finds a Go map without a lock
/// with a chance of about a third.
const MAX_TRIES: u64 = 10;

/// A run after the official ones.
struct ExtraRun {
    /// How it differs from these: `with many clients`.
    name: &'static str,
    case: Case,
    seed: u64,
    /// Returns whether its result counts.
    is_finding: fn(&Trial) -> bool,
}

/// Returns whether nodes crashed or violated safety, which no load excuses.
fn is_unsafe(trial: &Trial) -> bool {
    match trial.diagnosis() {
        Some(Diagnosis::Unsafe | Diagnosis::LostWrite) => true,
        // Any other early end may only mean that the load exceeded a limit.
        Some(Diagnosis::Error) => {
            (trial.run.problem.as_ref()).is_none_or(Problem::has_ended_by_itself)
        }
        _ => false,
    }
}

/// Returns the same, or whether nodes never served again although neither a shortcut nor the machine slowed them.
fn is_unsafe_or_stuck(trial: &Trial) -> bool {
    let has_full_speed = trial.case.is_virtual() && trial.run.epilogue.shortcuts.is_empty();
    is_unsafe(trial) || has_full_speed && trial.diagnosis() == Some(Diagnosis::Stuck)
}

pub(super) fn shortened(official: Case) -> Case {
    Case {
        time_limit: Some(LENGTH),
        rate: official.rate.map(|rate| rate.max(MIN_RATE)),
        ..official
    }
}

impl Series<'_> {
    /// Returns the result of the short run if it ends the challenge. Otherwise, the run leaves no trace.
    pub(super) fn run_short(&self, seed: u64) -> io::Result<Option<ChallengeRun>> {
        let job = self.silent_job(self.case())?;
        let (case, plan) = job.input(seed).map_err(io::Error::other)?;
        let lab = job.lab();
        let short = lab.run(case, plan, Purpose::Seed(0, Detail::States))?;
        job.progress.clear();

        let diagnosis = short.diagnosis();
        let has_failed = match short.ending() {
            Ending::Broken => true,
            // The final reads of an official run come much later, so a late value may be in time there.
            Ending::Invalid => diagnosis.is_some_and(|diagnosis| diagnosis != Diagnosis::Late),
            _ => false,
        };
        if !has_failed {
            return Ok(None);
        }

        // Only a run of the official length tells a missing handler or a lost write from a slow start.
        let mut operations = short.run.history.pairs().into_iter();
        let is_rejected = short.ending() == Ending::Invalid
            && operations
                .any(|(invoked, completed)| Answer::new(invoked, completed) == Answer::Rejected);
        let waited_in_vain = matches!(diagnosis, Some(Diagnosis::LostWrite | Diagnosis::Stuck));
        let is_unconfirmed = confirmation::is_needed(&lab, &short);
        if is_rejected || waited_in_vain || is_unconfirmed {
            let mut case = self.with_part(Part::Official).case();
            case.rate = Some(5.0);
            case.targets_of = None;
            case.nemesis.take_if(|_| is_rejected);
            let sparse_job = self.silent_job(case)?;
            let sparse = sparse_job.run_seed(seed)?;
            if sparse.trial.ending() < Ending::Invalid || job.is_interrupted() {
                return Ok(None);
            }
            // A repetition at full speed is slow, so only the sparse run has had one.
            if is_unconfirmed {
                return self.measured(self.report(&sparse_job, sparse)?).map(Some);
            }
        }
        self.measured(self.report(&job, Inquiry::new(short))?)
            .map(Some)
    }

    /// Adds the figures of an official run for `--json`, because programs expect a number for each target.
    fn measured(&self, mut failed: ChallengeRun) -> io::Result<ChallengeRun> {
        if self.args.options.output.json && !self.has_targets() {
            let job = self.silent_job(self.with_part(Part::Official).case())?;
            let trial = job.run_seed(failed.seed)?.trial;
            if job.is_interrupted() {
                return Ok(failed);
            }
            let targets = self.challenge.targets.iter();
            failed.outcome.targets = targets.map(|target| target.result(&trial)).collect();
            failed.outcome.messages_per_operation = messages_per_operation(&trial.run);
        }
        Ok(failed)
    }

    /// Adds the extra runs to a challenge that is done. A finding fails it, unless its run has a fault: the page of the
    /// challenge does not name that one, so the finding is a caveat.
    pub(super) fn add_extra_runs(&self, mut official: ChallengeRun) -> io::Result<ChallengeRun> {
        if !official.outcome.done {
            return Ok(official);
        }
        for extra in self.extra_runs(&official) {
            let mut job = self.silent_job(extra.case)?;
            let report = Report::new(if official.has_threads && !job.case.is_virtual() {
                self.race_threads(&mut job, extra.seed)?
            } else {
                job.run_seed(extra.seed)?
            });
            if job.is_interrupted() {
                official.ending = Ending::Broken;
                official.outcome.done = false;
                official.outcome.verdict = BROKEN.to_owned();
                break;
            }
            let counts =
                (extra.is_finding)(&report) || report.run.epilogue.shortcuts.delayed_idle_loops;
            let (true, Some(reason)) = (counts, report.decisive_reason()) else {
                continue;
            };
            if report.case.nemesis.is_none() {
                self.progress.print(&format!(
                    "The official runs passed, but a run {} failed.",
                    extra.name
                ));
                return Ok(official.overruled_by(self.report(&job, report.inquiry)?));
            }

            let headline = format!("{}, {}", extra.name, reason.headline());
            let text = format!("{headline}. To see that run:");
            if let Some(kept) = &mut official.stored {
                let command = self.test_command(&report.case.shareable(), extra.seed);
                let results = &mut kept.report.results;
                results.warnings.push(format!("{text} {command}"));
                results.commands.push(command);
            }
            let warning = Blocks::command(text, self.test_command(&report.case, extra.seed));
            official.outcome.warnings.push(warning.to_string());
            official.warnings.push(warning);
            official.outcome.caveat = Some(headline);
        }
        Ok(official)
    }

    /// Runs a job in real time until it has had its time, or fails. A correct node may hold a thread for each operation,
    /// so no try has more operations than an official run.
    fn race_threads(&self, job: &mut Job<'_>, seed: u64) -> io::Result<Inquiry> {
        let official = self.case();
        let operations = official.rate.zip(official.time_limit);
        job.experiment.max_operations =
            operations.map(|(rate, time)| (rate * time.as_secs_f64()) as u64);

        let mut load_time = Duration::ZERO;
        let mut tries = 0;
        loop {
            let tried = job.run_seed(seed)?;
            let last = tried.trial.run.schedule.operations.last();
            load_time += last.map_or(Duration::ZERO, |op| op.at);
            tries += 1;
            let is_over = tries == MAX_TRIES || load_time >= LENGTH || job.is_interrupted();
            if is_over || is_unsafe(&tried.trial) {
                return Ok(tried);
            }
        }
    }

    fn extra_runs(&self, official: &ChallengeRun) -> Vec<ExtraRun> {
        let seed = official.seed;
        // With the official options, requests hardly ever overlap at a node.
        let racing = Case {
            concurrency: Some(Concurrency::PerNode(4)),
            time_limit: Some(LENGTH),
            rate: Some(1_000.0),
            latency: Some(Duration::from_millis(5)),
            nemesis: None,
            availability: None,
            require_progress: None,
            recovery_time: None,
            ..self.case()
        };

        let mut runs = Vec::new();
        if self.challenge.sequel == Some(Sequel::Contention) {
            runs.push(ExtraRun {
                name: "with many clients",
                case: racing.clone(),
                seed,
                is_finding: is_unsafe_or_stuck,
            });
        }
        // The tracer switches threads only at system calls, so it misses the races in between.
        if official.has_threads {
            let case = Case {
                clock: Some(ClockKind::Real),
                traced: None,
                time_limit: Some(2 * LENGTH),
                concurrency: Some(Concurrency::Total(64)),
                // Threads overlap only if requests wait for the node. At 4,000 a second, 200 operations did
                // not show a Go map without a lock.
                rate: Some(50_000.0),
                latency: None,
                // Clients retry their final reads until the nodes agree, and a late value is no finding.
                recovery_time: Some(Duration::ZERO),
                require_progress: Some(false),
                ..racing.clone()
            };
            runs.push(ExtraRun {
                name: "in real time",
                case,
                seed,
                is_finding: is_unsafe,
            });
        }
        match self.challenge.sequel {
            // Real time has late messages of its own. They keep most clients waiting, so that few of them race.
            Some(Sequel::Contention) if racing.is_virtual() => {
                let case = Case {
                    nemesis: Some(TailLatency.into()),
                    nemesis_interval: Some(LASTING_FAULT),
                    latency: Some(Duration::from_millis(1)),
                    time_limit: Some(3 * LENGTH),
                    ..racing
                };
                runs.push(ExtraRun {
                    name: "with many clients and late messages",
                    case,
                    seed,
                    is_finding: is_unsafe,
                });
            }
            Some(Sequel::OptionalPartitions) => {
                let case = self.with_part(Part::Partitions).case();
                runs.push(ExtraRun {
                    name: "under partitions",
                    seed: next_split(&case.unchecked_plan(self.workload, seed), seed),
                    case,
                    is_finding: Trial::has_failed,
                });
            }
            // Partitions excuse each missing reply.
            None if self.case().nemesis.is_some() && racing.is_virtual() => runs.push(ExtraRun {
                name: "without partitions",
                case: Case {
                    nemesis: None,
                    ..self.case()
                },
                seed,
                is_finding: Trial::has_failed,
            }),
            _ => {}
        }
        runs
    }

    fn test_command(&self, case: &Case, seed: u64) -> String {
        let further = [self.args.options.kept.clone(), option("seed", seed)].concat();
        shell_command(&[this_program(), case.arguments(self.workload, &further)].concat())
    }

    /// Returns a job whose messages appear only if its run is reported.
    fn silent_job(&self, case: Case) -> io::Result<Job<'_>> {
        let job = self.job(case)?;
        job.progress.hold();
        Ok(job)
    }
}

//! The short runs around the official ones: a first one that finds most bugs sooner, and last ones with
//! many clients. None may blame a node for being slow.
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
use glomer_test::internal::case::{Case, Concurrency, option};
use glomer_test::internal::results::tested::Tested;
use glomer_test::internal::results::{Diagnosis, Ending};
use glomer_test::internal::search::{Nodes, Purpose, run_seed};

use super::outcome::{BROKEN, ChallengeRun};
use super::series::{Part, Series};
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::test::job::Job;

const LENGTH: Duration = Duration::from_secs(1);
const MIN_RATE: f64 = 100.0;

/// With this fault interval, a fault hardly ever ends before a short run does.
const LASTING_FAULT: Duration = Duration::from_secs(1_000);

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
        let purpose = Purpose::Search {
            thread: 0,
            with_states: true,
        };
        let short = job.run(case, plan, purpose)?;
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
        let is_unconfirmed = job.needs_confirmation(&short);
        if is_rejected || waited_in_vain || is_unconfirmed {
            let mut case = self.with_part(Part::Official).case();
            case.rate = Some(5.0);
            case.nemesis.take_if(|_| is_rejected);
            let sparse_job = self.silent_job(case)?;
            let sparse = run_silently(&sparse_job, seed)?;
            if sparse.ending() < Ending::Invalid || job.is_interrupted() {
                return Ok(None);
            }
            // A repetition at full speed is slow, so only the sparse run has had one.
            if is_unconfirmed {
                return self
                    .measured(self.report(&sparse_job, sparse, false)?)
                    .map(Some);
            }
        }
        self.measured(self.report(&job, short, true)?).map(Some)
    }

    /// Adds the figures of an official run for `--json`, because programs expect a number for each target.
    fn measured(&self, mut failed: ChallengeRun) -> io::Result<ChallengeRun> {
        if self.args.options.output.json && !self.has_targets() {
            let job = self.silent_job(self.with_part(Part::Official).case())?;
            let tested = run_silently(&job, failed.seed)?;
            if job.is_interrupted() {
                return Ok(failed);
            }
            let targets = self.challenge.targets.iter();
            failed.outcome.targets = targets.map(|target| target.result(&tested)).collect();
            failed.outcome.messages_per_operation = tested.results.messages_per_operation;
        }
        Ok(failed)
    }

    /// Adds a caveat to a challenge that is done, if many clients expose a safety violation. With the official
    /// options, requests hardly ever overlap at a node.
    pub(super) fn add_contention(&self, done: &mut ChallengeRun) -> io::Result<()> {
        let mut reported = Vec::new();
        let mut caveat = None;
        for (name, case) in self.runs_with_many_clients() {
            let job = self.silent_job(case)?;
            let tested = run_silently(&job, done.seed)?;
            if job.is_interrupted() {
                done.ending = Ending::Broken;
                done.outcome.done = false;
                done.outcome.verdict = BROKEN.to_owned();
                break;
            }

            let is_unsafe = matches!(
                tested.diagnosis(),
                Some(Diagnosis::Unsafe | Diagnosis::LostWrite)
            );
            let is_finding = is_unsafe || tested.ending() == Ending::Broken;
            let Some(reason) = tested.decisive_reason() else {
                continue;
            };
            if !is_finding || reported.contains(&tested.identity()) {
                continue;
            }

            let headline = format!("with {name}, {}", reason.headline());
            let command = self.test_command(&tested.case, done.seed);
            let warning = format!("{headline}. To see that run:\n  {command}");
            done.outcome.warnings.push(warning.clone());
            done.warnings.push(warning);
            reported.push(tested.identity());
            if is_unsafe {
                caveat.get_or_insert(headline);
            }
        }
        done.outcome.caveat = caveat.or(done.outcome.caveat.take());
        Ok(())
    }

    /// Returns these runs with their names. Neither replaces the other: late messages keep most clients waiting,
    /// so that few of them race.
    fn runs_with_many_clients(&self) -> Vec<(&'static str, Case)> {
        let racing = Case {
            node_count: self.case().node_count,
            concurrency: Some(Concurrency::PerNode(4)),
            time_limit: Some(LENGTH),
            rate: Some(1_000.0),
            latency: Some(Duration::from_millis(5)),
            ..self.given.clone()
        };
        let mut runs = vec![("many clients", racing.clone())];

        // Real time has late messages of its own.
        if racing.is_virtual() {
            let late = Case {
                nemesis: Some(TailLatency.into()),
                nemesis_interval: Some(LASTING_FAULT),
                latency: Some(Duration::from_millis(1)),
                time_limit: Some(3 * LENGTH),
                ..racing
            };
            runs.push(("many clients and late messages", late));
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

fn run_silently(job: &Job<'_>, seed: u64) -> io::Result<Tested> {
    let (case, plan) = job.input(seed).map_err(io::Error::other)?;
    let tested = run_seed(job, case, plan, 0, false);
    job.progress.clear();
    tested
}

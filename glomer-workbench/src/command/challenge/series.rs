//! Runs a challenge with one seed after the other, or on all cores, until a run fails or there are enough.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::Partition;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::Workloads;
use glomer_test::internal::case::rules::{ErrorRule, Rules};
use glomer_test::internal::case::{Case, ClockKind, option};
use glomer_test::internal::checks::FailedCheck;
use glomer_test::internal::explanation::without_backtraces;
use glomer_test::internal::results::Ending;
use glomer_test::internal::results::tested::Tested;
use glomer_test::internal::search::summary::Summary;
use glomer_test::internal::search::{Observer, Step, Threads};
use glomer_test::internal::stored::summary::ChallengeSeed;

use super::outcome::{BROKEN, ChallengeResult, ChallengeRun};
use super::seeds::{ends_split, next_split};
use super::table::Challenge;
use super::targets::Target;
use super::{Args, STORE};
use crate::command::options::Output;
use crate::command::options::program::Located;
use crate::command::terminal::brief::servers;
use crate::command::terminal::layout::fitted;
use crate::command::test::fit;
use crate::command::test::job::{Job, Logs};
use crate::command::test::output::{later_warnings, live_warnings, warn_of_unrepeatable};
use crate::command::test::saving::Saver;
use crate::command::test::seeds::any_seed;
use crate::drivers::NodeKind;
use crate::drivers::process::{Launch, cores};

/// Maximum number of runs in virtual time, unless the user gives a number.
const RUNS: u64 = 20;
/// Maximum number of messages that nodes handle in all runs of a challenge with faults. The number of runs depends
/// on this work, and neither on the machine nor on the language of the nodes.
const MESSAGES: u64 = 40_000;
/// The maximum without faults, where runs differ less.
const MESSAGES_WITHOUT_FAULTS: u64 = 10_000;
/// Nodes that wake up very often are slow even with few messages. So this many turns count as one message, if that
/// gives the higher number. Go's runtime needs two to four turns for each.
const TURNS_PER_MESSAGE: u64 = 5;

/// The options of a series.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    /// The options and targets on the page of the challenge.
    Official,
    /// The same options with partitions, and without the targets.
    Partitions,
}

pub(super) struct Series<'a> {
    pub(super) challenge: &'a Challenge,
    pub(super) part: Part,
    pub(super) args: &'a Args,
    pub(super) located: &'a Located,
    pub(super) interrupt: &'a Arc<AtomicBool>,
}

impl Series<'_> {
    pub(super) fn run(&self, workloads: &Workloads) -> io::Result<ChallengeRun> {
        let Series {
            challenge, args, ..
        } = *self;
        let case = self.case();
        let workload = workloads
            .get(challenge.workload)
            .map_err(io::Error::other)?;
        let plan = fit::checked_plan(&case, workload, None)?;
        let launch = Launch {
            program: self.located.path.clone(),
            args: args.args.clone(),
        };
        let output = Output {
            no_shrink: args.no_shrink,
            log_stderr: args.log_stderr,
            ..Output::new(args.store.clone(), args.quiet || args.json)
        };
        let first = match args.seed {
            Some(seed) if self.part == Part::Official => seed,
            seed => next_split(&plan, seed.unwrap_or_else(any_seed)),
        };
        // The logs of parallel runs would mix.
        let is_parallel = args.clock == ClockKind::Virtual && !args.log_stderr;
        let targets = self.targets();
        let job = Job {
            misses_target: &|tested| targets.iter().any(|target| target.miss(tested).is_some()),
            logs: Logs::temporary()?,
            followed_seed: is_parallel.then_some(first),
            kept_options: self.kept_options(),
            interrupt: Arc::clone(self.interrupt),
            ..Job::new(workload.clone(), case, NodeKind::Processes(&launch), output)
        };

        let about = match self.part {
            Part::Official => challenge.about,
            Part::Partitions => "The same under partitions, without the targets",
        };
        job.progress.print(&fitted(format!(
            "{}: {about}, with seed {first}",
            challenge.name
        )));

        let many = args.clock == ClockKind::Virtual && args.seed.is_none();
        let mut runs = Runs {
            series: self,
            saver: Saver::new(&job),
            runs: 0,
            work: 0,
            max_runs: args.runs.unwrap_or(if many { RUNS } else { 1 }),
            max_work: match (args.runs, &job.case.nemesis) {
                (Some(_), _) => u64::MAX,
                (None, Some(_)) => MESSAGES,
                (None, None) => MESSAGES_WITHOUT_FAULTS,
            },
        };
        // `Runs` ends the search at a failure.
        let mut search = job.search(Summary::default(), false);
        let inputs = |index: u64| job.input(self.seed(&plan, first, index));
        // Most wrong nodes fail in the first run, so it has the machine and the progress line to itself.
        let mut last = search.run(0..1, &inputs, &mut runs)?;
        if last.is_none() {
            if is_parallel {
                search.threads = Threads::New(cores());
            }
            last = search.run(1..runs.max_runs, &inputs, &mut runs)?;
        }
        let mut last = last.ok_or_else(|| io::Error::other("the challenge was interrupted"))?;

        let verdict = match last.tested.ending() {
            Ending::Broken => BROKEN.to_owned(),
            _ if last.tested.misses_only_targets() => Validity::True.to_string(),
            _ => last.tested.validity().to_string(),
        };
        // The official run stays the latest one, unless a later run fails.
        if last.tested.ending() == Ending::Valid && self.part == Part::Official {
            let missed = self.missed_targets(&last.tested);
            if !missed.is_empty() {
                last.tested = last
                    .tested
                    .amended(|_, remarks| remarks.missed_targets = missed);
            }
            runs.store(&mut last)?;
            runs.saver.examined(&mut last)?;
        }
        Ok(self.result(&last.tested, verdict, &search.summary(), runs.saver))
    }

    fn case(&self) -> Case {
        let Series {
            challenge, args, ..
        } = *self;
        let mut case = Case {
            program: self.located.program.clone(),
            args: args.args.clone(),
            clock: Some(args.clock),
            // With these two, a stuck node or a late value fails the run, including in a replay.
            require_progress: Some(true),
            recovery_time: Some(Duration::from_secs(10)),
            rules: Rules {
                errors: ErrorRule::Fail,
                requires_replication: self.targets().iter().any(|target| target.is_replication),
                ..Rules::default()
            },
            ..(challenge.case)()
        };
        if challenge.has_topology() {
            case.topology = args.topology;
        }
        if self.part == Part::Partitions {
            case.nemesis = Some(Partition.into());
        }
        case
    }

    fn kept_options(&self) -> Vec<String> {
        let args = self.args;
        let mut words = Vec::new();
        words.extend(args.no_shrink.then(|| "--no-shrink".to_owned()));
        words.extend(args.log_stderr.then(|| "--log-stderr".to_owned()));
        if args.store != Path::new(STORE) {
            words.extend(option("store", args.store.display()));
        }
        words
    }

    /// Returns the seed of the run with this index. As the value of `--seed`, it gives the same run first.
    fn seed(&self, plan: &Plan, first: u64, index: u64) -> u64 {
        let after = |seed: u64| next_split(plan, seed.wrapping_add(1));
        match self.part {
            Part::Partitions => (0..index).fold(first, |seed, _| after(seed)),
            Part::Official if index == 0 || ends_split(plan, first) => first.wrapping_add(index),
            Part::Official => after(first).wrapping_add(index - 1),
        }
    }

    fn targets(&self) -> &[Target] {
        match self.part {
            Part::Official => self.challenge.targets,
            Part::Partitions => &[],
        }
    }

    fn missed_targets(&self, tested: &Tested) -> Vec<FailedCheck> {
        let targets = self.targets().iter();
        targets.filter_map(|target| target.miss(tested)).collect()
    }

    /// `verdict` is that of the last run without its targets.
    fn result(
        &self,
        last: &Tested,
        verdict: String,
        summary: &Summary,
        saver: Saver<'_>,
    ) -> ChallengeRun {
        let done = last.ending() == Ending::Valid;
        let mut warnings = match summary.total() {
            1 => last.results.warnings.clone(),
            _ => summary.warnings_of_runs(),
        };
        // Other runs have their panic among the warnings.
        if last.validity() != Validity::True {
            warnings.splice(0..0, last.panic());
        }
        let errors = without_backtraces(&last.run.node_errors.to_string());

        let outcome = ChallengeResult {
            challenge: self.challenge.name.to_owned(),
            done,
            verdict,
            targets: self
                .targets()
                .iter()
                .map(|target| target.result(last))
                .collect(),
            messages_per_operation: last.results.messages_per_operation,
            servers: servers(last),
            runs: summary.total(),
            evidence: summary.evidence(),
            under_partitions: None,
            why: last.why().lines().map(str::to_owned).collect(),
            errors: errors.lines().map(str::to_owned).collect(),
            warnings,
            caveat: summary.caveat_of_challenge(),
            command: saver.job.challenge_command(last).unwrap_or_default(),
            results: saver.dir.join("index.html").display().to_string(),
        };
        ChallengeRun {
            warnings: if done {
                outcome.warnings.clone()
            } else {
                later_warnings(last).cloned().collect()
            },
            outcome,
            failure: saver.failure,
            ending: last.ending(),
        }
    }
}

/// Ends the search when a run fails or there are enough. Stores a run that is not valid before it is shrunk.
struct Runs<'a> {
    series: &'a Series<'a>,
    saver: Saver<'a>,
    runs: u64,
    /// The work of the runs so far, in messages.
    work: u64,
    max_runs: u64,
    max_work: u64,
}

impl Runs<'_> {
    fn store(&mut self, step: &mut Step) -> io::Result<()> {
        let job = self.saver.job;
        job.challenge.get_or_init(|| ChallengeSeed {
            name: self.series.challenge.name.to_owned(),
            seed: step.tested.seed,
        });
        warn_of_unrepeatable(&step.tested.run.timing, &job.progress);
        self.saver.ran(step)
    }
}

impl Observer for Runs<'_> {
    fn needs_order(&self) -> bool {
        true
    }

    fn ends_with(&mut self, tested: &Tested) -> bool {
        let run = &tested.run;
        let job = self.saver.job;
        self.runs += 1;
        if job.is_parallel(tested.seed) {
            for warning in live_warnings(tested) {
                job.progress.warn(warning);
            }
            job.progress.set_activity(format!("{} runs", self.runs));
        }

        self.work += (run.timing.turns() / TURNS_PER_MESSAGE).max(run.journal.deliveries());
        self.runs == self.max_runs
            || self.work + self.work / self.runs > self.max_work
            || tested.ending() != Ending::Valid
            || !self.series.missed_targets(tested).is_empty()
    }

    fn ran(&mut self, step: &mut Step) -> io::Result<()> {
        if step.tested.ending() == Ending::Valid {
            return Ok(());
        }
        self.store(step)
    }

    fn examined(&mut self, step: &mut Step) -> io::Result<()> {
        self.saver.examined(step)
    }

    fn stopped(&mut self, step: &Step) {
        self.saver.stopped(step);
    }
}

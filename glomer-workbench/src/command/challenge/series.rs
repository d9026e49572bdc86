//! Runs a challenge with one seed after the other, or on all cores, until a run fails or there are enough.

use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::Partition;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::{AnyWorkload, Experiment};
use glomer_test::internal::case::{Case, ClockKind};
use glomer_test::internal::explanation::without_backtraces;
use glomer_test::internal::inquiry::{Inquiry, locked, repetition};
use glomer_test::internal::judge::Ending;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::search::{Event, Investigation, Search, Threads};
use glomer_test::internal::stored::save::Files;
use glomer_test::internal::stored::summary::ChallengeSeed;

use super::Args;
use super::extra_runs::shortened;
use super::outcome::{BROKEN, ChallengeResult, ChallengeRun, KeptRun};
use super::quota::Quota;
use super::seeds::{ends_split, next_split};
use super::table::Challenge;
use super::targets::Target;
use crate::command::options::Output;
use crate::command::terminal::layout::{fitted, print};
use crate::command::test::fit;
use crate::command::test::job::{Job, Logs};
use crate::command::test::output::warn_of_unrepeatable;
use crate::command::test::saving::Saver;
use crate::command::test::seeds::any_seed;
use crate::drivers::NodeKind;
use crate::drivers::process::Launch;
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::DetectedClock;

/// The options of a series.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    /// One [short run](super::extra_runs) before the official ones.
    Short,
    /// The options and targets on the page of the challenge.
    Official,
    /// The same options with partitions, and without the targets.
    Partitions,
    /// One of the [extra runs](super::extra_runs) after all others.
    Extra,
}

#[derive(Clone, Copy)]
pub(super) struct Series<'a> {
    pub(super) challenge: &'a Challenge,
    pub(super) part: Part,
    pub(super) args: &'a Args,
    /// The program, and the settings that the user chose.
    pub(super) given: &'a Case,
    pub(super) workload: &'a AnyWorkload,
    pub(super) launch: &'a Launch,
    pub(super) clock: &'a Arc<DetectedClock>,
    pub(super) progress: &'a Progress,
    pub(super) interrupt: &'a Arc<AtomicBool>,
}

impl Series<'_> {
    pub(super) fn run(&self) -> io::Result<ChallengeRun> {
        let Series {
            challenge, args, ..
        } = *self;
        let case = self.case();
        let plan = fit::checked_plan(&case, self.workload, None)?;
        let first = match args.seed {
            Some(seed) if self.part == Part::Official => seed,
            seed => next_split(&plan, seed.unwrap_or_else(any_seed)),
        };
        let output = &args.options.output;
        // The logs of parallel runs would mix.
        let shows_logs = output.log_stderr || output.log_net_send || output.log_net_recv;
        let is_parallel = case.is_virtual() && (!shows_logs || output.jobs.is_some());
        let job = Job {
            followed_seed: is_parallel.then_some(first),
            ..self.job(case)?
        };

        let about = match self.part {
            Part::Short | Part::Official | Part::Extra => challenge.about,
            Part::Partitions => "The same under partitions, without the targets",
        };
        job.progress.print(&fitted(format!(
            "{}: {about}, with seed {first}",
            challenge.name
        )));
        let has_short_run =
            self.part == Part::Official && job.case.is_virtual() && !args.no_short_run;
        if has_short_run && let Some(failed) = self.with_part(Part::Short).run_short(first)? {
            return Ok(failed);
        }

        let mut keeper = Keeper {
            series: self,
            saver: Saver::new(&job),
            // A command with the user's own seed repeats the runs under partitions, too.
            short_seed: match self.part {
                Part::Official => has_short_run.then_some(first),
                _ if args.no_short_run => None,
                _ => args.seed,
            },
        };
        let quota = Mutex::new(Quota::new(args, &job));
        let mut search = Search {
            ends_with: &|trial| {
                locked(&quota).is_used_up_by(trial) || trial.ending() != Ending::Valid
            },
            // Of the runs that pass, only the last official one is stored.
            expects_page: &|index| {
                !job.case.is_virtual()
                    || self.part == Part::Official && index + 1 == locked(&quota).end
            },
            is_ordered: true,
            ..job.search(Summary::default(), false)
        };
        let inputs = |index: u64| job.input(self.seed(&plan, first, index));
        let last = loop {
            let indices = locked(&quota).next_indices();
            if let Some(last) = search.run(indices, &inputs, &mut |event| keeper.follow(event))? {
                break last;
            }
            if job.is_interrupted() {
                return Err(io::Error::other("the challenge was interrupted"));
            }
            if is_parallel {
                search.threads = Threads::New(output.threads());
            }
        };
        self.conclude(last, &search, keeper)
    }

    /// Shrinks and stores the last run of a job, which has failed before or after the official ones.
    pub(super) fn report(&self, job: &Job<'_>, failed: Inquiry) -> io::Result<ChallengeRun> {
        job.progress.release();
        if self.part == Part::Short && !failed.trial.fails_with_any_seed() {
            job.progress
                .print("A first run of one second failed, so the official runs are skipped.");
        }
        let mut keeper = Keeper {
            series: self,
            saver: Saver::new(job),
            short_seed: Some(failed.trial.seed),
        };
        let search = job.search(Summary::default(), false);
        let last = search.adopt(failed, &mut |event| keeper.follow(event))?;
        self.conclude(last, &search, keeper)
    }

    fn conclude(
        &self,
        mut last: Investigation,
        search: &Search<'_>,
        mut keeper: Keeper<'_>,
    ) -> io::Result<ChallengeRun> {
        let verdict = match last.report.ending() {
            Ending::Broken => BROKEN.to_owned(),
            _ if last.report.misses_only_targets() => Validity::True.to_string(),
            _ => last.report.validity().to_string(),
        };

        // The official run stays the latest one, unless a later run fails.
        if last.report.ending() == Ending::Valid && self.part != Part::Partitions {
            if !last.report.logs.has_states {
                last.report =
                    Report::new(repetition::check(&search.lab, last.report.inquiry, true));
            }
            keeper.store(&mut last)?;
            keeper.saver.follow(&mut Event::Investigated(&mut last))?;
        }

        let output = &self.args.options.output;
        if output.results && !output.json {
            keeper.saver.job.progress.clear();
            print(last.report.results.map.shown(Edn::RESULTS_WIDTH))?;
        }
        let (seed, dir) = (keeper.saver.job.challenge.get(), keeper.saver.dir.clone());
        let mut run = self.result(&last.report, verdict, &search.summary(), keeper.saver);
        run.stored = seed.filter(|_| run.outcome.done).map(|seed| KeptRun {
            report: Box::new(last.report),
            dir,
            seed: seed.clone(),
        });
        Ok(run)
    }

    /// Gives the valid official run the caveat of all runs of its challenge.
    pub(super) fn store_caveat(&self, run: &mut ChallengeRun) -> io::Result<()> {
        let Some(KeptRun {
            mut report,
            dir,
            seed,
        }) = run.stored.take()
        else {
            return Ok(());
        };
        let caveat = if run.outcome.done {
            run.outcome.caveat.clone()
        } else {
            Some(format!(
                "a later run of challenge {} did not pass",
                seed.name
            ))
        };
        if report.results.caveat == caveat {
            return Ok(());
        }
        report.set_caveat(caveat);
        let job = self.job(self.case())?;
        job.challenge.get_or_init(|| seed);
        job.write(&report, &dir, None, Files::Words)
    }

    pub(super) fn with_part(self, part: Part) -> Self {
        Series { part, ..self }
    }

    pub(super) fn job(&self, case: Case) -> io::Result<Job<'_>> {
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
            clock: Arc::clone(self.clock),
            interrupt: Arc::clone(self.interrupt),
            ..Job::new(
                self.workload.clone(),
                case,
                NodeKind::Processes(self.launch),
                output,
            )
        })
    }

    pub(super) fn case(&self) -> Case {
        let mut case = self.given.clone().or(self.challenge.settings());
        case.clock.get_or_insert(ClockKind::Real);
        case.rules.requires_replies = true;
        case.rules.requires_replication = self.targets().iter().any(|target| target.is_replication);
        match self.part {
            Part::Short => shortened(case),
            Part::Official if !self.challenge.targets.is_empty() => Case {
                targets_of: Some(self.challenge.name.to_owned()),
                ..case
            },
            Part::Official | Part::Extra => case,
            Part::Partitions => Case {
                nemesis: Some(Partition.into()),
                ..case
            },
        }
    }

    /// Returns the seed of the run with this index. As the value of `--seed`, it gives the same run first.
    fn seed(&self, plan: &Plan, first: u64, index: u64) -> u64 {
        let after = |seed: u64| next_split(plan, seed.wrapping_add(1));
        match self.part {
            Part::Short | Part::Extra => first,
            Part::Partitions => (0..index).fold(first, |seed, _| after(seed)),
            Part::Official if index == 0 || ends_split(plan, first) => first.wrapping_add(index),
            Part::Official => after(first).wrapping_add(index - 1),
        }
    }

    pub(super) fn has_targets(&self) -> bool {
        match self.part {
            Part::Official => true,
            // One second is too short for the targets of 3d and 3e.
            Part::Short => self
                .challenge
                .targets
                .iter()
                .all(|target| target.is_replication),
            Part::Partitions | Part::Extra => false,
        }
    }

    fn targets(&self) -> &[Target] {
        if self.has_targets() {
            self.challenge.targets
        } else {
            &[]
        }
    }

    /// `verdict` is that of the last run without its targets.
    fn result(
        &self,
        last: &Report,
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
        let measure = |target: &Target| {
            if self.has_targets() {
                target.result(last)
            } else {
                target.with_figure(None)
            }
        };

        let outcome = ChallengeResult {
            challenge: self.challenge.name.to_owned(),
            done,
            verdict,
            targets: self.challenge.targets.iter().map(measure).collect(),
            messages_per_operation: last.results.messages_per_operation,
            runs: summary.total(),
            evidence: summary.evidence(),
            under_partitions: None,
            why: last.why().lines().map(str::to_owned).collect(),
            errors: errors.lines().map(str::to_owned).collect(),
            warnings,
            caveat: summary.caveat_of_challenge(),
            command: saver.job.way_to_repeat(last, &saver.dir),
            results: saver.dir.join("index.html").display().to_string(),
        };
        let shown = if done {
            &outcome.warnings
        } else {
            last.own_warnings()
        };
        ChallengeRun {
            warnings: shown.iter().map(Blocks::from).collect(),
            outcome,
            failure: saver.failure,
            ending: last.ending(),
            has_failed_start: last.run.schedule.operations.is_empty()
                && (last.run.problem.as_ref()).is_some_and(|problem| problem.node.is_some()),
            stored: None,
            seed: last.seed,
            has_threads: !last.run.stderr.ids.is_empty(),
        }
    }
}

/// Stores a run that is not valid, before it is shrunk.
struct Keeper<'a> {
    series: &'a Series<'a>,
    saver: Saver<'a>,
    /// The seed that had a short run.
    short_seed: Option<u64>,
}

impl Keeper<'_> {
    fn follow(&mut self, mut event: Event<'_>) -> io::Result<()> {
        match event {
            Event::Judged(run) if run.report.ending() == Ending::Valid => Ok(()),
            Event::Judged(run) => self.store(run),
            _ => self.saver.follow(&mut event),
        }
    }

    fn store(&mut self, run: &mut Investigation) -> io::Result<()> {
        let job = self.saver.job;
        let seed = run.report.seed;
        job.challenge.get_or_init(|| ChallengeSeed {
            name: self.series.challenge.name.to_owned(),
            seed,
            no_short_run: job.case.is_virtual() && self.short_seed != Some(seed),
            is_extra: self.series.part == Part::Extra,
        });
        warn_of_unrepeatable(&run.report, &job.progress);
        self.saver.follow(&mut Event::Judged(run))
    }
}

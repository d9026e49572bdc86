//! Stores the run with which a challenge ends, and puts its result together.

use std::io;
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::verdict::Validity;
use glomer_test::internal::case::{Case, option};
use glomer_test::internal::explanation::without_backtraces;
use glomer_test::internal::inquiry::Inquiry;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::results::messages_per_operation;
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::search::Event;
use glomer_test::internal::stored::summary::ChallengeSeed;

use super::outcome::{BROKEN, ChallengeResult, ChallengeRun, warnings_of};
use super::series::{Passed, Series};
use super::stages::{Purpose, Stage};
use crate::command::terminal::layout::print;
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::test::job::Job;
use crate::command::test::output::warn_of_unrepeatable;
use crate::command::test::saving::Saver;

impl Series<'_> {
    /// Stores the first official run, with the caveat of all runs.
    pub(super) fn pass(&self, passed: Passed<'_>) -> io::Result<ChallengeRun> {
        let Passed {
            job,
            mut report,
            mut run,
        } = passed;
        report.set_caveat(if run.outcome.done {
            run.outcome.caveat.clone()
        } else {
            Some(format!("challenge {} was interrupted", self.challenge.name))
        });
        self.name_challenge(&job, Purpose::Official, report.seed);
        warn_of_unrepeatable(&report, &job.progress);
        let (dir, _) = job.store(&mut report)?;
        self.finish(&job, &report, &dir, &mut run)?;
        Ok(run)
    }

    /// Shrinks and stores the run that has failed a stage. `summary` has the earlier runs of that stage.
    pub(super) fn fail(
        &self,
        stage: &Stage,
        job: &Job<'_>,
        failed: Inquiry,
        summary: Summary,
    ) -> io::Result<ChallengeRun> {
        job.progress.release();
        match stage.purpose {
            Purpose::Short if !failed.trial.fails_with_any_seed() => job
                .progress
                .print("A first run of one second failed, so the official runs are skipped."),
            Purpose::Short | Purpose::Official | Purpose::Partitions => {}
            _ => job.progress.print(&format!(
                "The official runs passed, but a run {} failed.",
                stage.name
            )),
        }

        self.name_challenge(job, stage.purpose, failed.trial.seed);
        let mut saver = Saver::new(job);
        let search = job.search(summary, false);
        let last = search.adopt(failed, &mut |mut event| {
            if let Event::Judged(run) = &event {
                warn_of_unrepeatable(&run.report, &job.progress);
            }
            saver.follow(&mut event)
        })?;

        let mut run = self.result(stage, &last.report, &search.summary());
        if stage.purpose == Purpose::Partitions {
            run.outcome.under_partitions = Some(run.outcome.evidence.clone());
        }
        run.failure = saver.failure;
        self.finish(job, &last.report, &saver.dir, &mut run)?;
        Ok(run)
    }

    /// Lets the stored run of a job name the command that repeats it.
    fn name_challenge(&self, job: &Job<'_>, purpose: Purpose, seed: u64) {
        job.challenge.get_or_init(|| ChallengeSeed {
            name: self.challenge.name.to_owned(),
            seed,
            no_short_run: job.case.is_virtual() && (self.args.no_short_run || seed != self.first),
            is_extra: !matches!(
                purpose,
                Purpose::Short | Purpose::Official | Purpose::Partitions
            ),
        });
    }

    fn finish(
        &self,
        job: &Job<'_>,
        report: &Report,
        dir: &Path,
        run: &mut ChallengeRun,
    ) -> io::Result<()> {
        job.progress.clear();
        run.outcome.command = job.way_to_repeat(report, dir);
        run.outcome.results = dir.join("index.html").display().to_string();
        if job.output.results && !job.output.json {
            print(report.results.map.shown(Edn::RESULTS_WIDTH))?;
        }
        Ok(())
    }

    /// Adds the figures of an official run for `--json`, because programs expect a number for each target.
    pub(super) fn measured(&self, mut failed: ChallengeRun) -> io::Result<ChallengeRun> {
        if self.args.options.output.json && !self.has_targets(Purpose::Short) {
            let job = self.silent_job(self.official_case().clone())?;
            let trial = job.run_seed(self.first)?.trial;
            if job.is_interrupted() {
                return Ok(failed);
            }
            let targets = self.challenge.targets.iter();
            failed.outcome.targets = targets.map(|target| target.result(&trial)).collect();
            failed.outcome.messages_per_operation = messages_per_operation(&trial.run);
        }
        Ok(failed)
    }

    /// Notes the failure of a run with a fault that the page of the challenge does not name.
    pub(super) fn add_caveat(&self, passed: &mut Passed<'_>, stage: &Stage, failed: &Report) {
        let Some(reason) = failed.decisive_reason() else {
            return;
        };
        let headline = format!("{}, {}", stage.name, reason.headline());
        let text = format!("{headline}. To see that run:");

        let command = self.test_command(&failed.case.shareable(), failed.seed);
        let results = &mut passed.report.results;
        results.warnings.push(format!("{text} {command}"));
        results.commands.push(command);

        let warning = Blocks::command(text, self.test_command(&failed.case, failed.seed));
        passed.run.outcome.warnings.push(warning.to_string());
        passed.run.warnings.push(warning);
        passed.run.outcome.caveat = Some(headline);
    }

    fn test_command(&self, case: &Case, seed: u64) -> String {
        let further = [self.args.options.kept.clone(), option("seed", seed)].concat();
        shell_command(&[this_program(), case.arguments(self.workload, &further)].concat())
    }

    fn has_targets(&self, purpose: Purpose) -> bool {
        let mut targets = self.challenge.targets.iter();
        // One second is too short for the targets of 3d and 3e.
        purpose == Purpose::Official
            || purpose == Purpose::Short && targets.all(|target| target.is_replication)
    }

    /// Returns the result of a stage, with the figures of this run. It lacks what only a stored run has.
    pub(super) fn result(&self, stage: &Stage, report: &Report, summary: &Summary) -> ChallengeRun {
        let done = report.ending() == Ending::Valid;
        let verdict = match report.ending() {
            Ending::Broken => BROKEN.to_owned(),
            _ if report.misses_only_targets() => Validity::True.to_string(),
            _ => report.validity().to_string(),
        };
        let mut warnings = warnings_of(summary, report);
        // Other runs have their panic among the warnings.
        if report.validity() != Validity::True {
            warnings.splice(0..0, report.panic());
        }
        let errors = without_backtraces(&report.run.node_errors.to_string());
        let targets = self.challenge.targets.iter().map(|target| {
            if self.has_targets(stage.purpose) {
                target.result(report)
            } else {
                target.with_figure(None)
            }
        });

        let outcome = ChallengeResult {
            challenge: self.challenge.name.to_owned(),
            done,
            verdict,
            targets: targets.collect(),
            messages_per_operation: report.results.messages_per_operation,
            runs: summary.total(),
            evidence: summary.evidence(),
            why: report.why().lines().map(str::to_owned).collect(),
            errors: errors.lines().map(str::to_owned).collect(),
            warnings,
            caveat: summary.caveat_of_challenge(),
            ..ChallengeResult::default()
        };
        let shown = if done {
            &outcome.warnings
        } else {
            report.own_warnings()
        };
        ChallengeRun {
            warnings: shown.iter().map(Blocks::from).collect(),
            outcome,
            failure: None,
            ending: report.ending(),
            has_failed_start: report.run.schedule.operations.is_empty()
                && (report.run.problem.as_ref()).is_some_and(|problem| problem.node.is_some()),
        }
    }
}

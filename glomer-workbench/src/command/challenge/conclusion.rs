//! Stores the runs with which a challenge ends, and puts its result together.

use std::io;
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::verdict::Validity;
use glomer_test::internal::case::Case;
use glomer_test::internal::explanation::without_backtraces;
use glomer_test::internal::inquiry::{Detail, FurtherRuns, Inquiry};
use glomer_test::internal::judge::{Ending, Trial};
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::failure::shown;
use glomer_test::internal::report::results::{bytes_per_operation, messages_per_operation};
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::search::Event;
use glomer_test::internal::stored::folder::NODE_LOGS;
use glomer_test::internal::stored::summary::ChallengeSeed;

use super::load;
use super::outcome::{BROKEN, ChallengeResult, ChallengeRun, warnings_of};
use super::series::{Series, StageRuns};
use super::stages::Stage;
use crate::command::terminal::layout::print;
use crate::command::test::failure::way_to_output;
use crate::command::test::job::Job;
use crate::command::test::output::warn_of_unrepeatable;
use crate::command::test::saving::Saver;

impl Series<'_> {
    /// Stores the first official run with the caveat of all stages, and each further run that has a new caveat.
    pub(super) fn pass(&self, mut passed: Vec<StageRuns<'_>>) -> io::Result<ChallengeRun> {
        let mut on_page: Vec<_> = passed
            .extract_if(.., |runs| runs.stage.is_on_page)
            .collect();
        let official = on_page.remove(0);
        let mut run = self.result(&official.report, &official.summary);
        let mut all = FurtherRuns::default();
        for runs in &on_page {
            run.add_partitions(&runs.summary, &runs.report);
        }
        for runs in on_page.iter().chain([&official]) {
            all.names.extend(runs.summary.caveat_names());
        }

        for mut further in passed {
            let new = further
                .report
                .beyond_slowness()
                .find(|finding| !all.names.contains(&finding.name()));
            if let Some(finding) = new {
                let name = finding.name();
                all.names.push(name);
                let caveat = format!(
                    "{}, {}",
                    further.stage.name,
                    further.report.headline(finding)
                );
                run.caveat = Some(name);
                self.add_caveat(name.after(&caveat), &mut further, &mut all, &mut run)?;
            }
        }

        let StageRuns { job, report, .. } = official;
        all.caveat.clone_from(&run.outcome.caveat);
        if job.is_interrupted() {
            run.interrupt();
            all.caveat = Some(format!("challenge {} was interrupted", self.challenge.name));
        }
        let mut inquiry = report.inquiry;
        inquiry.further = Some(all);
        let mut report = Report::new(inquiry);

        self.name_challenge(&job, report.seed, false);
        warn_of_unrepeatable(&report, &job.progress);
        let (dir, _) = job.store(&mut report)?;
        self.finish(&job, &report, &dir, &mut run)?;
        if run.caveat.is_some() {
            run.notes = self.challenge.hint(run.caveat, job.uses_glomer());
        }
        run.notes.extend(way_to_output(&report, &dir));
        Ok(run)
    }

    /// Stores a further run, and adds its caveat to those of all runs and to the result.
    fn add_caveat(
        &self,
        caveat: String,
        further: &mut StageRuns<'_>,
        all: &mut FurtherRuns,
        run: &mut ChallengeRun,
    ) -> io::Result<()> {
        let StageRuns { job, report, .. } = further;
        self.name_challenge(job, report.seed, true);
        let (dir, _) = job.store(report)?;

        let command = job.shared_command(report, &dir);
        all.warnings
            .push(format!("{caveat}. To repeat that run: {command}"));
        all.commands.push(command);

        let logs = dir.join(NODE_LOGS);
        let text = format!(
            "{caveat}. The logs are in {}. To repeat that run:",
            logs.display()
        );
        let mut warning = Blocks::command(text, job.command(report, &dir));
        warning.extend(job.luck_of_repetition());
        run.outcome.warnings.push(warning.to_string());
        run.warnings.push(warning);
        run.outcome.caveat = Some(caveat);
        Ok(())
    }

    /// Ends the challenge with the run that has failed a stage. `official` has the official runs, if they have passed.
    pub(super) fn fail(
        &self,
        failed: StageRuns<'_>,
        official: Option<&StageRuns<'_>>,
        stages: &[Stage],
    ) -> io::Result<ChallengeRun> {
        let StageRuns {
            stage,
            job,
            summary,
            report,
        } = failed;
        job.progress.release();
        if !stage.is_on_page && official.is_some() {
            let name = stage.name;
            job.progress.print(&format!(
                "The official runs passed, but a run {name} failed."
            ));
        }

        let lacks_figures = !self.has_targets(&report);
        let page = stages.iter().find(|stage| stage.is_on_page);
        let page = page.expect("each challenge has an official stage");
        self.name_challenge(&job, report.seed, official.is_some() && !stage.is_on_page);
        let mut run = self.investigate(
            &job,
            report.inquiry,
            summary,
            &page.case,
            official.is_some(),
        )?;

        match official {
            Some(official) => {
                run.outcome.under_partitions =
                    stage.is_on_page.then(|| run.outcome.evidence.clone());
                self.set_figures(&mut run, &official.report);
            }
            // Programs expect a number for each target.
            None if self.args.options.output.json && lacks_figures => {
                let job = self.job(page)?;
                let official = job.run_seed(self.first, Detail::Checks)?;
                if !job.is_interrupted() {
                    self.set_figures(&mut run, &official.trial);
                }
            }
            None => {}
        }
        Ok(run)
    }

    /// Shrinks, explains and stores a failed run. `page` has the official settings.
    fn investigate(
        &self,
        job: &Job<'_>,
        failed: Inquiry,
        summary: Summary,
        page: &Case,
        has_passed_page: bool,
    ) -> io::Result<ChallengeRun> {
        let mut saver = Saver::new(job);
        let search = job.search(summary, false);
        let last = search.adopt(failed, &mut |mut event| {
            match &event {
                Event::Judged(run) => warn_of_unrepeatable(&run.report, &job.progress),
                Event::Investigated(run) if !job.is_interrupted() => {
                    let shown = shown(&run.report, run.smallest.as_ref());
                    saver.needed_load = load::needed(&job.lab(), shown, page, has_passed_page)?;
                }
                _ => {}
            }
            saver.follow(&mut event)
        })?;

        let mut run = self.result(&last.report, &search.summary());
        run.outcome.needed_load = saver.needed_load;
        run.failure = saver.failure;
        self.finish(job, &last.report, &saver.dir, &mut run)?;
        Ok(run)
    }

    /// Lets the stored run of a job name the command that repeats it. An extra run is repeated by its schedule.
    fn name_challenge(&self, job: &Job<'_>, seed: u64, is_extra: bool) {
        job.challenge.get_or_init(|| ChallengeSeed {
            name: self.challenge.name.to_owned(),
            seed,
            no_short_run: job.case.is_virtual() && (self.args.no_short_run || seed != self.first),
            is_extra,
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
        run.outcome.findings = report
            .results
            .findings
            .iter()
            .map(ToString::to_string)
            .collect();
        run.outcome.results = dir.join("index.html").display().to_string();
        if job.output.results && !job.output.json {
            print(report.results.map.shown(Edn::RESULTS_WIDTH))?;
        }
        Ok(())
    }

    fn set_figures(&self, run: &mut ChallengeRun, official: &Trial) {
        let targets = self.challenge.targets.iter();
        run.outcome.targets = targets.map(|target| target.result(official)).collect();
        run.outcome.messages_per_operation = messages_per_operation(&official.run);
        run.outcome.bytes_per_operation = bytes_per_operation(&official.run);
    }

    /// Returns whether a run has figures for all targets. One second is too short for those of 3d and 3e.
    fn has_targets(&self, trial: &Trial) -> bool {
        let mut targets = self.challenge.targets.iter();
        trial.case.targets_of.is_some() || targets.all(|target| target.is_replication)
    }

    /// Returns the result of a stage, with the figures of this run. It lacks what only a stored run has.
    fn result(&self, report: &Report, summary: &Summary) -> ChallengeRun {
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
            if self.has_targets(report) {
                target.result(report)
            } else {
                target.with_figure(None)
            }
        });

        let (name, caveat) = summary.caveat_of_challenge().unzip();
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
            caveat,
            bytes_per_operation: bytes_per_operation(&report.run),
            ..ChallengeResult::default()
        };
        let shown = if done {
            &outcome.warnings
        } else {
            report.own_warnings()
        };
        ChallengeRun {
            caveat: name,
            notes: Blocks::default(),
            warnings: shown.iter().map(Blocks::from).collect(),
            outcome,
            failure: None,
            ending: report.ending(),
            has_failed_start: report.run.schedule.operations.is_empty()
                && (report.run.problem.as_ref()).is_some_and(|problem| problem.node.is_some()),
        }
    }
}

//! Stores a run of the command, with the command that reproduces it.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use glomer_engine::internal::drivers::states;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::case::{Case, option};
use glomer_test::internal::inquiry::shrink::Smallest;
use glomer_test::internal::inquiry::{Inquiry, locked};
use glomer_test::internal::judge::Ending;
use glomer_test::internal::judge::Trial;
use glomer_test::internal::log_files::{LOG, TIMES};
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::search::Event;
use glomer_test::internal::stored::folder::{self, NODE_LOGS, SCHEDULE, SMALLEST};
use glomer_test::internal::stored::save::{self, Files};
use glomer_test::internal::stored::summary::RunSummary;
use jiff::ZonedDateTime;

use super::job::{Job, Logs};
use super::output::print_verdict;
use crate::command::challenge;
use crate::command::stored::{consent, page_cache};
use crate::command::terminal::shell::{shell_command, this_program};
use crate::drivers::disks::Disks;
use crate::drivers::folders::remove;
use crate::drivers::node_names;
use crate::report::links::Links;
use crate::report::store::RunDir;
use crate::report::{self, compare};

/// Stores the runs of a search, and remembers the last one.
pub(crate) struct Saver<'a> {
    pub(crate) job: &'a Job<'a>,
    /// The folder of the run.
    pub(crate) dir: PathBuf,
    /// The text of the run, unless it is valid.
    pub(crate) failure: Option<Blocks>,
    /// The settings that a failure needs beyond those on the page of its challenge.
    pub(crate) needed_load: Vec<String>,
    /// Where the run differs from the original one, if it has changed messages.
    pub(super) difference: Option<String>,
    /// Whether the user has seen the reasons of the run, so that an error need not print them.
    pub(super) is_explained: bool,
}

impl<'a> Saver<'a> {
    pub(crate) fn new(job: &'a Job<'a>) -> Saver<'a> {
        Saver {
            job,
            dir: PathBuf::new(),
            failure: None,
            needed_load: Vec::new(),
            difference: None,
            is_explained: false,
        }
    }

    /// Stores the run of an event, and describes its failure once the search is done with it.
    pub(crate) fn follow(&mut self, event: &mut Event<'_>) -> io::Result<()> {
        let job = self.job;
        match event {
            Event::Judged(run) => {
                job.progress.set_activity("drawing the report");
                let stored = job.store(&mut run.report);
                (self.dir, self.difference) = stored.inspect_err(|_| self.stop(&run.report))?;
            }
            Event::Explained(report) => job
                .write(report, &self.dir, None, Files::Words)
                .inspect_err(|_| self.stop(report))?,
            Event::Investigated(run) => {
                let stored = job.store_smallest(run.smallest.as_mut(), &self.dir);
                job.progress.set_subject(String::new());
                job.progress.clear();
                stored.inspect_err(|_| self.stop(&run.report))?;
                self.failure = (run.report.ending() != Ending::Valid).then(|| {
                    job.layout(
                        &run.report,
                        run.smallest.as_ref(),
                        &self.needed_load,
                        &self.dir,
                    )
                });
            }
            Event::Stopped(report) => self.stop(report),
            _ => job.show(event)?,
        }
        Ok(())
    }

    /// Prints the reasons of a run, before an error ends the command.
    fn stop(&self, report: &Report) {
        self.job.progress.clear();
        if !self.is_explained {
            print_verdict(report, &self.job.progress);
        }
    }
}

impl Job<'_> {
    /// Creates the folder of a run. If the command replays a smallest run, copies its schedule:
    /// the path that the user gave may begin with `latest`, and must still lead to the schedule.
    pub(super) fn create_dir(&self, case: &Case) -> io::Result<PathBuf> {
        if !self.is_stored {
            consent::remember(&self.case);
        }
        let dir = RunDir::create(
            &self.output.store,
            self.workload.name(),
            &ZonedDateTime::now(),
        )?;
        folder::mark_unfinished(dir.path())?;
        if let Some(schedule) = &self.case.schedule
            && case.rules.is_shrunk
        {
            let small = RunDir::within(dir.path().join(SMALLEST))?;
            small.write_with(SCHEDULE, |file| schedule.write_json(true, file))?;
        }
        Ok(dir.path().to_owned())
    }

    /// Stores a run. Returns its folder, and where it differs from its original run.
    pub(crate) fn store(&self, report: &mut Report) -> io::Result<(PathBuf, Option<String>)> {
        let dir = match &self.logs {
            Logs::InStore(dir) => locked(dir).clone(),
            Logs::Temporary(_) => self.create_dir(&report.case)?,
        };
        self.adopt_logs(report, &dir)?;
        let original = report.inquiry.trial.original.take();
        let original = original.map(|original| self.lab().with_targets(*original));
        let warning = original
            .as_ref()
            .and_then(|original| self.changed_verdict(original));
        self.write(report, &dir, warning.clone(), Files::All)?;
        let Some(original) = original else {
            return Ok((dir, None));
        };

        let mut original = Report::new(Inquiry::new(original));
        let original_dir = dir.join(compare::ORIGINAL);
        self.store_within(&mut original, original_dir.clone())?;
        for dir in [&dir, &original_dir] {
            Links::new(dir, None).write(dir)?;
        }
        let replays = [
            self.shared_command(&original, &original_dir),
            self.shared_command(report, &dir),
        ];
        let inputs = [
            report::ReportInput::of(&original, &[], &replays[0]),
            report::ReportInput::of(report, &[], &replays[1]),
        ];
        let difference = compare::write(&dir, &inputs, &self.case.what_if, warning.as_deref())?;
        let lines: Vec<String> = warning.into_iter().chain([difference]).collect();
        Ok((dir, Some(lines.join("\n"))))
    }

    /// Stores a run in a new folder within that of another run.
    fn store_within(&self, report: &mut Report, dir: PathBuf) -> io::Result<()> {
        let dir = RunDir::within(dir)?;
        self.adopt_logs(report, dir.path())?;
        self.write(report, dir.path(), None, Files::All)
    }

    /// Returns a warning if the original run has another verdict than the one beside its schedule.
    fn changed_verdict(&self, original: &Trial) -> Option<String> {
        let now = original.validity().to_string();
        let stored = RunSummary::read(self.schedule_file.as_deref()?.parent()?);
        let then = stored.verdict.filter(|then| *then != now)?;
        Some(format!(
            "The original run was {then} when it was stored, and is {now} now: the program or the \
             schedule has changed since."
        ))
    }

    /// Stores the smallest run in the folder of the whole one, if shrinking has found one.
    pub(crate) fn store_smallest(
        &self,
        smallest: Option<&mut Smallest<Report>>,
        dir: &Path,
    ) -> io::Result<()> {
        let Some(Ok(found)) = smallest else {
            return Ok(());
        };
        self.store_within(&mut found.outcome, dir.join(SMALLEST))?;
        report::link_smallest(dir, &found.to_string())
    }

    /// Puts the logs of a run into its folder, with the disks unless it is valid, and points its problem there.
    fn adopt_logs(&self, report: &mut Report, dir: &Path) -> io::Result<()> {
        let trial = &mut report.inquiry.trial;
        let Some(logs) = trial.logs.folder.take() else {
            return Ok(());
        };
        let from = &logs.path;
        let to = dir.join(NODE_LOGS);
        let nodes = node_names(&trial.plan)?;
        let disks = Disks::new(from, &nodes)?;
        disks.remove(trial.ending() == Ending::Valid)?;
        if logs.seen_by_nodes == to {
            // A repetition replaces the first run.
            if *from != to {
                remove(&to)?;
                fs::rename(from, &to)?;
            }
            return Ok(());
        }

        if let Some(problem) = &mut trial.run.problem
            && let Some(node) = nodes
                .iter()
                .find(|node| problem.node.as_deref() == Some(node.as_str()))
        {
            problem.log = Some(node.file(&to, LOG).display().to_string());
        }
        copy_logs(&nodes, from, &to)?;

        for disk in disks.copy(&Disks::new(&to, &nodes)?, &self.interrupt)? {
            self.progress.print_always(&format!(
                "Interrupted, so the large disk {} is not stored. To get it, replay the run.",
                disk.display()
            ));
        }
        Ok(())
    }

    /// Returns the command that reproduces the run in `dir`.
    pub(crate) fn command(&self, report: &Trial, dir: &Path) -> String {
        self.command_of(report.case.clone(), report, dir)
    }

    /// Returns that command for a page, without the arguments of the nodes.
    pub(crate) fn shared_command(&self, report: &Trial, dir: &Path) -> String {
        self.command_of(report.case.shareable(), report, dir)
    }

    pub(super) fn command_of(&self, mut case: Case, report: &Trial, dir: &Path) -> String {
        // Only the schedule has the rules of a challenge, and its limit on operations.
        if self.challenge.get().is_some() {
            case.schedule.get_or_insert_default();
        }
        command(report, &case, dir, &self.kept_options)
    }

    /// Returns the command that repeats the challenge of a run, if it has one.
    pub(crate) fn challenge_command(&self, case: &Case) -> Option<String> {
        challenge::command(self.challenge.get()?, case, &self.kept_options)
    }

    pub(crate) fn write(
        &self,
        report: &Report,
        dir: &Path,
        comparison_warning: Option<String>,
        files: Files,
    ) -> io::Result<()> {
        let summary = RunSummary {
            comparison_warning,
            directory: env::current_dir().ok().map(|dir| dir.display().to_string()),
            challenge: self.challenge.get().cloned(),
            search: self.jobs.map(|_| self.case.options()),
            ..RunSummary::from_run(report, report.case.listed(&report.plan))
        };
        let replay = self.shared_command(report, dir);
        let challenge = self.challenge_command(&report.case.shareable());
        save::report(dir, report, &summary, &replay, challenge.as_deref(), files)?;
        page_cache::keep(dir);
        Ok(())
    }
}

/// Returns the command that reproduces the run in `dir`, from its case or the shareable one, with further options.
/// A replay needs more than its seed: its schedule, which has everything but the programs.
pub(crate) fn command(report: &Trial, case: &Case, dir: &Path, kept: &[String]) -> String {
    let case = with_drawn_choices(report, case);
    let (case, source) = match case.schedule {
        None => (case, option("seed", report.seed)),
        Some(_) => {
            let Case {
                program,
                args,
                always,
                eventually,
                clock,
                ..
            } = case;
            let rest = Case {
                program,
                args,
                always,
                eventually,
                clock,
                ..Case::default()
            };
            (rest, option("schedule", dir.join(SCHEDULE).display()))
        }
    };
    let arguments = case.arguments(&report.plan.workload, &[kept, &source].concat());
    shell_command(&[this_program(), arguments].concat())
}

/// Returns the case of a run with the options of nodes that its seed drew, which a single run would not draw.
fn with_drawn_choices(report: &Trial, case: &Case) -> Case {
    let mut case = case.clone();
    for (name, value) in &report.run.schedule.choices {
        case.choices
            .entry(name.to_owned())
            .or_insert(value.to_owned());
    }
    case
}

fn copy_logs(nodes: &[NodeName], from: &Path, to: &Path) -> io::Result<()> {
    let copy = |from: PathBuf, to: PathBuf| {
        if from.exists() {
            fs::copy(from, &to).map_err(folder::with_path(&to))?;
        }
        io::Result::Ok(())
    };
    folder::make_dir(to)?;
    for name in save::HISTORIES {
        copy(from.join(name), to.join(name))?;
    }
    for node in nodes {
        for ending in [LOG, TIMES, states::FILE] {
            copy(node.file(from, ending), node.file(to, ending))?;
        }
    }
    Ok(())
}

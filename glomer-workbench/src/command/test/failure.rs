//! Fills the layout of a failure with the files and the commands of its stored run.

use std::path::{self, Path};

use glomer_checkers_core::internal::Name;
use glomer_test::internal::case::option;
use glomer_test::internal::inquiry::shrink::{Smallest, is_complete};
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::failure::{self, Layout};
use glomer_test::internal::stored::folder::{NODE_LOGS, SMALLEST};
use glomer_test::internal::stored::steps;

use super::job::Job;
use crate::command::options::SHRINK_LIMIT;
use crate::command::terminal::layout::width;
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::{challenge, explain};

/// Says where the output of `println!` and the like is, if the nodes had any.
pub(crate) fn way_to_output(report: &Report, dir: &Path) -> Option<String> {
    let has_output = !report.run.node_errors.others.is_empty();
    has_output.then(|| format!("What the nodes printed: {}", dir.join(NODE_LOGS).display()))
}

impl Job<'_> {
    /// Describes the run in `dir`, which is not valid.
    pub(crate) fn layout(
        &self,
        whole: &Report,
        smallest: Option<&Smallest<Report>>,
        needed_load: &[String],
        dir: &Path,
    ) -> Blocks {
        let smallest = smallest.filter(|smallest| smallest.is_ok() || !self.is_interrupted());
        let shown = failure::shown(whole, smallest);
        let challenge = self.challenge.get();
        let mut hints = Blocks::default();
        let mut shown_dir = dir.to_owned();
        if let Some(Ok(found)) = smallest {
            shown_dir.push(SMALLEST);
            if found.is_of_another_run() {
                hints.push(format!("The original run is in {}.", dir.display()));
            }
            // A challenge is its own regression test.
            if whole.is_worth_keeping() && challenge.is_none() {
                hints.extend(self.way_to_test(shown, &shown_dir));
            }
        }
        // The rules of a challenge are not the user's choice.
        if challenge.is_none() {
            hints.extend(whole.denied_caveat().map(failure::denial));
            if whole.may_tolerate_errors() {
                hints.push("To accept errors of nodes, add --tolerate-panics.");
            }
        }
        hints.extend(self.luck_of_repetition());
        if !smallest.is_none_or(is_complete) && !self.is_interrupted() {
            hints.push(self.way_to_smaller(dir));
        }

        let command = self.way_to_start(shown, &shown_dir).unwrap_or_else(|| {
            Blocks::command("To repeat this run:", self.way_to_repeat(shown, &shown_dir))
        });
        let layout = Layout {
            whole,
            smallest,
            shows_size: challenge.is_none(),
            needed_load,
            way_to_all: explain::way_to_all(&shown_dir),
            width: width(),
        };
        let mut text = layout.blocks();
        // Shrinking may have removed the operations that show why a node is stuck.
        let lesson = match shown.results.why.lesson() {
            Some(Name::Stuck) => whole.results.why.lesson(),
            lesson => lesson,
        };
        match challenge {
            // The reason for a run that could not finish has its own advice.
            Some(_) if lesson == Some(Name::CutShort) => {}
            Some(run) => text.extend(challenge::hint(&run.name, lesson, self.uses_glomer())),
            None => text.extend(steps::pointer(&shown_dir)),
        }
        text.push(format!(
            "Report: {}",
            shown_dir.join("index.html").display()
        ));
        // Such a failure quotes the log.
        if shown.detailed_problem().is_none() && !shown.results.why.is_unwritten {
            text.extend(way_to_output(shown, &shown_dir));
        }
        text.extend([command, hints]);
        text
    }

    /// Returns the command of the run's challenge if it has one, and else that of the run.
    pub(crate) fn way_to_repeat(&self, report: &Report, dir: &Path) -> String {
        self.challenge_command(&report.case)
            .unwrap_or_else(|| self.command(report, dir))
    }

    /// Returns the command with absolute paths, if a node ended at its start and has a file of this folder as an argument.
    fn way_to_start(&self, report: &Report, dir: &Path) -> Option<Blocks> {
        report
            .run
            .problem
            .as_ref()
            .filter(|problem| problem.is_before_start())?;
        let is_local =
            |argument: &str| Path::new(argument).is_relative() && Path::new(argument).is_file();
        let first = report
            .case
            .args
            .iter()
            .find(|argument| is_local(argument))?;

        let mut case = report.case.clone();
        for argument in case.args.iter_mut().filter(|argument| is_local(argument)) {
            *argument = path::absolute(&*argument).ok()?.display().to_string();
        }
        let command = self.challenge_command(&case);
        Some(Blocks::command(
            format!(
                "Each node starts in its own empty folder, so {first} needs its absolute path:"
            ),
            command.unwrap_or_else(|| self.command_of(case, report, dir)),
        ))
    }

    /// Returns the warning for a run that looks for races between threads.
    pub(crate) fn luck_of_repetition(&self) -> Option<&'static str> {
        let is_race = self.experiment.max_catch_up.is_some();
        is_race.then_some("Threads race by chance, so that command may need several tries.")
    }

    fn way_to_smaller(&self, dir: &Path) -> Blocks {
        let limit = self.output.shrink_limit.saturating_mul(4).max(SHRINK_LIMIT);
        let words = vec!["shrink".to_owned(), dir.display().to_string()];
        let command = shell_command(&[this_program(), words, option("limit", limit)].concat());
        Blocks::command("To shrink it with a higher limit:", command)
    }
}

//! Fills the layout of a failure with the files and the commands of its stored run.

use std::path::Path;

use glomer_test::internal::case::option;
use glomer_test::internal::inquiry::shrink::{Smallest, is_complete};
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::failure::{self, Layout};
use glomer_test::internal::stored::folder::SMALLEST;
use glomer_test::internal::stored::steps;

use super::job::Job;
use crate::command::explain;
use crate::command::options::SHRINK_LIMIT;
use crate::command::terminal::layout::width;
use crate::command::terminal::shell::{shell_command, this_program};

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
        let mut hints = Blocks::default();
        let mut shown_dir = dir.to_owned();
        if let Some(Ok(found)) = smallest {
            shown_dir.push(SMALLEST);
            if found.is_of_another_run() {
                hints.push(format!("The original run is in {}.", dir.display()));
            }
            if whole.is_worth_keeping() {
                hints.extend(self.way_to_test(shown, &shown_dir));
            }
        }
        // The rules of a challenge are not the user's choice.
        if self.challenge.get().is_none() {
            hints.extend(whole.denied_caveat().map(failure::denial));
            if whole.may_tolerate_errors() {
                hints.push("To accept errors of nodes, add --tolerate-panics.");
            }
        }
        hints.extend(self.luck_of_repetition());
        if !smallest.is_none_or(is_complete) && !self.is_interrupted() {
            hints.push(self.way_to_smaller(dir));
        }

        let command = Blocks::command("To repeat this run:", self.way_to_repeat(shown, &shown_dir));
        let layout = Layout {
            whole,
            smallest,
            needed_load,
            way_to_all: explain::way_to_all(&shown_dir),
            width: width(),
        };
        let mut text = layout.blocks();
        text.extend(steps::pointer(&shown_dir));
        text.push(format!(
            "Report: {}",
            shown_dir.join("index.html").display()
        ));
        text.extend([command, hints]);
        text
    }

    /// Returns the command of the run's challenge if it has one, and else that of the run.
    pub(crate) fn way_to_repeat(&self, report: &Report, dir: &Path) -> String {
        self.challenge_command(&report.case)
            .unwrap_or_else(|| self.command(report, dir))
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

//! Fills the layout of a failure with the files and the commands of its stored run.

use std::path::Path;

use glomer_test::internal::case::option;
use glomer_test::internal::case::rules::Role;
use glomer_test::internal::layout::{self, Layout};
use glomer_test::internal::results::tested::Tested;
use glomer_test::internal::search::Nodes;
use glomer_test::internal::search::shrink::{Smallest, is_complete};
use glomer_test::internal::stored::folder::{SCHEDULE, SMALLEST};

use super::job::Job;
use crate::command::explain;
use crate::command::options::SHRINK_LIMIT;
use crate::command::terminal::layout::width;
use crate::command::terminal::shell::{shell_command, this_program};
use crate::drivers::NodeKind;

/// The rows below a failure: the closing line, and the prompt.
const ROWS_BELOW: usize = 2;

impl Job<'_> {
    /// Describes the run in `dir`, which is not valid.
    pub(crate) fn layout(&self, whole: &Tested, smallest: Option<&Smallest>, dir: &Path) -> String {
        let smallest = smallest.filter(|smallest| smallest.is_ok() || !self.is_interrupted());
        let shown = layout::shown(whole, smallest);
        let mut hints = Vec::new();
        let mut shown_dir = dir.to_owned();
        if let Some(Ok(found)) = smallest {
            shown_dir.push(SMALLEST);
            if found.is_of_another_run() {
                hints.push(format!("The original run is in {}.", dir.display()));
            }
            hints.extend(self.way_to_test(shown, &shown_dir));
        }
        if !smallest.is_none_or(is_complete) && !self.is_interrupted() {
            hints.push(self.way_to_smaller(dir));
        }

        // A run that is inconclusive in a search may be valid alone, so its command would only mislead.
        let command = if shown.case.rules.role == Role::Search && !shown.has_failed() {
            explain::way_to_all(&shown_dir)
        } else {
            format!("To repeat this run:\n  {}", self.command(shown, &shown_dir))
        };
        let layout = Layout {
            whole,
            smallest,
            hints,
            way_to_all: explain::way_to_all(&shown_dir),
            report: format!("Report: {}", shown_dir.join("index.html").display()),
            command,
            width: width(),
            rows_below: ROWS_BELOW,
        };
        layout.to_string()
    }

    /// Returns the lines that keep the failure in `dir` as a test, if the node is written in Rust.
    fn way_to_test(&self, tested: &Tested, dir: &Path) -> Option<String> {
        let NodeKind::Processes(launch) = self.nodes else {
            return None;
        };
        // A test cannot run the program of `--always` or `--eventually`, and would pass.
        if !is_built_by_cargo(&launch.program) || self.case.state_checks().next().is_some() {
            return None;
        }
        let kept = unused_test_file();
        let test = tested.case.as_test(&self.workload, Path::new(&kept))?;
        let schedule = dir.join(SCHEDULE);
        Some(format!(
            "To keep it as a test, copy {} to {kept}:\n  {test}",
            schedule.display()
        ))
    }

    fn way_to_smaller(&self, dir: &Path) -> String {
        let limit = self.output.shrink_limit.saturating_mul(4).max(SHRINK_LIMIT);
        let words = vec!["shrink".to_owned(), dir.display().to_string()];
        let command = shell_command(&[this_program(), words, option("limit", limit)].concat());
        format!("To shrink it with a higher limit:\n  {command}")
    }
}

/// Returns a file for the printed test to replay. An existing one belongs to an earlier regression test.
fn unused_test_file() -> String {
    let mut file = "tests/failure.json".to_owned();
    let mut number = 1;
    while Path::new(&file).exists() {
        number += 1;
        file = format!("tests/failure-{number}.json");
    }
    file
}

/// Returns whether a program is in the folder where Cargo builds programs or examples.
fn is_built_by_cargo(program: &Path) -> bool {
    let mut folders = program.ancestors().skip(1).take(2);
    folders.any(|folder| folder.join(".cargo-lock").exists())
}

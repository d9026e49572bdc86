//! Builds the pages of a stored run from its data, in a new folder. No stored HTML or JavaScript gets
//! there.

use std::io;
use std::os::unix::fs::symlink;
use std::path::Path;

use glomer_engine::internal::Workloads;
use glomer_test::internal::stored::folder::{NODE_LOGS, SMALLEST};
use glomer_test::internal::stored::save;
use glomer_test::internal::stored::summary::RunSummary;

use super::{StoredRun, has_related, load, settings};
use crate::report;
use crate::report::compare::{self, ORIGINAL};
use crate::report::links::Links;

/// The folder of a stored run, and the one for its page.
#[derive(Clone, Copy)]
pub(in crate::command) struct PageOf<'a> {
    pub(in crate::command) dir: &'a Path,
    pub(in crate::command) into: &'a Path,
    /// The path that leads from `into` to `dir`.
    pub(in crate::command) to_run: &'a Path,
    pub(in crate::command) workloads: &'a Workloads,
}

impl PageOf<'_> {
    /// Reads the run and writes its page. `workload` is for a run that
    /// does not name its own.
    ///
    /// # Errors
    /// If a file of the run cannot be read, or the page cannot be written.
    pub(in crate::command) fn write(&self, workload: Option<&str>) -> io::Result<StoredRun> {
        let run = load(
            self.dir,
            workload,
            self.workloads,
            Some(&self.into.join(NODE_LOGS)),
        )?;
        for file in save::files_in(self.dir) {
            symlink(self.to_run.join(&file), self.into.join(&file))?;
        }
        report::write(self.into, &run.page_input())?;
        links(self.dir).write(self.into)?;
        Ok(run)
    }

    /// Writes the page of the run in a folder within this one.
    fn write_within(&self, name: &str) -> io::Result<StoredRun> {
        let page = PageOf {
            dir: &self.dir.join(name),
            into: &self.into.join(name),
            to_run: &Path::new("..").join(self.to_run).join(name),
            ..*self
        };
        page.write(None)
    }

    /// Writes the page of the smallest run that fails in the same way, if the run has one.
    ///
    /// # Errors
    /// As [`write`](PageOf::write).
    pub(in crate::command) fn write_smallest(&self) -> io::Result<()> {
        if !has_related(self.dir, SMALLEST) {
            return Ok(());
        }
        self.write_within(SMALLEST).map(drop)
    }

    /// Writes the page that compares `run`, which has changed messages, with its original. Does nothing
    /// for another run.
    ///
    /// # Errors
    /// As [`write`](PageOf::write).
    pub(in crate::command) fn write_comparison(&self, run: &StoredRun) -> io::Result<()> {
        if !has_related(self.dir, ORIGINAL) {
            return Ok(());
        }
        let original = self.write_within(ORIGINAL)?;
        let inputs = [original.page_input(), run.page_input()];
        let warning = RunSummary::read(self.dir).comparison_warning;
        let changes = &run.report.case.what_if;
        compare::write(self.into, &inputs, changes, warning.as_deref()).map(drop)
    }
}

/// Returns the links of the stored run in `dir`.
pub(in crate::command) fn links<'a>(dir: &Path) -> Links<'a> {
    let size = has_related(dir, SMALLEST).then(|| {
        // The page of the smallest run shows the error.
        let schedule = settings::schedule(&dir.join(SMALLEST));
        schedule.map_or_else(|_| "damaged".to_owned(), |stored| stored.size())
    });
    Links::new(dir, size.as_deref())
}

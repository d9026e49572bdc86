//! Writes a checked history as a run without messages, with its page.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use glomer_checkers::history::Recording;
use glomer_checkers_core::internal::{Name, VerdictExt, capital};
use glomer_checkers_core::objects::Object;
use glomer_checkers_core::verdict::{Validity, Verdict};
use glomer_engine::faults::Faults;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::Journal;
use glomer_engine::workloads::Setting;
use glomer_test::Results;
use glomer_test::internal::checks::verdicts::Verdicts;
use glomer_test::internal::explanation::Explanation;
use glomer_test::internal::report::Report;
use glomer_test::internal::stored::page_input::ReportInput;
use glomer_test::internal::stored::summary::RunSummary;
use glomer_test::internal::stored::{folder, save, stand_in};

use crate::command::stored::upgrade;

/// The option in `run.json` that names the checked file. Only reports of `glomer check` have it.
const CHECKED: &str = "checked file";

/// Returns whether `glomer check` wrote this folder.
pub(super) fn is_report(dir: &Path) -> bool {
    let summary = RunSummary::open(dir).ok().flatten();
    summary.as_ref().is_some_and(is_of_check)
}

/// Returns whether `glomer check` wrote this summary.
pub(in crate::command) fn is_of_check(summary: &RunSummary) -> bool {
    summary.options.iter().any(|(name, _)| name == CHECKED)
}

/// Makes sure that a report overwrites nothing but an earlier report.
///
/// # Errors
/// If `dir` is a file, or a folder with other files.
pub(super) fn require_free(dir: &Path) -> io::Result<()> {
    let is_empty = match fs::read_dir(dir) {
        Err(error) if error.kind() == ErrorKind::NotFound => true,
        files => files.map_err(folder::with_path(dir))?.next().is_none(),
    };
    if is_empty || is_report(dir) {
        Ok(())
    } else {
        Err(io::Error::other(format!(
            "{}: the folder has other files, which `--report` might overwrite. Name a new folder",
            dir.display()
        )))
    }
}

/// What the page of a checked file shows beside its history and verdicts.
pub(super) struct Page<'a> {
    pub(super) file: &'a Path,
    pub(super) workload: &'a str,
    /// What the command understood, in pairs such as `("model", "linearizable")`.
    pub(super) mapping: Vec<(&'static str, String)>,
    /// The warnings that are not those of the checkers.
    pub(super) warnings: Vec<String>,
}

impl Page<'_> {
    /// Writes the files of a run to `dir`, and returns the path of the page.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(super) fn write(
        self,
        dir: &Path,
        recording: Recording,
        checked: &Verdicts,
    ) -> io::Result<PathBuf> {
        let mut results = results(&recording, checked, self.warnings);
        if checked.validity() == Validity::True {
            results.caveat = super::caveat(&recording, checked);
        }
        let mapping = self.mapping.into_iter();
        let mut options = vec![(CHECKED.to_owned(), self.file.display().to_string())];
        options.extend(mapping.map(|(label, text)| (label.to_owned(), text)));
        let (history, note) = recording.into_timed_history();
        results.warnings.extend(note);
        results.close_map();
        let mut run = Run::recorded(history, Journal::default());
        upgrade::add_causes(&mut run, &Faults::none(), &Setting::new(1));
        let workload = Object::named(self.workload).map_or(self.workload, |object| object.name());

        folder::make_dir(dir)?;
        let summary = RunSummary {
            options,
            ..RunSummary::from_results(workload, &[], &run.history, &results)
        };
        let workload = stand_in::workload(workload, checked.workload.clone());
        let input = ReportInput {
            options: &summary.options,
            ..ReportInput::new(&workload, &run, &results)
        };
        save::run(dir, &input, &summary)?;
        Ok(dir.join("index.html"))
    }
}

/// Writes the operations and the verdict of the run in `dir` to `into`, and returns the path of the page.
pub(super) fn write_run(into: &Path, dir: &Path, report: &Report) -> io::Result<PathBuf> {
    let workload = report.plan.workload.name();
    let history = &report.run.history;
    let summary = RunSummary {
        options: vec![(CHECKED.to_owned(), dir.display().to_string())],
        ..RunSummary::from_results(
            workload,
            &report.plan.setting.nodes,
            history,
            &report.results,
        )
    };
    folder::make_dir(into)?;
    save::run(
        into,
        &ReportInput::of(report, &summary.options, ""),
        &summary,
    )?;
    Ok(into.join("index.html"))
}

/// Returns reasons that cite the file, and keep the numbers by which the page links operations.
pub(super) fn explanation(recording: &Recording, checked: &Verdicts) -> Explanation {
    let mut cited = Verdict::new(checked.validity());
    for reason in Explanation::of_history(checked.by_importance()).reasons() {
        cited = cited.because(recording.annotate_reason(reason));
    }
    if let Some(error) = checked.workload.error() {
        cited = cited.because(Name::Unreadable.reason(recording.annotate(error)));
    }
    Explanation::of_history([("workload", &cited)])
}

fn results(recording: &Recording, checked: &Verdicts, warnings: Vec<String>) -> Results {
    let of_checkers = checked.warnings().map(|warning| recording.cite(warning));
    let warnings = warnings.into_iter().chain(of_checkers);
    let warnings = warnings.map(|warning| capital(&warning) + ".");
    let why = explanation(recording, checked);
    Results::of_history(&recording.history, checked, why, warnings.collect())
}

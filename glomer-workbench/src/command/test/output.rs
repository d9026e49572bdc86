//! Prints the result of a run.

use std::io;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::shortened;
use glomer_test::internal::inquiry::confirmation;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::judge::Trial;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::failed_operations::Failures;
use glomer_test::internal::report::failure::announcement;
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::search::Event;

use super::job::Job;
use crate::command::options::Output;
use crate::command::terminal::brief::brief;
use crate::command::terminal::layout::{fitted, print, width};
use crate::drivers::progress::Progress;
use crate::drivers::terminal;

impl Job<'_> {
    /// Tells the user what a search does, while that takes its time.
    pub(crate) fn show(&self, event: &Event<'_>) -> io::Result<()> {
        match event {
            Event::Confirming(first) => self
                .progress_of(first.seed)
                .print_before_wait(&fitted(confirmation::announcement(first))),
            Event::Confirmed(trial, known) => {
                for warning in live_warnings(trial)
                    .iter()
                    .filter(|warning| !known.contains(warning))
                {
                    self.progress_of(trial.seed).warn(warning);
                }
            }
            Event::NewKind {
                report,
                shrinks: true,
            } => {
                let announcement = announcement(report);
                self.progress.print_to_log(&fitted(&announcement));
                self.progress
                    .set_subject(shortened(&announcement, width() * 2 / 3) + " ");
            }
            Event::Shrinking(headway) => self.progress.set_activity(headway.to_string()),
            _ => {}
        }
        Ok(())
    }
}

/// Prints the verdict of a run and its reasons, before an error ends the command.
pub(super) fn print_verdict(report: &Report, progress: &Progress) {
    let seed = report.seed;
    let verdict = report.validity();
    progress.print_always(&fitted(format!("The run with seed {seed} is {verdict}.")));
    progress.print_unless_empty(&fitted(report.why()));
}

/// Prints why the seed may not reproduce a run, if there is a reason.
pub(crate) fn warn_of_unrepeatable(report: &Report, progress: &Progress) {
    if let Some(why) = &report.inquiry.unrepeatable {
        progress.print_always(&fitted(format!(
            "The seed may not reproduce this run: {why}"
        )));
    }
}

/// Returns the warnings that appear while a run lasts, unless it is one of parallel runs.
pub(crate) fn live_warnings(trial: &Trial) -> &[String] {
    // Caught panics are known only from the logs, after the run.
    let run = &trial.run;
    let caught = run.node_errors.caught_panics.len();
    &run.warnings[..run.warnings.len().saturating_sub(caught)]
}

/// Returns the warnings of a run that did not appear while it lasted.
pub(crate) fn later_warnings(report: &Report) -> impl Iterator<Item = &String> {
    let printed = live_warnings(report);
    let warnings = report.own_warnings().iter();
    warnings.filter(|warning| !printed.contains(warning))
}

/// Prints the result of a run.
pub(super) fn show(
    options: &Output,
    number: u64,
    report: &Report,
    progress: &Progress,
) -> io::Result<()> {
    let run = &report.run;
    let ending = report.ending();
    let results = &report.results.map;
    for warning in later_warnings(report) {
        progress.print_always(&fitted(warning));
    }
    let summary = Summary::from_run(report);
    if ending == Ending::Valid {
        for warning in summary
            .warnings()
            .into_iter()
            .chain(summary.needless_faults())
        {
            progress.print_always(&fitted(warning));
        }
    }
    // Other output has the problem in *Why*.
    if options.json
        && let Some(problem) = report.detailed_problem()
    {
        progress.print_always(&fitted(format!("\n{problem}")));
    }
    // A failure names the settings of the run that it shows.
    if !report.case.drawn.is_empty() && (ending == Ending::Valid || options.json) {
        progress.print(&fitted(format!(
            "Settings: {}",
            report.case.drawn.join(", ")
        )));
    }
    warn_of_unrepeatable(report, progress);
    if options.json {
        // Print one line for each run.
        return terminal::print(&serde_json::to_string(results)?);
    }
    // Print valid runs after the first in one line.
    if number == 0 || ending != Ending::Valid {
        if options.results {
            print(format!("{}\n\n", results.shown(Edn::RESULTS_WIDTH)))?;
        } else {
            print(brief(report))?;
        }
    }
    // Such errors are in *Why*.
    let is_quoted = report.shows_only_errors() || report.lacks_most_functions();
    if ending != Ending::Valid && !is_quoted {
        progress.print_unless_empty(&fitted(Failures::of(&run.history)));
    }
    // The explanation of any other run starts with the errors.
    if ending == Ending::Valid {
        progress.print_unless_empty(&fitted(&run.node_errors));
    }
    Ok(())
}

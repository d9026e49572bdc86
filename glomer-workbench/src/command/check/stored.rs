//! Checks a run that Glomer stored. Its other files know what its history does not show.

use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::Name;
use glomer_checkers_core::verdict::{Validity, Verdict};
use glomer_engine::internal::Workloads;
use glomer_engine::internal::engine::problem::Problem;
use glomer_test::internal::checks::finding::Finding;
use glomer_test::internal::checks::verdicts::Verdicts;
use glomer_test::internal::judge::ending::{Ending, Reader};
use glomer_test::internal::report::Report;
use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::save::HISTORIES;

use super::{Args, page, shown};
use crate::command::stored::{self, settings};
use crate::command::terminal::brief::{print_closing, print_denial};
use crate::command::terminal::layout::{print, print_error};
use crate::drivers::terminal;

/// Returns the run and its folder, unless the user asks for another check of its history.
///
/// # Errors
/// If the run is half-written, or one of its files is missing, truncated or damaged.
pub(super) fn run_of(args: &Args, workloads: &Workloads) -> io::Result<Option<(PathBuf, Report)>> {
    let folders = [args.history.clone(), args.history.join("latest")];
    let Some(dir) = folders.into_iter().find(|dir| stored::is_run(dir)) else {
        return Ok(None);
    };
    folder::require_finished(&dir)?;
    if !stored::is_scheduled(&dir) {
        return Ok(None);
    }
    if let Some(given) = &args.workload
        && *given != settings::schedule(&dir)?.workload
    {
        return Ok(None);
    }
    let report = stored::recheck(&dir, &args.given(), workloads)?;
    if args.needs_other_checker(report.plan.workload.name()) {
        if report
            .failures()
            .all(|finding| matches!(finding, Finding::Rejected { .. }))
        {
            return Ok(None);
        }
        print_error(&format!(
            "Warning: this run fails outside of its history, so options for the history have no effect. To check only its history, name {}.",
            dir.join(HISTORIES[0]).display()
        ));
    }
    Ok(Some((dir, report)))
}

/// Prints the verdict that `glomer explain` gives to the run in `dir`, in the form of `glomer check`.
///
/// # Errors
/// If the results or the page cannot be written.
pub(super) fn check(dir: &Path, report: &Report, args: &Args) -> io::Result<ExitCode> {
    let results = &report.results;
    let workload = &report.plan.workload;
    print_error(&format!(
        "Checking {} as a run of {workload}, with its options",
        dir.display()
    ));
    let is_for_person = io::stdout().is_terminal() && !args.json;
    if args.json {
        terminal::print(&serde_json::to_string_pretty(&results.map)?)?;
    } else if !is_for_person {
        let mut map = results.map.clone();
        if let Some(note) = shown::shorten(&mut map) {
            print_error(&note);
        }
        print(map.shown(Edn::RESULTS_WIDTH))?;
    }
    let why = report.why();
    for text in results.warnings.iter().chain([&why]) {
        if !text.is_empty() {
            print_error(text);
        }
    }
    print_denial(report);
    if is_for_person {
        print_closing(report)?;
    } else if let Some(caveat) = &results.caveat
        && report.ending_alone() == Ending::Valid
    {
        print_error(&Ending::Valid.closing(Some(caveat), Reader::Script));
    }
    if let Some(into) = &args.report {
        print_error(&format!(
            "Full report: {}",
            page::write_run(into, dir, report)?.display()
        ));
    }
    Ok(report.ending_alone().exit_code())
}

/// Returns whether the file is the history of a run that ended before its final phase was over.
///
/// # Errors
/// If it is the history of a run, and that run is half-written or counts other entries.
pub(super) fn lacks_final_phase(file: &Path, history: &History) -> io::Result<bool> {
    let is_history = HISTORIES.iter().any(|name| file.ends_with(name));
    if !is_history {
        return Ok(false);
    }
    let Some(dir) = file.parent() else {
        return Ok(false);
    };
    folder::require_finished(dir)?;
    if stored::is_scheduled(dir) {
        stored::history::confirm(dir, file, history)
    } else {
        Ok(false)
    }
}

/// Withdraws the checker's invalid verdict: without a final phase, values may still be in flight.
pub(super) fn excuse(checked: &mut Verdicts) {
    if checked.workload.validity() == Validity::False {
        let unknown = Verdict::unknown("the run ended before the nodes had time to agree");
        let figures = checked.workload.figures().iter().cloned();
        checked.workload = figures.fold(unknown, |verdict, (name, value)| {
            verdict.figure(name, value)
        });
    }
}

/// Adds the crash of a node to the verdicts on a history, so that neither results nor page look valid.
pub(super) fn add_crash(checked: &mut Verdicts, crash: &Problem) {
    let reason = Name::CutShort.reason(crash.headline()).because(
        "Maelstrom did not complete this run. To check only its history, name that file.",
        [],
    );
    let unknown = Verdict::new(Validity::Unknown).because(reason);
    let figures = checked.exceptions.figures().iter().cloned();
    checked.exceptions = figures.fold(unknown, |verdict, (name, value)| {
        verdict.figure(name, value)
    });
}

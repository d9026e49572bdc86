//! Checks a run that Glomer stored. Its other files know what its history does not show.

use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::{Args, shown};
use crate::command::stored;
use crate::command::stored::settings;
use crate::command::terminal::brief::Paint;
use crate::command::terminal::layout::{print, print_error};
use crate::drivers::terminal;
use crate::edn::Edn;
use crate::history::History;
use crate::internal::Workloads;
use crate::outcome::checks::verdicts::Verdicts;
use crate::outcome::judge::ending::{Ending, Reader};
use crate::outcome::search::summary::Summary;
use crate::report::save::HISTORIES;
use crate::report::store;
use crate::verdict::{Validity, Verdict};

/// Returns the folder of the run if the user asks for nothing but its verdict.
///
/// # Errors
/// If the run is half-written, or its schedule is damaged.
pub(super) fn run_of(args: &Args) -> io::Result<Option<PathBuf>> {
    let folders = [args.history.clone(), args.history.join("latest")];
    let Some(dir) = folders.into_iter().find(|dir| stored::is_run(dir)) else {
        return Ok(None);
    };
    store::require_finished(&dir)?;
    if !stored::is_scheduled(&dir) || args.asks_more_than_a_verdict() {
        return Ok(None);
    }
    let is_of_run = match &args.workload {
        Some(given) => *given == settings::schedule(&dir)?.schedule.workload,
        None => true,
    };
    Ok(is_of_run.then_some(dir))
}

/// Prints the verdict that `glomer explain` gives to the run in `dir`, in the form of `glomer check`.
///
/// # Errors
/// If a file of the run is missing, cut or damaged.
pub(super) fn check(dir: &Path, args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let tested = stored::load(dir, None, workloads, None)?.tested;
    let (results, workload) = (&tested.results, &tested.plan.workload);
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
        print(&map.shown(Edn::RESULTS_WIDTH))?;
    }
    let why = tested.why();
    for text in results.warnings.iter().chain([&why]) {
        if !text.is_empty() {
            print_error(text);
        }
    }
    let summary = Summary::of(&tested);
    if is_for_person {
        print(&Paint::of_stdout().closing(&summary))?;
    } else if let (Ending::Valid, Some(caveat)) = (summary.ending(), summary.caveat()) {
        print_error(&Ending::Valid.closing(Some(&caveat), Reader::Script));
    }
    Ok(tested.ending().exit_code())
}

/// Returns whether the file is the history of a run that ended before its final phase was over.
///
/// # Errors
/// If it is the history of a run, and that run is half-written or counts other entries.
pub(super) fn lacks_final_phase(file: &Path, history: &History) -> io::Result<bool> {
    let is_history = HISTORIES.iter().any(|name| file.ends_with(name));
    let Some(dir) = file.parent().filter(|_| is_history) else {
        return Ok(false);
    };
    store::require_finished(dir)?;
    match stored::is_scheduled(dir) {
        true => stored::history::confirm(dir, file, history),
        false => Ok(false),
    }
}

/// Takes back the blame of the workload's checker: without a final phase, values may still be in flight.
pub(super) fn excuse(checked: &mut Verdicts) {
    if checked.workload.validity() == Validity::False {
        let unknown = Verdict::unknown("the run ended before the nodes had time to agree");
        let figures = checked.workload.figures().iter().cloned();
        checked.workload = figures.fold(unknown, |it, (name, value)| it.figure(name, value));
    }
}

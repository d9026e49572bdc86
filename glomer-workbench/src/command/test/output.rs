//! Prints the result of a run.

use std::io;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::drivers::run::Timing;
use glomer_test::internal::results::Ending;
use glomer_test::internal::results::failures::Failures;
use glomer_test::internal::results::tested::Tested;
use glomer_test::internal::search::summary::Summary;

use crate::command::options::Output;
use crate::command::terminal::brief::brief;
use crate::command::terminal::layout::{fitted, print};
use crate::drivers::progress::Progress;
use crate::drivers::terminal;

/// Prints the verdict of a run and its reasons, before an error ends the command.
pub(super) fn print_verdict(tested: &Tested, progress: &Progress) {
    let seed = tested.seed;
    let verdict = tested.validity();
    progress.print_always(&fitted(format!("The run with seed {seed} is {verdict}.")));
    progress.print_unless_empty(&fitted(tested.why()));
}

/// Prints why the seed may not reproduce a run, if there is a reason.
pub(crate) fn warn_of_unrepeatable(timing: &Timing, progress: &Progress) {
    if let Some(why) = timing.unrepeatable() {
        progress.print_always(&fitted(format!(
            "The seed may not reproduce this run: {why}"
        )));
    }
}

/// Returns the warnings that appear while a run lasts, unless it is one of parallel runs.
pub(crate) fn live_warnings(tested: &Tested) -> &[String] {
    // Caught panics are known only from the logs, after the run.
    let run = &tested.run;
    let caught = run.node_errors.caught_panics.len();
    &run.warnings[..run.warnings.len().saturating_sub(caught)]
}

/// Returns the warnings of a run that did not appear while it lasted.
pub(crate) fn later_warnings(tested: &Tested) -> impl Iterator<Item = &String> {
    let printed = live_warnings(tested);
    let warnings = tested.own_warnings().iter();
    warnings.filter(|warning| !printed.contains(warning))
}

/// Prints the result of a run.
pub(super) fn show(
    options: &Output,
    number: u64,
    tested: &Tested,
    progress: &Progress,
) -> io::Result<()> {
    let run = &tested.run;
    let ending = tested.ending();
    let results = &tested.results.map;
    for warning in later_warnings(tested) {
        progress.print_always(&fitted(warning));
    }
    let summary = Summary::from_run(tested);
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
        && let Some(problem) = tested.detailed_problem()
    {
        progress.print_always(&fitted(format!("\n{problem}")));
    }
    // A failure names the settings of the run that it shows.
    if !tested.case.drawn.is_empty() && (ending == Ending::Valid || options.json) {
        progress.print(&fitted(format!(
            "Settings: {}",
            tested.case.drawn.join(", ")
        )));
    }
    warn_of_unrepeatable(&run.timing, progress);
    if options.json {
        // Print one line for each run.
        return terminal::print(&serde_json::to_string(results)?);
    }
    // Print valid runs after the first in one line.
    if number == 0 || ending != Ending::Valid {
        if options.results {
            print(&format!("{}\n\n", results.shown(Edn::RESULTS_WIDTH)))?;
        } else {
            print(&brief(tested))?;
        }
    }
    // Such errors are in *Why*.
    let is_quoted = tested.shows_only_errors() || tested.lacks_most_functions();
    if ending != Ending::Valid && !is_quoted {
        progress.print_unless_empty(&fitted(Failures::of(&run.history)));
    }
    // The explanation of any other run starts with the errors.
    if ending == Ending::Valid {
        progress.print_unless_empty(&fitted(&run.node_errors));
    }
    Ok(())
}

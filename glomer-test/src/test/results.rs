//! The results of a test.

use std::collections::BTreeSet;
use std::fmt::{self, Write};
use std::panic::{self, Location};
use std::thread;

use glomer_checkers_core::internal::without_numbers;
use glomer_checkers_core::verdict::Validity;
use glomer_runtime::internal::warn;
use glomer_runtime::sim::command_for;

use super::screen::Screen;
use super::stored_run;
use crate::case::rules::ErrorRule;
use crate::checks::finding::Kind;
use crate::diagram::Diagram;
use crate::explanation::incident::without_backtraces;
use crate::explanation::wrap::rows;
use crate::judge::Shortfall;
use crate::printable::printable;
use crate::results::tested::{Tested, WIDTH};
use crate::search::shrink::{Shrunk, Smallest};
use crate::search::summary::Summary;

/// Maximum number of lines with the figures of a checker that gives no reason.
const FIGURE_LINES: usize = 12;

/// Maximum number of warnings of single runs.
const WARNINGS_OF_RUNS: usize = 5;

/// Maximum number of lines for the warnings in a failure.
const WARNING_LINES: usize = 6;

/// Reasons of up to this many rows are shown whole, even if the failure then needs more than a
/// screen.
const WHOLE_REASONS: usize = 26;

/// Minimum number of rows of longer reasons.
const LEAST_REASONS: usize = 12;

const SINGLE_REPLAY: &str = "one replay may pass with the bug still there; to try its neighbours, replace \
    `schedule_file` with `regression`";

/// The results of a [`Test`](super::Test).
#[must_use = "call `assert_valid` to check the verdicts"]
pub struct Tests {
    pub(super) name: &'static str,
    pub(super) summary: Summary,
    /// Warnings about the test, apart from those of the summary.
    pub(super) warnings: Vec<String>,
    /// What the runs cover, if the test tried all runs with some deviations.
    pub(super) coverage: Option<String>,
    /// Whether the test replays a file once, as it is.
    pub(super) is_single_replay: bool,
    pub(super) refused: Option<Box<Tested>>,
    /// The settings that the seed of the refused run drew.
    pub(super) drawn: Vec<String>,
    /// The result of shrinking, if the test tried it.
    pub(super) shrunk: Option<Box<Smallest>>,
}

impl Tests {
    /// Returns one line that says what the runs examined, such as `100 runs: 18,204 operations, 412 faults
    /// (partition), 96,300 states checked by 2 invariants; 3 runs inconclusive`.
    pub fn evidence(&self) -> String {
        match self.coverage.as_ref() {
            Some(coverage) if self.refused.is_none() => {
                format!("{}; {coverage}", self.summary.evidence())
            }
            _ => self.summary.evidence(),
        }
    }

    /// Returns what looks wrong and does not fail the test: settings, faults and functions without an
    /// effect, many inconclusive runs, and nodes that are late or stuck.
    pub fn warnings(&self) -> Vec<String> {
        // A failure ends the search, so the other runs say little.
        if self.refused.is_some() {
            return self.warnings.clone();
        }
        let of_runs = self
            .summary
            .warnings_of_runs()
            .into_iter()
            .take(WARNINGS_OF_RUNS);
        let own = self.warnings.iter().cloned();
        own.chain(self.summary.warnings()).chain(of_runs).collect()
    }

    /// Returns the number of runs with this verdict. Some runs after the first one that is not
    /// valid may be missing.
    pub fn count(&self, validity: Validity) -> usize {
        self.summary.count(validity)
    }

    /// Returns the run with the smallest seed that is not valid.
    pub fn refused(&self) -> Option<&Tested> {
        self.refused.as_deref()
    }

    /// Returns the smallest run that fails in the same way as [`refused`](Tests::refused), if
    /// shrinking found a smaller one.
    pub fn smallest(&self) -> Option<&Shrunk<Tested>> {
        self.shrunk.as_deref()?.as_ref().ok()
    }

    /// Checks that no run failed. Prints the [evidence](Tests::evidence) and the
    /// [warnings](Tests::warnings). The warnings also appear if the test passes.
    ///
    /// # Panics
    /// If a run failed, a function succeeded in no run, no run was valid, or no run reached a case of
    /// [`sometimes`](glomer_runtime::Context::sometimes). The message has the smallest
    /// such seed, the settings that it drew, the reason, and the command that reproduces the run. The panic
    /// prints no backtrace, so that the explanation comes last.
    #[track_caller]
    pub fn assert_valid(self) {
        let Some(tested) = &self.refused else {
            for warning in self.warnings() {
                warn(&printable(&warning));
            }
            if let (_, Some(shortfall)) = self.summary.verdict() {
                assert!(shortfall != Shortfall::NoValidRun, "{shortfall}: {self}");
                fail(format!(
                    "The test fails because {shortfall}.\n{self}\n{}",
                    self.evidence()
                ));
            }
            if self.is_single_replay {
                warn(SINGLE_REPLAY);
            }
            eprintln!("{}", self.evidence());
            return;
        };
        // Backtraces come before the failure, so that the last screen has all of it.
        let errors = tested.run.node_errors.to_string();
        if without_backtraces(&errors) != errors {
            eprintln!("{}", printable(&errors));
        }
        fail(self.failure(tested))
    }

    /// Describes the failure of the test, on one screen if its subjects fit.
    fn failure(&self, tested: &Tested) -> String {
        let verdict = match tested.validity() {
            Validity::Unknown => "unknown",
            _ => "invalid",
        };
        let mut text = format!(
            "{} is {verdict} with seed {}, the smallest seed that fails: {self}\n",
            self.name, tested.seed
        );
        if !self.drawn.is_empty() {
            let _ = writeln!(text, "The seed drew: {}", self.drawn.join(", "));
        }
        let screen = Screen::new();
        let mut kinds = BTreeSet::new();
        let warnings = self.warnings.iter().chain(&tested.results.warnings);
        let warnings = warnings.filter(|warning| kinds.insert(without_numbers(warning)));
        let warnings: String = warnings
            .map(|warning| format!("Warning: {warning}\n"))
            .collect();
        text += &screen.truncate(&warnings, WARNING_LINES);
        let report = stored_run::store(|dir| stored_run::write(dir, tested, self.smallest()));
        let _ = writeln!(text, "{report}");
        let shown = self.smallest().map_or(tested, |shrunk| &shrunk.outcome);
        let _ = match self.shrunk.as_deref() {
            Some(Ok(smallest)) if !smallest.is_smallest => writeln!(
                text,
                "\nSmallest run that fails in the same way: {smallest} Raise it with `Test::shrink`."
            ),
            Some(Ok(smallest)) => writeln!(
                text,
                "\nSmallest run that fails in the same way: {smallest}"
            ),
            Some(Err(whole)) if whole.is_smallest => writeln!(text, "\n{whole}"),
            Some(Err(whole)) => writeln!(text, "\n{whole} Raise it with `Test::shrink`."),
            None => Ok(()),
        };
        let mut end = String::new();
        if let Some(way) =
            stored_run::smallest_schedule().and_then(|file| shown.way_to_remedy(&file))
        {
            let _ = writeln!(end, "{way}");
        }
        for trail in &shown.results.why.trails {
            let _ = writeln!(end, "{trail}");
        }
        if shown.rules().errors == ErrorRule::Fail
            && shown.run.node_errors.total() > 0
            && !shown.has_reason(Kind::RefusedStart)
            && !shown.has_reason(Kind::CutShort)
        {
            end.push_str("To accept errors of nodes, call `.tolerate_panics()`.\n");
        }
        if shown.has_reason(Kind::Unreadable) && shown.plan.workload.is_custom() {
            end.push_str(
                "If a run only shows too little, let the checker return `Verdict::inconclusive`.\n",
            );
        }
        let _ = write!(end, "To repeat this run: {}", command_for(tested.seed));
        if shown.run.explains_itself() {
            let room = screen.room(&[&text, &end]).max(WHOLE_REASONS);
            return text + &screen.truncate(&reasons(shown), room) + &end;
        }
        let way_to_all = match (&self.shrunk, screen.is_endless) {
            (Some(_), false) => "The command below prints all.",
            (Some(_), true) => "The first diagram has all.",
            (None, _) => "The report has all.",
        };
        let diagram = Diagram::of(shown, WIDTH);
        let least = diagram.in_lines(0, way_to_all);
        let mut why = reasons(shown);
        if rows(&why, WIDTH) > WHOLE_REASONS {
            why = screen.truncate(&why, screen.room(&[&text, &least, &end]).max(LEAST_REASONS));
        }
        let drawn = diagram.in_lines(screen.room(&[&text, &why, &end]), way_to_all);
        if !drawn.is_empty() {
            let _ = writeln!(text, "{drawn}");
        }
        if screen.is_endless && self.shrunk.is_some() {
            let run = self.smallest().map_or("the run", |_| "the smallest run");
            text = format!("All of {run}:\n{}\n\n{text}", Diagram::whole(shown, WIDTH));
        }
        text + &why + &end
    }
}

/// Returns the reasons of a run, and the figures of its checker if that gives no reason.
fn reasons(tested: &Tested) -> String {
    let mut text = format!("\n{}\n", tested.why_without_trails());
    let workload = &tested.results.checked.workload;
    if workload.validity() == Validity::False && workload.reasons().is_empty() {
        let figures = workload.to_edn(&tested.run.history).shown(WIDTH);
        let lines: Vec<&str> = figures.lines().take(FIGURE_LINES).collect();
        let _ = writeln!(text, ":workload\n{}", lines.join("\n"));
    }
    text
}

/// Panics with this text as its last output. The panic hook would print a backtrace below it.
#[track_caller]
fn fail(text: String) -> ! {
    let text = printable(&text);
    let thread = thread::current();
    let name = thread.name().unwrap_or("<unnamed>");
    eprintln!(
        "\nthread '{name}' panicked at {}:\n{text}",
        Location::caller()
    );
    panic::resume_unwind(Box::new(text))
}

/// Shows the number of runs with each verdict.
impl fmt::Display for Tests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [valid, unknown, invalid] =
            [Validity::True, Validity::Unknown, Validity::False].map(|verdict| self.count(verdict));
        let total = valid + unknown + invalid;
        let runs = if total == 1 { "run" } else { "runs" };
        write!(
            f,
            "{total} {runs}: {valid} valid, {invalid} invalid, {unknown} unknown"
        )?;
        match &self.coverage {
            Some(coverage) if self.refused.is_none() => write!(f, "; {coverage}"),
            _ => Ok(()),
        }
    }
}

impl fmt::Debug for Tests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

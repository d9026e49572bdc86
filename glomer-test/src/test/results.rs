//! The results of a test.

use std::collections::BTreeSet;
use std::fmt::{self, Write};
use std::panic::{self, Location};
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::{env, io, thread};

use glomer_checkers_core::internal::{Name, without_numbers};
use glomer_checkers_core::verdict::Validity;
use glomer_runtime::internal::{chosen_seed, warn};
use glomer_runtime::sim::command_for;
use terminal_size::{Width, terminal_size_of};

use super::keep::Recipe;
use super::{Tested, stored_run};
use crate::checks::finding::Kind;
use crate::explanation::without_backtraces;
use crate::inquiry::shrink::{Shrunk, Smallest, is_complete};
use crate::judge::Shortfall;
use crate::printable::printable;
use crate::report::blocks::{Block, Blocks, Tone};
use crate::report::diagram::Diagram;
use crate::report::failure::{self, Layout};
use crate::report::keep::KeptSchedule;
use crate::report::summary::Summary;
use crate::report::{Report, WIDTH};
use crate::search::Strength;

/// Maximum number of warnings of single runs.
const WARNINGS_OF_RUNS: usize = 5;

const SINGLE_REPLAY: &str = "one replay may pass with the bug still there; to try its variants, replace \
    `schedule_file` with `regression`";

/// The results of a [`Test`](super::Test).
///
/// Dropping failed results fails the test like [`assert_valid`](Tests::assert_valid), unless it has read the
/// verdict with [`count`](Tests::count), [`refused`](Tests::refused) or [`smallest`](Tests::smallest).
#[must_use = "call `assert_valid` to check the verdicts"]
pub struct Tests {
    pub(super) name: &'static str,
    pub(super) summary: Summary,
    /// Warnings about the test, apart from those of the summary.
    pub(super) warnings: Vec<String>,
    /// What the runs cover, if the test tried all runs with some deviations, and none failed.
    pub(super) coverage: Option<String>,
    /// Whether the test replays a file once, as it is.
    pub(super) is_single_replay: bool,
    pub(super) recipe: Recipe,
    /// How many variants fail, if this is a regression test that fails.
    pub(super) strength: Option<Strength>,
    /// Whether the test has run all its seeds, even after a failure.
    pub(super) has_kept_going: bool,
    /// Whether the environment chose the seeds. Other processes may then run the same test with other seeds.
    pub(super) is_shard: bool,
    pub(super) refused: Option<Box<Tested>>,
    /// The result of shrinking, if the test tried it.
    pub(super) shrunk: Option<Box<Smallest<Tested>>>,
    /// Whether the test has asked for the verdict.
    pub(super) is_read: AtomicBool,
}

impl Drop for Tests {
    fn drop(&mut self) {
        let has_failed = self.refused.is_some() || self.summary.verdict().1.is_some();
        if has_failed && !*self.is_read.get_mut() && !thread::panicking() {
            eprintln!("The test dropped these results without calling `assert_valid`.");
            self.report();
        }
    }
}

impl Tests {
    /// Returns one line that says what the runs examined, such as `100 runs: 18,204 operations, 412 faults
    /// (partition), 96,300 states checked by 2 invariants; 3 runs inconclusive`.
    pub fn evidence(&self) -> String {
        match self.coverage.as_ref() {
            Some(coverage) => {
                format!("{}; {coverage}", self.summary.evidence())
            }
            None => self.summary.evidence(),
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
        own.chain(self.summary.warnings())
            .chain(of_runs)
            .chain(self.summary.needless_faults_warning())
            .collect()
    }

    /// Returns the stable names of what failed the test and of its caveats, such as `lost-value` and `late`, each once.
    pub fn findings(&self) -> Vec<&'static str> {
        self.summary
            .findings()
            .into_iter()
            .map(Name::as_str)
            .collect()
    }

    /// Returns the number of runs with this verdict. Unless the test [keeps going](super::Test::keep_going),
    /// runs after the first failure may be missing.
    pub fn count(&self, validity: Validity) -> usize {
        self.is_read.store(true, Relaxed);
        self.summary.count(validity)
    }

    /// Returns the run with the smallest seed that is not valid.
    #[doc(alias = "first_failure")]
    pub fn refused(&self) -> Option<&Tested> {
        self.is_read.store(true, Relaxed);
        self.refused.as_deref()
    }

    /// Returns the smallest run that fails in the same way as [`refused`](Tests::refused), if
    /// shrinking found a smaller one.
    pub fn smallest(&self) -> Option<&Shrunk<Tested>> {
        self.is_read.store(true, Relaxed);
        self.shrunk.as_deref()?.as_ref().ok()
    }

    /// Checks that no run failed. Prints the [evidence](Tests::evidence) and the
    /// [warnings](Tests::warnings). The warnings also appear if the test passes.
    ///
    /// # Panics
    /// If a run failed, a function succeeded in no run, no run was valid, or no run reached a case of
    /// [`sometimes`](glomer_runtime::Context::sometimes). The message has the smallest
    /// such seed, the faults, the reason, and the command that reproduces the run. The panic
    /// prints no backtrace, so that the explanation comes last.
    #[track_caller]
    pub fn assert_valid(mut self) {
        self.report();
    }

    /// Returns what `read` makes of the failed run and the result of shrinking, if a run has failed.
    #[doc(hidden)]
    pub fn with_failure<R>(
        &mut self,
        read: impl FnOnce(&Tests, &Report, Option<&Smallest<Report>>) -> R,
    ) -> Option<R> {
        let whole = self.refused.take()?.into_report();
        let smallest = self
            .shrunk
            .take()
            .map(|smallest| smallest.map(|found| found.map(Tested::into_report)));
        self.is_read.store(true, Relaxed);
        let result = read(self, &whole, smallest.as_ref());
        self.set_failure(whole, smallest);
        Some(result)
    }

    pub(super) fn set_failure(&mut self, whole: Report, smallest: Option<Smallest<Report>>) {
        self.refused = Some(Box::new(Tested::new(whole)));
        self.shrunk =
            smallest.map(|smallest| Box::new(smallest.map(|found| found.map(Tested::new))));
    }

    #[track_caller]
    fn report(&mut self) {
        if let Some((text, fitted)) = self.with_failure(Tests::store_and_describe) {
            fail(&text, fitted.as_deref());
        }
        for warning in self.warnings() {
            warn(&printable(&warning));
        }
        if let (_, Some(shortfall)) = self.summary.verdict() {
            assert!(shortfall != Shortfall::NoValidRun, "{shortfall}: {self}");
            let evidence = self.evidence();
            fail(
                &format!("{}\n{self}\n{evidence}", shortfall.sentence("test")),
                None,
            );
        }
        if self.is_single_replay {
            warn(SINGLE_REPLAY);
        }
        eprintln!("{}", self.evidence());
    }

    /// Returns the text of the failure, and the same for the terminal if there is one.
    fn store_and_describe(
        &self,
        whole: &Report,
        smallest: Option<&Smallest<Report>>,
    ) -> (String, Option<String>) {
        // Backtraces come before the failure, so that the last screen has all of it.
        let errors = whole.run.node_errors.to_string();
        if without_backtraces(&errors) != errors {
            eprintln!("{}", printable(&errors));
        }
        let found = smallest
            .as_ref()
            .and_then(|smallest| smallest.as_ref().ok());
        let report = stored_run::store(self.folder(whole).as_deref(), |dir| {
            stored_run::write(dir, whole, found)
        });
        let terminal = terminal_size_of(io::stderr()).map(|(Width(columns), _)| columns.into());
        let describe = |width| self.failure(whole, smallest, &report, width);
        let fitted = terminal.map(|width| describe(width).painted(Some(width), &io::stderr()));
        (describe(WIDTH).to_string(), fitted)
    }

    fn folder(&self, whole: &Report) -> Option<PathBuf> {
        stored_run::folder(self.is_shard.then_some(whole.seed))
    }

    /// Describes the failure of the test, with diagrams of this width.
    fn failure(
        &self,
        whole: &Report,
        smallest: Option<&Smallest<Report>>,
        report: &str,
        width: usize,
    ) -> Blocks {
        let shown = failure::shown(whole, smallest);
        let mut text = Blocks::default();

        // The user who reproduces a single seed wants all of it.
        let shows_all =
            chosen_seed().is_some() && smallest.is_some() && !shown.run.explains_itself();
        if shows_all {
            let run = if smallest.is_some_and(Result::is_ok) {
                "the smallest run"
            } else {
                "the run"
            };
            text.push(format!("All of {run}:\n{}\n", Diagram::whole(shown, width)));
        }
        let way_to_all = match (smallest, shows_all) {
            (_, true) => "The first diagram has all.",
            (Some(_), false) => "To see all, repeat this run.",
            (None, false) => "The report has all.",
        };
        let layout = Layout {
            whole,
            smallest,
            shows_size: true,
            needed_load: &[],
            way_to_all: way_to_all.into(),
            width,
        };

        text.push(Blocks::from(self.heading(whole).trim_end_matches('\n')).in_tone(Tone::Failure));
        text.push(layout.blocks());
        let command = command_for(whole.seed);
        text.0.push(Block::Whole(format!(
            "{report}\nTo repeat this run: {command}"
        )));
        text.push(self.hints(whole, smallest));
        text
    }

    /// Returns the lines with the verdict and the warnings.
    fn heading(&self, whole: &Report) -> String {
        let verdict = match whole.validity() {
            Validity::Unknown => "unknown",
            _ => "invalid",
        };
        let mut text = format!(
            "{} is {verdict} with seed {}, the smallest seed that fails: {self}\n",
            self.name, whole.seed
        );

        let mut kinds = BTreeSet::new();
        let warnings = self.warnings.iter().chain(whole.own_warnings());
        for warning in warnings.filter(|warning| kinds.insert(without_numbers(warning))) {
            let _ = writeln!(text, "Warning: {warning}");
        }
        text
    }

    fn hints(&self, whole: &Report, smallest: Option<&Smallest<Report>>) -> Blocks {
        let shown = failure::shown(whole, smallest);
        let mut hints = Blocks::default();
        if !smallest.is_none_or(is_complete) {
            hints.push("To shrink it further, raise the limit with `Test::shrink`.");
        }
        hints.extend(self.way_to_keep(whole));
        hints.extend(self.strength.as_ref().map(Strength::to_string));

        hints.extend(whole.denied_caveat().map(failure::denial));
        if whole.may_tolerate_errors() {
            hints.push("To accept errors of nodes, call `.tolerate_panics()`.");
        }
        if shown.has_reason(Kind::Unreadable) && shown.plan.workload.is_custom() {
            let hint =
                "If a run only shows too little, let the checker return `Verdict::inconclusive`.";
            hints.push(hint);
        }
        if self.has_kept_going && !self.summary.failures.is_empty() {
            hints.push(format!("\n{self}\n{}", self.summary.kinds_of_failure()));
        }
        hints
    }

    /// Says how to keep the smallest run.
    fn way_to_keep(&self, whole: &Report) -> Option<Blocks> {
        if whole.rules.tries_neighbours || !whole.is_worth_keeping() {
            return None;
        }
        let schedule = stored_run::smallest_schedule(&self.folder(whole)?)?;
        let kept = KeptSchedule::new(&schedule, &env::current_dir().ok()?);
        Some(self.recipe.advice(whole, &kept))
    }
}

/// Panics with this text as its last output. The panic hook would print a backtrace below it.
///
/// A terminal shows the `fitted` text instead. The payload is the same everywhere, because tests may catch and search it.
#[track_caller]
fn fail(text: &str, fitted: Option<&str>) -> ! {
    let thread = thread::current();
    let name = thread.name().unwrap_or("<unnamed>");
    eprintln!(
        "\nthread '{name}' panicked at {}:\n{}",
        Location::caller(),
        fitted.map_or_else(|| printable(text), str::to_owned)
    );
    panic::resume_unwind(Box::new(printable(text)))
}

/// Shows the number of runs with each verdict.
impl fmt::Display for Tests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [valid, unknown, invalid] = [Validity::True, Validity::Unknown, Validity::False]
            .map(|verdict| self.summary.count(verdict));
        let total = valid + unknown + invalid;
        let runs = if total == 1 { "run" } else { "runs" };
        write!(
            f,
            "{total} {runs}: {valid} valid, {invalid} invalid, {unknown} unknown"
        )?;
        match &self.coverage {
            Some(coverage) => write!(f, "; {coverage}"),
            None => Ok(()),
        }
    }
}

impl fmt::Debug for Tests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

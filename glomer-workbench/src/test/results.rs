//! The results of a test.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::panic::{self, Location};
use std::thread;

use glomer_runtime::sim::command_for;

use crate::drivers::run::Timing;
use crate::outcome::diagram::diagram;
use crate::outcome::shrink::Shrunk;
use crate::outcome::tested::{FailureText, Tested, WIDTH};
use crate::verdict::{Validity, counted};

/// The results of a [`Test`](super::Test).
#[must_use = "call `assert_valid` to check the verdicts"]
pub struct Tests {
    pub(super) name: &'static str,

    pub(super) count: BTreeMap<Validity, usize>,
    /// Whether the test accepted a run in which no two transactions depend on each other.
    pub(super) lacked_dependencies: bool,
    /// Maximum number of deviations, if the test tried all runs.
    pub(super) deviations: Option<usize>,
    pub(super) refused: Option<Box<Tested>>,
    pub(super) smallest: Option<Box<Shrunk<Tested>>>,
}

impl Tests {
    /// Returns the number of runs with this verdict. Some runs after the first one that is not
    /// valid may be missing.
    pub fn count(&self, validity: Validity) -> usize {
        self.count.get(&validity).copied().unwrap_or(0)
    }

    /// Returns the run with the smallest seed that is not valid.
    pub fn refused(&self) -> Option<&Tested> {
        self.refused.as_deref()
    }

    /// Returns the smallest run that fails in the same way as [`refused`](Tests::refused), if
    /// shrinking found a smaller one.
    pub fn smallest(&self) -> Option<&Shrunk<Tested>> {
        self.smallest.as_deref()
    }

    /// Checks that every run was valid.
    ///
    /// # Panics
    /// If a run was invalid or unknown. The message has the smallest such seed, its results, the
    /// reason, and the command that repeats the run. The panic prints no backtrace, so that the
    /// explanation comes last.
    #[track_caller]
    pub fn assert_valid(self) {
        let Some(tested) = &self.refused else {
            assert!(
                self.count(Validity::True) > 0 || self.lacked_dependencies,
                "no run was valid, so the test shows nothing: {self}"
            );
            return;
        };
        let verdict = match tested.validity() {
            Validity::Unknown => "unknown",
            _ => "invalid",
        };
        let mut text = format!(
            "{} is {verdict} with seed {}, the smallest seed that fails: {self}\n",
            self.name, tested.seed
        );
        let _ = writeln!(text, "\nResults:\n{}", tested.results.map.shown(WIDTH));
        if let Timing::Virtual { turn_latency, .. } = tested.run.timing {
            let _ = writeln!(
                text,
                "nodes handled messages after a delay of 0 to {turn_latency:?}"
            );
        }
        let errors = tested.run.node_errors.to_string();
        if without_backtraces(&errors) != errors {
            let _ = writeln!(text, "\n{errors}");
        }
        #[cfg(feature = "command")]
        if let Some(page) = super::page::write(tested, self.smallest()) {
            let _ = writeln!(text, "\nReport: {}", page.display());
        }
        match &self.smallest {
            Some(smallest) => {
                let small = &smallest.outcome;
                let _ = writeln!(
                    text,
                    "\nSmallest run that fails in the same way: {smallest}"
                );
                let messages = small.results.why.messages();
                if let Some(diagram) = diagram(&small.run, &messages) {
                    let _ = writeln!(text, "\n{diagram}");
                }
                let _ = write!(text, "\n{}", FailureText(small));
            }
            None => {
                let _ = write!(text, "\n{}", FailureText(tested));
            }
        }
        let _ = write!(text, "To repeat this run: {}", command_for(tested.seed));
        fail(text)
    }
}

/// Removes the backtraces from the errors of nodes, since each has hundreds of lines.
pub(super) fn without_backtraces(errors: &str) -> String {
    let is_frame = |line: &&str| {
        let words = line.trim_start();
        let number = words.trim_start_matches(|c: char| c.is_ascii_digit());
        let is_indented = words.len() < line.len();
        is_indented && (words.starts_with("at ") || number != words && number.starts_with(": "))
    };
    let lines: Vec<&str> = errors.lines().filter(|line| !is_frame(line)).collect();
    lines.join("\n")
}

/// Panics with this text as its last output. The panic hook would print a backtrace below it.
#[track_caller]
fn fail(text: String) -> ! {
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
        write!(
            f,
            "{total} runs: {valid} valid, {invalid} invalid, {unknown} unknown"
        )?;
        match self.deviations {
            Some(most) if self.refused.is_none() => {
                write!(
                    f,
                    "; these are all runs with up to {}",
                    counted(most, "deviation")
                )
            }
            _ => Ok(()),
        }
    }
}

impl fmt::Debug for Tests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

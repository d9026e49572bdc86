//! Measures how often a schedule fails if the nodes are nondeterministic.

use std::fmt;
use std::io;

use crate::inquiry::budget::{Budget, Tried};

/// Number of runs of a smaller schedule. The schedule counts as failing if most of them fail.
const TRIES: u32 = 3;
/// Number of runs of the smallest schedule, to measure how often it fails. A spent budget allows fewer.
const COUNTED: u32 = 10;

/// The number of runs that failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Frequency {
    failed: u32,
    runs: u32,
}

impl Frequency {
    pub(super) fn is_always(self) -> bool {
        self.failed == self.runs
    }
}

impl fmt::Display for Frequency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Runs with this schedule differ: {} of {} failed.",
            self.failed, self.runs
        )
    }
}

/// Repeats a run until it is clear whether most runs fail. Returns the work of the
/// runs, and the last run that failed.
///
/// # Errors
/// If a run cannot take place.
pub(super) fn mostly_fails<T>(
    mut attempt: impl FnMut() -> io::Result<Tried<T>>,
) -> io::Result<Tried<T>> {
    let mut failed = 0;
    let mut passed = 0;
    let mut work = 0;
    let mut last = None;
    while 2 * failed <= TRIES && 2 * passed <= TRIES {
        let tried = attempt()?;
        work += tried.work;
        match tried.outcome {
            Some(attempt) => {
                failed += 1;
                last = Some(attempt);
            }
            None => passed += 1,
        }
    }
    let outcome = if failed > passed { last } else { None };
    Ok(Tried { work, outcome })
}

/// Measures how often a run fails. The last run always fails, since its logs are kept. Returns
/// `None` if no run fails any more.
///
/// # Errors
/// If a run cannot take place.
pub(super) fn count<T>(
    budget: &mut Budget<'_>,
    mut attempt: impl FnMut() -> io::Result<Tried<T>>,
) -> io::Result<Option<(T, Frequency)>> {
    let mut frequency = Frequency { failed: 0, runs: 0 };
    while frequency.runs < 2 * COUNTED {
        let failed = budget.charge(attempt()?);
        frequency.runs += 1;
        if let Some(attempt) = failed {
            frequency.failed += 1;
            if frequency.runs >= COUNTED || budget.is_over() {
                return Ok(Some((attempt, frequency)));
            }
        }
    }
    Ok(None)
}

//! Counts runs by their endings.

use std::fmt;

use crate::outcome::results::Ending;
use crate::outcome::tested::Tested;

/// The number of runs with each ending.
#[derive(Clone, Debug, Default)]
pub(super) struct EndingCounts {
    endings: [u64; 4],
    /// Number of runs in which clients found no node or no data.
    pub(super) inconclusive: u64,
    /// The worst ending of the other runs.
    worst: Option<Ending>,
}

impl EndingCounts {
    /// Counts a run.
    pub(super) fn count(&mut self, tested: &Tested) {
        self.endings[tested.ending() as usize] += 1;
        match tested.inconclusive {
            Some(_) => self.inconclusive += 1,
            None => self.worst = self.worst.max(Some(tested.ending())),
        }
    }

    /// Returns the worst ending. Inconclusive runs count only if there are no others.
    pub(super) fn worst(&self) -> Ending {
        self.worst.unwrap_or(match self.inconclusive {
            0 => Ending::Valid,
            _ => Ending::Unknown,
        })
    }

    /// Returns the number of all runs.
    pub(super) fn total(&self) -> u64 {
        self.endings.iter().sum()
    }

    /// Shows the number of runs with each ending.
    pub(super) fn counts(&self) -> String {
        let [valid, unknown, invalid, broken] = self.endings;
        format!("{valid} valid, {invalid} invalid, {unknown} unknown, {broken} not completed")
    }
}

impl fmt::Display for EndingCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = if self.total() == 1 { "run" } else { "runs" };
        write!(f, "{} {runs}: {}", self.total(), self.counts())
    }
}

//! Runs candidates in parallel, with the same result as running them in order.

use glomer_engine::internal::Script;

/// Parallel runs, and the first of them that fails.
pub(super) struct Race<T> {
    /// Maximum number of turns for all runs together.
    limit: u64,
    /// Turns of each run; `None` while it is in progress.
    turns: Vec<Option<u64>>,
    /// Number of runs that are over, up to the first that is not, and their turns.
    over: usize,
    spent: u64,
    first: Option<(usize, Script, T)>,
    pub(super) is_interrupted: bool,
}

impl<T> Race<T> {
    pub(super) fn new(limit: u64) -> Race<T> {
        Race {
            limit,
            turns: Vec::new(),
            over: 0,
            spent: 0,
            first: None,
            is_interrupted: false,
        }
    }

    /// Returns the index of the next run, or `None` if it could not change the result.
    pub(super) fn next(&mut self) -> Option<usize> {
        if self.is_interrupted || self.first.is_some() || self.spent >= self.limit {
            return None;
        }
        self.turns.push(None);
        Some(self.turns.len() - 1)
    }

    pub(super) fn end(&mut self, index: usize, turns: u64, found: Option<(usize, Script, T)>) {
        // Count a run without turns, too, since it takes time.
        self.turns[index] = Some(turns.max(1));
        while let Some(Some(turns)) = self.turns.get(self.over) {
            self.spent += turns;
            self.over += 1;
        }
        let is_first = self.first.as_ref().is_none_or(|first| index < first.0);
        if found.is_some() && is_first {
            self.first = found;
        }
    }

    /// Returns the number of runs that counted, the remaining turns, and the first failed run
    /// within the limit.
    pub(super) fn result(self) -> (u64, u64, Option<(usize, Script, T)>) {
        let last = self.first.as_ref().map_or(usize::MAX, |first| first.0);
        let mut runs = 0;
        let mut left = self.limit;
        for (index, turns) in self.turns.iter().enumerate() {
            if left == 0 || index > last {
                break;
            }
            let Some(turns) = *turns else {
                break;
            };
            runs += 1;
            left = left.saturating_sub(turns);
            if index == last {
                return (runs, left, self.first);
            }
        }
        (runs, left, None)
    }
}

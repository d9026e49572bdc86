//! Runs candidates in parallel, with the same result as running them in order.

/// Parallel runs, and the first of them that fails.
pub(super) struct Race<T> {
    /// Maximum number of turns for all runs together.
    limit: u64,
    /// Turns of each run; `None` while it is in progress.
    turns: Vec<Option<u64>>,
    /// Number of runs that are over, up to the first that is not, and their turns.
    over: usize,
    spent: u64,
    first: Option<(usize, T)>,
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

    pub(super) fn end(&mut self, index: usize, turns: u64, found: Option<(usize, T)>) {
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

    /// Returns the number of runs that count, and their turns. One run after the other would have had only these.
    pub(super) fn cost(&self) -> (u64, u64) {
        let last = self.first.as_ref().map_or(usize::MAX, |first| first.0);
        let mut runs = 0;
        let mut spent = 0;
        for turns in self.turns.iter().map_while(|turns| *turns) {
            if spent >= self.limit || runs > last {
                break;
            }
            runs += 1;
            spent += turns;
        }
        (runs as u64, spent)
    }

    /// Takes the first failed run, if it counts.
    pub(super) fn winner(&mut self) -> Option<(usize, T)> {
        let (runs, _) = self.cost();
        self.first.take_if(|first| (first.0 as u64) < runs)
    }
}

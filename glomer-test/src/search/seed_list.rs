//! The seeds of a search, and for how long it runs them.

use std::ops::Range;
use std::time::{Duration, Instant};

/// The seeds of a search: first the listed ones, then consecutive ones.
#[derive(Debug, Default)]
pub struct Seeds {
    /// The seeds that come first.
    pub listed: Vec<u64>,
    /// The consecutive seeds begin with this one.
    pub first: u64,
    /// Number of the consecutive seeds. `u64::MAX` stands for no limit.
    pub consecutive: u64,
    /// The real time after which no further run starts.
    pub time: Option<Duration>,
}

impl Seeds {
    /// Returns the number of seeds; `None` without a limit.
    pub fn total(&self) -> Option<u64> {
        Some(self.indices().end).filter(|total| *total < u64::MAX)
    }

    /// Returns whether a number of runs or a time ends the search.
    pub fn has_limit(&self) -> bool {
        self.total().is_some() || self.time.is_some()
    }

    /// Returns whether a run gets this seed. Without a limit, seeds before the first do not count.
    pub fn contains(&self, seed: u64) -> bool {
        let is_consecutive = match self.total() {
            Some(_) => seed.wrapping_sub(self.first) < self.consecutive,
            None => seed >= self.first,
        };
        is_consecutive || self.listed.contains(&seed)
    }

    /// Returns the indices of all seeds.
    pub fn indices(&self) -> Range<u64> {
        0..self.consecutive.saturating_add(self.listed.len() as u64)
    }

    /// Returns the indices until the time is over, which counts from now.
    pub fn in_time(&self) -> impl Iterator<Item = u64> + Clone + use<> {
        let began = Instant::now();
        let time = self.time.unwrap_or(Duration::MAX);
        self.indices()
            .take_while(move |index| *index == 0 || began.elapsed() < time)
    }

    /// Returns the seed with this index.
    pub fn at(&self, index: u64) -> u64 {
        match index.checked_sub(self.listed.len() as u64) {
            Some(offset) => self.first.wrapping_add(offset),
            None => self.listed[index as usize],
        }
    }
}

//! The threads that perform operations, and their processes in the history.

use std::collections::BTreeSet;
use std::ops::Range;

/// A fixed number of threads, each of which performs one operation at a time.
///
/// As in Jepsen, thread `t` belongs to node `t mod n` of those that serve clients, and starts as process `t`. When the outcome
/// of its operation is unknown (`:info`), that process ends, and the thread continues as a new one.
#[derive(Debug)]
pub struct Threads {
    processes: Vec<u64>,
    free: BTreeSet<usize>,
    next: usize,
}

impl Threads {
    /// Creates `count` threads, all free.
    pub fn new(count: usize) -> Threads {
        Threads {
            processes: (0..count as u64).collect(),
            free: (0..count).collect(),
            next: 0,
        }
    }

    /// Returns the number of threads.
    pub fn count(&self) -> usize {
        self.processes.len()
    }

    /// Returns the current process of a thread.
    pub fn process(&self, thread: usize) -> u64 {
        self.processes[thread]
    }

    /// Returns whether a thread performs no operation.
    pub fn is_free(&self, thread: usize) -> bool {
        self.free.contains(&thread)
    }

    /// Returns whether no thread performs an operation.
    pub fn all_free(&self) -> bool {
        self.free.len() == self.count()
    }

    /// Returns the first free thread after the one that last started an operation, so that all
    /// threads get an equal share.
    pub fn next_free(&self) -> Option<usize> {
        self.next_free_in(0..self.count())
    }

    /// Returns the next free thread of a range; see [`next_free`](Threads::next_free).
    pub fn next_free_in(&self, range: Range<usize>) -> Option<usize> {
        let from = self.next.clamp(range.start, range.end);
        let later = from..range.end;
        let earlier = range.start..from;
        let mut later = self.free.range(later);
        later
            .next()
            .or_else(|| self.free.range(earlier).next())
            .copied()
    }

    /// Notes that a thread started an operation.
    pub fn begin(&mut self, thread: usize) {
        self.free.remove(&thread);
        self.next = (thread + 1) % self.count();
    }

    /// Notes that the operation of a thread ended. If its outcome is `unknown`, the process of the
    /// thread ends.
    pub fn end(&mut self, thread: usize, unknown: bool) {
        self.free.insert(thread);
        if unknown {
            self.processes[thread] += self.processes.len() as u64;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn free_threads_take_turns() {
        let mut threads = Threads::new(4);
        let turn = |threads: &mut Threads, range: Range<usize>| {
            let thread = threads.next_free_in(range)?;
            threads.begin(thread);
            Some(thread)
        };
        assert_eq!(turn(&mut threads, 0..4), Some(0));
        threads.end(0, false);
        assert_eq!(turn(&mut threads, 0..4), Some(1));
        assert_eq!(turn(&mut threads, 0..2), Some(0));
        assert_eq!(turn(&mut threads, 0..2), None);
        assert_eq!(turn(&mut threads, 2..4), Some(2));
        assert_eq!(turn(&mut threads, 0..4), Some(3));
        assert_eq!(threads.next_free(), None);
        threads.end(1, false);
        assert_eq!(threads.next_free(), Some(1));
    }

    #[test]
    fn an_unknown_outcome_ends_the_process() {
        let mut threads = Threads::new(3);
        threads.begin(1);
        threads.end(1, true);
        assert_eq!(threads.process(1), 4);
        threads.begin(1);
        threads.end(1, false);
        assert_eq!(threads.process(1), 4);
        assert!(threads.all_free());
    }
}

//! Shows the logs of nodes in real time, without holding up the event loop.
//!
//! Nodes can log much faster than Glomer prints. If the loop waited for that, it would neither deliver
//! messages nor truncate the logs.

use std::collections::VecDeque;
use std::io;
use std::time::{Duration, Instant};

use super::logs::NodeLogs;
use super::progress::Progress;

/// How long the follower works before the event loop continues.
const TIME_SLICE: Duration = Duration::from_millis(1);

/// Reads the logs in passes, one node after the other.
pub(super) struct LogFollower {
    /// Otherwise, it shows only the first warning about a task that keeps waking itself.
    shows_all_lines: bool,
    has_found_self_waking: bool,
    node_count: usize,
    next_node: usize,
    unprinted: VecDeque<String>,
}

impl LogFollower {
    pub(super) fn new(node_count: usize, shows_all_lines: bool) -> Self {
        Self {
            shows_all_lines,
            has_found_self_waking: false,
            node_count,
            next_node: node_count,
            unprinted: VecDeque::new(),
        }
    }

    /// Returns whether a pass is unfinished.
    pub(super) fn is_busy(&self) -> bool {
        self.next_node < self.node_count || !self.unprinted.is_empty()
    }

    /// Begins a pass, unless the last one is unfinished.
    pub(super) fn begin_pass(&mut self) {
        if !self.is_busy() {
            self.next_node = 0;
        }
    }

    /// Continues the pass for one time slice.
    pub(super) fn proceed(&mut self, logs: &mut NodeLogs, progress: &Progress) {
        let began = Instant::now();
        while self.is_busy() && began.elapsed() < TIME_SLICE {
            match self.unprinted.pop_front() {
                Some(line) => progress.print_always(&line),
                None => self.read_next_log(logs),
            }
        }
    }

    /// Shows what is left, once the nodes have exited.
    pub(super) fn finish(mut self, logs: &mut NodeLogs, progress: &Progress) -> io::Result<()> {
        self.next_node = 0;
        while self.is_busy() {
            self.proceed(logs, progress);
        }
        if self.shows_all_lines {
            logs.show_rest(|line| progress.print_always(line))?;
        }
        Ok(())
    }

    fn read_next_log(&mut self, logs: &mut NodeLogs) {
        if self.shows_all_lines {
            self.unprinted.extend(logs.follow(self.next_node));
        } else if !self.has_found_self_waking
            && let Some(warning) = logs.find_self_waking(self.next_node)
        {
            self.has_found_self_waking = true;
            self.unprinted.push_back(warning);
        }
        self.next_node += 1;
    }
}

//! Tells the user what a test does while it shrinks a run.

use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use crate::printable::printable;
use crate::search::shrink::Headway;

/// Number of seconds between two lines. Parallel tests share the terminal, so no line replaces another.
const INTERVAL: u64 = 3;

pub(super) struct Status {
    /// The name of the test. The threads of shrinking do not have it.
    test: String,
    is_terminal: bool,
    /// Number of intervals that have their line.
    shown: AtomicU64,
}

impl Status {
    pub(super) fn new() -> Status {
        Status {
            test: thread::current().name().unwrap_or("test").to_owned(),
            is_terminal: io::stderr().is_terminal(),
            shown: AtomicU64::new(0),
        }
    }

    pub(super) fn announce(&self, failure: &str) {
        self.print(&format!("{failure} Shrinking it."));
    }

    pub(super) fn show(&self, headway: Headway) {
        let due = headway.elapsed.as_secs() / INTERVAL;
        if self.is_terminal && self.shown.fetch_max(due, Ordering::Relaxed) < due {
            self.print(&headway.to_string());
        }
    }

    fn print(&self, text: &str) {
        let text = printable(text);
        if self.is_terminal {
            // `cargo test` holds back the output of `eprintln!` until the test has ended.
            let line = format!("{}: {text}\n", self.test);
            let _ = io::stderr().write_all(line.as_bytes());
        } else {
            eprintln!("{text}");
        }
    }
}

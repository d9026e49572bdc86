//! Tells the user what a test does during a long search, while it shrinks a run, or while a run is slow.

use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

use glomer_engine::internal::drivers::slowness::Observation;

use crate::inquiry::Headway;
use crate::printable::printable;
use crate::report::failure::announcement;
use crate::search::{Event, Search};

/// Number of seconds between two lines. Parallel tests share the terminal, so no line replaces another.
const INTERVAL: u64 = 3;

/// The same for the lines of a search. They also appear without a terminal, where a silent job looks hung.
const SEARCH_INTERVAL: u64 = 30;

pub(super) struct Status {
    /// The name of the test. The threads of shrinking do not have it.
    test: String,
    is_terminal: bool,
    /// Number of intervals that have their line.
    shown: AtomicU64,
    began: Instant,
    shown_of_search: AtomicU64,
    has_shown_slow_run: AtomicBool,
}

impl Status {
    pub(super) fn new() -> Status {
        Status {
            test: thread::current().name().unwrap_or("test").to_owned(),
            is_terminal: io::stderr().is_terminal(),
            shown: AtomicU64::new(0),
            began: Instant::now(),
            shown_of_search: AtomicU64::new(0),
            has_shown_slow_run: AtomicBool::new(false),
        }
    }

    pub(super) fn show(&self, event: &Event<'_>, search: &Search<'_>) {
        match event {
            Event::NewKind {
                report,
                shrinks: true,
            } => self.print(&announcement(report)),
            Event::Shrinking(headway) => self.show_headway(*headway),
            Event::Investigated(_) => self.show_progress(search),
            _ => {}
        }
    }

    fn show_progress(&self, search: &Search<'_>) {
        let seconds = self.began.elapsed().as_secs();
        let due = seconds / SEARCH_INTERVAL;
        if self.shown_of_search.fetch_max(due, Ordering::Relaxed) < due {
            self.print_now(&format!("after {seconds} s, {}", search.summary()));
        }
    }

    fn show_headway(&self, headway: Headway) {
        let due = headway.elapsed.as_secs() / INTERVAL;
        if self.is_terminal && self.shown.fetch_max(due, Ordering::Relaxed) < due {
            self.print(&headway.to_string());
        }
    }

    /// Describes the test's first slow run, even without a terminal, since the test may never end.
    pub(super) fn observe(&self, seed: u64, observation: &Observation) {
        if observation.is_slow() && !self.has_shown_slow_run.swap(true, Ordering::Relaxed) {
            self.print_now(&format!("seed {seed}: {observation}"));
        }
    }

    fn print(&self, text: &str) {
        if self.is_terminal {
            self.print_now(text);
        } else {
            eprintln!("{}", printable(text));
        }
    }

    /// `cargo test` holds back the output of `eprintln!` until the test has ended.
    pub(super) fn print_now(&self, text: &str) {
        let line = format!("{}: {}\n", self.test, printable(text));
        let _ = io::stderr().write_all(line.as_bytes());
    }
}

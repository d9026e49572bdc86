//! Warnings of tests that pass.

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::sync::{Mutex, PoisonError};
use std::thread;

/// The maximum number of warnings of a process.
const MAX_WARNINGS: usize = 1_000;

/// Prints a warning with the name of the current test, once in this process.
///
/// It goes directly to standard error, because the test harness discards what a passing test prints.
pub fn warn(text: &str) {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

    let line = match thread::current().name().filter(|name| *name != "main") {
        Some(test) => format!("glomer warning in {test}: {text}\n"),
        None => format!("glomer warning: {text}\n"),
    };
    let mut printed = PRINTED.lock().unwrap_or_else(PoisonError::into_inner);
    if printed.len() < MAX_WARNINGS && printed.insert(line.clone()) {
        // A test must not fail because nobody reads its warnings.
        let _ = io::stderr().write_all(line.as_bytes());
    }
}

//! The warning about a task that keeps waking itself, and its line in the log.
//!
//! The usual cause is `#[tokio::main]`: `run` never returns to tokio, so tokio never renews its
//! cooperative budget, and its locks, channels and timers only yield. A thread of its own would
//! free the node from that budget, but `run_with` takes a closure that is not `Send`, and handlers
//! would lose the thread-local state of `main`, including an entered tokio runtime.
//!
//! A long computation that yields looks the same, so this is no error, and the task continues.

use super::{Level, Record};

/// The number of polls in a row that earn a task the warning. It is well below the number of turns
/// at one moment that end a run in virtual time.
pub(crate) const SELF_WAKES: u64 = 1_000;

pub(super) const START: &str = "a task keeps waking itself: ";

pub(crate) fn record(task: &str) -> Record {
    let text = format!(
        "{START}{task}; remove `#[tokio::main]`, under which tokio's locks, \
         channels and timers stall after 128 uses; in a long computation, yield with \
         `cx.sleep(Duration::ZERO).await`"
    );
    Record {
        is_self_waking: true,
        ..Record::new(Level::Warn, text)
    }
}

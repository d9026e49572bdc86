//! The progress line of a run, and the messages above it.

use std::borrow::Cow;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use glomer_engine::internal::drivers::slowness::Observation;
use glomer_engine::internal::engine::{Engine, Status};
use glomer_test::internal::inquiry::locked;
use glomer_test::internal::printable;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::terminal::print_error;

/// The progress line on standard error, if that is a terminal.
pub struct Progress {
    bar: ProgressBar,
    quiet: bool,
    /// Prefix for the messages of one of several runs. The progress line is for all runs together.
    prefix: Option<String>,
    /// Number of operations at an earlier time, for the rate.
    before: Option<(Instant, u64)>,
    rate: f64,
    /// Follows the run from time to time.
    follower: Option<RunFollower>,
    /// Whether any run of the command has been described as slow.
    has_shown_slow_run: Arc<AtomicBool>,
    /// Whether the user knows that a handler blocks its thread.
    has_shown_blocking: Arc<AtomicBool>,
    /// Whether the run belongs to a challenge, which has a fixed load, and sums up the warnings of its runs.
    is_of_challenge: bool,
    /// The messages of a run that may not count.
    held: Arc<Mutex<Option<Vec<String>>>>,
}

/// Receives the engine of a run in real time several times a second.
pub type RunFollower = Box<dyn FnMut(&Engine) + Send + Sync>;

impl fmt::Debug for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Progress")
            .field("quiet", &self.quiet)
            .field("prefix", &self.prefix)
            .finish_non_exhaustive()
    }
}

impl Progress {
    /// Interval between two updates of the line.
    pub const INTERVAL: Duration = Duration::from_millis(200);

    /// Creates a progress line; a quiet one is never drawn.
    pub fn new(quiet: bool) -> Progress {
        let target = if quiet {
            ProgressDrawTarget::hidden()
        } else {
            ProgressDrawTarget::stderr()
        };
        let bar = ProgressBar::with_draw_target(None, target);
        bar.set_style(
            ProgressStyle::with_template("{prefix}{wide_msg}").expect("the template is right"),
        );
        Progress {
            bar,
            quiet,
            prefix: None,
            before: None,
            rate: 0.0,
            follower: None,
            has_shown_slow_run: Arc::default(),
            has_shown_blocking: Arc::default(),
            is_of_challenge: false,
            held: Arc::default(),
        }
    }

    /// Returns a new line for a part of a challenge. All parts together describe only one slow run.
    pub(crate) fn for_part_of_challenge(&self) -> Progress {
        Progress {
            has_shown_slow_run: Arc::clone(&self.has_shown_slow_run),
            has_shown_blocking: Arc::clone(&self.has_shown_blocking),
            is_of_challenge: true,
            ..Progress::new(self.quiet)
        }
    }

    /// Holds messages back until [`release`](Progress::release).
    pub(crate) fn hold(&self) {
        *locked(&self.held) = Some(Vec::new());
    }

    pub(crate) fn release(&self) {
        for text in locked(&self.held).take().unwrap_or_default() {
            self.print_now(&text);
        }
    }

    /// Returns the progress of a run. With a seed, it is one of several parallel runs: its messages start with it, and
    /// appear above the common progress line.
    #[must_use]
    pub fn of_seed(&self, seed: Option<u64>) -> Progress {
        Progress {
            bar: self.bar.clone(),
            quiet: self.quiet,
            prefix: seed.map(|seed| format!("seed {seed}: ")),
            before: None,
            rate: 0.0,
            follower: None,
            has_shown_slow_run: Arc::clone(&self.has_shown_slow_run),
            has_shown_blocking: Arc::clone(&self.has_shown_blocking),
            is_of_challenge: self.is_of_challenge,
            held: Arc::clone(&self.held),
        }
    }

    /// Sets a function that follows the next run.
    pub fn set_follower(&mut self, follower: Option<RunFollower>) {
        self.follower = follower;
    }

    /// Lets the follower of the run look at it.
    pub(super) fn follow(&mut self, engine: &Engine) {
        if let Some(follower) = &mut self.follower {
            follower(engine);
        }
    }

    /// Returns whether the user sees a progress line for this run.
    pub fn is_live(&self) -> bool {
        self.prefix.is_none() && !self.bar.is_hidden()
    }

    /// Updates the line.
    pub fn show(&mut self, status: &Status) {
        let ops = status.ok + status.fail + status.info;
        let now = Instant::now();
        let (start, before) = *self.before.get_or_insert((now, ops));
        if now - start >= Duration::from_secs(1) {
            self.rate = (ops - before) as f64 / (now - start).as_secs_f64();
            self.before = Some((now, ops));
        }
        self.bar.set_message(line(status, self.rate));
    }

    /// Shows an activity other than a run.
    pub fn set_activity(&self, activity: impl Into<Cow<'static, str>>) {
        if self.is_live() {
            self.bar.set_message(activity);
        }
    }

    /// Begins the line with what all following activities are about.
    pub(crate) fn set_subject(&self, subject: String) {
        self.bar.set_prefix(printable(&subject));
    }

    /// Lets `print` write above the line.
    pub(crate) fn above(&self, print: impl FnOnce()) {
        self.bar.suspend(print);
    }

    /// Prints a message, unless the progress is quiet.
    pub fn print(&self, text: &str) {
        if !self.quiet {
            self.print_always(text);
        }
    }

    /// Prints what a terminal has in its progress line. CI may end a test before it has explained its failure.
    pub(crate) fn print_to_log(&self, text: &str) {
        if !self.is_live() && !self.is_of_challenge {
            self.print(text);
        }
    }

    /// Prints why the user must wait, unless the progress is quiet. The user waits even for a run that does not count.
    pub(crate) fn print_before_wait(&self, text: &str) {
        if !self.quiet {
            self.print_now(text);
        }
    }

    /// Prints a message even if the progress is quiet: one that the user asked for or must see.
    pub fn print_always(&self, text: &str) {
        match &mut *locked(&self.held) {
            Some(held) => held.push(text.to_owned()),
            None => self.print_now(text),
        }
    }

    fn print_now(&self, text: &str) {
        let prefix = self.prefix.as_deref().unwrap_or_default();
        self.bar
            .suspend(|| print_error(&format_args!("{prefix}{text}")));
    }

    /// Prints a warning that does not end the run. Warnings of parallel runs and of challenges are only counted.
    pub fn warn(&self, text: &str) {
        if self.prefix.is_none() && !self.is_of_challenge {
            self.print_always(text);
        }
    }

    /// Describes the first slow run, and an interrupted one. Of parallel runs, only slow ones are worth that.
    pub(super) fn observe(&self, observation: &Observation, is_interrupted: bool) {
        // The messages of such a run do not explain its speed.
        if self.has_shown_blocking.load(Ordering::Relaxed) {
            return;
        }
        let text =
            || format!("{observation} If the nodes must work like that, use `--clock real`.");
        if is_interrupted {
            if observation.is_slow() {
                self.print_always(&text());
            } else if self.prefix.is_none() {
                self.print_always(&observation.to_string());
            }
        } else if observation.is_slow() && !self.has_shown_slow_run.swap(true, Ordering::Relaxed) {
            self.print_before_wait(&text());
        }
    }

    /// Says that handlers wait in real time, unless that is known.
    pub(crate) fn warn_of_blocking(&self, warning: &str) {
        if !self.has_shown_blocking.swap(true, Ordering::Relaxed) {
            self.print_before_wait(warning);
        }
    }

    /// Prints a message like [`print_always`](Progress::print_always), unless it is empty.
    pub fn print_unless_empty(&self, message: &impl fmt::Display) {
        let text = message.to_string();
        if !text.is_empty() {
            self.print_always(&text);
        }
    }

    /// Removes the line.
    pub fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

fn line(status: &Status, rate: f64) -> String {
    let Status {
        phase,
        left,
        ok,
        fail,
        info,
        messages,
        faults,
    } = status;
    let left = left.map(|left| format!(", {} s left", left.as_secs_f64().ceil()));
    let left = left.unwrap_or_default();
    let faults = match faults.as_slice() {
        [] => String::new(),
        faults => format!(" | {}", faults.join(", ")),
    };
    format!(
        "{phase}{left} | {rate:.0} ops/s | {ok} ok, {fail} fail, {info} info | {messages} messages{faults}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_shows_phase_rate_operations_messages_and_faults() {
        let status = Status {
            phase: "running",
            left: Some(Duration::from_millis(7_200)),
            ok: 10,
            fail: 2,
            info: 1,
            messages: 99,
            faults: vec!["partition".to_owned(), "slow".to_owned()],
        };
        assert_eq!(
            line(&status, 12.6),
            "running, 8 s left | 13 ops/s | 10 ok, 2 fail, 1 info | 99 messages | partition, slow"
        );
    }
}

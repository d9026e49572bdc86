//! What makes a node run in a turn: messages and timers. Explanations and diagrams name them.

use std::cell::RefCell;
use std::fmt;

use super::{Hooks, TraceEvent};
use crate::core::TimerAction;
use crate::message::read;
use crate::node::Node;

/// The maximum length of a body in the description of a trigger, in characters.
const BODY: usize = 120;

/// The maximum number of timers that wait for the driver.
const MAX_TIMERS: usize = 1_000;

/// A timer that a node ran.
#[derive(Clone, Debug)]
pub enum FiredTimer {
    /// The timeout of the request with this `msg_id`.
    Timeout(u64),
    /// Any other timer, in words.
    Other(String),
}

impl fmt::Display for FiredTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FiredTimer::Timeout(msg_id) => {
                write!(f, "the timeout of its request with msg_id {msg_id}")
            }
            FiredTimer::Other(what) => f.write_str(what),
        }
    }
}

/// A message or a timer that made a node run.
pub(crate) enum Trigger {
    /// It handled this line.
    Message(Vec<u8>),
    /// It handled this line of a timer.
    Timer(Vec<u8>),
    /// It ran the periodic function with this index.
    Every(usize),
    /// It failed the RPC with this `msg_id`.
    Timeout(u64),
    /// It continued a task after a sleep.
    Sleep,
}

impl Hooks {
    /// Makes the node keep a description of each timer that runs, for [`take_timers`](Self::take_timers).
    pub(crate) fn record_timers(&self) {
        self.timers.get_or_init(RefCell::default);
    }

    /// Takes the timers that ran since the last call.
    pub(crate) fn take_timers(&self) -> Vec<FiredTimer> {
        self.timers.get().map(RefCell::take).unwrap_or_default()
    }

    pub(crate) fn begin_timer(&self, action: &TimerAction) {
        self.follow_timer(action);
        if let Some(timers) = self.timers.get() {
            self.trace(|| TraceEvent::Timer(timers.borrow().len()));
        }
    }
}

impl<S: 'static> Node<S> {
    /// Notes a timer that has run.
    pub(crate) fn note_timer(&self, trigger: &Trigger) {
        if let Some(timers) = self.core.hooks.timers.get()
            && timers.borrow().len() < MAX_TIMERS
        {
            timers.borrow_mut().push(match trigger {
                Trigger::Timeout(msg_id) => FiredTimer::Timeout(*msg_id),
                other => FiredTimer::Other(self.describe(other)),
            });
        }
    }

    /// Describes a trigger, with the function that ran.
    pub(crate) fn describe(&self, trigger: &Trigger) -> String {
        match trigger {
            Trigger::Message(line) => self.describe_line(line, false),
            Trigger::Timer(line) => self.describe_line(line, true),
            Trigger::Every(index) => format!(
                "the periodic function {}",
                self.registry.every[*index].function
            ),
            Trigger::Timeout(msg_id) => FiredTimer::Timeout(*msg_id).to_string(),
            Trigger::Sleep => "the end of a sleep or timeout".to_owned(),
        }
    }

    fn describe_line(&self, line: &[u8], is_timer: bool) -> String {
        let Ok(envelope) = read::read(line) else {
            return "a line that is not a message".to_owned();
        };
        let text = String::from_utf8_lossy(line);
        let whole = read::body_text(&text).unwrap_or(&text);
        let mut body: String = whole.chars().take(BODY).collect();
        if body.len() < whole.len() {
            body.push('…');
        }
        let what = if is_timer {
            format!("the timer {body}")
        } else {
            format!("the message {body} from {}", envelope.src)
        };
        let kind = if envelope.body.in_reply_to.is_none() {
            envelope.body.kind.as_deref()
        } else {
            None
        };
        match kind.and_then(|kind| self.registry.handler(kind)) {
            Some(handler) => format!("{what} ({})", handler.function),
            None => what,
        }
    }
}

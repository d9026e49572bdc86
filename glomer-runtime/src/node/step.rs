//! The steps of a turn: a message or a timer each. Explanations and diagrams name them.

use std::fmt::Display;

use super::Node;
use crate::core::RequestHeader;
use crate::message::read;
use crate::panic;

/// The maximum length of a body in the description of a step, in characters.
const BODY: usize = 120;

/// The maximum number of timers that wait for the driver.
const MOST_TIMERS: usize = 1_000;

/// What a node did in one step.
pub(crate) enum Step {
    /// It handled this line.
    Message(Vec<u8>),
    /// It handled this line of a timer.
    Timer(Vec<u8>),
    /// It ran the periodic function with this index.
    Every(usize),
    /// It failed the rpc with this `msg_id`.
    Timeout(u64),
    /// It continued a task after a sleep.
    Sleep,
}

impl<S: 'static> Node<S> {
    /// Runs code of the user. If the code panics, undoes its effects and fails `request`.
    pub(super) fn run_step(
        &self,
        what: &dyn Display,
        request: Option<&RequestHeader>,
        code: impl FnOnce(),
    ) {
        self.core.begin_turn();
        if let Err(report) = panic::catch(code) {
            self.core.panicked(what, &report, request);
        }
    }

    /// Makes the node keep a description of each timer that runs, for [`take_timers`](Self::take_timers).
    pub(crate) fn record_timers(&mut self) {
        self.recorded_timers.get_or_insert_default();
    }

    /// Takes the descriptions of the timers that ran since the last call.
    pub(crate) fn take_timers(&mut self) -> Vec<String> {
        let recorded = self.recorded_timers.as_mut();
        recorded.map(std::mem::take).unwrap_or_default()
    }

    pub(super) fn record_timer(&mut self, step: &Step) {
        if let Some(mut recorded) = self.recorded_timers.take() {
            if recorded.len() < MOST_TIMERS {
                recorded.push(self.describe(step));
            }
            self.recorded_timers = Some(recorded);
        }
    }

    /// Describes a step, with the function that ran.
    pub(crate) fn describe(&self, step: &Step) -> String {
        match step {
            Step::Message(line) => self.describe_line(line, false),
            Step::Timer(line) => self.describe_line(line, true),
            Step::Every(index) => format!(
                "the periodic function {}",
                self.registry.every[*index].function
            ),
            Step::Timeout(msg_id) => format!("the timeout of its request with msg_id {msg_id}"),
            Step::Sleep => "the end of a sleep".to_owned(),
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
        let what = match is_timer {
            true => format!("the timer {body}"),
            false => format!("the message {body} from {}", envelope.src),
        };
        let kind = envelope.body.kind.as_deref();
        let kind = kind.filter(|_| envelope.body.in_reply_to.is_none());
        match kind.and_then(|kind| self.registry.handler(kind)) {
            Some(handler) => format!("{what} ({})", handler.function),
            None => what,
        }
    }
}

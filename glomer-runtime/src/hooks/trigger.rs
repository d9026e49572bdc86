//! What makes a node run in a turn: messages and timers. A broken invariant names its trigger, even in a run that
//! records no steps.

use super::step::{SourceFunction, StepInput, describe_message};
use crate::message::read;
use crate::node::Node;

/// The maximum length of a body in a description, in characters.
const BODY: usize = 120;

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

impl<S: 'static> Node<S> {
    /// Describes a trigger, with the function that ran.
    pub(crate) fn describe(&self, trigger: &Trigger) -> Option<String> {
        let (input, function) = match trigger {
            Trigger::Message(line) => {
                let Ok(envelope) = read::read(line) else {
                    return Some("a line that is not a message".to_owned());
                };
                return Some(describe_message(
                    body(line),
                    &envelope.src,
                    self.handler_of(line).as_ref(),
                ));
            }
            Trigger::Timer(line) => (
                StepInput::Timer(body(line).to_owned()),
                self.handler_of(line),
            ),
            Trigger::Every(index) => {
                let origin = self.registry.every[*index].function.origin();
                (StepInput::Periodic, Some(SourceFunction::new(origin)))
            }
            &Trigger::Timeout(msg_id) => (
                StepInput::Timeout {
                    msg_id,
                    request: None,
                },
                None,
            ),
            Trigger::Sleep => (StepInput::Sleep, None),
        };
        input.describe_timer(function.as_ref())
    }

    fn handler_of(&self, line: &[u8]) -> Option<SourceFunction> {
        let body = read::read(line).ok()?.body;
        if body.in_reply_to.is_some() {
            return None;
        }
        let handler = self.registry.handler(body.kind.as_deref()?)?;
        Some(SourceFunction::new(handler.function.origin()))
    }
}

pub(super) fn body(line: &[u8]) -> &str {
    let text = str::from_utf8(line).unwrap_or_default();
    read::body_text(text).unwrap_or(text)
}

pub(super) fn excerpt(body: &str) -> String {
    match body.char_indices().nth(BODY) {
        Some((end, _)) => format!("{}…", &body[..end]),
        None => body.to_owned(),
    }
}

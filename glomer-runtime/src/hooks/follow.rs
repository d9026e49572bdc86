//! Looks for markers after each step of a node, for the trail of a write.
//!
//! A marker is an unmistakable number that a replay sends in place of a client's value. Only that replay runs
//! this code. So it must create no standard hash table, which would shift the seeded keys of the node's tables.

use serde::{Deserialize, Serialize};

use super::{Holdings, Hooks, TraceEvent, occurrences};
use crate::core::{Contents, Origin, OriginKind, TimerAction, Write};
use crate::message::{is_client, read};
use crate::node::Node;

/// The length after which a state is truncated.
const MAX_STATE_BYTES: usize = 1 << 20;

/// The number of characters of a body in the key of its message.
const KEY_CHARS: usize = 100;

/// Asks a node for the text of its states, in place of a marker.
pub const WHOLE_STATE: u64 = u64::MAX;

/// What a node saw of the markers during a turn. Each list of holdings has the order of the markers.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct FollowedTurn {
    /// The holdings before the turn, if the node did not follow the markers until then.
    pub before: Option<Vec<Holdings>>,
    /// The steps, in order.
    pub steps: Vec<FollowedStep>,
    /// The length of the text that the node searched, by which the driver limits the cost.
    pub bytes: usize,
}

/// One call of a function, or one poll of a task.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct FollowedStep {
    /// The function that ran, if it is known.
    pub function: Option<SourceFunction>,
    /// The `id` of the message that the node was handling.
    pub message: Option<u64>,
    /// The `msg_id` of the request whose timeout the node was handling.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout: Option<u64>,
    /// The body of the message that the node was handling, if it had set that as a timer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timer: Option<String>,
    /// The clients to which the step sent a message.
    pub clients: Vec<String>,
    /// The holdings after the step, if they have changed.
    pub holdings: Option<Vec<Holdings>>,
    /// The state after the step, if the driver asked for the [`WHOLE_STATE`], and that has changed.
    pub state: Option<String>,
    /// The [key](message_key) of each message that the step sent, if the driver asked for that state.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sent: Vec<String>,
}

/// Returns a short string by which a driver finds a message among those of its sender. A node does not know the
/// numbers that its messages will get.
pub fn message_key(dest: &str, body: &str) -> String {
    dest.chars().chain(body.chars().take(KEY_CHARS)).collect()
}

/// A handler, a periodic function or a spawned task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceFunction {
    /// `None` for a spawned task.
    pub name: Option<String>,
    /// The file and the line, such as `src/main.rs:12`.
    pub location: String,
}

impl SourceFunction {
    fn new(Origin { kind, file, line }: Origin) -> SourceFunction {
        let name = match kind {
            OriginKind::Handler(name) | OriginKind::Periodic(name) => Some(name.to_owned()),
            OriginKind::Task => None,
        };
        let location = format!("{file}:{line}");
        SourceFunction { name, location }
    }
}

#[derive(Default)]
pub(super) struct Following {
    markers: Vec<String>,
    message: Option<u64>,
    timeout: Option<u64>,
    timer: Option<String>,
    holdings: Option<Vec<Holdings>>,
    turn: FollowedTurn,
    /// The last state that a step has shown, if the driver wants states.
    shown: Option<String>,
}

impl Hooks {
    /// Notes the line that causes the next steps. Lines count from 1.
    #[inline]
    pub(crate) fn begin_line(&self, number: u64, line: &[u8]) {
        self.trace(|| TraceEvent::Line(number));
        if let Some(following) = &mut *self.following.borrow_mut() {
            following.message = message_id(line);
        }
    }

    /// Notes the timer that causes the next steps.
    pub(super) fn follow_timer(&self, action: &TimerAction) {
        if let Some(following) = &mut *self.following.borrow_mut() {
            match action {
                TimerAction::FailRpc(msg_id) => following.timeout = Some(*msg_id),
                TimerAction::Handle(line) => following.timer = body(line).map(str::to_owned),
                _ => {}
            }
        }
    }

    /// Notes that the steps of a line or a timer are over.
    #[inline]
    pub(crate) fn end_input(&self) {
        if let Some(following) = &mut *self.following.borrow_mut() {
            following.message = None;
            following.timeout = None;
            following.timer = None;
        }
    }

    /// Takes what the node has seen since the last call, if it follows markers.
    pub(crate) fn take_followed(&self) -> Option<FollowedTurn> {
        Some(std::mem::take(
            &mut self.following.borrow_mut().as_mut()?.turn,
        ))
    }
}

impl<S: 'static> Node<S> {
    /// Starts or continues to follow markers. Without markers, stops.
    pub(crate) fn follow(&self, markers: &[u64]) {
        let mut current = self.core.hooks.following.borrow_mut();
        if markers.is_empty() {
            *current = None;
        } else if current.is_none() {
            let mut following = Following {
                markers: markers.iter().map(u64::to_string).collect(),
                shown: markers.contains(&WHOLE_STATE).then(String::new),
                ..Following::default()
            };
            following.turn.before = self.look(&mut following).0;
            *current = Some(Box::new(following));
        }
    }

    /// Notes the step that has just ended.
    #[inline]
    pub(crate) fn note_step(&self, origin: impl FnOnce() -> Option<Origin>) {
        if let Some(following) = &mut *self.core.hooks.following.borrow_mut() {
            self.add_step(following, origin());
        }
    }

    #[cold]
    fn add_step(&self, following: &mut Following, origin: Option<Origin>) {
        let (holdings, state) = self.look(following);
        let state =
            state.filter(|state| following.shown.as_ref().is_some_and(|shown| shown != state));
        if state.is_some() {
            following.shown.clone_from(&state);
        }
        let output = self.core.outbox.output();
        let replies = output.step_messages().filter(|sent| is_client(sent.dest));
        let mut sent = Vec::new();
        if following.shown.is_some() {
            sent.extend(
                output
                    .step_messages()
                    .filter_map(|message| Some(message_key(message.dest, body(message.line)?))),
            );
        }
        following.turn.bytes += following.timer.as_ref().map_or(0, String::len);
        following.turn.steps.push(FollowedStep {
            function: origin.map(SourceFunction::new),
            message: following.message,
            timeout: following.timeout,
            timer: following.timer.clone(),
            clients: replies.map(|sent| sent.dest.to_owned()).collect(),
            holdings,
            state,
            sent,
        });
    }

    /// Returns the holdings if they have changed, and the text of the state.
    fn look(&self, following: &mut Following) -> (Option<Vec<Holdings>>, Option<String>) {
        // A node that is still reading its disk has not lost what it lacks.
        if !self.core.life.is_ready() {
            return (None, None);
        }
        let state = self.states.first();
        let Some(state) = state.and_then(|state| self.registry.show(&**state, MAX_STATE_BYTES))
        else {
            return (None, None);
        };
        following.turn.bytes += state.text.len() + self.disk(Contents::size).unwrap_or(0);

        let holdings = following.markers.iter().map(|marker| Holdings {
            disk: self.disk(|disk| copies_on(disk, marker)).unwrap_or(0),
            ..Holdings::in_state(&state.text, state.is_truncated, marker)
        });
        let holdings = Some(holdings.collect());
        if holdings == following.holdings {
            return (None, Some(state.text));
        }
        following.holdings.clone_from(&holdings);
        (holdings, Some(state.text))
    }
}

fn copies_on(disk: &Contents, marker: &str) -> usize {
    let count = |text| occurrences(text, marker).count();
    let copies = disk.writes().map(|write| match write {
        Write::Put { key, value } => count(key) + count(value),
        Write::Append { entry, .. } => count(entry),
        Write::Remove { .. } | Write::Cut { .. } => 0,
    });
    copies.sum()
}

fn body(line: &[u8]) -> Option<&str> {
    read::body_text(str::from_utf8(line).ok()?).ok()
}

fn message_id(line: &[u8]) -> Option<u64> {
    #[derive(Deserialize)]
    struct Numbered {
        id: u64,
    }
    Some(serde_json::from_slice::<Numbered>(line).ok()?.id)
}

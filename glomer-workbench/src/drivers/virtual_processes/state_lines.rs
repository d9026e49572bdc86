//! Reads the states that nodes write to their logs.

use std::collections::HashMap;
use std::io;

use glomer_engine::internal::text::excerpt;
use serde_json::value::RawValue;

use crate::drivers::log_file::{LogFile, PIECE};

/// Keys of messages. Nodes often log these, and a message may have a field `state`.
const MESSAGE_KEYS: [&str; 3] = ["body", "msg_id", "in_reply_to"];
/// Keys by which an object without the key `state` is an entry of a log or the body of a message.
const LOG_KEYS: [&str; 5] = ["type", "level", "msg", "message", "event"];

/// The states that programs write to their standard error, as lines such as `{"state": {"term": 3}}`.
/// The object may have further keys, and text in front of it.
pub(super) struct StateLines {
    logs: Vec<NodeLog>,
    /// Whether an object without the key `state` counts as a state, until a node writes one with it.
    takes_bare: bool,
    /// The first line that looks like a state and is not one, and whether it has the word `state`.
    closest: Option<(String, bool)>,
    /// The first node whose log was truncated before its states were read.
    truncated_node: Option<usize>,
}

#[derive(Clone, Default)]
struct NodeLog {
    /// The position up to which the log was read, and the text after its last line break.
    position: u64,
    unread: Vec<u8>,
    /// A line after the node's last state that begins like a state, and is not JSON.
    broken: Option<String>,
}

/// A state in a line.
enum Found<'a> {
    /// The value of the key `state`.
    Wrapped(&'a str),
    /// An object with nothing but a time in front of it.
    Bare(&'a str),
}

impl StateLines {
    /// Follows the logs of so many nodes. With `takes_bare`, the user has said that nodes show their states, so a
    /// state needs no wrapper.
    pub(super) fn new(nodes: usize, takes_bare: bool) -> StateLines {
        StateLines {
            logs: vec![NodeLog::default(); nodes],
            truncated_node: None,
            takes_bare,
            closest: None,
        }
    }

    /// Returns the next states that a node has written, or `None` at the position `end` of its log.
    ///
    /// # Errors
    /// If the log cannot be read.
    pub(super) fn read(
        &mut self,
        node: usize,
        log: &LogFile,
        end: u64,
    ) -> io::Result<Option<Vec<String>>> {
        let NodeLog {
            position,
            unread,
            broken,
        } = &mut self.logs[node];
        let max_bytes = PIECE.min(end.saturating_sub(*position));
        let (bytes, has_gap) = log.read_on(position, max_bytes)?;
        if has_gap || unread.len() as u64 > log.limit {
            self.truncated_node.get_or_insert(node);
            unread.clear();
        }
        let end = memchr::memrchr(b'\n', &bytes).map(|end| unread.len() + end);
        unread.extend_from_slice(&bytes);
        let Some(end) = end else {
            return Ok((!bytes.is_empty()).then(Vec::new));
        };
        let mut states = Vec::new();
        let text = String::from_utf8_lossy(&unread[..end]);
        // Millions of short lines would take seconds one by one.
        let may_have_state =
            text.contains('{') || self.takes_bare && text.to_lowercase().contains("state");
        for line in text.lines().take_while(|_| may_have_state) {
            let count = states.len();
            match state_of(line) {
                Some(Found::Wrapped(state)) => {
                    self.takes_bare = false;
                    states.push(state.to_owned());
                }
                Some(Found::Bare(state)) if self.takes_bare => states.push(state.to_owned()),
                _ if !self.takes_bare || matches!(self.closest, Some((_, true))) => {}
                _ => {
                    let has_word = line.to_lowercase().contains("state");
                    if has_word || self.closest.is_none() && line.contains('{') {
                        self.closest = Some((excerpt(line.as_bytes()), has_word));
                    }
                }
            }
            if states.len() > count {
                *broken = None;
            } else if is_broken_state(line, self.takes_bare) {
                *broken = Some(excerpt(line.as_bytes()));
            }
        }
        unread.drain(..=end);
        Ok(Some(states))
    }

    /// Returns a node whose log was truncated before its states were read.
    pub(super) fn truncated_node(&self) -> Option<usize> {
        self.truncated_node
    }

    /// Notes that a node shows its states in another way, so its log has none without a wrapper.
    pub(super) fn refuse_bare(&mut self) {
        self.takes_bare = false;
    }

    /// Returns a node whose last state is not JSON, with that line.
    pub(super) fn broken(&self) -> Option<(usize, &str)> {
        let mut logs = self.logs.iter().enumerate();
        logs.find_map(|(node, log)| Some((node, log.broken.as_deref()?)))
    }

    /// Returns the first line that came close to a state.
    pub(super) fn closest(&self) -> Option<&str> {
        self.closest.as_ref().map(|(line, _)| line.as_str())
    }
}

/// Returns whether a line begins like a state and is not JSON, as with `NaN` or a printed `dict` of Python.
fn is_broken_state(line: &str, takes_bare: bool) -> bool {
    let object = line.find('{').map_or("", |start| &line[start..]);
    let is_wrapped = ["{\"state\":", "{'state':"]
        .iter()
        .any(|prefix| object.starts_with(prefix));
    (is_wrapped || takes_bare && line.starts_with("{\""))
        && serde_json::from_str::<&RawValue>(object).is_err()
}

fn state_of(line: &str) -> Option<Found<'_>> {
    let (prefix, object) = line.split_at(line.find('{')?);
    let fields: HashMap<String, &RawValue> = serde_json::from_str(object).ok()?;
    let has_any = |keys: &[&str]| keys.iter().any(|key| fields.contains_key(*key));
    if has_any(&MESSAGE_KEYS) {
        return None;
    }
    if let Some(state) = fields.get("state") {
        let kind = fields.get("type").map(|kind| kind.get());
        let is_message = kind.is_some_and(|kind| kind != r#""state""#);
        return (!is_message).then_some(Found::Wrapped(state.get()));
    }
    let is_time = |c: char| !c.is_alphabetic() || c == 'T' || c == 'Z';
    let prefix = prefix.replace("state", "");
    (prefix.chars().all(is_time) && !has_any(&LOG_KEYS)).then_some(Found::Bare(object.trim_end()))
}

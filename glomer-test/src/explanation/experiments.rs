//! What repetitions of a failed run showed, as `run.json` stores it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use glomer_checkers_core::internal::shortened;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_runtime::internal::SourceFunction;
use serde::{Deserialize, Serialize};

use super::differences;
use super::trail::Trail;
use super::turns::{Turn, Turns};

/// Maximum number of changed fields, and of the characters of a field's path or value.
const MAX_CHANGES: usize = 12;
const MAX_CHARS: usize = 40;

/// What repetitions of a failed run showed. Only its explanation uses this.
#[derive(Clone, Debug, Default)]
pub struct Experiments {
    /// The events without which the run passed.
    pub causes: Vec<Cause>,
    /// The kinds of its errors that a passing run had, too.
    pub routine_errors: BTreeSet<ErrorKind>,
    /// The trails of the cited writes.
    pub trails: Vec<Trail>,
    /// The functions behind a stuck node, and its last restart.
    pub stall: Stall,
    /// The turns that led to the failure.
    pub turns: Turns,
    /// All turns of the run. They have their [own files](crate::stored::steps).
    pub all_turns: Arc<[Turn]>,
    /// What a node logged when it got the request that failed.
    pub logged: Option<TurnLog>,
}

/// The lines that a node logged in one turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TurnLog {
    pub(crate) node: String,
    pub(crate) time: i64,
    pub(crate) operation: usize,
    pub(crate) lines: Vec<String>,
}

/// An event that an experiment can take out of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    /// The message with this number, or its reply, was lost, copied or delayed.
    Message(u64),
    /// Killed nodes lost their memory.
    LostMemory,
    /// `seq-kv` returned old values.
    StaleReads,
    /// The run needs each of its faults, as a smallest run does.
    EachFault,
}

/// What the errors of one kind have in common.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ErrorKind {
    function: Option<String>,
    code: u32,
}

impl ErrorKind {
    pub(crate) fn new(event: &ErrorEvent) -> ErrorKind {
        ErrorKind {
            function: event.error.function.clone(),
            code: event.error.code,
        }
    }
}

/// What a replay shows of a stuck node: the functions behind the messages of its reason, and what its last restart
/// changed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Stall {
    /// The function that handled a message, by the number of the message.
    pub(super) handlers: BTreeMap<u64, SourceFunction>,
    pub(super) restart: Option<RestartChanges>,
    /// The last restarts of the other nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) peer_restarts: Vec<RestartChanges>,
}

/// The fields that a node had otherwise after a restart than before its crash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RestartChanges {
    pub(super) node: String,
    pub(super) time: i64,
    pub(super) function: Option<SourceFunction>,
    /// The path of each field, with its old and its new value.
    pub(super) fields: Vec<(String, [String; 2])>,
    /// The number of further fields.
    pub(super) left_out: usize,
}

impl Stall {
    /// Reads a replay, for this stuck node and the messages with these numbers.
    pub(crate) fn new(replay: &Run, stuck: &str, messages: &[u64]) -> Stall {
        let steps = &replay.journal.steps;
        let handler = |id: &u64| {
            Some((
                *id,
                steps
                    .handlers_of(*id)
                    .find_map(|step| step.function.clone())?,
            ))
        };
        let handlers = messages.iter().filter_map(handler).collect();

        let restarts = replay.sightings.restarts.iter().map(|(&node, restart)| {
            let changes = differences::between(&restart.states.each_ref().map(String::as_str));
            let short = |text: &str| shortened(text, MAX_CHARS);
            let fields = changes.iter().take(MAX_CHANGES);
            let fields =
                fields.map(|(path, values)| (short(path), [0, 1].map(|side| short(&values[side]))));
            RestartChanges {
                node: replay.schedule.nodes[node].clone(),
                time: restart.time,
                function: restart.step.and_then(|step| steps[step].function.clone()),
                fields: fields.collect(),
                left_out: changes.len().saturating_sub(MAX_CHANGES),
            }
        });
        let (mut own, peer_restarts): (Vec<_>, _) = restarts
            .filter(|restart| !restart.fields.is_empty())
            .partition(|restart| restart.node == stuck);
        Stall {
            handlers,
            restart: own.pop(),
            peer_restarts,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Stall::default()
    }
}

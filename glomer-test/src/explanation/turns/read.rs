//! Reads the turns of a run from the steps that its replay saw.

use std::collections::{BTreeMap, HashMap, HashSet};

use glomer_checkers_core::internal::Topic;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::sightings::{AfterStep, Seen, Sighting};
use glomer_engine::internal::engine::steps::Step;
use glomer_runtime::internal::{StepEnd, StepInput};

use super::changes::{ChangeKind, changes, truncated};
use super::{Input, Quote, Turn};
use crate::explanation::index::Index;
use crate::explanation::index::content::{content, data};
use crate::explanation::index::journal_body::JournalBody;
use crate::trace::topics::Relevance;
use crate::trace::{Message, Trace};

/// Maximum number of changes of one step, and of all steps together. Each takes about 400 bytes in a report.
const MAX_STEP_CHANGES: usize = 100;
const MAX_CHANGES: usize = 300_000;

/// A turn, with what its choice needs to know.
pub(crate) struct ReadTurn {
    pub(crate) turn: Turn,
    /// For each change: its path without keys, and its kind.
    pub(super) kinds: Vec<(String, ChangeKind)>,
    /// Whether it handled, sent or changed something about a topic of the reason.
    pub(super) is_on_topic: bool,
}

/// Returns all turns of a replay, oldest first. `index` is that of the run, which has the same messages.
pub(crate) fn turns(replay: &Run, index: &Index<'_>) -> Vec<ReadTurn> {
    let mut reader = Reader {
        trace: index.trace(),
        topics: index.topics,
        states: HashMap::new(),
        restarting: HashSet::new(),
    };
    let unseen = steps_without_states(replay, reader.trace);
    let mut sightings: Vec<&Sighting> = replay.sightings.all.iter().chain(&unseen).collect();
    sightings.sort_by_key(|sighting| sighting.time);

    let mut turns = Vec::new();
    let mut room = MAX_CHANGES;
    for (index, Sighting { time, node, seen }) in sightings.iter().enumerate() {
        let node = replay.schedule.nodes[*node].as_str();
        match seen {
            Seen::Restart if *time >= 0 => reader.restarting.extend([node]),
            Seen::Step(after) => {
                let step = match after.number {
                    Some(number) => replay.journal.steps[number].clone(),
                    None => reader
                        .trace
                        .inferred
                        .only_step(node, *time)
                        .cloned()
                        .unwrap_or_default(),
                };

                // The last steps matter most, so each step leaves an equal share to the later ones.
                let share = room / (sightings.len() - index);
                let read = reader.turn(*time, node, step, after, share.min(MAX_STEP_CHANGES));
                room -= read.turn.changes.len();
                turns.push(read);
            }
            _ => {}
        }
    }
    turns
}

/// Returns the other steps of a program that reports none, and shows its state only after some.
fn steps_without_states(replay: &Run, trace: &Trace) -> Vec<Sighting> {
    if !replay.journal.steps.is_empty() {
        return Vec::new();
    }
    let sightings = replay.sightings.all.iter();
    let seen: HashSet<(usize, i64)> = sightings
        .filter(|sighting| matches!(sighting.seen, Seen::Step(_)))
        .map(|sighting| (sighting.node, sighting.time))
        .collect();
    if seen.is_empty() {
        return Vec::new();
    }

    let nodes: HashMap<&str, usize> = replay
        .schedule
        .nodes
        .iter()
        .map(String::as_str)
        .zip(0..)
        .collect();
    let times = 0..replay.sightings.exact_until.unwrap_or(i64::MAX);
    let mut unseen = Vec::new();
    for Step { time, node, .. } in trace.inferred.single_steps() {
        if let Some(&node) = nodes.get(node.as_str())
            && times.contains(time)
            && !seen.contains(&(node, *time))
        {
            unseen.push(Sighting {
                time: *time,
                node,
                seen: Seen::Step(AfterStep::default()),
            });
        }
    }
    unseen
}

/// Returns the first state of each node of a replay.
pub(crate) fn first_states(replay: &Run) -> Vec<(String, String)> {
    let mut first = BTreeMap::new();
    for Sighting { node, seen, .. } in &replay.sightings.all {
        if let Seen::Step(after) = seen
            && let Some(state) = &after.state
        {
            first.entry(*node).or_insert(state);
        }
    }
    let named = first
        .into_iter()
        .map(|(node, state)| (replay.schedule.nodes[node].clone(), state.clone()));
    named.collect()
}

struct Reader<'a> {
    trace: &'a Trace,
    topics: &'a [Topic],
    states: HashMap<&'a str, &'a str>,
    /// The nodes that have shown no state since their restart.
    restarting: HashSet<&'a str>,
}

impl<'a> Reader<'a> {
    fn turn(
        &mut self,
        time: i64,
        node: &'a str,
        step: Step,
        after: &'a AfterStep,
        max_changes: usize,
    ) -> ReadTurn {
        let state = after.state.as_deref();
        // A program that reports no steps restarts with its first one, even if it shows its state later.
        let is_restart =
            self.restarting.contains(node) && (state.is_some() || after.number.is_none());
        let input = if is_restart {
            self.restarting.remove(node);
            if state.is_none() {
                self.states.remove(node);
            }
            Input::Restart
        } else {
            self.input(&step)
        };
        let timer = match &step.input {
            StepInput::Timer(body) => Some(JournalBody::parse(body)),
            _ => None,
        };
        let changed = state.map_or(Vec::new(), |state| {
            changes(self.states.insert(node, state).unwrap_or_default(), state)
        });
        let more_changes = changed.len().saturating_sub(max_changes);
        let (changes, kinds) = truncated(changed, max_changes)
            .into_iter()
            .map(|change| ((change.path, change.values), (change.field, change.kind)))
            .unzip();

        let sent = step.sent.iter().filter_map(|id| self.message(*id));
        let turn = Turn {
            time,
            node: node.to_owned(),
            function: step.function,
            input,
            timer: timer.as_ref().map(|body| body.kind.clone() + &data(body)),
            changes,
            more_changes,
            sent: sent
                .map(|message| quote(message, &message.sent.dest))
                .collect(),
            has_panicked: step.end >= StepEnd::Panicked,
            has_failed: step.end == StepEnd::Failed,
            breaks_invariant: step.breaks_invariant,
            log: step.log,
        };

        let of_messages = turn
            .messages()
            .filter_map(|quote| self.message(quote.id))
            .map(|message| message.relevance);
        let of_timer = timer.map(|timer| Relevance::new(&timer, self.topics));
        let is_on_topic = of_messages.chain(of_timer).max() == Some(Relevance::OnTopic)
            || turn
                .changes
                .iter()
                .any(|(path, _)| is_entry_of(path, self.topics));
        ReadTurn {
            turn,
            kinds,
            is_on_topic,
        }
    }

    /// Returns a message, unless it sets up a node.
    fn message(&self, id: u64) -> Option<&'a Message> {
        Some(&self.trace.messages[self.trace.index(id)?]).filter(|message| !message.sets_up())
    }

    fn input(&self, step: &Step) -> Input {
        let input = match step.input {
            StepInput::Message(id) => self
                .message(id)
                .map(|message| Input::Message(quote(message, &message.sent.src))),
            StepInput::Timeout {
                request: Some(id), ..
            } => self
                .message(id)
                .map(|request| Input::Timeout(quote(request, &request.sent.dest))),
            _ => None,
        };
        input.unwrap_or_default()
    }
}

/// Returns whether a path in a state leads through the value of a topic as a key, as `orders[14].phase` does.
fn is_entry_of(path: &str, topics: &[Topic]) -> bool {
    topics.iter().any(|Topic { value, .. }| {
        let key = value.name().map_or(value.to_string(), str::to_owned);
        let mut steps = path.split(['.', '[', ']', '(', ')', '"']).skip(1);
        steps.any(|step| step == key)
    })
}

fn quote(message: &Message, peer: &str) -> Quote {
    Quote {
        id: message.sent.id,
        kind: message.kind.clone(),
        content: content(message),
        peer: peer.to_owned(),
        operation: message.operation,
        is_dropped: message.is_dropped(),
    }
}

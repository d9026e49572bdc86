//! Reads the turns of a run from the steps that its replay saw.

use std::collections::{HashMap, HashSet, VecDeque};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Topic, shortened};
use glomer_engine::internal::engine::sightings::{Seen, Sighting};
use glomer_runtime::internal::{FollowedStep, message_key};

use super::{Input, Quote, Turn};
use crate::explanation::differences::changes;
use crate::explanation::index::Index;
use crate::explanation::index::content::{content, data};
use crate::explanation::index::journal_body::JournalBody;
use crate::explanation::index::topics::Relevance;
use crate::explanation::index::traffic::{Message, Traffic};

/// Maximum number of changes of a turn, and of the characters of a path or a value.
const MAX_CHANGES: usize = 4;
const MAX_VALUE: usize = 50;
/// Maximum number of characters of a message, and of an error.
const MAX_CONTENT: usize = 70;
const MAX_ERROR: usize = 200;

/// Returns all turns, oldest first.
pub(crate) fn turns(sightings: &[Sighting], index: &Index<'_>) -> Vec<Turn> {
    let nodes = &index.run.schedule.nodes;
    let restarts = sightings
        .iter()
        .filter(|sighting| matches!(sighting.seen, Seen::Restart));
    let restarts = restarts.map(|restart| (&*nodes[restart.node], restart.time));
    let mut reader = Reader::new(index, restarts.collect());
    let mut turns: Vec<Turn> = Vec::new();
    for Sighting { time, node, seen } in sightings {
        let node = nodes[*node].as_str();
        match seen {
            Seen::Restart if *time >= 0 => reader.restarting.extend([node]),
            Seen::Step(step) => {
                let turn = reader.turn(*time, node, step);
                // The call of an async handler does nothing, and its first poll follows at once.
                turns.pop_if(|last| {
                    !last.has_effect()
                        && (last.time, &last.node, &last.function)
                            == (turn.time, &turn.node, &turn.function)
                        && (&last.input, &last.timer) == (&turn.input, &turn.timer)
                });
                turns.push(turn);
            }
            _ => {}
        }
    }
    turns
}

struct Reader<'a> {
    traffic: &'a Traffic<'a>,
    topics: &'a [Topic],
    /// The messages that no step has claimed yet, by their sender and their key, oldest first.
    unclaimed: HashMap<(&'a str, String), VecDeque<&'a Message<'a>>>,
    /// The claimed requests, by their sender and their `msg_id`.
    requests: HashMap<(&'a str, i64), &'a Message<'a>>,
    deliveries: HashMap<(&'a str, i64), Vec<&'a Message<'a>>>,
    states: HashMap<&'a str, &'a str>,
    /// The node and the time of each restart.
    restarts: Vec<(&'a str, i64)>,
    /// The nodes that have shown no state since their restart.
    restarting: HashSet<&'a str>,
}

impl<'a> Reader<'a> {
    fn new(index: &'a Index<'_>, restarts: Vec<(&'a str, i64)>) -> Reader<'a> {
        let traffic = index.traffic();
        let mut unclaimed: HashMap<_, VecDeque<_>> = HashMap::new();
        let mut deliveries: HashMap<_, Vec<_>> = HashMap::new();
        for message in &traffic.messages {
            let sent = &*message.sent;
            let key = message_key(&sent.dest, &sent.body);
            unclaimed
                .entry((&*sent.src, key))
                .or_default()
                .push_back(message);
            for time in message.arrivals() {
                deliveries
                    .entry((&*sent.dest, time))
                    .or_default()
                    .push(message);
            }
        }
        Reader {
            traffic,
            topics: index.topics,
            unclaimed,
            requests: HashMap::new(),
            deliveries,
            states: HashMap::new(),
            restarts,
            restarting: HashSet::new(),
        }
    }

    fn turn(&mut self, time: i64, node: &'a str, step: &'a FollowedStep) -> Turn {
        let input = self.input(time, node, step);
        let timer = step.timer.as_deref().map(JournalBody::parse);
        let mut changed = step.state.as_ref().map_or(Vec::new(), |state| {
            changes(self.states.insert(node, state).unwrap_or_default(), state)
        });
        changed.sort_by_cached_key(|(path, _)| !is_entry_of(path, self.topics));
        let short = |text: &String| shortened(text, MAX_VALUE);
        let first_changes = changed.iter().take(MAX_CHANGES);

        let mut sent = Vec::new();
        for key in &step.sent {
            let Some(message) = self.claim(time, node, key) else {
                continue;
            };
            if let Some(msg_id) = message.body.field("msg_id").and_then(Edn::as_int) {
                self.requests.insert((node, msg_id), message);
            }
            if !message.sets_up() {
                sent.push(quote(message, &message.sent.dest));
            }
        }
        let mut turn = Turn {
            time,
            node: node.to_owned(),
            function: step.function.clone(),
            input,
            timer: timer
                .as_ref()
                .map(|body| shortened(&(body.kind.clone() + &data(body)), MAX_CONTENT)),
            is_on_topic: false,
            changes: first_changes
                .map(|(path, values)| (short(path), values.each_ref().map(short)))
                .collect(),
            more_changes: changed.len().saturating_sub(MAX_CHANGES),
            sent,
        };
        let message = |quote: &Quote| Some(&self.traffic.messages[self.traffic.index(quote.id)?]);
        let of_messages = turn
            .messages()
            .filter_map(message)
            .map(|message| message.relevance);
        let of_timer = timer.map(|timer| Relevance::new(&timer, self.topics));
        turn.is_on_topic = of_messages.chain(of_timer).max() == Some(Relevance::OnTopic)
            || changed
                .iter()
                .any(|(path, _)| is_entry_of(path, self.topics));
        turn
    }

    /// Returns the message that a step sent, unless a crash kept it from leaving. It may have waited for the disk.
    fn claim(&mut self, time: i64, node: &'a str, key: &str) -> Option<&'a Message<'a>> {
        let waiting = self.unclaimed.get_mut(&(node, key.to_owned()))?;
        let delay = time + 1..=waiting.front()?.sent.time;
        let mut restarts = self.restarts.iter();
        if restarts.any(|(restarted, time)| *restarted == node && delay.contains(time)) {
            return None;
        }
        waiting.pop_front()
    }

    fn input(&mut self, time: i64, node: &'a str, step: &FollowedStep) -> Input {
        if step.state.is_some() && self.restarting.remove(node) {
            return Input::Restart;
        }
        let message = match (
            step.message,
            self.deliveries.get(&(node, time)).map(Vec::as_slice),
        ) {
            (Some(id), _) => self
                .traffic
                .index(id)
                .map(|index| &self.traffic.messages[index]),
            // A program that names no function was handling the only message of its turn.
            (None, Some([only])) if step.function.is_none() => Some(*only),
            (None, _) => None,
        };
        let timed_out = step
            .timeout
            .and_then(|msg_id| self.requests.get(&(node, msg_id.cast_signed())));
        match (message, timed_out) {
            (Some(message), _) if !message.sets_up() => {
                Input::Message(quote(message, &message.sent.src))
            }
            (None, Some(request)) => Input::Timeout(quote(request, &request.sent.dest)),
            _ => Input::None,
        }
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

fn quote(message: &Message<'_>, peer: &str) -> Quote {
    let max = if message.kind == "error" {
        MAX_ERROR
    } else {
        MAX_CONTENT
    };
    Quote {
        id: message.sent.id,
        kind: shortened(&message.kind, max),
        content: shortened(&content(message), max),
        peer: peer.to_owned(),
        operation: message.operation,
        is_dropped: message.is_dropped(),
    }
}

//! Reads the trail of a write from a replay with markers.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap, HashSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_engine::internal::Follow;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_engine::internal::engine::sightings::{Seen, Sighting};
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::{FollowedStep, Holdings, occurrences};

use super::writes::{CitedWrite, Operation};
use super::{Event, Reply, Row, Sight, Trail, Turn, TurnMessage, summary};
use crate::explanation::index::journal_body::JournalBody;
use crate::explanation::index::traffic::{Traffic, kind_of};

/// Maximum number of messages that a trail lists for the page.
const MAX_MESSAGES: usize = 1_000;

/// Returns the trails of the writes that a replay followed, in the order of its markers.
pub(crate) fn trails(writes: &[CitedWrite<'_>], follow: &Follow, replay: &Run) -> Vec<Trail> {
    let trails = writes
        .iter()
        .enumerate()
        .map(|(index, write)| Reader::new(write, follow, index, replay).trail());
    summary::summarize(trails.collect(), &replay.journal)
}

/// A row that lacks the type and the sender of its message.
struct Draft<'a> {
    time: i64,
    /// The number of sightings up to the row, which orders the rows of one moment.
    position: usize,
    node: String,
    step: Option<&'a FollowedStep>,
    message: Option<u64>,
    event: Event,
}

/// What a node held from a sighting on.
struct Period {
    position: usize,
    holdings: Holdings,
}

struct Reader<'a> {
    write: &'a CitedWrite<'a>,
    replay: &'a Run,
    marker: String,
    unmarked: &'a [usize],
    sightings: &'a [Sighting],
    /// For each node that showed a state, its periods in order. A node that is down keeps its last one.
    periods: HashMap<&'a str, Vec<Period>>,
    drafts: Vec<Draft<'a>>,
    sight: Sight,
}

impl<'a> Reader<'a> {
    /// Reads the changes of the marker with this index.
    fn new(write: &'a CitedWrite<'a>, follow: &'a Follow, index: usize, replay: &'a Run) -> Self {
        let mut reader = Reader {
            write,
            replay,
            marker: follow.wanted[index].to_string(),
            unmarked: &follow.unmarked,
            sightings: &replay.journal.sightings.all,
            periods: HashMap::new(),
            drafts: Vec::new(),
            sight: Sight::Messages,
        };
        let mut restarted = BTreeSet::new();
        for (position, Sighting { node, seen, .. }) in (1..).zip(reader.sightings) {
            if let Some(holdings) = seen.holdings().and_then(|all| all.get(index)) {
                let fields = holdings
                    .fields
                    .iter()
                    .map(|(path, count)| (follow.markers.unmark(path), *count));
                let after = Holdings {
                    fields: fields.collect(),
                    ..*holdings
                };
                reader.add_change(position, after, restarted.remove(node));
            } else if matches!(seen, Seen::Restart) {
                restarted.insert(node);
            }
        }
        reader
    }

    fn add_change(&mut self, position: usize, mut after: Holdings, has_restarted: bool) {
        let Sighting { time, node, seen } = &self.sightings[position - 1];
        let periods = self
            .periods
            .entry(&self.replay.schedule.nodes[*node])
            .or_default();
        let before = periods
            .last()
            .map(|period| period.holdings.clone())
            .unwrap_or_default();
        if after.is_truncated {
            // A copy may only have moved into the missing end.
            for (path, count) in &before.fields {
                let seen = after.fields.entry(path.clone()).or_default();
                *seen = *count.max(seen);
            }
        }
        periods.push(Period {
            position,
            holdings: after.clone(),
        });

        if after.is_truncated && *time >= self.write.writer.begun.time {
            self.sight = Sight::Truncated;
        } else if !after.fields.is_empty() && self.sight == Sight::Messages {
            self.sight = Sight::States;
        }
        let event = match seen {
            _ if (&before.fields, before.disk) == (&after.fields, after.disk) => return,
            Seen::Initial(_) => return,
            _ if has_restarted => Event::Restarted { before, after },
            _ => Event::Changed {
                before,
                after,
                is_late: matches!(seen, Seen::Late(_)),
            },
        };
        self.drafts.push(self.draft_at(position, event));
    }

    fn trail(mut self) -> Trail {
        let CitedWrite {
            key,
            value,
            writer,
            witnesses,
            end,
            ..
        } = self.write;
        self.add_messages();
        for operation in [writer].into_iter().chain(witnesses) {
            self.drafts.extend(self.reply(operation));
        }
        self.drafts
            .retain(|draft| (writer.begun.time..=*end).contains(&draft.time));
        self.drafts
            .sort_by_key(|draft| (draft.time, draft.position, draft.event == Event::Missed));

        let until_end = self
            .replay
            .journal
            .all()
            .take_while(|event| event.time <= *end);
        let requests = until_end.filter(|event| {
            event.kind == EventKind::Send && is_client(&event.src) && self.is_in(event)
        });
        Trail {
            operation: writer.begun.index,
            key: (!key.is_nil()).then(|| key.to_string()),
            value: value.to_string(),
            lookalikes: requests.count().saturating_sub(1),
            sight: self.sight,
            has_states: !self.periods.is_empty(),
            left_out: 0,
            messages: self.first_messages(),
            rows: self.into_rows(),
        }
    }

    /// Adds the messages that carried the value to a receiver whose state does not show it: for each life of that
    /// receiver, the first delivery of each type, and the first drop before any delivery.
    ///
    /// Without states, also adds each restart of a node that has had the value, because any of them may have lost it.
    fn add_messages(&mut self) {
        let mut handled: HashMap<u64, Vec<usize>> = HashMap::new();
        let mut restarts: Vec<usize> = Vec::new();
        for (position, sighting) in (1..).zip(self.sightings) {
            match &sighting.seen {
                Seen::Step(FollowedStep {
                    message: Some(id), ..
                }) => handled.entry(*id).or_default().push(position),
                Seen::Restart => restarts.push(position),
                _ => {}
            }
        }

        let mut restarts = restarts.into_iter().peekable();
        let mut received: HashMap<String, HashSet<String>> = HashMap::new();
        let mut missed: HashSet<String> = HashSet::new();
        let mut informed: HashSet<String> = HashSet::new();
        for event in self.events() {
            while let Some(position) =
                restarts.next_if(|position| self.sightings[position - 1].time <= event.time)
            {
                let restart = Event::Restarted {
                    before: Holdings::default(),
                    after: Holdings::default(),
                };
                let draft = self.draft_at(position, restart);
                missed.remove(&draft.node);
                received.remove(&draft.node);
                if informed.contains(&draft.node) && self.sight == Sight::Messages {
                    self.drafts.push(draft);
                }
            }
            if !self.is_in(&event) {
                continue;
            }
            if event.kind == EventKind::Send {
                informed.insert(event.src.to_string());
                continue;
            }
            if is_client(&event.dest) {
                continue;
            }

            // An `async` handler takes several steps for one message, and a copy arrives later.
            let steps = handled
                .get(&event.id)
                .filter(|_| event.kind == EventKind::Recv);
            let step = steps
                .into_iter()
                .flatten()
                .find(|position| self.sightings[**position - 1].time >= event.time);
            let mut draft = self.draft(step.copied(), &event.dest, event.time, Event::Missed);
            draft.message = Some(event.id);
            // The receiver may hold the value before the step, only until its next step, or by the end of the turn.
            let around = [
                draft.position.saturating_sub(1),
                draft.position,
                self.position_at(draft.time),
            ];
            if around
                .iter()
                .filter_map(|position| self.holdings(&draft.node, *position))
                .any(|held| !held.is_empty())
            {
                continue;
            }

            let is_new = if event.kind == EventKind::Recv {
                // A node may only forward the request of a client.
                let is_unkept = self.sight == Sight::States
                    && self.periods.contains_key(&*event.dest)
                    && !is_client(&event.src);
                draft.event = Event::Received { is_unkept };
                informed.insert(draft.node.clone());
                received
                    .entry(draft.node.clone())
                    .or_default()
                    .insert(kind_of(&event))
            } else {
                !received.contains_key(&draft.node) && missed.insert(draft.node.clone())
            };
            if is_new {
                self.drafts.push(draft);
            }
        }
    }

    /// Returns the row for the first reply to an operation, if it got one.
    fn reply(&self, operation: &Operation<'_>) -> Option<Draft<'a>> {
        let index = operation.begun.index;
        let ids = Traffic::numbers_by_operation(self.replay, &[index].into()).remove(&index)?;
        let sent = self.events().find(|event| {
            event.kind == EventKind::Send && is_client(&event.dest) && ids.contains(&event.id)
        })?;

        let step = self.step_of_reply(&sent, operation.begun.time);
        let position = step.unwrap_or(self.position_at(sent.time));

        let CitedWrite {
            key, value, writer, ..
        } = self.write;
        let event = if index == writer.begun.index && writer.has_ended_as(OpType::Ok) {
            Event::Acknowledged {
                in_memory: self.holders(position, |held| !held.fields.is_empty()),
                on_disk: self.holders(position, |held| held.disk > 0),
            }
        } else {
            let code = JournalBody::parse(&sent.body)
                .field("code")
                .and_then(Edn::as_int);
            let reply = match operation.copies_read(key, value) {
                _ if !operation.has_ended_as(OpType::Ok) => code.map_or(Reply::Other, Reply::Error),
                None => Reply::Other,
                Some(0) => Reply::Without,
                Some(_) => Reply::With,
            };
            let holdings = self
                .holdings(&sent.src, position)
                .filter(|_| self.sight == Sight::States);
            Event::Replied {
                operation: index,
                reply,
                holdings: holdings.cloned(),
            }
        };
        Some(self.draft(step, &sent.src, sent.time, event))
    }

    /// Returns the position of the step that sent a reply, which may then have waited for the disk.
    ///
    /// A step names only the client, which may also get the replies to its previous and its next operation in this
    /// time. So count that client's replies backwards, from the last one of the same moment.
    fn step_of_reply(&self, sent: &NetEvent, since: i64) -> Option<usize> {
        let later_replies = self
            .replay
            .journal
            .since(sent.time)
            .take_while(|event| event.time == sent.time)
            .filter(|event| event.kind == EventKind::Send)
            .skip_while(|event| event.id != sent.id)
            .skip(1)
            .filter(|event| event.src == sent.src && event.dest == sent.dest)
            .count();
        let positions = self.position_at(since - 1) + 1..=self.position_at(sent.time);
        let replies = positions.flat_map(|position| {
            let Sighting { node, seen, .. } = &self.sightings[position - 1];
            let clients: &[String] = match seen {
                Seen::Step(step) if self.replay.schedule.nodes[*node] == *sent.src => &step.clients,
                _ => &[],
            };
            let to_client = clients.iter().filter(|client| **client == *sent.dest);
            to_client.map(move |_| position)
        });
        replies.rev().nth(later_replies)
    }

    /// Returns the nodes that held the value in some way, or `None` if no node was ever seen to.
    fn holders(&self, position: usize, holds: impl Fn(&Holdings) -> bool) -> Option<Vec<String>> {
        let is_visible = self.sight != Sight::Truncated
            && self
                .periods
                .values()
                .flatten()
                .any(|period| holds(&period.holdings));
        let nodes = self.replay.schedule.nodes.iter();
        let holders = nodes.filter(|node| self.holdings(node, position).is_some_and(&holds));
        is_visible.then(|| holders.cloned().collect())
    }

    /// Returns the numbers of the messages that carried the value to a node that had not received it yet.
    fn first_messages(&self) -> Vec<u64> {
        let mut informed = HashSet::new();
        let mut ids = Vec::new();
        for event in self.replay.journal.since(self.write.writer.begun.time) {
            let is_news = event.kind != EventKind::Send
                && !informed.contains(&event.dest)
                && self.is_in(&event);
            if is_news
                && (event.kind == EventKind::Recv && informed.insert(event.dest.clone())
                    || ids.len() < MAX_MESSAGES)
            {
                ids.push(event.id);
            }
        }
        ids
    }

    /// Completes the drafts. A program that names no message was handling the only one of its turn.
    fn into_rows(mut self) -> Vec<Row> {
        let ids: HashSet<u64> = self
            .drafts
            .iter()
            .filter_map(|draft| draft.message)
            .collect();
        let times: HashSet<i64> = self.drafts.iter().map(|draft| draft.time).collect();
        let mut messages: HashMap<u64, TurnMessage> = HashMap::new();
        let mut carriers: HashSet<u64> = HashSet::new();
        let mut deliveries: HashMap<(i64, String), Vec<u64>> = HashMap::new();
        for event in self
            .events()
            .filter(|event| ids.contains(&event.id) || times.contains(&event.time))
        {
            let id = event.id;
            carriers.extend(self.is_in(&event).then_some(id));
            messages.insert(
                id,
                TurnMessage {
                    id,
                    kind: kind_of(&event),
                    src: event.src.to_string(),
                },
            );
            if event.kind == EventKind::Recv {
                deliveries
                    .entry((event.time, event.dest.to_string()))
                    .or_default()
                    .push(id);
            }
        }

        let rows = std::mem::take(&mut self.drafts).into_iter().map(
            |Draft {
                 time,
                 node,
                 step,
                 message,
                 event,
                 ..
             }| {
                let function = step.and_then(|step| step.function.clone());
                let id = match (
                    &event,
                    deliveries.get(&(time, node.clone())).map(Vec::as_slice),
                ) {
                    (Event::Restarted { .. } | Event::Changed { is_late: true, .. }, _) => None,
                    (_, Some([only])) if function.is_none() => message.or(Some(*only)),
                    _ => message,
                };
                let message = id.and_then(|id| messages.get(&id)).cloned();
                // A timer may handle a request that the node has queued.
                let lookalike = if id.is_none_or(|id| carriers.contains(&id)) {
                    self.lookalike(id, time, &event)
                } else {
                    None
                };
                Row {
                    lookalike,
                    turn: Turn {
                        time,
                        node,
                        message,
                    },
                    others: Vec::new(),
                    event,
                    function,
                }
            },
        );
        rows.collect()
    }

    /// Returns the other request that a turn may have handled in place of the write: the request itself, or else
    /// the last one that began between the write and this time, or is still open then.
    fn lookalike(&self, message: Option<u64>, time: i64, event: &Event) -> Option<usize> {
        if !event.is_gain() && !matches!(event, Event::Received { .. } | Event::Missed) {
            return None;
        }
        let write = self.write.writer.begun;
        if let Some(index) = message.and_then(|id| self.replay.journal.operation_of(id)) {
            return (index != write.index).then_some(index);
        }
        let last = self.write.lookalikes.iter().rfind(|op| {
            let is_recent = write.time <= op.begun.time || time <= op.end();
            op.begun.time <= time && is_recent && !self.unmarked.contains(&op.begun.index)
        });
        last.map(|op| op.begun.index)
    }

    /// Returns a row at the position of its step, or without one after all sightings of its moment.
    fn draft(&self, step: Option<usize>, node: &str, time: i64, event: Event) -> Draft<'a> {
        match step {
            Some(position) => self.draft_at(position, event),
            None => Draft {
                time,
                position: self.position_at(time),
                node: node.to_owned(),
                step: None,
                message: None,
                event,
            },
        }
    }

    fn draft_at(&self, position: usize, event: Event) -> Draft<'a> {
        let Sighting { time, node, seen } = &self.sightings[position - 1];
        let step = match seen {
            Seen::Step(step) => Some(step),
            _ => None,
        };
        Draft {
            time: *time,
            position,
            node: self.replay.schedule.nodes[*node].clone(),
            step,
            message: step.and_then(|step| step.message),
            event,
        }
    }

    fn position_at(&self, time: i64) -> usize {
        self.sightings
            .partition_point(|sighting| sighting.time <= time)
    }

    fn holdings(&self, node: &str, position: usize) -> Option<&Holdings> {
        let periods = self.periods.get(node)?;
        let count = periods.partition_point(|period| period.position <= position);
        Some(&periods[..count].last()?.holdings)
    }

    /// Returns the network events during the trail.
    fn events(&self) -> impl Iterator<Item = Cow<'a, NetEvent>> + use<'a> {
        let end = self.write.end;
        let later = self.replay.journal.since(self.write.writer.begun.time);
        later.take_while(move |event| event.time <= end)
    }

    fn is_in(&self, event: &NetEvent) -> bool {
        occurrences(&event.body, &self.marker).next().is_some()
    }
}

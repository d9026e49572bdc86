//! Reads the trail of a write from a replay with markers.
//!
//! Rows have three sources: the changes of the [`Holders`], the messages that carried the value, and the replies to the
//! write and to the cited operations. Each source gives [`PendingRow`]s, which are then sorted and get their messages.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_engine::internal::Follow;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_engine::internal::engine::sightings::Seen;
use glomer_runtime::driver::is_client;
use glomer_runtime::internal::{Holdings, SourceFunction, occurrences};

use super::holders::Holders;
use super::timeline::{Position, Sighted, Timeline};
use super::writes::{CitedWrite, Operation};
use super::{Event, Reply, Row, Sight, Trail, Turn, TurnMessage, summary};
use crate::explanation::index::journal_body::JournalBody;
use crate::trace::infer::Inferred;
use crate::trace::{Trace, kind_of};

/// Maximum number of messages that a trail lists for the page.
const MAX_MESSAGES: usize = 1_000;

/// Returns the trails of the writes that a replay followed, in the order of its markers.
pub(crate) fn trails(writes: &[CitedWrite<'_>], follow: &Follow, replay: &Run) -> Vec<Trail> {
    let timeline = Timeline(replay);
    let trails = writes.iter().enumerate().map(|(index, write)| {
        let reader = TrailReader {
            write,
            replay,
            timeline,
            holders: Holders::new(timeline, follow, index, write.writer.begun.time),
            marker: follow.wanted[index].to_string(),
            unmarked: &follow.unmarked,
        };
        reader.trail()
    });
    summary::summarize(trails.collect(), &replay.journal)
}

/// A row that has at most the number of its message.
struct PendingRow {
    time: i64,
    position: Position,
    node: String,
    function: Option<SourceFunction>,
    message: Option<u64>,
    event: Event,
}

impl PendingRow {
    fn new(sighted: Sighted<'_>, event: Event) -> PendingRow {
        PendingRow {
            time: sighted.time,
            position: sighted.position,
            node: sighted.node.to_owned(),
            function: sighted.step.and_then(|step| step.function.clone()),
            message: sighted.step.and_then(|step| step.input.message()),
            event,
        }
    }
}

/// The messages with the value that have a row at one node, since its last restart.
#[derive(Default)]
struct Inbox {
    received_types: HashSet<String>,
    has_missed_one: bool,
}

impl Inbox {
    /// Notes a message. Returns whether it is the first delivery of its type, or the first drop before any delivery.
    fn add(&mut self, event: &NetEvent) -> bool {
        if event.kind == EventKind::Recv {
            return self.received_types.insert(kind_of(event));
        }
        let is_first = self.received_types.is_empty() && !self.has_missed_one;
        self.has_missed_one = true;
        is_first
    }
}

struct TrailReader<'a> {
    write: &'a CitedWrite<'a>,
    replay: &'a Run,
    timeline: Timeline<'a>,
    holders: Holders<'a>,
    /// The number that stands for the value in the replay.
    marker: String,
    /// The indices of the operations with the same value that the replay did not mark.
    unmarked: &'a [usize],
}

impl<'a> TrailReader<'a> {
    fn trail(&self) -> Trail {
        let write = self.write;
        let changes = self.holders.changes().iter();
        let mut rows: Vec<PendingRow> = changes
            .map(|(sighted, event)| PendingRow::new(*sighted, event.clone()))
            .collect();
        rows.extend(self.message_rows());
        let operations = [&write.writer].into_iter().chain(&write.witnesses);
        rows.extend(operations.filter_map(|operation| self.reply_row(operation)));

        rows.retain(|row| (write.writer.begun.time..=write.end).contains(&row.time));
        rows.sort_by_key(|row| (row.time, row.position, row.event == Event::Missed));

        Trail {
            operation: write.writer.begun.index,
            key: (!write.key.is_nil()).then(|| write.key.to_string()),
            value: write.value.to_string(),
            lookalikes: self.requests_with_value().saturating_sub(1),
            sight: self.holders.sight(),
            has_states: self.holders.has_any_state(),
            left_out: 0,
            messages: self.first_messages(),
            rows: self.complete(rows),
        }
    }

    /// Returns rows for the messages that carried the value to a receiver whose state does not show it.
    ///
    /// Without states, also returns each restart of a node that has had the value, because any of them may have lost it.
    fn message_rows(&self) -> Vec<PendingRow> {
        let steps = self.steps_by_message();
        let restarts = self
            .timeline
            .all()
            .filter(|sighted| matches!(sighted.seen, Seen::Restart));
        let mut restarts = restarts.peekable();
        let mut inboxes: HashMap<String, Inbox> = HashMap::new();
        let mut informed: HashSet<String> = HashSet::new();
        let mut rows = Vec::new();

        for event in self.events() {
            while let Some(restart) = restarts.next_if(|restart| restart.time <= event.time) {
                inboxes.remove(restart.node);
                if informed.contains(restart.node) && self.holders.sight() == Sight::Messages {
                    let event = Event::Restarted {
                        before: Holdings::default(),
                        after: Holdings::default(),
                    };
                    rows.push(PendingRow::new(restart, event));
                }
            }

            if !self.carries_value(&event) {
                continue;
            }
            if event.kind == EventKind::Send {
                informed.insert(event.src.to_string());
                continue;
            }
            let row = self.arrival_row(&event, &steps);
            if is_client(&event.dest) || self.holds_value_around(&row) {
                continue;
            }

            if event.kind == EventKind::Recv {
                informed.insert(row.node.clone());
            }
            let is_news = inboxes.entry(row.node.clone()).or_default().add(&event);
            if is_news {
                rows.push(row);
            }
        }
        rows
    }

    /// Returns the steps that handled each message. An `async` handler takes several, and a copy has its own.
    fn steps_by_message(&self) -> HashMap<u64, Vec<Sighted<'a>>> {
        let mut steps: HashMap<u64, Vec<Sighted<'a>>> = HashMap::new();
        for sighted in self.timeline.all() {
            if let Some(id) = sighted.step.and_then(|step| step.input.message()) {
                steps.entry(id).or_default().push(sighted);
            }
        }
        steps
    }

    /// Returns the row for the delivery or the drop of a message.
    fn arrival_row(&self, end: &NetEvent, steps: &HashMap<u64, Vec<Sighted<'a>>>) -> PendingRow {
        let mut row = if end.kind == EventKind::Recv {
            // A node need not keep the request of a client, since it may only forward it.
            let is_unkept = self.holders.sight() == Sight::States
                && self.holders.has_state_of(&end.dest)
                && !is_client(&end.src);
            let mut handling = steps.get(&end.id).into_iter().flatten();
            let step = handling.find(|step| step.time >= end.time).copied();
            self.row(step, &end.dest, end.time, Event::Received { is_unkept })
        } else {
            self.row(None, &end.dest, end.time, Event::Missed)
        };
        row.message = Some(end.id);
        row
    }

    /// Returns whether the node of a row held the value before its step, right after it, or at the end of its turn.
    fn holds_value_around(&self, row: &PendingRow) -> bool {
        let positions = [
            row.position.previous(),
            row.position,
            self.timeline.end_of(row.time),
        ];
        positions
            .into_iter()
            .filter_map(|position| self.holders.at(&row.node, position))
            .any(|held| !held.is_empty())
    }

    /// Returns the row for the first reply to an operation, if it got one.
    fn reply_row(&self, operation: &Operation<'_>) -> Option<PendingRow> {
        let index = operation.begun.index;
        let ids = Trace::numbers_by_operation(self.replay, &[index].into()).remove(&index)?;
        let sent = self.events().find(|event| {
            event.kind == EventKind::Send && is_client(&event.dest) && ids.contains(&event.id)
        })?;

        let step = self.timeline.sender_of(sent.id);
        let position = step.map_or(self.timeline.end_of(sent.time), |step| step.position);

        let writer = &self.write.writer;
        let event = if index == writer.begun.index && writer.has_ended_as(OpType::Ok) {
            let nodes = &self.replay.schedule.nodes;
            Event::Acknowledged {
                in_memory: self
                    .holders
                    .among(nodes, position, |held| !held.fields.is_empty()),
                on_disk: self.holders.among(nodes, position, |held| held.disk > 0),
            }
        } else {
            let holdings = match self.holders.sight() {
                Sight::States => self.holders.at(&sent.src, position).cloned(),
                Sight::Truncated | Sight::Messages => None,
            };
            Event::Replied {
                operation: index,
                reply: self.classify_reply(operation, &sent),
                holdings,
            }
        };
        Some(self.row(step, &sent.src, sent.time, event))
    }

    fn classify_reply(&self, operation: &Operation<'_>, sent: &NetEvent) -> Reply {
        if !operation.has_ended_as(OpType::Ok) {
            let body = JournalBody::parse(&sent.body);
            return body
                .field("code")
                .and_then(Edn::as_int)
                .map_or(Reply::Other, Reply::Error);
        }
        match operation.copies_read(&self.write.key, &self.write.value) {
            None => Reply::Other,
            Some(0) => Reply::Without,
            Some(_) => Reply::With,
        }
    }

    /// Returns a row at its step. Without one, the row follows all sightings of its instant.
    fn row(&self, step: Option<Sighted<'a>>, node: &str, time: i64, event: Event) -> PendingRow {
        match step {
            Some(step) => PendingRow::new(step, event),
            None => PendingRow {
                time,
                position: self.timeline.end_of(time),
                node: node.to_owned(),
                function: None,
                message: None,
                event,
            },
        }
    }

    /// Gives each row its message, and the other operation that it may be about.
    fn complete(&self, rows: Vec<PendingRow>) -> Vec<Row> {
        let ids: HashSet<u64> = rows.iter().filter_map(|row| row.message).collect();
        let times: HashSet<i64> = rows.iter().map(|row| row.time).collect();
        let mut messages: HashMap<u64, Cow<'_, NetEvent>> = HashMap::new();
        let mut carriers: HashSet<u64> = HashSet::new();
        for event in self.events() {
            if !ids.contains(&event.id) && !times.contains(&event.time) {
                continue;
            }
            if self.carries_value(&event) {
                carriers.insert(event.id);
            }
            messages.insert(event.id, event);
        }

        let at_rows = self.events().filter(|event| times.contains(&event.time));
        let inferred = Inferred::new(&self.replay.journal, at_rows, 0);
        let rows = rows.into_iter().map(|row| {
            let id = handled_message(&row, &inferred);
            let message = id
                .and_then(|id| messages.get(&id))
                .map(|event| TurnMessage {
                    id: event.id,
                    kind: kind_of(event),
                    src: event.src.to_string(),
                });
            // A turn without a message counts, because a timer may handle a request that the node has queued.
            let may_bring_value = id.is_none_or(|id| carriers.contains(&id));
            Row {
                lookalike: if may_bring_value {
                    self.lookalike(id, &row)
                } else {
                    None
                },
                turn: Turn {
                    time: row.time,
                    node: row.node,
                    message,
                },
                others: Vec::new(),
                event: row.event,
                function: row.function,
            }
        });
        rows.collect()
    }

    /// Returns the other request that a turn may have handled in place of the write: the request itself, or else
    /// the last one that began between the write and the turn, or is still open then.
    fn lookalike(&self, message: Option<u64>, row: &PendingRow) -> Option<usize> {
        if !row.event.is_gain() && !matches!(row.event, Event::Received { .. } | Event::Missed) {
            return None;
        }
        let write = self.write.writer.begun;
        if let Some(index) = message.and_then(|id| self.replay.journal.operation_of(id)) {
            return (index != write.index).then_some(index);
        }

        let last = self.write.lookalikes.iter().rfind(|op| {
            let is_recent = write.time <= op.begun.time || row.time <= op.end();
            op.begun.time <= row.time && is_recent && !self.unmarked.contains(&op.begun.index)
        });
        last.map(|op| op.begun.index)
    }

    /// Returns the number of client requests with the value, until the end of the trail.
    fn requests_with_value(&self) -> usize {
        self.replay
            .journal
            .all()
            .take_while(|event| event.time <= self.write.end)
            .filter(|event| event.kind == EventKind::Send && is_client(&event.src))
            .filter(|event| self.carries_value(event))
            .count()
    }

    /// Returns the numbers of the messages that carried the value to a node that had not received it yet.
    fn first_messages(&self) -> Vec<u64> {
        let mut informed = HashSet::new();
        let mut ids = Vec::new();
        for event in self.replay.journal.since(self.write.writer.begun.time) {
            if event.kind == EventKind::Send
                || informed.contains(&event.dest)
                || !self.carries_value(&event)
            {
                continue;
            }
            // A node has only one first delivery, but any number of drops before it.
            if event.kind == EventKind::Recv {
                informed.insert(event.dest.clone());
                ids.push(event.id);
            } else if ids.len() < MAX_MESSAGES {
                ids.push(event.id);
            }
        }
        ids
    }

    /// Returns the network events during the trail.
    fn events(&self) -> impl Iterator<Item = Cow<'a, NetEvent>> + use<'a> {
        let end = self.write.end;
        let later = self.replay.journal.since(self.write.writer.begun.time);
        later.take_while(move |event| event.time <= end)
    }

    fn carries_value(&self, event: &NetEvent) -> bool {
        occurrences(&event.body, &self.marker).next().is_some()
    }
}

/// Returns the number of the message behind a row.
fn handled_message(row: &PendingRow, inferred: &Inferred) -> Option<u64> {
    if matches!(
        row.event,
        Event::Restarted { .. } | Event::Changed { is_late: true, .. }
    ) {
        return None;
    }
    match (row.message, &row.function) {
        (None, None) => inferred.only_step(&row.node, row.time)?.input.message(),
        _ => row.message,
    }
}

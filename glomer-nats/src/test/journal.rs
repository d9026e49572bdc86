//! Merges the journals of all carriers.

use std::collections::HashMap;
use std::sync::Arc;

use glomer_engine::internal::engine::journal::{EventKind, NetEvent, involves_client};
use glomer_runtime::sim::Dropped;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::control::{Drop, Entry, Event};

/// The identity of a message: its sender, and the sender's clock.
type MessageKey = (Arc<str>, u64);

#[derive(Deserialize)]
struct Message<'a> {
    #[serde(borrow)]
    src: std::borrow::Cow<'a, str>,
    #[serde(borrow)]
    dest: std::borrow::Cow<'a, str>,
    #[serde(borrow)]
    body: &'a RawValue,
}

/// Returns the events of the network between nodes and services, in the order of the Lamport
/// clocks. So no message arrives before it was sent. `zero` is the start of the run, in nanoseconds
/// since 1970.
///
/// The clocks of machines differ. [`Exchanges`] estimates the difference from the messages of
/// clients. An event that still seems earlier than its cause gets the time of its cause.
///
/// The result omits the messages of clients, which the engine records itself. Services keep no
/// journal. So a message to a service counts as received at once, and a message from a service
/// counts as sent when it arrived.
pub(super) fn merged(journals: Vec<Vec<Entry>>, zero: i64, exchanges: &Exchanges) -> Vec<NetEvent> {
    let mut entries: Vec<(usize, Entry)> = Vec::new();
    let mut ahead = Vec::new();
    for (node, journal) in journals.into_iter().enumerate() {
        ahead.push(exchanges.ahead(&journal, zero));
        entries.extend(journal.into_iter().map(|entry| (node, entry)));
    }
    // Entries with the same clock do not cause each other. The sort is stable, so each journal
    // keeps its order.
    entries.sort_by_key(|(node, entry)| (entry.clock, *node));
    let mut merging = MergedJournal {
        names: HashMap::new(),
        sent: HashMap::new(),
        latest: HashMap::new(),
        numbers: 0,
        events: Vec::new(),
    };
    for (node, entry) in entries {
        merging.add(node, time(&entry, zero) - ahead[node], &entry);
    }
    merging.events
}

/// Returns the time of an entry by the clock of its carrier.
fn time(entry: &Entry, zero: i64) -> i64 {
    i64::try_from(entry.at).unwrap_or(i64::MAX) - zero
}

/// The times at which clients sent requests and received answers, by the clock of the run.
pub(super) struct Exchanges {
    /// The times by the name of the client and the `msg_id`.
    sent: HashMap<(String, u64), i64>,
    answered: HashMap<(String, u64), i64>,
}

/// The fields of a client's message that identify the request.
#[derive(Deserialize)]
struct Ids {
    msg_id: Option<u64>,
    in_reply_to: Option<u64>,
}

impl Exchanges {
    pub(super) fn from_events(events: &[NetEvent]) -> Exchanges {
        let mut sent = HashMap::new();
        let mut answered = HashMap::new();
        for event in events {
            if !involves_client(&event.src, &event.dest) {
                continue;
            }
            // The engine's journal truncates long message bodies.
            let Ok(ids) = serde_json::from_str::<Ids>(&event.body) else {
                continue;
            };
            if let Some(id) = ids.in_reply_to {
                // The answer had arrived when the engine first recorded it.
                let key = (event.dest.to_string(), id);
                answered.entry(key).or_insert(event.time);
            } else if let Some(id) = ids.msg_id {
                // The request left after the engine last recorded it.
                sent.insert((event.src.to_string(), id), event.time);
            }
        }
        Exchanges { sent, answered }
    }

    /// Returns how far the clock of a carrier is ahead of the clock of the run. Returns 0, unless a
    /// request would arrive before it was sent, or an answer would arrive before the node gave it.
    fn ahead(&self, journal: &[Entry], zero: i64) -> i64 {
        let mut lower = i64::MIN;
        let mut upper = i64::MAX;
        for entry in journal {
            let Ok(message) = serde_json::from_str::<Message<'_>>(entry.message.get()) else {
                continue;
            };
            // The reply subject of a client ends with its name.
            let name = match entry.event {
                Event::Received { .. } => &message.src,
                Event::Sent => &message.dest,
                Event::Dropped { .. } => continue,
            };
            let Some(name) = name
                .strip_prefix("c:")
                .and_then(|name| name.rsplit('.').next())
            else {
                continue;
            };
            let Ok(ids) = serde_json::from_str::<Ids>(message.body.get()) else {
                continue;
            };
            let known = |times: &HashMap<_, i64>, id: Option<u64>| {
                let since = times.get(&(name.to_owned(), id?))?;
                Some(time(entry, zero) - since)
            };
            if entry.event == Event::Sent {
                lower = lower.max(known(&self.answered, ids.in_reply_to).unwrap_or(i64::MIN));
            } else {
                upper = upper.min(known(&self.sent, ids.msg_id).unwrap_or(i64::MAX));
            }
        }
        match (lower, upper) {
            (i64::MIN, upper) => upper.min(0),
            (lower, i64::MAX) => lower.max(0),
            (lower, upper) if lower <= 0 && upper >= 0 => 0,
            (lower, upper) => lower.midpoint(upper),
        }
    }
}

struct MergedJournal {
    names: HashMap<String, Arc<str>>,
    /// The number of each sent message, and its time.
    sent: HashMap<MessageKey, (u64, i64)>,
    /// The time of the last entry of each node.
    latest: HashMap<usize, i64>,
    numbers: u64,
    events: Vec<NetEvent>,
}

impl MergedJournal {
    fn name(&mut self, name: &str) -> Arc<str> {
        let known = self.names.entry(name.to_owned());
        known.or_insert_with(|| name.into()).clone()
    }

    fn add(&mut self, node: usize, time: i64, entry: &Entry) {
        let Ok(message) = serde_json::from_str::<Message<'_>>(entry.message.get()) else {
            return;
        };
        // The names of these clients start like those of the workbench.
        if involves_client(&message.src, &message.dest) {
            return;
        }
        let src = self.name(&message.src);
        let dest = self.name(&message.dest);
        let body: Arc<str> = message.body.get().into();
        let latest = self.latest.get(&node).copied().unwrap_or(i64::MIN);
        let time = time.max(latest);
        let event = |time, kind, id| {
            NetEvent::new(time, kind, id, [src.clone(), dest.clone(), body.clone()])
        };
        let sent = match entry.event {
            Event::Sent => None,
            Event::Received { sent } | Event::Dropped { sent, .. } => sent,
        };
        let sending = sent.and_then(|clock| self.sent.get(&(src.clone(), clock)).copied());
        let (number, sent_at) = sending.unwrap_or_else(|| {
            let number = self.numbers;
            self.numbers += 1;
            self.events.push(event(time, EventKind::Send, number));
            (number, time)
        });
        let time = time.max(sent_at);
        let end = match entry.event {
            Event::Sent => {
                self.sent.insert((src.clone(), entry.clock), (number, time));
                let is_service = crate::subject::SERVICES.contains(&&*dest);
                is_service.then_some(EventKind::Recv)
            }
            Event::Received { .. } => Some(EventKind::Recv),
            Event::Dropped { why, .. } => Some(EventKind::Drop(dropped(why))),
        };
        self.events
            .extend(end.map(|kind| event(time, kind, number)));
        self.latest.insert(node, time);
    }
}

fn dropped(why: Drop) -> Dropped {
    match why {
        Drop::Cut => Dropped::Partition,
        Drop::Down => Dropped::Down,
        Drop::Loss | Drop::Unread | Drop::Disconnected | Drop::TooLong | Drop::Invalid => {
            Dropped::Loss
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(clock: u64, at: u64, event: Event, message: &str) -> Entry {
        Entry {
            clock,
            at,
            event,
            message: RawValue::from_string(message.to_owned()).unwrap(),
        }
    }

    /// Returns the events as `time kind id src dest`.
    fn shown(journals: Vec<Vec<Entry>>) -> Vec<String> {
        let shown = |event: &NetEvent| {
            let NetEvent {
                time,
                kind,
                id,
                src,
                dest,
                ..
            } = event;
            format!("{time} {kind:?} {id} {src} {dest}")
        };
        let clients = [
            client(
                1_000,
                EventKind::Send,
                "c1",
                "n1",
                r#"{"type":"read","msg_id":1}"#,
            ),
            client(
                1_400,
                EventKind::Recv,
                "n1",
                "c1",
                r#"{"type":"read_ok","in_reply_to":1}"#,
            ),
        ];
        let exchanges = Exchanges::from_events(&clients);
        let merged = merged(journals, 1_000, &exchanges);
        merged.iter().map(shown).collect()
    }

    fn client(time: i64, kind: EventKind, src: &str, dest: &str, body: &str) -> NetEvent {
        NetEvent::new(time, kind, 0, [src.into(), dest.into(), body.into()])
    }

    const HELLO: &str = r#"{"src": "n1", "dest": "n2", "body": {"type": "hello"}}"#;

    #[test]
    fn no_message_arrives_before_it_was_sent_even_if_clocks_differ() {
        let received = Event::Received { sent: Some(5) };
        let cut = Event::Dropped {
            sent: Some(6),
            why: Drop::Cut,
        };
        let n1 = vec![
            entry(5, 1_100, Event::Sent, HELLO),
            entry(6, 1_110, Event::Sent, HELLO),
        ];
        // The clock of n2 is 100 ns behind.
        let n2 = vec![
            entry(6, 1_020, received, HELLO),
            entry(7, 1_030, cut, HELLO),
        ];
        assert_eq!(
            shown(vec![n1, n2]),
            [
                "100 Send 0 n1 n2",
                "110 Send 1 n1 n2",
                "100 Recv 0 n1 n2",
                "110 Drop(Partition) 1 n1 n2",
            ]
        );
    }

    #[test]
    fn a_clock_that_differs_from_that_of_the_clients_is_corrected() {
        let ask =
            r#"{"src": "c:_INBOX.7.0.c1", "dest": "n1", "body": {"type": "read", "msg_id": 1}}"#;
        let answer = r#"{"src": "n1", "dest": "c:_INBOX.7.0.c1", "body": {"type": "read_ok", "in_reply_to": 1}}"#;
        let journal = |ahead: u64| {
            vec![
                entry(1, 2_100 + ahead, Event::Received { sent: None }, ask),
                entry(2, 2_200 + ahead, Event::Sent, HELLO),
                entry(3, 2_300 + ahead, Event::Sent, answer),
            ]
        };
        // These clocks are consistent with the exchanges.
        for ahead in [0, 100] {
            let sent = format!("{} Send 0 n1 n2", 1_200 + ahead);
            assert_eq!(shown(vec![journal(ahead)]), [sent]);
        }
        assert_eq!(shown(vec![journal(1_000_000)]), ["1200 Send 0 n1 n2"]);
    }

    #[test]
    fn services_and_clients_without_a_journal_get_events() {
        let ask = r#"{"src": "n1", "dest": "lin-kv", "body": {"type": "read", "key": 1}}"#;
        let answer = r#"{"src": "lin-kv", "dest": "n1", "body": {"type": "read_ok"}}"#;
        let client = r#"{"src": "c:_INBOX.7", "dest": "n1", "body": {"type": "read"}}"#;
        let unsent = Event::Received { sent: None };
        let n1 = vec![
            entry(1, 1_001, unsent, client),
            entry(2, 1_002, Event::Sent, ask),
            entry(3, 1_003, unsent, answer),
        ];
        assert_eq!(
            shown(vec![n1]),
            [
                "2 Send 0 n1 lin-kv",
                "2 Recv 0 n1 lin-kv",
                "3 Send 1 lin-kv n1",
                "3 Recv 1 lin-kv n1",
            ]
        );
    }
}

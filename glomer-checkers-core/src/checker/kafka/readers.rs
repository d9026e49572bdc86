//! Finds acknowledged messages that a node never delivered.
//!
//! Maelstrom compares messages with the polls of all clients together. Here each *reader* counts by
//! itself: a client that polls its keys from known offsets. In runs of the workbench and of Maelstrom,
//! every client ends as one that starts at offset 0. In the workbench, some then start again in the
//! middle.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::checker::grouped::grouped;
use crate::edn::Edn;
use crate::history::OpType;
use crate::words::counted;

use super::facts::{Facts, KeyValue};
use super::transaction::{Event, EventKind, Id, LogFunction, Names};

/// After this number of successive polls without a new message, a reader has all that its node
/// delivers. A node may deliver late, but not later than that.
const POLLS_WITHOUT_NEWS: usize = 3;

/// Returns the node of a process, if known.
pub(super) type NodeOf<'n> = &'n dyn Fn(u64) -> Option<&'n str>;

struct Reader<'n> {
    process: u64,
    node: Option<&'n str>,
    /// The offset of each key at which it began.
    starts: FxHashMap<Id, i64>,
    /// The index in the history at which it began.
    began: usize,
    /// The index of the end of its last poll.
    ended: usize,
    /// The event of its last successful poll.
    last_poll: Option<usize>,
    seen: FxHashSet<KeyValue>,
    /// The greatest polled offset of each key.
    reached: FxHashMap<Id, i64>,
    polls_without_news: usize,
    has_failed_poll: bool,
    /// Whether the history lacks a result, so that the reader may have seen any message.
    lacks_result: bool,
}

impl Reader<'_> {
    fn asked_for(&self, (key, _): KeyValue, offset: Option<i64>, acknowledged: usize) -> bool {
        let is_covered = |start: &i64| *start == 0 || Some(*start) <= offset;
        self.starts.get(&key).is_some_and(is_covered) && acknowledged < self.began
    }

    /// Returns whether the node will not deliver a message that the reader lacks.
    fn is_refused(&self, (key, _): KeyValue, offset: Option<i64>) -> bool {
        let reached = self.reached.get(&key);
        let went_past = offset
            .zip(reached)
            .is_some_and(|(offset, reached)| offset <= *reached);
        went_past || self.polls_without_news >= POLLS_WITHOUT_NEWS
    }
}

/// What readers lack at the end.
#[derive(Default)]
pub(super) struct FinalReads {
    /// The messages that a node never delivered, although other clients polled them.
    pub(super) undelivered: Vec<Edn>,
    /// For each node whose last polls show too little, what its readers lack.
    pub(super) warnings: Vec<String>,
    /// Whether messages may be unseen only because the last polls failed.
    pub(super) unseen_is_open: bool,
    /// The number of acknowledged messages that only polls without a result may have returned.
    pub(super) unconfirmed: usize,
}

impl FinalReads {
    pub(super) fn new(
        events: &[Event<'_>],
        facts: &Facts,
        names: &Names<'_>,
        node: NodeOf<'_>,
    ) -> FinalReads {
        let readers = readers(events, node);
        // When a reader loses its connection, another one of the node may replace it.
        let mut last_began: FxHashMap<(Option<&str>, Id), usize> = FxHashMap::default();
        let mut by_node: Vec<((Option<&str>, u64), &Reader<'_>)> = Vec::new();
        for reader in &readers {
            for (key, _) in reader.starts.iter().filter(|(_, start)| **start == 0) {
                let last = last_began.entry((reader.node, *key)).or_default();
                *last = reader.began.max(*last);
            }
            let process = reader.node.map_or(reader.process, |_| 0);
            by_node.push(((reader.node, process), reader));
        }
        let is_last = |reader: &Reader<'_>, key| {
            let last = last_began.get(&(reader.node, key));
            last.is_none_or(|last| *last <= reader.ended)
        };

        let mut found = FinalReads::default();
        let mut is_unseen = false;
        let mut is_decided = false;
        let acknowledged: Vec<(usize, KeyValue, Option<i64>)> = acknowledged(events).collect();
        for ((node, process), readers) in grouped(by_node) {
            let mut unanswered = 0;
            for (writer, message, offset) in &acknowledged {
                let end = events[*writer].at().index;
                let mut lacking = readers.iter().filter(|reader| {
                    reader.asked_for(*message, *offset, end)
                        && !reader.lacks_result
                        && !reader.seen.contains(message)
                        && is_last(reader, message.0)
                });
                let refused = lacking
                    .clone()
                    .find(|reader| reader.is_refused(*message, *offset));
                match refused {
                    Some(_)
                        if !facts.was_polled(*message)
                            && !facts.may_be_polled(&events[*writer]) =>
                    {
                        is_decided = true
                    }
                    Some(reader) => found.undelivered.push(Edn::map([
                        ("key", names.edn(message.0)),
                        ("value", names.edn(message.1)),
                        ("writer", events[*writer].shown()),
                        ("from", reader.starts[&message.0].into()),
                        (
                            "reader",
                            reader.last_poll.map(|poll| events[poll].shown()).into(),
                        ),
                    ])),
                    None => {
                        let delivered = readers.iter().any(|reader| reader.seen.contains(message));
                        unanswered += usize::from(!delivered && lacking.next().is_some());
                    }
                }
            }
            if unanswered > 0 {
                let who = node.map_or_else(
                    || format!("of process {process}"),
                    |node| format!("at {node}"),
                );
                let ended = if readers.iter().any(|reader| reader.has_failed_poll) {
                    "failed"
                } else {
                    "ended too early"
                };
                found.warnings.push(format!(
                    "the last polls {who} {ended}, so its clients lack {}: nobody knows whether \
                     it would deliver them",
                    counted(unanswered, "acknowledged message")
                ));
            }
        }
        for (writer, message, offset) in &acknowledged {
            if facts.was_polled(*message) {
                continue;
            }
            if facts.may_be_polled(&events[*writer]) {
                found.unconfirmed += 1;
            } else {
                is_unseen = true;
                let end = events[*writer].at().index;
                is_decided |= !readers
                    .iter()
                    .any(|reader| reader.asked_for(*message, *offset, end));
            }
        }
        found.unseen_is_open = is_unseen && !is_decided;
        found
    }
}

/// Returns the acknowledged messages: the event, the message and its offset.
fn acknowledged(events: &[Event<'_>]) -> impl Iterator<Item = (usize, KeyValue, Option<i64>)> {
    let sends = events.iter().enumerate();
    let sends = sends.filter(|(_, event)| event.end == OpType::Ok);
    sends.flat_map(|(index, event)| {
        let sends = event.transaction().into_iter();
        let sends = sends.flat_map(|transaction| &transaction.sends);
        sends.flat_map(move |(key, messages)| {
            let messages = messages.iter();
            messages.map(move |message| (index, (*key, message.value), message.offset))
        })
    })
}

/// Returns the readers, in the order in which they began.
fn readers<'n>(events: &[Event<'_>], node: NodeOf<'n>) -> Vec<Reader<'n>> {
    let mut readers: Vec<Reader<'n>> = Vec::new();
    let mut current: FxHashMap<u64, usize> = FxHashMap::default();
    for (index, event) in events.iter().enumerate() {
        let transaction = match &event.what {
            EventKind::Assign(assigned) => {
                current.remove(&event.process);
                if let (Some(starts), OpType::Ok) = (&assigned.starts, event.end) {
                    current.insert(event.process, readers.len());
                    readers.push(Reader {
                        process: event.process,
                        node: node(event.process),
                        starts: starts.iter().copied().collect(),
                        began: event.invoked.index,
                        ended: event.at().index,
                        last_poll: None,
                        seen: FxHashSet::default(),
                        reached: FxHashMap::default(),
                        polls_without_news: 0,
                        has_failed_poll: false,
                        lacks_result: false,
                    });
                }
                continue;
            }
            EventKind::Transaction(transaction) => transaction,
        };
        let Some(reader) = current.get(&event.process) else {
            continue;
        };
        let reader = &mut readers[*reader];
        if event.f == LogFunction::Send {
            continue;
        }
        reader.ended = event.at().index;
        reader.lacks_result |= event.lacks_result();
        if event.end != OpType::Ok {
            reader.polls_without_news = 0;
            reader.has_failed_poll = true;
            continue;
        }
        reader.last_poll = Some(index);
        reader.polls_without_news += 1;
        for (key, messages) in &transaction.polls {
            for message in messages {
                if reader.seen.insert((*key, message.value)) {
                    reader.polls_without_news = 0;
                }
                if let Some(offset) = message.offset {
                    let reached = reader.reached.entry(*key).or_insert(offset);
                    *reached = offset.max(*reached);
                }
            }
        }
    }
    readers
}

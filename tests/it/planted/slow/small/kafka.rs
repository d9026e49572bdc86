//! Logs: `kafka`.

use std::collections::{BTreeMap, HashMap, HashSet};

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_runtime::{Backoff, prelude::*};
use glomer_test::Test;
use glomer_test::faults::{Loss, Partition, Pause};
use glomer_test::workloads::Kafka;
use serde_json::Value;

use super::support::{At, Mistake, Planted, Shown, assert_correct_passes, assert_found, mistake};

/// The maximum number of messages of a key in the reply to a poll.
const BATCH: usize = 20;

/// A node that appends messages to the logs of the first node, and copies these.
struct Logs {
    mistake: Planted,
    logs: BTreeMap<String, Vec<Value>>,
    /// The offsets of messages, by their ids.
    offsets: HashMap<u64, usize>,
    committed: BTreeMap<String, usize>,
    /// The number of messages from clients.
    sent: usize,
    /// The messages from clients, with their offsets.
    own: HashSet<(String, usize)>,
    /// The replies to clients, by the numbers of their requests.
    replies: HashMap<Option<u64>, usize>,
    polled: HashSet<(String, usize)>,
    /// The lengths of the logs in the middle of the run.
    old_lengths: Option<BTreeMap<String, usize>>,
}

impl Logs {
    fn new(mistake: Planted) -> Logs {
        Logs {
            mistake,
            logs: BTreeMap::new(),
            offsets: HashMap::new(),
            committed: BTreeMap::new(),
            sent: 0,
            own: HashSet::new(),
            replies: HashMap::new(),
            polled: HashSet::new(),
            old_lengths: None,
        }
    }

    fn length(&self, key: &str) -> usize {
        self.logs.get(key).map_or(0, Vec::len)
    }

    /// Returns whether to lose a message from a client.
    fn loses(&self, cx: &Context) -> bool {
        match () {
            () if self.mistake.is("loses every tenth message") => self.sent.is_multiple_of(10),
            () if self.mistake.is("loses the first message") => self.sent == 1,
            () if self.mistake.is("loses late messages") => cx.now() > secs(19),
            () => false,
        }
    }
}

#[handler("send", reply = "offset")]
async fn send(
    logs: &Shared<Logs>,
    cx: &Context,
    mut key: String,
    msg: Value,
) -> Result<usize, Error> {
    let (mistake, length, sent) = logs.with(|logs| {
        logs.sent += 1;
        (logs.mistake, logs.length(&key), logs.sent)
    });
    if logs.with(|logs| logs.loses(cx)) {
        return Ok(length);
    }
    if mistake.is("confuses clients")
        && let Some(offset) = logs.with(|logs| logs.replies.get(&cx.msg_id()).copied())
    {
        return Ok(offset);
    }
    if mistake.is("confuses keys") && sent.is_multiple_of(10) {
        key = logs
            .with(|logs| logs.logs.keys().next().cloned())
            .unwrap_or(key);
    }
    let append = |id| {
        let key = key.clone();
        let msg = msg.clone();
        let first = &cx.node_ids()[0];
        cx.retry(Backoff::default(), move || {
            let key = key.clone();
            let msg = msg.clone();
            cx.rpc(first, Append { key, msg, id }).timeout(secs(3))
        })
    };
    let offset = append(cx.rng().next_u64()).await?;
    if mistake.is("appends every tenth message twice") && sent.is_multiple_of(10) {
        append(cx.rng().next_u64()).await?;
    }
    logs.with(|logs| {
        logs.own.insert((key.clone(), offset));
        logs.replies.insert(cx.msg_id(), offset);
    });
    Ok(match () {
        () if !sent.is_multiple_of(10) => offset,
        () if mistake.is("returns the previous offset") => offset.saturating_sub(1),
        () if mistake.is("returns the next offset") => offset + 1,
        () => offset,
    })
}

/// Appends a message on the first node, unless an earlier request did.
#[handler("append", reply = "offset")]
fn append(logs: &mut Logs, key: String, msg: Value, id: u64) -> usize {
    if let Some(offset) = logs.offsets.get(&id) {
        return *offset;
    }
    let log = logs.logs.entry(key).or_default();
    log.push(msg);
    logs.offsets.insert(id, log.len() - 1);
    log.len() - 1
}

/// Returns the messages from these offsets on, and the logs without an offset.
#[handler("copy", reply = "logs")]
fn copy(logs: &Logs, offsets: BTreeMap<String, usize>) -> BTreeMap<String, (usize, Vec<Value>)> {
    let logs = logs.logs.iter().map(|(key, log)| {
        let from = offsets.get(key).copied().unwrap_or(0).min(log.len());
        (key.clone(), (from, log[from..].to_vec()))
    });
    logs.filter(|(_, (_, messages))| !messages.is_empty())
        .collect()
}

#[every("200ms")]
async fn copy_logs(logs: &Shared<Logs>, cx: &Context) {
    let first = &cx.node_ids()[0];
    let offsets = logs.with(|logs| {
        let lengths = logs.logs.iter().map(|(key, log)| (key.clone(), log.len()));
        let lengths: BTreeMap<String, usize> = lengths.collect();
        if cx.now() > secs(10) {
            logs.old_lengths.get_or_insert_with(|| lengths.clone());
        }
        lengths
    });
    if first == cx.node_id() {
        return;
    }
    if let Ok(copied) = cx.rpc(first, Copy { offsets }).timeout(secs(3)).await {
        logs.with(|logs| {
            for (key, (from, messages)) in copied {
                let log = logs.logs.entry(key).or_default();
                let known = log.len().saturating_sub(from);
                log.extend(messages.into_iter().skip(known));
            }
        });
    }
}

#[handler("poll", reply = "msgs")]
fn poll(
    logs: &mut Logs,
    cx: &Context,
    offsets: BTreeMap<String, usize>,
) -> Result<BTreeMap<String, Vec<(usize, Value)>>, Error> {
    let Logs { mistake, .. } = *logs;
    let is_final = cx.now() > secs(25);
    if mistake.is("cannot poll in the end") && is_final || mistake.is("cannot poll") {
        return Err(Error::temporarily_unavailable("busy"));
    }
    let mut polled = BTreeMap::new();
    for (key, from) in offsets {
        let from = match () {
            () if mistake.is("skips the requested offset") => from + 1,
            () if mistake.is("polls the previous offset again") => from.saturating_sub(1),
            () if mistake.is("polls from the committed offset") => logs
                .committed
                .get(&key)
                .map_or(from, |committed| committed + 1),
            () => from,
        };
        let source = if mistake.is("polls another key") {
            logs.logs.values().next()
        } else {
            logs.logs.get(&key)
        };
        let log = source.map_or(&[][..], Vec::as_slice);
        let old_length = logs.old_lengths.as_ref();
        let old_length = old_length.map_or(log.len(), |old| old.get(&key).copied().unwrap_or(0));
        let is_delivered = |offset: usize| match () {
            () if mistake.is("delivers nothing") => false,
            () if mistake.is("never delivers the first message") => offset > 0,
            () if mistake.is("never delivers the last message") => offset + 1 < log.len(),
            () if mistake.is("delivers an old copy") => offset < old_length,
            () if mistake.is("delivers only messages of its own clients") => {
                logs.own.contains(&(key.clone(), offset))
            }
            () if mistake.is("delivers each message to one client") => {
                !logs.polled.contains(&(key.clone(), offset))
            }
            () => true,
        };
        let messages = log.iter().cloned().enumerate().skip(from);
        let messages = messages.filter(|(offset, _)| is_delivered(*offset));
        let mut messages: Vec<(usize, Value)> = messages.take(BATCH).collect();
        if mistake.is("swaps two messages")
            && let [(_, first), (_, second), ..] = messages.as_mut_slice()
        {
            std::mem::swap(first, second);
        }
        let offsets = messages.iter().map(|(offset, _)| (key.clone(), *offset));
        logs.polled.extend(offsets);
        polled.insert(key, messages);
    }
    Ok(polled)
}

#[handler("commit_offsets")]
fn commit_offsets(logs: &mut Logs, offsets: BTreeMap<String, usize>) {
    for (key, offset) in offsets {
        let committed = logs.committed.entry(key).or_default();
        *committed = offset.max(*committed);
    }
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(logs: &Logs, keys: Vec<String>) -> BTreeMap<String, usize> {
    let Logs { mistake, .. } = *logs;
    let offset = |key: &String| match () {
        () if mistake.is("forgets committed offsets") => None,
        () if mistake.is("returns the committed offset of another key") => {
            logs.committed.values().max().copied()
        }
        () if mistake.is("returns the length of the log as committed") => Some(logs.length(key)),
        () if mistake.is("returns a later committed offset") => {
            logs.committed.get(key).map(|offset| offset + 2)
        }
        () => logs.committed.get(key).copied(),
    };
    let offsets = keys.into_iter();
    offsets
        .filter_map(|key| Some((key.clone(), offset(&key)?)))
        .collect()
}

const MISTAKES: &[Mistake] = &[
    mistake(
        "returns the previous offset",
        At::First,
        "inconsistent-offsets",
    ),
    mistake(
        "returns the previous offset",
        At::Last,
        "inconsistent-offsets",
    ),
    mistake("returns the next offset", At::First, "duplicate"),
    mistake("returns the next offset", At::Last, "duplicate"),
    mistake("appends every tenth message twice", At::First, "duplicate"),
    mistake("appends every tenth message twice", At::Last, "duplicate"),
    mistake("loses every tenth message", At::First, "lost-write"),
    mistake("loses every tenth message", At::Last, "lost-write"),
    mistake("loses the first message", At::First, "inconsistent-offsets"),
    mistake("loses the first message", At::Last, "inconsistent-offsets"),
    mistake("loses late messages", At::First, "unseen"),
    mistake("loses late messages", At::Last, "unseen"),
    mistake("confuses clients", At::First, "inconsistent-offsets"),
    mistake("confuses clients", At::Last, "inconsistent-offsets"),
    mistake("confuses keys", At::First, "lost-write"),
    mistake("confuses keys", At::Last, "lost-write"),
    mistake("polls another key", At::First, "unwritten-read"),
    mistake("polls another key", At::Last, "unwritten-read"),
    mistake(
        "skips the requested offset",
        At::First,
        "n0 never delivered",
    ),
    mistake("skips the requested offset", At::Last, "n1 never delivered"),
    mistake(
        "polls the previous offset again",
        At::First,
        "nonmonotonic-poll",
    ),
    mistake(
        "polls the previous offset again",
        At::Last,
        "nonmonotonic-poll",
    ),
    mistake(
        "polls from the committed offset",
        At::First,
        "n0 never delivered",
    ),
    mistake(
        "polls from the committed offset",
        At::Last,
        "n1 never delivered",
    ),
    mistake("swaps two messages", At::First, "inconsistent-offsets"),
    mistake("swaps two messages", At::Last, "inconsistent-offsets"),
    mistake("delivers nothing", At::First, "n0 never delivered"),
    mistake("delivers nothing", At::Last, "n1 never delivered"),
    mistake(
        "never delivers the first message",
        At::First,
        "n0 never delivered",
    ),
    mistake(
        "never delivers the first message",
        At::Last,
        "n1 never delivered",
    ),
    mistake(
        "never delivers the last message",
        At::First,
        "n0 never delivered",
    ),
    mistake(
        "never delivers the last message",
        At::Last,
        "n1 never delivered",
    ),
    mistake("never delivers the last message", At::Every, "unseen"),
    mistake("delivers an old copy", At::First, "n0 never delivered"),
    mistake("delivers an old copy", At::Last, "n1 never delivered"),
    mistake(
        "delivers only messages of its own clients",
        At::First,
        "n0 never delivered",
    ),
    mistake(
        "delivers only messages of its own clients",
        At::Last,
        "n1 never delivered",
    ),
    mistake(
        "delivers each message to one client",
        At::First,
        "n0 never delivered",
    ),
    mistake(
        "delivers each message to one client",
        At::Last,
        "n1 never delivered",
    ),
    mistake(
        "returns the committed offset of another key",
        At::First,
        "n0 returned offset",
    ),
    mistake(
        "returns the committed offset of another key",
        At::Last,
        "n1 returned offset",
    ),
    mistake(
        "returns the length of the log as committed",
        At::First,
        "n0 returned offset",
    ),
    mistake(
        "returns the length of the log as committed",
        At::Last,
        "n1 returned offset",
    ),
    mistake(
        "returns a later committed offset",
        At::First,
        "n0 returned offset",
    ),
    mistake(
        "returns a later committed offset",
        At::Last,
        "n1 returned offset",
    ),
    Mistake {
        name: "forgets committed offsets",
        at: At::First,
        shown: Shown::Warning("n0 acknowledged committed offsets, but never returned one"),
    },
    Mistake {
        name: "forgets committed offsets",
        at: At::Last,
        shown: Shown::Warning("n1 acknowledged committed offsets, but never returned one"),
    },
    Mistake {
        name: "cannot poll in the end",
        at: At::First,
        shown: Shown::Warning("the last polls at n0 failed"),
    },
    Mistake {
        name: "cannot poll in the end",
        at: At::Last,
        shown: Shown::Warning("the last polls at n1 failed"),
    },
    Mistake {
        name: "cannot poll in the end",
        at: At::Every,
        shown: Shown::Invalid("are stuck"),
    },
];

/// Returns a test with the options of challenge 5b, except for its rate of 1,000 operations per
/// second: in a debug build, such runs take too long.
fn challenge() -> Test {
    Test::new(Kafka::default())
        .nodes(2)
        .concurrency(4)
        .rate(50.0)
        .time_limit(secs(20))
}

#[test]
#[ignore = "slow"]
fn failed_last_polls_show_no_loss_after_partitions() {
    let mistake = Mistake {
        name: "cannot poll in the end",
        at: At::Every,
        shown: Shown::Unknown("nobody knows"),
    };
    let test = challenge().rate(20.0).nemesis(Partition).probes(false);
    assert_found(&test.nemesis_interval(secs(3)), Logs::new, &[mistake]);
}

/// 200 runs with other latencies, faults and numbers of nodes.
#[test]
#[ignore = "slow"]
fn correct_logs_are_never_blamed() {
    let slow = |latency| challenge().rate(20.0).latency(latency);
    let faulty = || challenge().rate(20.0).nemesis_interval(secs(3));
    assert_correct_passes(
        [
            challenge().seeds(0..40),
            challenge().nodes(1).concurrency(1).seeds(0..20),
            slow(Latency::constant(ms(500))).seeds(0..20),
            slow(Latency::uniform(ms(250)))
                .nodes(5)
                .concurrency(5)
                .seeds(0..20),
            slow(Latency::exponential(ms(100)))
                .nodes(3)
                .concurrency(9)
                .seeds(0..20),
            faulty()
                .nemesis(Partition)
                .nodes(5)
                .concurrency(10)
                .seeds(0..20),
            faulty().nemesis(Pause).nodes(3).concurrency(6).seeds(0..20),
            faulty()
                .nemesis((Partition, Loss, Pause))
                .nodes(4)
                .concurrency(8)
                .seeds(0..40),
        ],
        Logs::new,
    );
}

#[test]
#[ignore = "slow"]
fn kafka_shows_each_mistake() {
    assert_found(&challenge(), Logs::new, MISTAKES);
}

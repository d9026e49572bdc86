//! Challenge 5c, the Kafka-style log on several nodes with few messages.
//!
//! Run it with `cargo glomer challenge 5c`.
//!
//! Each key has an owner, selected by its hash. Each owner has a journal in lin-kv,
//! `<owner>/<number>`, whose segments never change after they are filled. All messages to the
//! owner's keys go into its journal. A segment contains all messages that arrived during the
//! previous write. Normally only the owner writes to its journal, which avoids conflicts. If a
//! node cannot reach the owner, it writes to the journal itself. That is safe: a segment can be
//! filled only once, and only by a node that has read all earlier ones. So all nodes see the
//! same log. Messages have ids, so repeated attempts do not add a message twice.
//!
//! Nodes answer polls from memory. Ten times per second, an owner sends its new segments to the
//! others. A node that lacks a segment, or hears nothing for a while, reads lin-kv. Committed
//! offsets travel with the messages. They may be too low, so that a consumer reads a message
//! again, but never too high.
//!
//! A node stores the known part of the journals and the committed offsets on its disk. After a
//! restart, it need not read all of lin-kv again, and still has every acknowledged offset.
//!
//! A round trip to lin-kv must take less than the default timeout of 1 s. Otherwise a node retries
//! forever, and its polls stay empty.
//!
//! The number of messages per `send` with n nodes: 2 (n-1)/n to the owner, at most 2 to lin-kv.
//! In addition, each owner sends 10 (n-1) messages per second. A poll needs no message, and a
//! commit needs none if a segment carries it.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::mem;
use std::time::Duration;

use glomer_runtime::{Backoff, prelude::*};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use siphasher::sip::SipHasher13;

/// The maximum number of messages per key in the answer to a poll.
const BATCH: usize = 100;

/// The key of the committed offsets on the disk. The segments are in logs with the names of their
/// owners.
const COMMITTED: &str = "committed";

/// The time without news of a journal after which a node reads lin-kv.
const SILENCE: Duration = Duration::from_millis(500);

#[derive(Default)]
struct State {
    run: u64,
    sent: u64,
    /// The journals by owner.
    journals: BTreeMap<String, Journal>,
    // The content of the journals.
    logs: BTreeMap<String, Vec<Value>>,
    offsets: BTreeMap<Id, usize>,
    committed: BTreeMap<String, u64>,
}

#[derive(Default)]
struct Journal {
    /// The number of segments that this node has read.
    read: usize,
    /// The time of the last news, or of the last read that found no new segment.
    heard: Duration,
    catching_up: bool,
    /// The content of the next segment, and whether a write is in flight.
    next: Segment,
    flushing: bool,
    /// The segments that this node has written, but not yet sent to the others.
    news: BTreeMap<usize, Segment>,
}

#[derive(Clone, Default, Debug, Serialize, Deserialize)]
struct Segment {
    messages: BTreeMap<Id, Entry>,
    committed: BTreeMap<String, u64>,
}

type Id = String;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Entry {
    key: String,
    msg: Value,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) -> Result<(), Error> {
    state.run = cx.rng().next_u64();
    for owner in cx.node_ids() {
        state.journals.insert(owner.clone(), Journal::default());
        for (_, segment) in cx.disk().entries(owner, ..)? {
            state.apply(owner, segment);
        }
    }
    // Some of them may be in no segment yet.
    state.commit(cx, cx.disk().load(COMMITTED)?.unwrap_or_default());
    Ok(())
}

#[handler("send", reply = "offset")]
async fn send(state: &Shared<State>, cx: &Context, key: String, msg: Value) -> usize {
    let owner = owner(cx, &key);
    let id = state.with(|state| {
        state.sent += 1;
        let id = format!("{:x}-{}", state.run, state.sent);
        let messages = &mut state.journal(&owner).next.messages;
        messages.insert(id.clone(), Entry { key, msg });
        id
    });
    flush(state, cx, owner);
    offset_of(state, &id).await
}

/// Adds the content of another node to a journal of this one, and returns the offsets.
#[handler("enter", reply = "offsets")]
async fn enter(state: &Shared<State>, cx: &Context, segment: Segment) -> BTreeMap<Id, usize> {
    let ids: Vec<Id> = segment.messages.keys().cloned().collect();
    let owner = cx.node_id().to_owned();
    state.with(|state| state.journal(&owner).next.add(segment));
    flush(state, cx, owner);
    let mut offsets = BTreeMap::new();
    for id in ids {
        let offset = offset_of(state, &id).await;
        offsets.insert(id, offset);
    }
    offsets
}

/// Handles new segments of a journal, by their numbers.
#[handler("news")]
async fn news(
    state: &Shared<State>,
    cx: &Context,
    owner: String,
    segments: BTreeMap<usize, Segment>,
) {
    let complete = state.with(|state| {
        state.journal(&owner).heard = cx.now();
        let last = segments.keys().next_back().copied();
        for (number, segment) in segments {
            state.take(cx, &owner, number, segment);
        }
        last < Some(state.journal(&owner).read)
    });
    if !complete {
        catch_up(state, cx, owner);
    }
}

#[handler("poll", reply = "msgs")]
async fn poll(
    state: &Shared<State>,
    cx: &Context,
    offsets: BTreeMap<String, usize>,
) -> BTreeMap<String, Vec<(usize, Value)>> {
    let mut msgs = BTreeMap::new();
    for (key, from) in offsets {
        let owner = owner(cx, &key);
        let heard = state.with(|state| {
            if let Some(log) = state.logs.get(&key) {
                let found = log.iter().enumerate().skip(from).take(BATCH);
                msgs.insert(key, found.map(|(at, msg)| (at, msg.clone())).collect());
            }
            state.journal(&owner).heard
        });
        if heard + SILENCE <= cx.now() {
            catch_up(state, cx, owner);
        }
    }
    msgs
}

/// Stores the offsets that consumers have processed.
#[handler("commit_offsets")]
fn commit_offsets(state: &mut State, cx: &Context, offsets: BTreeMap<String, u64>) {
    state.commit(cx, offsets);
    cx.disk().put(COMMITTED, &state.committed);
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(state: &State, keys: Vec<String>) -> BTreeMap<String, u64> {
    let mut offsets = BTreeMap::new();
    for key in keys {
        if let Some(offset) = state.committed.get(&key) {
            offsets.insert(key, *offset);
        }
    }
    offsets
}

/// Sends new segments to the others, and writes commits that no message has carried.
#[every("100ms")]
async fn pass_on(state: &Shared<State>, cx: &Context) {
    for owner in cx.node_ids() {
        let segments = state.with(|state| mem::take(&mut state.journal(owner).news));
        if !segments.is_empty() {
            let owner = owner.clone();
            let news = News { owner, segments };
            for peer in cx.peers() {
                cx.send(peer, &news);
            }
        }
        flush(state, cx, owner.clone());
    }
}

impl State {
    fn journal(&mut self, owner: &str) -> &mut Journal {
        self.journals.entry(owner.to_owned()).or_default()
    }

    /// Adds the next segment of a journal. Ignores any other segment.
    fn take(&mut self, cx: &Context, owner: &str, number: usize, segment: Segment) {
        if self.journal(owner).read == number {
            cx.disk().append(owner, &segment);
            self.apply(owner, segment);
        }
    }

    fn apply(&mut self, owner: &str, segment: Segment) {
        self.journal(owner).read += 1;
        for (id, Entry { key, msg }) in segment.messages {
            let log = self.logs.entry(key).or_default();
            self.offsets.insert(id, log.len());
            log.push(msg);
        }
        for (key, offset) in segment.committed {
            raise(&mut self.committed, &key, offset);
        }
    }

    /// Stores offsets, and adds the new ones to the next segments.
    fn commit(&mut self, cx: &Context, offsets: BTreeMap<String, u64>) {
        for (key, offset) in offsets {
            if raise(&mut self.committed, &key, offset) {
                let owner = owner(cx, &key);
                raise(&mut self.journal(&owner).next.committed, &key, offset);
            }
        }
    }
}

impl Segment {
    fn is_empty(&self) -> bool {
        self.messages.is_empty() && self.committed.is_empty()
    }

    fn add(&mut self, other: Segment) {
        self.messages.extend(other.messages);
        for (key, offset) in other.committed {
            raise(&mut self.committed, &key, offset);
        }
    }
}

/// Raises an offset. Returns whether it was lower before.
fn raise(committed: &mut BTreeMap<String, u64>, key: &str, offset: u64) -> bool {
    let is_new = committed
        .get(key)
        .is_none_or(|committed| *committed < offset);
    if is_new {
        committed.insert(key.to_owned(), offset);
    }
    is_new
}

/// Returns the owner of a key. The stored data depends on it, so the hash must never change. So it
/// does not use the standard library, although the standard hash is the same today.
fn owner(cx: &Context, key: &str) -> String {
    let mut hasher = SipHasher13::new();
    key.hash(&mut hasher);
    let nodes = cx.node_ids();
    nodes[(hasher.finish() % nodes.len() as u64) as usize].clone()
}

async fn offset_of(state: &Shared<State>, id: &str) -> usize {
    state.until(|state| state.offsets.get(id).copied()).await
}

/// Starts to write the waiting content of a journal, unless a write is in flight.
fn flush(state: &Shared<State>, cx: &Context, owner: String) {
    let begin = state.with(|state| {
        let Journal { next, flushing, .. } = state.journal(&owner);
        !next.is_empty() && !mem::replace(flushing, true)
    });
    if !begin {
        return;
    }
    let state = state.clone();
    let cx = cx.clone();
    cx.clone().spawn(async move {
        loop {
            let segment = state.with(|state| mem::take(&mut state.journal(&owner).next));
            if segment.is_empty() {
                return state.with(|state| state.journal(&owner).flushing = false);
            }
            if owner != cx.node_id()
                && let Ok(offsets) = cx
                    .rpc(
                        &owner,
                        Enter {
                            segment: segment.clone(),
                        },
                    )
                    .await
            {
                state.with(|state| state.offsets.extend(offsets));
            } else {
                fill(&state, &cx, &owner, segment).await;
            }
        }
    });
}

/// Appends a segment to a journal.
async fn fill(state: &Shared<State>, cx: &Context, owner: &str, mut segment: Segment) {
    let kv = cx.lin_kv();
    loop {
        let number = state.with(|state| {
            // An earlier attempt may have added some messages.
            segment
                .messages
                .retain(|id, _| !state.offsets.contains_key(id));
            state.journal(owner).read
        });
        if segment.is_empty() {
            return;
        }
        let name = format!("{owner}/{number}");
        // Compare with the segment's own content, so that a second attempt recognizes the first.
        let fill = || kv.cas_or_create(&name, &segment, &segment);
        if cx.retry(Backoff::default(), fill).await.is_ok() {
            return state.with(|state| {
                state.take(cx, owner, number, segment.clone());
                let journal = state.journal(owner);
                journal.heard = cx.now();
                journal.news.insert(number, segment);
            });
        }
        read_segment(state, cx, owner, number).await;
    }
}

/// Reads the segments that other nodes have written.
fn catch_up(state: &Shared<State>, cx: &Context, owner: String) {
    let reading = state.with(|state| mem::replace(&mut state.journal(&owner).catching_up, true));
    if reading {
        return;
    }
    let state = state.clone();
    let cx = cx.clone();
    cx.clone().spawn(async move {
        loop {
            let number = state.with(|state| state.journal(&owner).read);
            if !read_segment(&state, &cx, &owner, number).await {
                return state.with(|state| {
                    let journal = state.journal(&owner);
                    journal.heard = cx.now();
                    journal.catching_up = false;
                });
            }
        }
    });
}

/// Reads one segment. Returns whether it is filled.
async fn read_segment(state: &Shared<State>, cx: &Context, owner: &str, number: usize) -> bool {
    let kv = cx.lin_kv();
    let name = format!("{owner}/{number}");
    let read = || kv.read_or(&name, None);
    // Repeats until it succeeds.
    let segment: Option<Segment> = cx.retry(Backoff::default(), read).await.unwrap_or(None);
    let found = segment.is_some();
    state.with(|state| segment.map(|segment| state.take(cx, owner, number, segment)));
    found
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    glomer_runtime::Stdio::new().disk_or_memory().run::<State>()
}

#[cfg(test)]
mod tests;

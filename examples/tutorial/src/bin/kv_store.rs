//! A key-value store on a Raft log, with one bug. `docs/how-to/find-a-bug.md` finds and fixes it.
//!
//! The store has no disk, and does not recognise repeated requests. So test it only with partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Debug, Default)]
struct Node {
    term: u64,
    voted_for: Option<String>,
    leader: Option<String>,
    role: Role,
    election_at: Duration,
    log: Vec<Entry>,
    /// The length of the log's committed prefix.
    committed: usize,
}

#[derive(Debug, Default)]
enum Role {
    #[default]
    Follower,
    Candidate(BTreeSet<String>),
    Leader(BTreeMap<String, Progress>),
}

/// What a leader knows of a follower's log.
#[derive(Clone, Copy, Debug)]
struct Progress {
    next: usize,
    stored: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Entry {
    term: u64,
    key: u64,
    op: Op,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(u64),
    Cas(u64, u64),
}

impl Node {
    fn see_term(&mut self, term: u64) {
        if term > self.term {
            self.term = term;
            self.voted_for = None;
            self.leader = None;
            self.role = Role::Follower;
        }
    }

    fn postpone_election(&mut self, cx: &Context) {
        self.election_at = cx.now() + Duration::from_millis(cx.rng().range(300..600));
    }

    /// Returns the last term and the length of the log. A greater pair is more up to date.
    fn log_end(&self) -> (u64, usize) {
        (last_term(&self.log), self.log.len())
    }
}

fn last_term(log: &[Entry]) -> u64 {
    log.last().map_or(0, |entry| entry.term)
}

fn value_after(log: &[Entry], key: u64) -> Option<u64> {
    let entries = log.iter().filter(|entry| entry.key == key);
    entries.fold(None, |value, entry| match entry.op {
        Op::Write(new) => Some(new),
        Op::Cas(from, to) if value == Some(from) => Some(to),
        _ => value,
    })
}

#[handler("init")]
fn init(node: &mut Node, cx: &Context) {
    node.postpone_election(cx);
}

#[every("50ms")]
fn tick(node: &mut Node, cx: &Context) {
    if let Role::Leader(followers) = &node.role {
        for (peer, progress) in followers {
            let (before, entries) = node.log.split_at(progress.next);
            let append = Append {
                term: node.term,
                start: before.len(),
                previous_term: last_term(before),
                entries: entries.to_vec(),
            };
            cx.send(peer, append);
        }
    } else if node.election_at <= cx.now() {
        let term = node.term + 1;
        let log_end = node.log_end();
        node.see_term(term);
        node.voted_for = Some(cx.node_id().to_owned());
        node.role = Role::Candidate(BTreeSet::from([cx.node_id().to_owned()]));
        node.postpone_election(cx);
        for peer in cx.peers() {
            cx.send(peer, RequestVote { term, log_end });
        }
    }
}

#[handler("request_vote")]
fn request_vote(node: &mut Node, cx: &Context, term: u64, log_end: (u64, usize)) {
    node.see_term(term);
    if term == node.term
        && log_end >= node.log_end()
        && node.voted_for.get_or_insert(cx.sender().to_owned()) == cx.sender()
    {
        cx.send(cx.sender(), Vote { term });
        node.postpone_election(cx);
    }
}

#[handler("vote")]
fn vote(node: &mut Node, cx: &Context, term: u64) {
    if let Role::Candidate(votes) = &mut node.role
        && term == node.term
    {
        votes.insert(cx.sender().to_owned());
        if votes.len() > cx.node_ids().len() / 2 {
            let next = node.log.len();
            let progress = Progress { next, stored: 0 };
            node.role = Role::Leader(cx.peers().map(|peer| (peer.to_owned(), progress)).collect());
            node.leader = Some(cx.node_id().to_owned());
        }
    }
}

#[handler("append")]
fn append(
    node: &mut Node,
    cx: &Context,
    term: u64,
    start: usize,
    previous_term: u64,
    entries: Vec<Entry>,
) {
    node.see_term(term);
    let mut stored = None;
    if term == node.term {
        node.role = Role::Follower;
        node.leader = Some(cx.sender().to_owned());
        node.postpone_election(cx);
        if node.log.get(..start).map(last_term) == Some(previous_term) {
            stored = Some(start + entries.len());
            node.log.truncate(start);
            node.log.extend(entries);
        }
    }
    let term = node.term;
    cx.send(cx.sender(), Appended { term, stored });
}

/// `stored` is `None` if the follower refused the entries.
#[handler("appended")]
fn appended(node: &mut Node, cx: &Context, term: u64, stored: Option<usize>) {
    node.see_term(term);
    if let Role::Leader(followers) = &mut node.role
        && term == node.term
        && let Some(progress) = followers.get_mut(cx.sender())
    {
        let Some(stored) = stored else {
            progress.next /= 2;
            return;
        };
        progress.stored = progress.stored.max(stored);
        progress.next = progress.stored;

        let holders = followers.values().filter(|peer| peer.stored >= stored);
        if 1 + holders.count() > cx.node_ids().len() / 2 && last_term(&node.log[..stored]) == term {
            node.committed = node.committed.max(stored);
        }
    }
}

/// Commits an operation, and returns the value that its key had before.
#[handler("propose", reply = "before")]
async fn propose(node: &Shared<Node>, key: u64, op: Op) -> Result<Option<u64>, Error> {
    let (term, index) = node.with(|node| {
        let Role::Leader(_) = node.role else {
            return Err(Error::temporarily_unavailable("not the leader"));
        };
        let term = node.term;
        node.log.push(Entry { term, key, op });
        Ok((term, node.log.len() - 1))
    })?;
    node.until(|node| {
        if node.term != term {
            return Some(Err(Error::timeout("the leader was deposed")));
        }
        (node.committed > index).then(|| Ok(value_after(&node.log[..index], key)))
    })
    .await
}

async fn submit(node: &Shared<Node>, cx: &Context, key: u64, op: Op) -> Result<Option<u64>, Error> {
    match node.read(|node| node.leader.clone()) {
        Some(leader) if leader != cx.node_id() => cx.rpc(leader, Propose { key, op }).await,
        _ => propose(node, key, op).await,
    }
}

#[handler("read", reply = "value")]
async fn read(node: &Shared<Node>, cx: &Context, key: u64) -> Result<u64, Error> {
    let value = submit(node, cx, key, Op::Read).await?;
    value.ok_or_else(|| Error::key_does_not_exist("no value"))
}

#[handler("write")]
async fn write(node: &Shared<Node>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    submit(node, cx, key, Op::Write(value)).await.map(drop)
}

#[handler("cas")]
async fn cas(node: &Shared<Node>, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    match submit(node, cx, key, Op::Cas(from, to)).await? {
        Some(value) if value == from => Ok(()),
        Some(_) => Err(Error::precondition_failed("another value")),
        None => Err(Error::key_does_not_exist("no value")),
    }
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<Node>()
}

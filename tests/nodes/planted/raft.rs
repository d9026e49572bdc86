//! A plain Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm") that
//! replicates a set, with term, vote and log on its disk and without snapshots. Reads go through
//! the log, except with [`Mistake::ConfirmsOldRounds`]. Only the leader answers clients, and a request causes no additional messages between
//! nodes: shrinking can remove an operation without changing the rest of the run.

pub mod invariants;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

/// Range of the random part of the election timeout.
const SPREAD: Duration = Duration::from_millis(300);
/// Polling interval and timeout of a request that waits for its entry.
const POLL: Duration = Duration::from_millis(50);
const TIMEOUT: Duration = Duration::from_secs(4);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mistake {
    /// A leader applies an entry, and answers, before a majority has it.
    AcknowledgesEarly,
    /// A node does not store its vote.
    VotesTwice,
    /// A leader also commits entries of older terms once a majority has them (Figure 8 of the
    /// paper).
    CountsOlderTerms,
    /// A follower replaces the rest of its log with the entries of a message, even if the message is
    /// older than some of its entries.
    TruncatesLog,
    /// A candidate counts late votes for it from earlier terms.
    CountsOldVotes,
    /// Half of the nodes are enough to elect a leader.
    ElectsWithHalf,
    /// A read waits for a round of heartbeats instead of an entry. A follower that refuses a message of
    /// an earlier term repeats its round. If the sender leads again, it takes that round for one of its
    /// new term, and answers reads without a majority.
    ConfirmsOldRounds,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Entry {
    term: u64,
    command: Command,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Command {
    /// The first entry of a leader's term.
    Nothing,
    Read,
    Add(u64),
}

#[derive(Default)]
enum Role {
    #[default]
    Follower,
    Candidate(BTreeSet<String>),
    /// For each peer, the index of the next entry to send and of the last entry known to match.
    Leader(BTreeMap<String, (usize, usize)>),
}

pub struct Raft {
    mistake: Option<Mistake>,
    /// Minimum election timeout.
    election: Duration,
    nodes: usize,
    term: u64,
    voted_for: Option<String>,
    /// The index of the first entry is 1.
    log: Vec<Entry>,
    role: Role,
    /// The current election timeout.
    election_timeout: Duration,
    deadline: Duration,
    /// Whether reads wait for rounds, the latest round of this leader, and the one that each peer has
    /// confirmed.
    reads_by_rounds: bool,
    round: u64,
    confirmed: BTreeMap<String, u64>,
    applied: usize,
    set: BTreeSet<u64>,
    /// Results of applied entries until a request takes them, by index: the term of the entry, and
    /// the set if the entry is a read.
    done: BTreeMap<usize, (u64, BTreeSet<u64>)>,
}

impl Raft {
    /// Creates a node with a mistake, or the fixed node with the same election timeout.
    pub fn new(mistake: Mistake, fixed: bool) -> Raft {
        let election = match mistake {
            // Long enough for voters to be killed and to restart during an election.
            Mistake::VotesTwice => Duration::from_secs(2),
            // Short enough for several terms to pass while an entry is in flight.
            _ => Duration::from_millis(300),
        };
        Raft {
            mistake: (!fixed).then_some(mistake),
            election,
            nodes: 0,
            term: 0,
            voted_for: None,
            log: Vec::new(),
            role: Role::default(),
            election_timeout: Duration::ZERO,
            deadline: Duration::ZERO,
            reads_by_rounds: mistake == Mistake::ConfirmsOldRounds,
            round: 0,
            confirmed: BTreeMap::new(),
            applied: 0,
            set: BTreeSet::new(),
            done: BTreeMap::new(),
        }
    }

    fn last(&self) -> (u64, usize) {
        (self.term_of(self.log.len()), self.log.len())
    }

    fn term_of(&self, index: usize) -> u64 {
        let entry = index.checked_sub(1).and_then(|offset| self.log.get(offset));
        entry.map_or(0, |entry| entry.term)
    }

    fn keep_vote(&self, cx: &Context) {
        let vote = match self.mistake {
            Some(Mistake::VotesTwice) => None,
            _ => self.voted_for.clone(),
        };
        cx.disk().put("vote", &(self.term, vote));
    }

    fn follow(&mut self, cx: &Context, term: u64) {
        if term > self.term {
            self.term = term;
            self.voted_for = None;
            self.keep_vote(cx);
        }
        self.role = Role::Follower;
    }

    fn wait_for_leader(&mut self, cx: &Context) {
        self.deadline = cx.now() + self.election_timeout;
    }

    fn draw_election_timeout(&mut self, cx: &Context) {
        self.election_timeout = self.election + SPREAD.mul_f64(cx.rng().unit());
    }

    fn stand(&mut self, cx: &Context) {
        let me = cx.node_id().to_owned();
        self.term += 1;
        self.voted_for = Some(me.clone());
        self.keep_vote(cx);
        self.role = Role::Candidate(BTreeSet::from([me]));
        self.draw_election_timeout(cx);
        self.wait_for_leader(cx);
        self.ask_for_votes(cx);
        self.count_votes(cx);
    }

    /// Requests a vote from each peer that has not voted for this candidate.
    fn ask_for_votes(&self, cx: &Context) {
        let Role::Candidate(votes) = &self.role else {
            return;
        };
        let term = self.term;
        let last = self.last();
        for peer in cx.peers().filter(|peer| !votes.contains(*peer)) {
            cx.send(peer, RequestVote { term, last });
        }
    }

    fn count_votes(&mut self, cx: &Context) {
        let majority = match self.mistake {
            Some(Mistake::ElectsWithHalf) => self.nodes.div_ceil(2),
            _ => self.nodes / 2 + 1,
        };
        if let Role::Candidate(votes) = &self.role
            && votes.len() >= majority
        {
            let next = self.log.len() + 1;
            let followers = cx.peers().map(|peer| (peer.to_owned(), (next, 0)));
            self.role = Role::Leader(followers.collect());
            self.round = 0;
            self.confirmed = BTreeMap::new();
            if self.mistake != Some(Mistake::CountsOlderTerms) {
                self.push(cx, Command::Nothing);
            }
            self.replicate(cx);
        }
    }

    fn push(&mut self, cx: &Context, command: Command) -> usize {
        let term = self.term;
        let entry = Entry { term, command };
        cx.disk().append("log", &entry);
        self.log.push(entry);
        if self.mistake == Some(Mistake::AcknowledgesEarly) {
            self.apply(self.log.len());
        }
        self.log.len()
    }

    fn replicate(&self, cx: &Context) {
        let Role::Leader(followers) = &self.role else {
            return;
        };
        for (peer, (next, _)) in followers {
            cx.send(
                peer,
                Append {
                    term: self.term,
                    previous: (self.term_of(next - 1), next - 1),
                    entries: self.log[next - 1..].to_vec(),
                    commit: self.applied,
                    round: self.round,
                },
            );
        }
    }

    fn commit(&mut self) {
        let Role::Leader(followers) = &self.role else {
            return;
        };
        let matched = followers.values().map(|(_, matched)| *matched);
        let mut matched: Vec<usize> = matched.chain([self.log.len()]).collect();
        matched.sort_unstable_by(|a, b| b.cmp(a));
        let index = matched[self.nodes / 2];
        let counts_older = self.mistake == Some(Mistake::CountsOlderTerms);
        if counts_older || self.term_of(index) == self.term {
            self.apply(index);
        }
    }

    fn apply(&mut self, until: usize) {
        while self.applied < until.min(self.log.len()) {
            let Entry { term, command } = &self.log[self.applied];
            self.applied += 1;
            let mut read = BTreeSet::new();
            match command {
                Command::Nothing => {}
                Command::Read => read.clone_from(&self.set),
                Command::Add(element) => _ = self.set.insert(*element),
            }
            self.done.insert(self.applied, (*term, read));
        }
    }
}

#[handler("init")]
fn init(raft: &mut Raft, cx: &Context) -> Result<(), Error> {
    raft.nodes = cx.node_ids().len();
    (raft.term, raft.voted_for) = cx.disk().load("vote")?.unwrap_or_default();
    let entries = cx.disk().entries("log", ..)?;
    raft.log = entries.into_iter().map(|(_, entry)| entry).collect();
    raft.draw_election_timeout(cx);
    raft.wait_for_leader(cx);
    Ok(())
}

#[every("50ms")]
fn check_election_timeout(raft: &mut Raft, cx: &Context) {
    if raft.deadline <= cx.now() && !matches!(raft.role, Role::Leader(_)) {
        raft.stand(cx);
    }
}

/// Resends lost messages and, from a leader, serves as a heartbeat.
#[every("100ms")]
fn heartbeat(raft: &mut Raft, cx: &Context) {
    raft.ask_for_votes(cx);
    raft.replicate(cx);
    // Shrinking may leave a single node, which gets no reply that would make it commit.
    if raft.nodes == 1 {
        raft.commit();
    }
}

#[handler("request_vote")]
fn request_vote(raft: &mut Raft, cx: &Context, term: u64, last: (u64, usize)) {
    if term > raft.term {
        raft.follow(cx, term);
    }
    let candidate = cx.sender();
    let free = raft
        .voted_for
        .as_deref()
        .is_none_or(|voted| voted == candidate);
    if term == raft.term && free && last >= raft.last() {
        raft.voted_for = Some(candidate.to_owned());
        raft.keep_vote(cx);
        raft.wait_for_leader(cx);
        cx.send(candidate, Vote { term });
    }
}

#[handler("vote")]
fn vote(raft: &mut Raft, cx: &Context, term: u64) {
    let counts = term == raft.term || raft.mistake == Some(Mistake::CountsOldVotes);
    if let Role::Candidate(votes) = &mut raft.role
        && counts
    {
        votes.insert(cx.sender().to_owned());
        raft.count_votes(cx);
    }
}

#[handler("append")]
fn append(
    raft: &mut Raft,
    cx: &Context,
    term: u64,
    previous: (u64, usize),
    entries: Vec<Entry>,
    commit: usize,
    round: u64,
) {
    if term < raft.term {
        let term = raft.term;
        let matched = None;
        let repeats = raft.mistake == Some(Mistake::ConfirmsOldRounds);
        let round = if repeats { round } else { 0 };
        return cx.send(
            cx.sender(),
            Appended {
                term,
                matched,
                round,
            },
        );
    }
    if term == raft.term && matches!(raft.role, Role::Leader(_)) {
        // A term has only one leader.
        return;
    }
    raft.follow(cx, term);
    raft.wait_for_leader(cx);
    let (_, mut index) = previous;
    let matched = if (raft.term_of(index), index) == previous && index <= raft.log.len() {
        for entry in entries {
            index += 1;
            let is_known = raft.term_of(index) == entry.term;
            if is_known && raft.mistake != Some(Mistake::TruncatesLog) {
                continue;
            }
            if raft.log.len() >= index {
                raft.log.truncate(index - 1);
                cx.disk().cut("log", index as u64 - 1..);
            }
            cx.disk().append("log", &entry);
            raft.log.push(entry);
        }
        raft.apply(commit.min(index));
        Some(index)
    } else {
        None
    };
    cx.send(
        cx.sender(),
        Appended {
            term,
            matched,
            round,
        },
    );
}

#[handler("appended")]
fn appended(raft: &mut Raft, cx: &Context, term: u64, matched: Option<usize>, round: u64) {
    if term > raft.term {
        return raft.follow(cx, term);
    }
    let current = term == raft.term;
    if let Role::Leader(followers) = &mut raft.role
        && current
        && let Some((next, known)) = followers.get_mut(cx.sender())
    {
        let confirmed = raft.confirmed.entry(cx.sender().to_owned()).or_default();
        *confirmed = round.max(*confirmed);
        match matched {
            Some(index) => {
                *known = index.max(*known);
                *next = *known + 1;
            }
            None => *next = (*next - 1).max(1),
        }
        raft.commit();
    }
}

/// Appends a command to the log if this node is the leader, and waits until the command is applied.
/// Returns the set if the command is a read.
async fn execute(
    raft: &Shared<Raft>,
    cx: &Context,
    command: Command,
) -> Result<BTreeSet<u64>, Error> {
    let begun = raft.with(|raft| {
        let leads = matches!(raft.role, Role::Leader(_));
        leads.then(|| (raft.push(cx, command), raft.term))
    });
    let Some((index, term)) = begun else {
        return Err(Error::temporarily_unavailable("this is not the leader"));
    };
    let end = cx.now() + TIMEOUT;
    while cx.now() < end {
        if let Some((done, read)) = raft.with(|raft| raft.done.remove(&index)) {
            return if done == term {
                Ok(read)
            } else {
                Err(Error::abort("another leader had something else there"))
            };
        }
        cx.sleep(POLL).await;
    }
    Err(Error::timeout("no majority agreed"))
}

/// Returns the set once a majority has confirmed this leader in a new round.
async fn read_after_round(raft: &Shared<Raft>, cx: &Context) -> Result<BTreeSet<u64>, Error> {
    let (term, round) = raft.with(|raft| {
        raft.round += 1;
        (raft.term, raft.round)
    });
    let outcome = raft.until(|raft| {
        if raft.term != term || !matches!(raft.role, Role::Leader(_)) {
            return Some(Err(Error::temporarily_unavailable(
                "this is not the leader",
            )));
        }
        let peers = raft
            .confirmed
            .values()
            .filter(|confirmed| **confirmed >= round)
            .count();
        let is_current = peers >= raft.nodes / 2 && raft.term_of(raft.applied) == term;
        is_current.then(|| Ok(raft.set.clone()))
    });
    cx.timeout(TIMEOUT, outcome).await?
}

#[handler("read", reply = "value")]
async fn read(raft: &Shared<Raft>, cx: &Context) -> Result<BTreeSet<u64>, Error> {
    if raft.read(|raft| raft.reads_by_rounds) {
        return read_after_round(raft, cx).await;
    }
    execute(raft, cx, Command::Read).await
}

#[handler("add")]
async fn add(raft: &Shared<Raft>, cx: &Context, element: u64) -> Result<(), Error> {
    execute(raft, cx, Command::Add(element)).await.map(|_| ())
}

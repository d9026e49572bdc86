//! Raft: elections, replication, and reads that a majority confirms. See Ongaro and Ousterhout, "In
//! Search of an Understandable Consensus Algorithm", and Ongaro's thesis for pre-votes and reads.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::Duration;
use std::{fmt, mem};

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

use super::census::{Census, Status};
use super::follower::Follower;
use super::founding::Founding;
use super::identity::Identity;
use super::log::{Entry, Log, Position};
use super::replica::{Command, OpenOrders, Order, Replica, StateMachine};
use super::roster::{Formation, Readiness, Roster};
use super::snapshot::{self, Incoming, Piece, Received};
use super::waiters::{Signal, Waiters};

#[cfg(test)]
pub(crate) mod invariants;

/// The interval of the leader's heartbeats, and its timeout for the answer to an append.
const HEARTBEAT: Duration = Duration::from_millis(250);

/// The minimum time without a leader after which a node stands for election. The maximum is twice
/// as long. The random time avoids simultaneous elections.
const ELECTION: Duration = Duration::from_millis(700);

/// The interval at which a node that is not a voting member greets the others.
const GREETING: Duration = Duration::from_millis(100);

/// The time for which a new node with [`Founding::Majority`] waits for all others. A cluster that begins without
/// them needs every member until it has admitted the rest, so a short partition is worth the wait.
const WAIT_FOR_ALL: Duration = Duration::from_secs(5);

/// The time without a leader after which a node explains the cause.
const EXPLAIN_AFTER: Duration = Duration::from_secs(6);

/// The period of `tick`.
const TICK: Duration = Duration::from_millis(20);

/// The keys of this module on the disk. The log and the formation have their own.
const RUN: &str = "run";
const VOTE: &str = "vote";
const MEMBERS: &str = "members";

/// A request from a node to the leader.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Request<Q> {
    Query(Q),
    Order(Order),
}

/// The part of a node that replicates the state machine `M`.
#[derive(Default)]
pub struct Raft<M: StateMachine> {
    me: String,
    nodes: usize,
    /// The random number of the node's disk; see [`roster`](super::roster).
    run: u64,
    founding: Founding,
    formation: Formation,
    /// The last committed roster that this node has applied. It is also on the disk, since the state
    /// machine there is older.
    members: Roster,
    greeted: Option<Duration>,
    /// The time without a leader. It counts ticks, so that a pause or a clock leap is no waiting.
    leaderless: Duration,
    census: Census,
    /// Why there is no leader, if an operator may have to act.
    pub(super) stopped: Option<String>,

    term: u64,
    voted_for: Option<String>,
    role: Role,
    leader: Option<String>,
    /// The time of the last message from a leader.
    heard: Option<Duration>,
    /// The time at which to stand for election.
    deadline: Duration,

    log: Log,
    /// The index up to which the log is committed and applied.
    commit: u64,
    replica: Replica<M>,
    incoming: Incoming,
    incoming_entry: Incoming,

    pub(super) orders: OpenOrders,
}

impl<M: StateMachine> fmt::Debug for Raft<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Raft")
            .field("term", &self.term)
            .field("leader", &self.leader)
            .field("votes", &self.voice().is_some())
            .field("last", &self.log.last())
            .field("commit", &self.commit)
            .field("machine", &self.replica.machine)
            .finish_non_exhaustive()
    }
}

#[derive(Default)]
enum Role {
    #[default]
    Follower,
    /// A candidate first asks whether the others would vote for it (pre-vote). So a node that was
    /// disconnected does not return with a higher term that removes the leader.
    Candidate {
        trial: bool,
        votes: BTreeSet<String>,
    },
    Leader(Leadership),
}

struct Leadership {
    since: Duration,
    /// The index of the first entry of the term.
    first: u64,
    /// The number of the latest read round, which identifies answers.
    round: u64,
    followers: BTreeMap<String, Follower>,
    /// The changes that wait for their entries, and the reads that wait for their rounds.
    changes: Waiters,
    reads: Waiters,
}

/// A read that waits until a majority has confirmed the leader after its start.
#[derive(Clone, Copy)]
struct Ticket {
    term: u64,
    round: u64,
}

impl<M: StateMachine> Raft<M> {
    /// Creates the part. [`Raft::default`] has [`Founding::Allowed`].
    pub fn new(founding: Founding) -> Self {
        Self {
            founding,
            ..Self::default()
        }
    }

    // Functions for the requests of clients.

    /// Returns the current term.
    pub fn term(&self) -> u64 {
        self.term
    }

    /// Returns the leader, as far as this node knows.
    pub fn leader(&self) -> Option<String> {
        self.leader.clone()
    }

    /// Appends a command to the log if this node is the leader. Returns the signal of its entry.
    fn propose(&mut self, cx: &Context, command: Command) -> Option<Signal> {
        let Role::Leader(leadership) = &mut self.role else {
            return None;
        };
        let term = self.term;
        self.log.push(cx, Entry { term, command });
        let signal = leadership.changes.add(self.log.last().index);
        self.advance(cx);
        self.replicate(cx);
        Some(signal)
    }

    /// Returns whether this node has been the leader since the start of this term.
    pub fn leads(&self, term: u64) -> bool {
        self.term == term && matches!(self.role, Role::Leader(_))
    }

    /// Starts a read if this node is the leader.
    fn begin_read(&mut self, cx: &Context) -> Option<(Ticket, Signal)> {
        let Role::Leader(leadership) = &mut self.role else {
            return None;
        };
        leadership.round += 1;
        let term = self.term;
        let round = leadership.round;
        let signal = leadership.reads.add(round);
        self.wake_requests();
        self.replicate(cx);
        Some((Ticket { term, round }, signal))
    }

    /// Returns the last round whose reads can use the state machine, or 0.
    fn confirmed_round(&self) -> u64 {
        match &self.role {
            // A leader does not know which earlier entries are committed before its own first entry is.
            Role::Leader(leadership) if self.commit >= leadership.first => {
                self.majority(leadership.round, |follower| follower.confirmed)
            }
            _ => 0,
        }
    }

    /// Wakes the changes that are applied, and the reads that are confirmed.
    fn wake_requests(&mut self) {
        let round = self.confirmed_round();
        if let Role::Leader(leadership) = &mut self.role {
            leadership.changes.wake(self.commit);
            leadership.reads.wake(round);
        }
    }

    // The cluster.

    pub(super) fn cluster(&self) -> Identity {
        self.formation.cluster
    }

    /// Returns whether this node may follow the sender, or vote for it.
    fn accepts(&mut self, cx: &Context, cluster: Identity) -> bool {
        self.census.report_if_foreign(cx, self.cluster(), cluster);
        self.cluster().accepts(cluster)
    }

    fn status(&self) -> Status {
        let readiness = match self.founding {
            Founding::Forbidden => Readiness::Never,
            Founding::Majority if self.leaderless >= WAIT_FOR_ALL => Readiness::WithMajority,
            Founding::Allowed | Founding::Majority => Readiness::WithAll,
        };
        Status {
            cluster: self.cluster(),
            readiness,
            voice: self.voice(),
            disk_of: self.disk_of(),
            last: self.log.last(),
            roster: self.roster().clone(),
        }
    }

    /// Logs why there is no leader, whenever the cause changes.
    fn explain(&mut self, cx: &Context) {
        self.census.note(cx, cx.node_id(), self.status());
        let cause = if self.formation.is_over {
            self.census.explain_votes(cx)
        } else {
            Some(self.census.explain_formation(cx))
        };
        if cause != self.stopped
            && let Some(cause) = &cause
        {
            cx.log(cause);
        }
        self.stopped = cause;
    }

    fn note_leader(&mut self, cx: &Context, leader: String) {
        if self.stopped.take().is_some() {
            cx.log(format_args!("Raft continues, with the leader {leader}"));
        }
        self.leader = Some(leader);
        self.leaderless = Duration::ZERO;
    }

    // Voting members.

    /// Returns the newest list of members in the log, committed or not.
    fn roster(&self) -> &Roster {
        let newest = self.log.roster_after(self.commit);
        newest.unwrap_or(self.committed_roster())
    }

    fn committed_roster(&self) -> &Roster {
        if self.members.is_empty() {
            &self.formation.roster
        } else {
            &self.members
        }
    }

    /// Returns this run of the node, if it is a voting member.
    fn voice(&self) -> Option<u64> {
        let is_member = self.committed_roster().get(&self.me) == Some(&self.run);
        (self.formation.is_over && is_member).then_some(self.run)
    }

    /// Returns the other member whose disk this node has, if that costs it its vote.
    fn disk_of(&self) -> Option<String> {
        let mut members = self.committed_roster().iter();
        let (owner, _) = members.find(|(node, run)| **run == self.run && **node != self.me)?;
        self.voice().is_none().then(|| owner.clone())
    }

    fn set_members(&mut self, cx: &Context, roster: Roster) {
        cx.disk().put(MEMBERS, &roster);
        self.members = roster;
    }

    /// Returns the greatest value that a majority has reached. `own` is the value of this node.
    fn majority<T: Ord + Default>(&self, own: T, of: impl Fn(&Follower) -> T) -> T {
        let mut values = vec![own];
        if let Role::Leader(leadership) = &self.role {
            let rosters = [self.roster(), self.committed_roster()];
            for (node, follower) in &leadership.followers {
                let run = follower.run.as_ref();
                if run.is_some() && rosters.iter().all(|roster| roster.get(node) == run) {
                    values.push(of(follower));
                }
            }
        }
        values.sort_by(|a, b| b.cmp(a));
        let majority = self.nodes / 2 + 1;
        values.into_iter().nth(majority - 1).unwrap_or_default()
    }

    // Roles.

    fn postpone_election(&mut self, cx: &Context) {
        self.deadline = cx.now() + ELECTION.mul_f64(1.0 + cx.rng().unit());
    }

    /// Votes in a term, or enters it without a vote. Stored on the disk, because a node must not
    /// vote twice.
    fn vote(&mut self, cx: &Context, term: u64, voted_for: Option<&str>) {
        if (self.term, self.voted_for.as_deref()) != (term, voted_for) {
            if term != self.term {
                // Another leader may write the same snapshot differently.
                (self.incoming, self.incoming_entry) = Default::default();
            }
            self.term = term;
            self.voted_for = voted_for.map(str::to_owned);
            cx.disk().put(VOTE, &(self.term, &self.voted_for));
        }
    }

    /// Enters a later term as a follower, without a known leader.
    fn follow(&mut self, cx: &Context, term: u64) {
        if term > self.term {
            self.vote(cx, term, None);
        }
        self.role = Role::Follower;
        self.leader = None;
    }

    fn stand(&mut self, cx: &Context, trial: bool) {
        self.follow(cx, self.term + u64::from(!trial));
        let term = self.term + u64::from(trial);
        if !trial {
            let me = self.me.clone();
            self.vote(cx, term, Some(&me));
        }
        let votes = BTreeSet::from([self.me.clone()]);
        self.role = Role::Candidate { trial, votes };
        self.postpone_election(cx);
        let cluster = self.cluster();
        let last = self.log.last();
        for peer in cx.peers() {
            cx.send(
                peer,
                RequestVote {
                    cluster,
                    term,
                    trial,
                    last,
                },
            );
        }
        self.count_votes(cx);
    }

    fn count_votes(&mut self, cx: &Context) {
        let Role::Candidate { trial, votes } = &self.role else {
            return;
        };
        match (votes.len() > self.nodes / 2, *trial) {
            (false, _) => {}
            (true, true) => self.stand(cx, false),
            (true, false) => self.lead(cx, &votes.clone()),
        }
    }

    fn lead(&mut self, cx: &Context, voters: &BTreeSet<String>) {
        let next = self.log.last().index + 1;
        if next == 1 && self.cluster().is_tentative {
            let cluster = Identity::tentative(cx.rng().next_u64());
            self.formation.identify(cx, cluster);
        }
        if self.nodes == 1 && self.roster().len() > 1 {
            // From here on, this log diverges from those of the other members.
            let cluster = Identity {
                id: cx.rng().next_u64(),
                is_tentative: false,
            };
            self.formation.identify(cx, cluster);
            cx.log(format_args!(
                "Raft runs alone, as the new cluster {cluster}. This disk cannot rejoin its old cluster"
            ));
        }
        let follower = |peer| Follower {
            is_in_cluster: voters.contains(peer),
            next,
            heard: cx.now(),
            sent: cx.now(),
            ..Follower::default()
        };
        let followers = cx.peers().map(|peer| (peer.to_owned(), follower(peer)));
        self.role = Role::Leader(Leadership {
            since: cx.now(),
            first: next,
            round: 0,
            followers: followers.collect(),
            changes: Waiters::default(),
            reads: Waiters::default(),
        });
        self.note_leader(cx, self.me.clone());
        let roster = self.roster().clone();
        self.propose(cx, Command::Roster(roster));
    }

    // The log.

    /// Sends entries and heartbeats that are due.
    fn replicate(&mut self, cx: &Context) {
        let Role::Leader(leadership) = &mut self.role else {
            return;
        };
        let term = self.term;
        let commit = self.commit;
        let round = leadership.round;
        let cluster = self.formation.cluster;
        let last = self.log.last().index;
        for (node, follower) in &mut leadership.followers {
            let news = follower.next <= last || follower.asked < round;
            let due = cx.now() >= follower.sent + HEARTBEAT;
            if !due && (follower.unanswered || !news) {
                continue;
            }
            follower.asked = round;
            follower.sent = cx.now();
            follower.unanswered = true;
            if let Some(piece) = follower.piece(cx, &self.log) {
                cx.send(
                    node,
                    Install {
                        cluster,
                        term,
                        piece,
                        round,
                    },
                );
                continue;
            }
            let piece = follower.entry_piece(cx.now(), &self.log);
            let (previous, entries) = match self.log.position(follower.next - 1) {
                Some(previous) if piece.is_some() || follower.is_silent(cx.now()) => {
                    (previous, Vec::new())
                }
                Some(previous) => (previous, self.log.batch_after(previous.index)),
                None => (self.log.base, Vec::new()),
            };
            cx.send(
                node,
                Append {
                    cluster,
                    term,
                    previous,
                    entries,
                    piece,
                    commit,
                    round,
                },
            );
        }
    }

    /// Commits the entries that a majority has, as the leader.
    fn advance(&mut self, cx: &Context) {
        let own = self.log.last().index;
        let index = self.majority(own, |follower| follower.matched);
        // Entries of earlier terms are committed only together with an entry of this term.
        if self
            .log
            .position(index)
            .is_some_and(|position| position.term == self.term)
        {
            let cluster = Identity {
                is_tentative: false,
                ..self.cluster()
            };
            self.formation.identify(cx, cluster);
            self.commit_to(cx, index);
        }
        self.wake_requests();
    }

    fn commit_to(&mut self, cx: &Context, index: u64) {
        let mut members = None;
        while self.commit < index
            && let Some(entry) = self.log.get(self.commit + 1)
        {
            let apply = AssertUnwindSafe(|| self.replica.apply(&entry.command));
            if let Err(panic) = catch_unwind(apply) {
                // The state machine may be half changed, and other nodes may have applied the entry.
                cx.end_if_step_panics();
                cx.log(entry.explain_panic(self.commit + 1));
                resume_unwind(panic);
            }
            self.commit += 1;
            if let Command::Roster(roster) = &entry.command {
                members = Some(roster.clone());
            }
            self.log.applied_bytes += entry.size();
        }
        if let Some(members) = members {
            self.set_members(cx, members);
        }
        if self.incoming.applied.index <= self.commit {
            self.incoming = Incoming::default();
        }
        let needed = match &self.role {
            Role::Leader(Leadership { followers, .. }) => {
                let needs = followers
                    .values()
                    .filter_map(|follower| follower.needs_after(cx.now()));
                needs.filter(|index| *index >= self.log.base.index).min()
            }
            _ => None,
        };
        let needed = needed.unwrap_or(self.commit);
        self.log.compact(cx, &self.replica, self.commit, needed);
    }

    /// Accepts the sender as the leader of this term. Returns `false` if the term is over, or the sender
    /// leads another cluster.
    fn heed_leader(&mut self, cx: &Context, cluster: Identity, term: u64) -> bool {
        if !self.accepts(cx, cluster) {
            return false;
        }
        if term < self.term {
            // The sender may lead again, in this node's term. Its rounds then restarted, so the round of
            // its old message must not confirm anything.
            self.answer(cx, cluster, 0, None, None);
            return false;
        }
        if !self.formation.is_over {
            self.formation.end(cx, Roster::new());
        }
        if self.cluster().is_tentative {
            if self.cluster().id != cluster.id {
                // The logs differ from their first entries on, and this one has no client data.
                self.log.truncate(cx, 1);
            }
            self.formation.identify(cx, cluster);
        }
        let leader = cx.sender().to_owned();
        if term > self.term || self.leader.as_ref() != Some(&leader) {
            self.follow(cx, term);
        }
        self.vote(cx, term, Some(&leader));
        self.note_leader(cx, leader);
        self.heard = Some(cx.now());
        self.postpone_election(cx);
        true
    }
}

#[handlers(sealed)]
impl<M: StateMachine> Raft<M> {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.me = cx.node_id().to_owned();
        self.nodes = cx.node_ids().len();
        self.orders.session = cx.rng().next_u64();
        let disk = cx.disk();
        self.run = disk.load(RUN)?.unwrap_or_else(|| cx.rng().next_u64());
        disk.put(RUN, &self.run);
        self.formation = Formation::load(cx)?;
        self.formation.meet(cx, cx.node_id(), self.run);
        self.formation.begin(cx, self.status().readiness);
        (self.term, self.voted_for) = disk.load(VOTE)?.unwrap_or_default();
        let applied;
        (self.log, self.replica, applied) = Log::load(cx)?;
        self.commit = applied.index;
        if self.log.last().index == 0 && self.cluster() == Identity::default() {
            self.formation.identify(cx, Identity::tentative(0));
        }
        self.members = disk.load(MEMBERS)?.unwrap_or_default();
        self.postpone_election(cx);
        self.greet_all(cx);
        Ok(())
    }

    fn greet_all(&mut self, cx: &Context) {
        self.greeted = Some(cx.now());
        for peer in cx.peers() {
            cx.send(
                peer,
                Greet {
                    cluster: self.cluster(),
                    run: self.run,
                    replaces: None,
                },
            );
        }
    }

    /// Handles a greeting. The leader admits a new run only if it names the run that it `replaces`.
    #[handler("greet", from = nodes)]
    fn greet(
        &mut self,
        cx: &Context,
        #[serde(default)] cluster: Identity,
        run: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")] replaces: Option<u64>,
    ) {
        let may_join = self.accepts(cx, cluster) || cluster.is_tentative;
        self.formation.meet(cx, cx.sender(), run);
        let formation = self.formation.clone();
        let listed = self.roster().get(cx.sender()).copied();
        let is_applicant = may_join && self.leads(self.term) && listed != Some(run);
        let member = if is_applicant && replaces != listed {
            listed
        } else {
            None
        };
        let status = Some(self.status());
        cx.send(
            cx.sender(),
            Greeted {
                formation,
                greeter: Some(run),
                member,
                status,
            },
        );
        if is_applicant && replaces == listed {
            let mut roster = self.roster().clone();
            roster.insert(cx.sender().to_owned(), run);
            self.propose(cx, Command::Roster(roster));
        }
    }

    /// Handles the answer to a greeting: what the sender knows about the formation. `member` is the run
    /// that the greeting had to name.
    #[handler("greeted", from = nodes)]
    fn greeted(
        &mut self,
        cx: &Context,
        formation: Formation,
        #[serde(default)] greeter: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")] member: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")] status: Option<Status>,
    ) {
        // An answer to a lost disk may be from before the cluster began.
        if greeter.is_some_and(|greeter| greeter != self.run) {
            return;
        }
        let readiness = status
            .as_ref()
            .map(|status| status.readiness)
            .unwrap_or_default();
        if let Some(status) = status {
            self.census.note(cx, cx.sender(), status);
        }
        if !self.accepts(cx, formation.cluster) {
            return;
        }
        if member.is_some_and(|member| member != self.run) {
            let cluster = self.cluster();
            let run = self.run;
            let replaces = member;
            cx.send(
                cx.sender(),
                Greet {
                    cluster,
                    run,
                    replaces,
                },
            );
        }
        if self.voice().is_none() {
            let was_over = self.formation.is_over;
            self.formation.compare(cx, formation, readiness);
            self.formation.begin(cx, self.status().readiness);
            if self.formation.is_over && !was_over {
                self.leaderless = Duration::ZERO;
            }
            // Elect the first leader of a new cluster soon.
            let soon = ELECTION.mul_f64(cx.rng().unit() / 2.0);
            self.deadline = cx.now() + soon;
        }
    }

    #[every("20ms")]
    fn tick(&mut self, cx: &Context) {
        if !self.leads(self.term) {
            self.leaderless += TICK;
        }
        if self.leaderless >= EXPLAIN_AFTER {
            self.explain(cx);
        }
        if self.voice().is_none() {
            if self.leaderless > 2 * ELECTION {
                self.leader = None;
            }
            if self
                .greeted
                .is_none_or(|greeted| greeted + GREETING <= cx.now())
            {
                self.greet_all(cx);
            }
        } else if let Role::Leader(Leadership { since, .. }) = self.role {
            self.replicate(cx);
            // A leader without a majority resigns.
            let heard = self.majority(cx.now(), |follower| follower.heard);
            if heard.max(since) + 2 * ELECTION < cx.now() {
                self.follow(cx, self.term);
                self.postpone_election(cx);
            }
        } else if self.deadline <= cx.now() {
            if self.leaderless > 2 * ELECTION {
                // The answers show which votes are lost.
                self.greet_all(cx);
            }
            self.stand(cx, true);
        }
    }

    #[handler("request_vote", from = nodes)]
    fn request_vote(
        &mut self,
        cx: &Context,
        #[serde(default)] cluster: Identity,
        term: u64,
        trial: bool,
        last: Position,
    ) {
        if !self.accepts(cx, cluster) {
            return;
        }
        let Some(run) = self.voice() else { return };
        let leader_lives = self.heard.is_some_and(|heard| cx.now() < heard + ELECTION);
        if leader_lives || matches!(self.role, Role::Leader(_)) {
            return;
        }
        if !trial && term > self.term {
            self.follow(cx, term);
        }
        let candidate = cx.sender();
        let complete = last >= self.log.last();
        let granted = if trial {
            complete && term > self.term
        } else {
            let free = self
                .voted_for
                .as_ref()
                .is_none_or(|voted_for| voted_for == candidate);
            complete && term == self.term && free
        };
        if granted && !trial {
            self.vote(cx, term, Some(candidate));
            self.postpone_election(cx);
        }
        let term = if granted { term } else { self.term };
        cx.send(
            candidate,
            Vote {
                cluster,
                term,
                trial,
                granted,
                run,
            },
        );
    }

    /// Handles the answer to a `request_vote`, whose `cluster` it repeats.
    #[handler("vote", from = nodes, message = Vote)]
    fn count_vote(
        &mut self,
        cx: &Context,
        #[serde(default)] cluster: Identity,
        term: u64,
        trial: bool,
        granted: bool,
        run: u64,
    ) {
        if cluster.id != self.cluster().id {
            return;
        }
        if !granted && term > self.term {
            return self.follow(cx, term);
        }
        let counts = self.roster().get(cx.sender()) == Some(&run);
        let asked = self.term + u64::from(trial);
        if let Role::Candidate { trial: role, votes } = &mut self.role
            && granted
            && counts
            && (*role, asked) == (trial, term)
        {
            votes.insert(cx.sender().to_owned());
            self.count_votes(cx);
        }
    }

    /// Handles new entries and heartbeats. A long entry comes in pieces instead.
    #[handler("append", from = nodes)]
    fn append(
        &mut self,
        cx: &Context,
        #[serde(default)] cluster: Identity,
        term: u64,
        previous: Position,
        entries: Vec<Entry>,
        #[serde(default, skip_serializing_if = "Option::is_none")] piece: Option<Piece>,
        commit: u64,
        round: u64,
    ) -> Result<(), Error> {
        if !self.heed_leader(cx, cluster, term) {
            return Ok(());
        }
        let mut matched = self.log.extend(cx, previous, entries);
        let mut received = None;
        if let Some(piece) = piece
            && matched.is_some()
        {
            if self.log.contains(piece.applied) {
                matched = Some(piece.applied.index);
            } else if let Some(json) = self.incoming_entry.add(piece)? {
                let entry = serde_json::from_str(json.get()).or_abort()?;
                matched = self.log.extend(cx, previous, vec![entry]);
            } else {
                received = Some(self.incoming_entry.received());
            }
        }
        self.commit_to(cx, matched.unwrap_or(0).min(commit));
        self.answer(cx, cluster, round, matched, received);
        Ok(())
    }

    /// Handles a piece of a snapshot, for a node that needs entries that no longer exist.
    #[handler("install", from = nodes)]
    fn install(
        &mut self,
        cx: &Context,
        #[serde(default)] cluster: Identity,
        term: u64,
        piece: Piece,
        round: u64,
    ) -> Result<(), Error> {
        if !self.heed_leader(cx, cluster, term) {
            return Ok(());
        }
        let applied = piece.applied;
        if self.log.contains(applied) {
            self.commit_to(cx, applied.index);
        } else if let Some(json) = self.incoming.add(piece)? {
            let replica = snapshot::read::<M>(&json)?;
            self.log = Log::install(cx, applied, &json);
            self.set_members(cx, replica.roster.clone());
            self.replica = replica;
            self.commit = applied.index;
        } else {
            self.answer(cx, cluster, round, None, Some(self.incoming.received()));
            return Ok(());
        }
        self.answer(cx, cluster, round, Some(applied.index), None);
        Ok(())
    }

    /// Answers a leader, and repeats the `cluster` of its message.
    fn answer(
        &self,
        cx: &Context,
        cluster: Identity,
        round: u64,
        matched: Option<u64>,
        received: Option<Received>,
    ) {
        let run = self.voice();
        let last = self.log.last().index;
        let term = self.term;
        cx.send(
            cx.sender(),
            Appended {
                cluster,
                term,
                run,
                round,
                matched,
                last,
                received,
            },
        );
    }

    #[handler("appended", from = nodes)]
    fn appended(
        &mut self,
        cx: &Context,
        #[serde(default)] cluster: Identity,
        term: u64,
        run: Option<u64>,
        round: u64,
        matched: Option<u64>,
        last: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")] received: Option<Received>,
    ) {
        if cluster.id != self.cluster().id {
            return;
        }
        if term > self.term {
            return self.follow(cx, term);
        }
        let Role::Leader(leadership) = &mut self.role else {
            return;
        };
        let Some(follower) = leadership.followers.get_mut(cx.sender()) else {
            return;
        };
        if term < self.term {
            return;
        }
        if mem::replace(&mut follower.run, run) != run {
            // A new run of the node has none of the previous entries.
            follower.matched = 0;
            follower.confirmed = 0;
        }
        follower.is_in_cluster = true;
        follower.heard = cx.now();
        follower.confirmed = follower.confirmed.max(round);
        let outgoing = follower.snapshot.as_mut().or(follower.long_entry.as_mut());
        follower.unanswered &= match (received, outgoing) {
            (Some(received), Some(outgoing)) => !outgoing.continue_at(received),
            (None, Some(outgoing)) => matched.is_none_or(|index| index < outgoing.applied.index),
            (_, None) => round < follower.asked,
        };
        match matched {
            None if received.is_some() => {}
            Some(index) => {
                follower.matched = follower.matched.max(index);
                follower.next = follower.next.max(follower.matched + 1);
            }
            None => follower.next = (last + 1).min(follower.next - 1).max(1),
        }
        self.advance(cx);
        self.replicate(cx);
    }

    /// Executes a request as the leader.
    #[handler("execute", reply = "answer", from = nodes)]
    pub(super) async fn execute(
        this: &Shared<Self>,
        cx: &Context,
        #[serde(default)] cluster: Identity,
        request: Request<M::Query>,
    ) -> Result<M::Answer, Error> {
        let no_leader = || Error::temporarily_unavailable("this node does not lead");
        let own = this.read(Self::cluster);
        if own.is_tentative || own.is_foreign(cluster) {
            return Err(no_leader());
        }
        match request {
            Request::Query(query) => {
                let read = this.with(|raft| raft.begin_read(cx));
                let (ticket, signal) = read.ok_or_else(no_leader)?;
                signal.wait().await;
                this.read(|raft| {
                    let is_confirmed =
                        raft.term == ticket.term && raft.confirmed_round() >= ticket.round;
                    is_confirmed
                        .then(|| raft.replica.machine.query(&query))
                        .ok_or_else(no_leader)
                })
            }
            Request::Order(order) => {
                let id = order.id;
                if let Some(answer) = this.read(|raft| raft.replica.answer(id)) {
                    return answer;
                }
                let signal = this.with(|raft| raft.propose(cx, Command::Order(order)));
                signal.ok_or_else(no_leader)?.wait().await;
                let answer = this.read(|raft| raft.replica.answer(id));
                answer.unwrap_or_else(|| Err(no_leader()))
            }
        }
    }
}

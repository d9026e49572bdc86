//! The findings in omnipaxos, without Glomer.

use omnipaxos::messages::Message;
use omnipaxos::messages::sequence_paxos::{PaxosMessage, PaxosMsg};
use omnipaxos::storage::{Entry, Snapshot, Storage};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use serde::{Deserialize, Serialize};

/// An entry, or a snapshot of entries.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Text<const SNAPSHOTS: bool>(String);

impl<const SNAPSHOTS: bool> Entry for Text<SNAPSHOTS> {
    type Snapshot = Self;
}

impl<const SNAPSHOTS: bool> Snapshot<Self> for Text<SNAPSHOTS> {
    fn create(entries: &[Self]) -> Self {
        Text(entries.iter().map(|entry| entry.0.as_str()).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0 += &delta.0;
    }

    fn use_snapshots() -> bool {
        SNAPSHOTS
    }
}

type Node<const SNAPSHOTS: bool> = OmniPaxos<Text<SNAPSHOTS>, MemoryStorage<Text<SNAPSHOTS>>>;

fn start<T: Entry>(pid: u64, storage: MemoryStorage<T>) -> OmniPaxos<T, MemoryStorage<T>> {
    let members = ClusterConfig {
        configuration_id: 1,
        nodes: vec![1, 2, 3],
        flexible_quorum: None,
    };
    let server = ServerConfig {
        pid,
        election_tick_timeout: 5,
        resend_message_tick_timeout: 10,
        ..ServerConfig::default()
    };
    members.build_for_server(server, storage).unwrap()
}

/// The nodes 1, 2 and 3.
struct Cluster<const SNAPSHOTS: bool>([Node<SNAPSHOTS>; 3]);

impl<const SNAPSHOTS: bool> Cluster<SNAPSHOTS> {
    /// Returns a cluster whose leader is node 3.
    fn new() -> Self {
        let mut cluster = Cluster([1, 2, 3].map(|pid| start(pid, MemoryStorage::default())));
        cluster.run(|_| true);
        assert_eq!(cluster.node(1).get_current_leader(), Some((3, true)));
        cluster
    }

    fn node(&mut self, pid: u64) -> &mut Node<SNAPSHOTS> {
        &mut self.0[pid as usize - 1]
    }

    fn append(&mut self, pid: u64, text: &str) {
        self.node(pid).append(Text(text.to_owned())).unwrap();
    }

    /// Delivers in order the messages that pass, until none is left. Returns the others.
    fn deliver(
        &mut self,
        passes: impl Fn(&Message<Text<SNAPSHOTS>>) -> bool,
    ) -> Vec<Message<Text<SNAPSHOTS>>> {
        let mut others = Vec::new();
        loop {
            let mut messages = Vec::new();
            for node in &mut self.0 {
                node.take_outgoing_messages(&mut messages);
            }
            if messages.is_empty() {
                return others;
            }
            for message in messages {
                if passes(&message) {
                    self.node(message.get_receiver()).handle_incoming(message)
                } else {
                    others.push(message)
                }
            }
        }
    }

    /// Lets ten election timeouts pass, and drops the messages that do not pass.
    fn run(&mut self, passes: impl Fn(&Message<Text<SNAPSHOTS>>) -> bool) {
        for _ in 0..50 {
            self.0.iter_mut().for_each(Node::tick);
            self.deliver(&passes);
        }
    }

    /// Returns the decided entries of a node, joined.
    fn decided(&mut self, pid: u64) -> String {
        let entries = self.node(pid).read_decided_suffix(0).unwrap_or_default();
        let texts = entries.into_iter().map(|entry| match entry {
            LogEntry::Decided(text) => text.0,
            LogEntry::Snapshotted(entry) => entry.snapshot.0,
            other => panic!("not decided: {other:?}"),
        });
        texts.collect()
    }
}

fn avoids<T: Entry>(pid: u64, message: &Message<T>) -> bool {
    message.get_sender() != pid && message.get_receiver() != pid
}

fn paxos<T: Entry>(message: &Message<T>) -> Option<&PaxosMsg<T>> {
    match message {
        Message::SequencePaxos(PaxosMessage { msg, .. }) => Some(msg),
        Message::BLE(_) => None,
    }
}

/// Isolates node 1 for one of three entries. Returns the decided entries of the nodes 1 and 3.
fn catch_up<const SNAPSHOTS: bool>() -> [String; 2] {
    let mut cluster = Cluster::<SNAPSHOTS>::new();
    cluster.append(3, "a");
    cluster.deliver(|_| true);
    cluster.append(3, "b");
    cluster.deliver(|message| avoids(1, message));
    cluster.append(3, "c");
    cluster.run(|_| true);
    assert_eq!(cluster.node(1).get_decided_idx(), 3);
    [1, 3].map(|pid| cluster.decided(pid))
}

#[test]
fn lost_entries() {
    assert_eq!(catch_up::<true>(), ["bc", "abc"]);
    assert_eq!(catch_up::<false>(), ["abc", "abc"]);
}

/// Node 1 reconnects to its leader three times. The first `AcceptSync` arrives during the third time, or
/// never. Returns the decided entries of the nodes 1 and 3.
fn reconnect(arrives_late: bool) -> [String; 2] {
    let mut cluster = Cluster::<false>::new();
    let is_sync = |message: &Message<_>| matches!(paxos(message), Some(PaxosMsg::AcceptSync(_)));
    cluster.node(1).reconnected(3);
    let late = cluster.deliver(|message| !is_sync(message)).remove(0);
    cluster.node(1).reconnected(3);
    cluster.deliver(|_| true);

    // Node 3 decides "a" with the vote of node 1, which does not learn of the decision.
    cluster.append(3, "a");
    cluster.deliver(|message| {
        avoids(2, message) && !matches!(paxos(message), Some(PaxosMsg::Decide(_)))
    });

    cluster.node(1).reconnected(3);
    cluster.deliver(|message| !is_sync(message));
    if arrives_late {
        cluster.node(1).handle_incoming(late);
    }

    // Nodes 1 and 2 continue without node 3.
    cluster.run(|message| avoids(3, message));
    cluster.append(1, "b");
    cluster.run(|message| avoids(3, message));
    [1, 3].map(|pid| cluster.decided(pid))
}

#[test]
fn two_values() {
    assert_eq!(reconnect(true), ["b", "a"]);
    assert_eq!(reconnect(false), ["ab", "a"]);
}

/// Node 1 takes over from an unreachable leader, and restarts before its `Prepare` leaves. Then all links work
/// for 1,000 election timeouts. Returns the decided entries of the nodes 1 and 3.
fn restart_after_takeover(campaigns: bool) -> [String; 2] {
    let mut cluster = Cluster::<false>::new();
    let accepted = cluster.node(1).get_promise();
    // Node 2 notices first that the leader is gone.
    for _ in 0..10 {
        cluster.node(2).tick();
        cluster.deliver(|message| avoids(3, message));
    }
    while cluster.node(1).get_promise().pid != 1 {
        cluster.deliver(|message| avoids(3, message));
        cluster.node(1).tick();
    }

    // The log is empty, so the storage has only these two ballots.
    let mut storage = MemoryStorage::default();
    storage.set_accepted_round(accepted).unwrap();
    storage.set_promise(cluster.node(1).get_promise()).unwrap();
    *cluster.node(1) = start(1, storage);
    if campaigns {
        cluster.node(1).try_become_leader();
    }

    cluster.run(|_| true);
    cluster.append(3, "a");
    for _ in 0..100 {
        cluster.run(|_| true);
    }
    [1, 3].map(|pid| cluster.decided(pid))
}

#[test]
fn stuck_node() {
    assert_eq!(restart_after_takeover(false), ["", "a"]);
    assert_eq!(restart_after_takeover(true), ["a", "a"]);
}

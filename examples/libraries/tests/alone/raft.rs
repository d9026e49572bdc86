//! The findings in raft, without Glomer.

use raft::eraftpb::{Message, MessageType};
use raft::storage::MemStorage;
use raft::{Config, RawNode, ReadState, StateRole};

/// The nodes 1, 2 and 3.
struct Cluster {
    nodes: [RawNode<MemStorage>; 3],
    /// The reads that raft has confirmed, on any node.
    reads: Vec<ReadState>,
}

impl Cluster {
    fn new(first_term: u64, config: impl Fn(u64) -> Config) -> Cluster {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let nodes = [1, 2, 3].map(|id| {
            let storage = MemStorage::new_with_conf_state(([1, 2, 3], []));
            storage.wl().mut_hard_state().term = first_term;
            RawNode::new(&config(id), storage, &logger).unwrap()
        });
        let reads = Vec::new();
        Cluster { nodes, reads }
    }

    fn node(&mut self, id: u64) -> &mut RawNode<MemStorage> {
        &mut self.nodes[id as usize - 1]
    }

    /// Delivers in order the messages that pass, until none is left. Returns the others.
    fn deliver(&mut self, passes: impl Fn(&Message) -> bool) -> Vec<Message> {
        let mut others = Vec::new();
        while let Some(node) = self.nodes.iter_mut().find(|node| node.has_ready()) {
            let mut ready = node.ready();
            node.store().wl().append(ready.entries()).unwrap();
            self.reads.append(&mut ready.take_read_states());
            let mut messages = ready.take_messages();
            messages.append(&mut ready.take_persisted_messages());
            messages.append(&mut node.advance(ready).take_messages());
            for message in messages {
                if passes(&message) {
                    self.node(message.to).step(message).unwrap()
                } else {
                    others.push(message)
                }
            }
        }
        others
    }

    fn elect(&mut self, id: u64, passes: impl Fn(&Message) -> bool) {
        self.node(id).campaign().unwrap();
        self.deliver(passes);
    }
}

/// Lets the node with the lowest priority ask for pre-votes first, and then that with the highest.
fn elect_with_priorities(first_term: u64) {
    let mut cluster = Cluster::new(first_term, |id| Config {
        pre_vote: true,
        priority: id as i64,
        ..Config::new(id)
    });
    cluster.elect(1, |_| true);
    cluster.elect(3, |_| true);
    assert_eq!(cluster.node(3).raft.state, StateRole::Leader);
}

#[test]
#[should_panic(expected = "term should be set when sending MsgRequestPreVoteResponse")]
fn pre_vote_panic() {
    elect_with_priorities(0);
}

#[test]
fn no_pre_vote_panic_from_term_1() {
    elect_with_priorities(1);
}

/// A deposed leader gets a new read, and then two old messages: a copy of an earlier read's request, if
/// `is_copied`, and a late response to that read's heartbeat. Returns the index that the leader confirms for
/// the new read, and the index that was committed before that read began.
fn read_at_deposed_leader(is_copied: bool) -> (Option<u64>, u64) {
    let mut cluster = Cluster::new(0, Config::new);
    cluster.elect(1, |_| true);

    cluster.node(2).read_index(b"old".to_vec());
    let request = cluster.deliver(|_| false).remove(0);
    cluster.node(1).step(request.clone()).unwrap();
    let response = cluster.deliver(|message| message.from != 3).remove(0);
    assert_eq!(response.msg_type, MessageType::MsgHeartbeatResponse);

    let avoids_1 = |message: &Message| message.from != 1 && message.to != 1;
    cluster.elect(2, avoids_1);
    cluster.node(2).propose(vec![], b"write".to_vec()).unwrap();
    cluster.deliver(avoids_1);
    let committed = cluster.node(2).raft.raft_log.committed;

    cluster.node(1).read_index(b"new".to_vec());
    if is_copied {
        cluster.node(1).step(request).unwrap();
    }
    cluster.node(1).step(response).unwrap();
    cluster.deliver(avoids_1);
    let read = cluster.reads.iter().find(|read| read.request_ctx == b"new");
    (read.map(|read| read.index), committed)
}

#[test]
fn stale_read() {
    assert_eq!(read_at_deposed_leader(true), (Some(1), 3));
    assert_eq!(read_at_deposed_leader(false), (None, 3));
}

//! noraft 0.7.1: two voters, of which the leader removes itself.

use noraft::{Action, Message, Node, NodeId};

struct Pair {
    nodes: [Node; 2],
}

impl Pair {
    /// Returns two voters, of which node 0 leads.
    fn with_leader() -> Pair {
        let ids = [NodeId::new(0), NodeId::new(1)];
        let mut pair = Pair {
            nodes: ids.map(Node::start),
        };
        pair.nodes[0].create_cluster(&ids);
        pair.exchange_all();
        assert_eq!(pair.leader(), Some(0));
        pair
    }

    fn leader(&self) -> Option<usize> {
        self.nodes.iter().position(|node| node.role().is_leader())
    }

    fn take_messages(&mut self, sender: usize) -> Vec<Message> {
        let actions = self.nodes[sender].actions_mut();
        let messages = actions.filter_map(|action| match action {
            Action::BroadcastMessage(message) | Action::SendMessage(_, message) => Some(message),
            _ => None,
        });
        messages.collect()
    }

    /// Delivers the messages of one node, and returns their number.
    fn deliver(&mut self, sender: usize) -> usize {
        let messages = self.take_messages(sender);
        for message in &messages {
            self.nodes[1 - sender].handle_message(message).unwrap();
        }
        messages.len()
    }

    fn exchange_all(&mut self) {
        while self.deliver(0) + self.deliver(1) > 0 {}
    }
}

/// Returns the leader after node 0 has removed itself, and both nodes had many timeouts.
fn leader_after_removal(loses_final_configuration: bool) -> Option<usize> {
    let mut pair = Pair::with_leader();
    let without_leader = pair.nodes[0]
        .config()
        .to_joint_consensus(&[], &[NodeId::new(0)]);
    pair.nodes[0].propose_config(without_leader);
    pair.deliver(0);
    pair.deliver(1);
    // The joint configuration has committed, so the leader has appended the final one.
    assert!(pair.nodes[1].config().is_joint_consensus());
    assert!(!pair.nodes[0].config().voters.contains(&NodeId::new(0)));
    if loses_final_configuration {
        pair.take_messages(0);
    }
    pair.exchange_all();

    for node in [1, 0].repeat(50) {
        pair.nodes[node].handle_election_timeout();
        pair.exchange_all();
    }
    pair.leader()
}

#[test]
fn no_leader() {
    assert_eq!(leader_after_removal(true), None);
    assert_eq!(leader_after_removal(false), Some(1));
}

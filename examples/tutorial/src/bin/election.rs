//! Chapter 8 of the tutorial: how the nodes of Raft elect a leader.

use std::collections::BTreeSet;
use std::time::Duration;

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct Node {
    term: u64,
    voted_for: Option<String>,
    role: Role,
    /// The time at which to start an election, unless a heartbeat of a leader arrives before.
    deadline: Duration,
}

#[derive(Debug, Default, PartialEq)]
enum Role {
    #[default]
    Follower,
    Candidate(BTreeSet<String>),
    Leader,
}

impl Node {
    /// Enters the term of a message, if it is later.
    fn see_term(&mut self, term: u64) {
        if term > self.term {
            let deadline = self.deadline;
            *self = Node {
                term,
                deadline,
                ..Node::default()
            };
        }
    }

    /// Sets a random deadline, so that two nodes rarely start an election at the same time.
    fn postpone_election(&mut self, cx: &Context) {
        self.deadline = cx.now() + Duration::from_millis(cx.rng().range(300..600));
    }
}

#[handler("init")]
fn init(node: &mut Node, cx: &Context) {
    node.postpone_election(cx);
}

#[every("50ms")]
fn tick(node: &mut Node, cx: &Context) {
    if node.role == Role::Leader {
        for peer in cx.peers() {
            cx.send(peer, Heartbeat { term: node.term });
        }
    } else if node.deadline <= cx.now() {
        node.term += 1;
        node.voted_for = Some(cx.node_id().to_owned());
        node.role = Role::Candidate(BTreeSet::from([cx.node_id().to_owned()]));
        node.postpone_election(cx);
        for peer in cx.peers() {
            cx.send(peer, RequestVote { term: node.term });
        }
    }
}

#[handler("request_vote")]
fn request_vote(node: &mut Node, cx: &Context, term: u64) {
    node.see_term(term);
    if term < node.term {
        return;
    }
    let candidate = node.voted_for.get_or_insert(cx.sender().to_owned());
    if candidate == cx.sender() {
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
            node.role = Role::Leader;
        }
    }
}

#[handler("heartbeat")]
fn heartbeat(node: &mut Node, cx: &Context, term: u64) {
    node.see_term(term);
    if term == node.term {
        node.role = Role::Follower;
        node.postpone_election(cx);
    }
}

/// Returns the term, and whether this node leads it.
#[handler("status", reply = "status")]
fn status(node: &Node) -> (u64, bool) {
    (node.term, node.role == Role::Leader)
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<Node>()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use glomer_runtime::sim::{Cluster, Latency, Turn, check, ms, secs};

    fn one_leader(leaders: &mut BTreeMap<u64, String>, turn: &Turn<'_, Node>) {
        let term = turn.state.term;
        if turn.state.role == Role::Leader {
            let first = leaders.entry(term).or_insert(turn.node.to_owned());
            assert_eq!(first, turn.node, "two leaders in term {term}");
        }
    }

    #[test]
    fn a_request_of_an_old_term_does_not_spend_the_vote() {
        let cx = Context::mock("n0", ["n0", "n1"]).with_sender("n1");
        let mut node = Node::default();
        heartbeat(&mut node, &cx, 2);
        request_vote(&mut node, &cx, 1);
        assert_eq!(node.voted_for, None);
    }

    #[test]
    fn no_term_has_two_leaders() {
        check(0..50, |seed| {
            let mut cluster = Cluster::<Node>::new(5)
                .seed(seed)
                .latency(Latency::exponential(ms(10)))
                .always(one_leader)
                .start();
            let names = ["n0", "n1", "n2", "n3", "n4"];
            cluster.set_loss(0.1);
            for _ in 0..10 {
                cluster.partition(&names[..2], &names[2..]);
                cluster.run_for(ms(700));
                cluster.heal();
                cluster.run_for(ms(300));
            }
            // Without faults, one node leads all.
            cluster.set_loss(0.0);
            cluster.run_for(secs(5));
            let status = names.map(|node| cluster.call(node, Status {}).unwrap());
            assert_eq!(status.iter().filter(|(_, leads)| *leads).count(), 1);
            assert!(status.iter().all(|(term, _)| *term == status[0].0));
        });
    }
}

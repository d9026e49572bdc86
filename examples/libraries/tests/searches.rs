//! The searches of the libraries that run in this process.

use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{Aimed, LateCopy, LinkKind, Partition};
use libraries::{on_omnipaxos, on_raft};

use crate::chores::lin_kv_with_chores;
use crate::invariants::{no_lost_entries, one_leader, one_log, same_keys, shared_ballot};
use crate::keys::Keys;

/// The usual share of chores among the operations.
pub(crate) const CHORES: f64 = 0.04;

/// Latency and faults leave time for an election and some writes. With those that seeds draw, the searches
/// find the same, but more runs are inconclusive.
pub(crate) fn three_nodes(chores: f64) -> Test {
    Test::new(lin_kv_with_chores(chores))
        .nodes(3)
        .time_limit(secs(20))
        .latency(Latency::exponential(ms(40)))
        .nemesis_interval(secs(3))
}

fn omnipaxos(chores: f64) -> Test {
    three_nodes(chores)
        .always(no_lost_entries)
        .always(|log, turn: &Turn<'_, on_omnipaxos::Node>| one_log(log, &turn.state.front))
}

fn raft() -> Test {
    three_nodes(CHORES)
        .always(one_leader)
        .always(|log, turn: &Turn<'_, on_raft::Node>| one_log(log, &turn.state.front))
}

fn raft_leads(node: &on_raft::Node) -> bool {
    node.leading_term().is_some()
}

pub(crate) fn omnipaxos_with_partitions() -> Test {
    omnipaxos(CHORES).links(LinkKind::Tcp).nemesis(Partition)
}

pub(crate) fn omnipaxos_with_old_messages() -> Test {
    omnipaxos(CHORES).nemesis((Partition, LateCopy))
}

pub(crate) fn omnipaxos_with_restarts(chores: f64) -> Test {
    omnipaxos(chores)
        .links(LinkKind::Tcp)
        .nemesis((Partition, Aimed::kill("leader", on_omnipaxos::Node::leads)))
        .eventually(shared_ballot)
}

pub(crate) fn raft_with_restarts() -> Test {
    raft().nemesis((Partition, LateCopy, Aimed::kill("leader", raft_leads)))
}

pub(crate) fn raft_with_old_messages() -> Test {
    raft().nemesis((Aimed::hold("leader", raft_leads), LateCopy))
}

/// A set of the owner during a partition often hides the failure, so runs have few operations.
pub(crate) fn chitchat() -> Test {
    Test::new(Keys::default())
        .nodes(3)
        .time_limit(secs(10))
        .recovery_time(secs(5))
        .rate(3.0)
        .nemesis(Partition)
        .nemesis_interval(secs(2))
        .eventually(same_keys)
}

//! Each finding with its search and its control.

use glomer_workbench::faults::LinkKind;
use libraries::{on_omnipaxos, on_raft};

use crate::searches;

#[test]
#[should_panic(expected = "entries are decided, but the node has")]
fn lost_entries() {
    let search = searches::omnipaxos();
    search.run::<on_omnipaxos::Node>().assert_valid();
}

#[test]
#[should_panic(expected = "two commands are decided at index")]
fn two_values() {
    let search = searches::omnipaxos().choose("snapshots", false);
    let search = search.links(LinkKind::Unordered).seeds(0..1_000);
    search.run::<on_omnipaxos::Node>().assert_valid();
}

#[test]
#[should_panic(expected = "term should be set when sending")]
fn pre_vote_panic() {
    searches::raft().run::<on_raft::Node>().assert_valid();
}

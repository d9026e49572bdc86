use super::*;
use glomer_runtime::sim::{Program, secs};
use glomer_test::Test;
use glomer_test::faults::Kill;
use glomer_test::workloads::Kafka;

use crate::faults::{forgets, network, searches, sparing_disks, storm};

#[test]
fn logs_keep_messages_and_offsets() {
    storm(Kafka::default(), network())
        .nodes(1)
        .concurrency(4)
        .run::<State>()
        .assert_valid();
}

fn killed() -> Test {
    storm(Kafka::default(), Kill.into())
        .nodes(1)
        .concurrency(4)
        .tolerate_unknown()
}

#[test]
fn logs_keep_messages_when_the_node_is_killed() {
    killed().run::<State>().assert_valid();
}

#[test]
fn without_a_disk_a_killed_node_loses_messages() {
    let test = killed().shrink(secs(0));
    forgets(test.run_programs(|_| Program::of::<State>().in_memory()));
}

#[test]
fn a_poll_can_start_at_any_offset() {
    let cx = Context::mock("n0", ["n0"]);
    send(&State, &cx, "k".into(), 7.into());
    for (from, found) in [(0, 1), (1, 0), (u64::MAX, 0)] {
        let msgs = poll(&State, &cx, [("k".to_owned(), from)].into()).unwrap();
        assert_eq!(msgs["k"].len(), found);
    }
}

searches!(
    storm(Kafka::default(), sparing_disks())
        .nodes(1)
        .concurrency(4)
);

//! The test of consensus in `docs/how-to/test-a-library.md`.

use glomer_runtime::sim::secs;
use glomer_test::Test;
use glomer_test::faults::{LinkKind, Partition};
use glomer_test::workloads::LinKv;
use libraries::on_omnipaxos;

use crate::invariants::no_lost_entries;

#[should_panic(expected = "decided entries")]
#[test]
fn keeps_decided_entries() {
    Test::new(LinKv::default())
        .nodes(3)
        .time_limit(secs(10))
        .links(LinkKind::Tcp)
        .nemesis(Partition)
        .always(no_lost_entries)
        .run::<on_omnipaxos::Node>()
        .assert_valid();
}

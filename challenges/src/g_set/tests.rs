use super::*;
use glomer_runtime::sim::secs;
use glomer_test::checker::Availability;
use glomer_test::workloads::GSet;

use crate::faults::{network, searches, sparing_memory, storm};

#[test]
fn every_acknowledged_element_reaches_all_nodes() {
    storm(GSet::default(), network())
        .nodes(5)
        .availability(Availability::Total)
        .run::<State>()
        .assert_valid();
}

// Held messages make `Spread` expect round trips of seconds, so it repairs more slowly.
searches!(storm(GSet::default(), sparing_memory()).recovery_time(secs(30)));

use super::*;
use glomer_runtime::sim::secs;
use glomer_test::checker::Availability;
use glomer_test::workloads::PnCounter;

use crate::faults::{network, searches, sparing_memory, storm};

#[test]
fn all_nodes_reach_the_sum_of_the_acknowledged_additions() {
    storm(PnCounter, network())
        .availability(Availability::Total)
        .run::<State>()
        .assert_valid();
}

// Held messages make `Spread` expect round trips of seconds, so it repairs more slowly.
searches!(storm(PnCounter, sparing_memory()).recovery_time(secs(30)));

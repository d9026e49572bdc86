use super::*;
use glomer_workbench::checker::Availability;
use glomer_workbench::workloads::GSet;

use crate::faults::{network, storm};

#[test]
fn every_acknowledged_element_reaches_all_nodes() {
    storm(GSet::default(), network())
        .nodes(5)
        .availability(Availability::Total)
        .run::<State>()
        .assert_valid();
}

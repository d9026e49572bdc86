use super::*;
use glomer_test::checker::Availability;
use glomer_test::workloads::UniqueIds;

use crate::faults::{all, network, searches, storm, without_disks};

#[test]
fn ids_are_unique_under_all_faults() {
    storm(UniqueIds, all())
        .tolerate_unknown()
        .run::<State>()
        .assert_valid();
}

#[test]
fn network_faults_do_not_delay_ids() {
    storm(UniqueIds, network())
        .availability(Availability::Total)
        .turn_latency(std::time::Duration::from_millis(2))
        .judge(|tested| {
            for (asked, answered) in tested.run.history.pairs() {
                let took = answered.map(|answer| answer.time - asked.time);
                assert!(took <= Some(2_000_000), "a reply was delayed");
            }
        })
        .run::<State>()
        .assert_valid();
}

searches!(storm(UniqueIds, without_disks()));

//! Tests the ticket machine under faults, in virtual time.

mod workload;

use std::time::Duration;

use glomer_test::Test;
use glomer_test::faults::{self, Pause};
use workload::Tickets;

use CRATE::Machine;

#[test]
fn no_ticket_is_drawn_twice() {
    Test::new(Tickets)
        .nodes(3)
        .rate(50.0)
        .time_limit(Duration::from_secs(20))
        .nemesis((faults::network(), Pause))
        .seeds(0..20)
        .run::<Machine>()
        .assert_valid();
}

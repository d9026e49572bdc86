//! The recipe for leases in "Steer a search" tells a lease with a margin from one without, and `skew` does not.

use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_test::Test;
use glomer_test::faults::{Pause, Skew};
use glomer_test::workloads::Echo;
use serde_json::Value;

include!("code/lease.rs");
include!("code/one_lease.rs");

const LEASE: Duration = secs(1);

/// n0 grants a lease to one of the other nodes at a time.
#[derive(Debug, Default)]
struct State {
    granted: Option<(String, Duration)>,
    expiry: Duration,
    leads: bool,
}

#[every("10ms")]
fn renew(node: &mut State, cx: &Context) {
    node.leads = cx.now() < node.expiry;
    if cx.node_id() != "n0" {
        cx.send("n0", AskForLease { asked: cx.now() });
    }
}

#[handler("ask_for_lease")]
fn ask_for_lease(node: &mut State, cx: &Context, asked: Duration) {
    let holder = node.granted.as_ref();
    if holder.is_none_or(|(holder, expiry)| holder == cx.sender() || *expiry <= cx.now()) {
        node.granted = Some((cx.sender().to_owned(), cx.now() + LEASE));
        cx.send(cx.sender(), GrantLease { asked });
    }
}

#[handler("grant_lease")]
fn grant_lease(node: &mut State, cx: &Context, asked: Duration) {
    let margin = ms(cx.choose("margin", [150, 0]));
    node.expiry = node.expiry.max(asked + LEASE - margin);
}

#[handler("echo", reply = "echo", message = LeaseEcho)]
fn echo(_: &State, echo: Value) -> Value {
    echo
}

fn has_two_leaders(test: Test, margin: u64) -> bool {
    let tests = test
        .always(one_lease)
        .choose("margin", margin)
        .run::<State>();
    let violation = tests.refused().map(|run| run.run.violation.is_some());
    assert_ne!(violation, Some(false), "{tests}");
    violation.is_some()
}

#[test]
fn bounded_drift_fails_only_the_lease_without_a_margin() {
    let test = Test::new(Echo).nodes(3).rate(2.0).time_limit(secs(12));
    let test = test.latency(Latency::constant(ms(10)));
    let test = test.seeds(0..12).shrink(Duration::ZERO);
    assert!(!has_two_leaders(with_lease_faults(test.clone()), 150));
    assert!(has_two_leaders(with_lease_faults(test.clone()), 0));

    let isolate = Aimed::isolate("leader", |node: &State| node.leads);
    let timed = test.nemesis_interval(secs(2));
    assert!(!has_two_leaders(timed.clone().nemesis(isolate.clone()), 0));
    assert!(!has_two_leaders(timed.clone().nemesis(Pause), 0));
    assert!(has_two_leaders(timed.nemesis((Skew, isolate)), 150));
}

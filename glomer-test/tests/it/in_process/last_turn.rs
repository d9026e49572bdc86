//! The record has the messages of the last turns of a run.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Turn, ms};
use glomer_test::record::EventKind;
use glomer_test::{Test, workloads};

#[derive(Debug, Default)]
struct Ringing(u64);

#[every("100ms")]
fn ring(node: &mut Ringing, cx: &Context) {
    node.0 += 1;
    cx.peers().for_each(|peer| cx.send(peer, Ring {}));
}

#[handler("ring", message = Ring)]
fn hear(_: &Ringing) {}

/// Returns the senders of the messages at 200 ms, when both nodes have their second timer.
fn last_senders(change: fn(Test) -> Test) -> Vec<String> {
    let test = Test::new(workloads::Echo).nodes(2).rate(0.0).probes(false);
    let tests = change(test.turn_latency(ms(0)).seeds([1])).run::<Ringing>();
    let events = tests.refused().unwrap().run.journal.events().iter();
    let last = events.filter(|event| event.kind == EventKind::Send && event.time == 200_000_000);
    last.map(|event| event.src.to_string()).collect()
}

#[test]
fn turns_at_the_time_limit_are_recorded() {
    let senders = last_senders(|test| test.time_limit(ms(200)).judge(|_| panic!("wrong")));
    assert_eq!(senders, ["n0", "n1"]);
}

#[test]
fn turns_beside_the_one_that_breaks_an_invariant_are_recorded() {
    let senders = last_senders(|test| {
        test.always(|_: &mut (), turn: &Turn<'_, Ringing>| assert!(turn.state.0 < 2))
    });
    assert_eq!(senders, ["n0", "n1"]);
}

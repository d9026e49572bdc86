//! Sentences that must not say more than the run shows.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::{Test, workloads};
use glomer_test_support::Sandbox;
use serde_json::{Value, json};

use super::{Failure, assert_in_order, replay};
use crate::{GLOMER, bin};

/// A counter that adds the negative numbers of its peers twice.
#[derive(Debug, Default)]
struct Counter(i64);

#[handler("add")]
async fn add(counter: &Shared<Counter>, cx: &Context, delta: i64) {
    counter.with(|counter| counter.0 += delta);
    for peer in cx.peers() {
        let _ = cx.rpc(peer, Share { delta }).await;
    }
}

#[handler("share")]
fn share(counter: &mut Counter, delta: i64) {
    counter.0 += delta + delta.min(0);
}

#[handler("read", reply = "value")]
fn read(counter: &Counter) -> i64 {
    counter.0
}

fn additions(faults: Value) -> Test {
    let operations = json!([
        {"thread": 1, "at": 0, "f": "add", "value": "2"},
        {"thread": 2, "at": 0.5, "f": "add", "value": "-2"},
    ]);
    replay(
        Test::new(workloads::PnCounter),
        "pn-counter",
        operations,
        faults,
    )
    .latency(Latency::constant(ms(10)))
    .turn_latency(ms(0))
}

#[test]
fn with_negative_additions_no_addition_is_blamed() {
    // The loss of the addition of 2 fits, and so does a double count of the addition of -2.
    let tests = additions(json!([])).run::<Counter>();
    let reason = tests.refused().unwrap().reasons().next().unwrap();
    assert_eq!(reason.headline(), "the sum of n0 is 2 too low");
    assert_eq!(reason.operations(), [4]);
}

#[test]
fn a_message_in_flight_is_not_called_lost() {
    // The second RPC of the addition times out after 2 s, unless the first one was answered.
    let no_second_timeout = |_: &mut (), turn: &glomer_runtime::sim::Turn<'_, Counter>| {
        assert!(!(secs(2)..secs(3)).contains(&turn.now));
    };
    let addition = json!([{"thread": 1, "at": 0, "f": "add", "value": "2"}]);
    let test = replay(
        Test::new(workloads::PnCounter),
        "pn-counter",
        addition,
        json!([]),
    )
    .latency(Latency::constant(secs(60)))
    .always(no_second_timeout);
    Failure::new(test.run::<Counter>())
        .assert_shows(&[], &["timed out at", "still in flight at the end"]);
}

#[test]
fn a_fault_ends_when_another_one_starts_its_nodes() {
    let faults = json!([
        {"fault": "pause", "value": ":all", "begin": 1.5, "end": 4, "effects": [{"pause": "n0"}, {"pause": "n1"}]},
        {"fault": "wipe", "value": ":one", "begin": 2, "end": 3, "effects": [{"wipe": "n0"}]},
        {"fault": "kill", "value": ":one", "begin": 2.5, "end": 4.5, "effects": [{"kill": "n2"}]},
    ]);
    let listed = [
        "pause until 4.000 s",
        "n0 runs again from 3.000 s",
        "kill until 3.000 s: n2 killed",
    ];
    Failure::new(additions(faults).run::<Counter>()).assert_shows(&listed, &[]);
}

/// Runs a node that floods values, and returns the output.
fn test_flood(sandbox: &Sandbox, options: &str) -> String {
    let words = format!(
        "test --node-count 2 --time-limit 2 --clock virtual --seed 1 --no-shrink {options} --bin"
    );
    let words = words.split(' ').chain([bin("flood")]);
    sandbox.glomer(&Vec::from_iter(words)).1
}

#[test]
fn explain_closes_with_the_caveat_of_the_run() {
    let sandbox = Sandbox::new(GLOMER);
    let closing = ["Valid, but the fault `p-loss` had no effect [idle-fault]."];
    assert_in_order(
        &test_flood(&sandbox, "-w broadcast --p-loss 0.0001"),
        &closing,
    );
    assert_in_order(&sandbox.glomer(&["explain"]).1, &closing);
    // Without the workload, the command shows the stored results.
    let mut summary: Value = serde_json::from_str(&sandbox.kept("run.json")).unwrap();
    summary["own_workload"] = true.into();
    sandbox.write("store/latest/run.json", summary.to_string());
    assert_in_order(
        &sandbox.glomer(&["explain"]).1,
        &["lacks the workload", closing[0]],
    );
}

#[test]
fn the_table_of_a_search_names_the_reason_of_why() {
    let text = test_flood(&Sandbox::new(GLOMER), "-w g-set --runs 2");
    let (_, table) = text.split_once("kind of failure").expect(&text);
    assert_in_order(table.lines().nth(1).unwrap(), &["n0 rejected `add`"]);
}

#[test]
fn a_process_reports_its_timeouts_as_data() {
    let sandbox = Sandbox::new(GLOMER);
    let words = "test -w txn-list-append --node-count 2 --time-limit 2 --latency 800 --clock virtual --seed 1 --no-shrink --bin";
    let node = [bin("planted"), "--", "two-phase-takes-silence-for-consent"];
    sandbox.glomer(&Vec::from_iter(words.split(' ').chain(node)));
    assert_in_order(
        &sandbox.glomer(&["explain", "--all"]).1,
        &["the timeout of its request #"],
    );
}

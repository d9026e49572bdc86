//! *Why* names an event as a cause only if the run passes without it.

use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms};
use glomer_test::{Test, workloads};
use glomer_test_support::in_one_line;
use serde_json::{Value, json};

use super::{Failure, replay};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Bug {
    /// A node takes the total that arrives last.
    TakesOldTotals,
    /// A node adds each difference that arrives.
    CountsCopies,
    /// A node does not store its total.
    StoresNothing,
    /// A late total resets a node, in whichever order totals arrive.
    ResetsWhenLate,
    /// Reads are too high, whatever the network and the disk do.
    ReadsTooMuch,
}

/// A counter that clients increment at n0, which tells the other nodes.
#[derive(Debug)]
struct Counter {
    bug: Bug,
    total: u64,
}

impl Counter {
    fn set(&mut self, cx: &Context, total: u64) {
        self.total = total;
        if self.bug != Bug::StoresNothing {
            cx.disk().put("total", &total);
        }
    }
}

#[handler("init")]
fn init(counter: &mut Counter, cx: &Context) -> Result<(), Error> {
    counter.total = cx.disk().load("total")?.unwrap_or_default();
    Ok(())
}

#[handler("add")]
fn add(counter: &mut Counter, cx: &Context, delta: u64) {
    let total = counter.total + delta;
    counter.set(cx, total);
    cx.peers()
        .for_each(|peer| cx.send(peer, Added { delta, total }));
}

#[handler("added")]
fn added(counter: &mut Counter, cx: &Context, delta: u64, total: u64) {
    let total = match counter.bug {
        Bug::TakesOldTotals => total,
        Bug::ResetsWhenLate if cx.now() > ms(1_400) => 0,
        Bug::CountsCopies => counter.total + delta,
        _ => counter.total.max(total),
    };
    counter.set(cx, total);
}

#[handler("read", reply = "value")]
fn read(counter: &Counter) -> u64 {
    counter.total
        + if counter.bug == Bug::ReadsTooMuch {
            100
        } else {
            0
        }
}

/// Returns the failure of two additions and a read, under one fault.
fn failure(bug: Bug, fault: &Value) -> Failure {
    let operations = json!([
        {"thread": 0, "at": 1.0, "f": "add", "value": "1"},
        {"thread": 0, "at": 1.1, "f": "add", "value": "2"},
        {"thread": 1, "at": 4.0, "f": "read", "value": "nil"},
    ]);
    let test = Test::new(workloads::GCounter).latency(Latency::constant(ms(10)));
    let test = test.recovery_time(Duration::from_secs(1)).probes(false);
    let test = replay(test, "g-counter", operations, json!([fault]));
    let program = move |_| glomer_runtime::sim::Program::with(move |_| Counter { bug, total: 0 });
    Failure::new(test.run_programs(program))
}

#[track_caller]
fn assert_named_only_as_a_cause(bug: Bug, fault: &Value, sentence: &str) {
    failure(bug, fault).assert_shows(&[], &[sentence]);
    let Failure(text) = failure(Bug::ReadsTooMuch, fault);
    let text = in_one_line(&text);
    assert!(
        text.contains("too high") && !text.contains(sentence),
        "{text}"
    );
}

#[test]
fn an_overtaken_message_is_named_only_as_a_cause() {
    let late =
        json!({"fault": "message", "value": "\"delay:n0:n1:1:0.5\"", "begin": 0, "effects": []});
    assert_named_only_as_a_cause(Bug::TakesOldTotals, &late, "had overtaken it.");
    let Failure(text) = failure(Bug::ResetsWhenLate, &late);
    assert!(
        text.contains("too low") && !text.contains("had overtaken"),
        "{text}"
    );
}

#[test]
fn a_copy_is_named_only_as_a_cause() {
    let copy = json!({"fault": "duplicate", "value": "nil", "begin": 0.9, "end": 1.05, "effects": [{"duplicate": 1.0}]});
    assert_named_only_as_a_cause(Bug::CountsCopies, &copy, "twice, at");
}

#[test]
fn lost_memory_is_named_only_as_a_cause() {
    let effects = ["n0", "n1", "n2"].map(|node| json!({"kill": node}));
    let kill = json!({"fault": "kill", "value": ":all", "begin": 2, "end": 3, "effects": effects});
    assert_named_only_as_a_cause(
        Bug::StoresNothing,
        &kill,
        "If the killed nodes keep their memory, the run is valid.",
    );
}

//! A counter that goes wrong only during the probes.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Program, secs};
use glomer_test::workloads::GCounter;
use glomer_test::{Test, Tests};

struct Counter {
    sum: i64,
    /// Returns the new sum after the addition of a probe.
    on_probe: fn(i64, i64) -> i64,
}

#[handler("add")]
fn add(counter: &mut Counter, cx: &Context, delta: i64) {
    counter.sum = if cx.now() > secs(5) {
        (counter.on_probe)(counter.sum, delta)
    } else {
        counter.sum + delta
    };
}

#[handler("read", reply = "value")]
fn read(counter: &Counter) -> i64 {
    counter.sum
}

fn run(on_probe: fn(i64, i64) -> i64) -> Tests {
    let test = Test::new(GCounter).nodes(1).rate(20.0).time_limit(secs(2));
    test.seeds([0])
        .shrink(secs(0))
        .run_programs(|_| Program::with(move |_| Counter { sum: 0, on_probe }))
}

#[test]
fn losing_old_additions_violates_safety() {
    assert!(run(|_, delta| delta).refused().is_some());
}

#[test]
fn never_showing_a_probe_is_a_lack_of_progress() {
    let why = run(|sum, _| sum).refused().unwrap().why();
    assert!(why.contains("n0 is still missing a write"), "{why}");
}

//! A search repeats one passing seed.

use std::hash::{BuildHasher, RandomState};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::ms;
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Kill, Pause, Wipe};
use serde_json::Value;

use super::echoes;

#[derive(Default)]
struct Noisy {
    asks_the_system: bool,
}

#[handler("echo", reply = "echo")]
fn echo(node: &Noisy, cx: &Context, echo: Value) -> Value {
    let number = if node.asks_the_system {
        RandomState::new().hash_one(0)
    } else {
        cx.rng().next_u64()
    };
    cx.send("n0", Noise { number });
    echo
}

#[handler("noise")]
fn noise(_: &Noisy, number: u64) {
    let _ = number;
}

#[test]
fn a_passing_search_warns_if_its_runs_do_not_repeat() {
    assert_eq!(echoes().run::<Noisy>().warnings(), [""; 0]);

    let tests = echoes().run_with(|_| Noisy {
        asks_the_system: true,
    });
    let warnings = tests.warnings().join("\n");
    for part in [
        "a second run with seed 0 was different",
        "`thread_rng`",
        "The first difference is",
    ] {
        assert!(warnings.contains(part), "{warnings}");
    }
    tests.assert_valid();
}

#[test]
fn a_replay_keeps_the_order_of_faults_that_waited_for_a_restart() {
    let test: Test = echoes().rate(50.0).turn_latency(ms(50));
    let test: Test = test.nemesis((Kill, Wipe, Pause)).nemesis_interval(ms(30));
    let test: Test = test.judge(|_| panic!("keep the run")).shrink(ms(0));
    for seed in 0..12 {
        let run_of = |test: Test| test.run::<Noisy>().refused().unwrap().run.schedule.clone();
        let first: Schedule = run_of(test.clone().seeds([seed]));
        let again: Schedule = run_of(test.clone().seeds([seed]).schedule(first.clone()));
        assert_eq!(again.faults.len(), first.faults.len(), "seed {seed}");
        for (again, first) in again.faults.iter().zip(&first.faults) {
            assert_eq!(again, first, "seed {seed}");
        }
        assert!(again.operations == first.operations, "seed {seed}");
    }
}

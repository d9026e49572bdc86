//! A search repeats one passing seed.

use std::hash::{BuildHasher, RandomState};

use glomer_runtime::prelude::*;
use serde_json::Value;

use super::echoes;

#[derive(Default)]
struct Noisy {
    asks_the_system: bool,
}

#[handler("echo", reply = "echo")]
fn echo(node: &Noisy, cx: &Context, echo: Value) -> Value {
    let number = match node.asks_the_system {
        true => RandomState::new().hash_one(0),
        false => cx.rng().next_u64(),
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

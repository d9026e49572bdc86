//! What nodes and tests can ask of a search.

mod aimed;
mod buggify;
mod cases;
mod choices;
mod custom_defaults;
mod dirty_writes;
mod draws;
mod endless;
mod extended;
mod failover;
mod fault_words;
mod final_phase;
mod foreign;
mod inside_turns;
mod large_steps;
mod links;
mod looking;
mod pauses;
mod power_loss;
mod progress;
mod regression;
mod repeats;
mod replies;
mod retries;
mod roles;
mod rounds;
mod services;
mod slow_checker;
mod spared;
mod tail_latency;
mod variables;
mod wipes;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use glomer_runtime::sim::secs;
use glomer_test::workloads::Echo;
use glomer_test::{Test, Tested, Tests};

/// Returns a short test of three nodes that echo.
fn echoes() -> Test {
    let test = Test::new(Echo).nodes(3).rate(2.0);
    test.time_limit(secs(3)).seeds(0..8)
}

/// Returns the text with which a test fails.
fn failure(tests: Tests) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| tests.assert_valid())).unwrap_err();
    *panic.downcast::<String>().unwrap()
}

/// Runs a test that must pass, and returns a value for each run, in any order.
fn per_run<S: Default + 'static, T: Send + 'static>(
    test: Test,
    value: impl Fn(&Tested) -> T + Send + Sync + 'static,
) -> Vec<T> {
    let values = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&values);
    let test = test.judge(move |tested| seen.lock().unwrap().push(value(tested)));
    test.run::<S>().assert_valid();
    std::mem::take(&mut *values.lock().unwrap())
}

//! What nodes and tests can ask of a search.

mod aimed;
mod cases;
mod choices;
mod extended;
mod failover;
mod foreign;
mod links;
mod power_loss;
mod progress;
mod repeats;
mod replies;
mod retries;
mod roles;
mod slow_checker;

use std::panic::{AssertUnwindSafe, catch_unwind};

use glomer_runtime::sim::secs;
use glomer_test::workloads::Echo;
use glomer_test::{Test, Tests};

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

//! The complete explanations of invalid runs, with an incorrect node for each workload.

mod answers;
mod copies;
mod counters;
mod logs;
mod registers;
mod sets;
mod transactions;

use std::time::Duration;

use glomer_runtime::Init;
use glomer_runtime::sim::Latency;
use glomer_test::Test;
use glomer_test::verdict::Validity;
use glomer_test::workloads::Workload;

/// Returns a test whose seeds draw no settings, so that the texts stay the same.
fn plain_test(workload: impl Workload) -> Test {
    Test::new(workload)
        .rate(5.0)
        .latency(Latency::default())
        .max_writes_per_key(16)
}

/// Returns the explanation of the first invalid run of nodes with the state `S`.
fn why<S: Default + 'static>(test: Test) -> String {
    why_with(test, |_| S::default())
}

/// Like [`why`], with a function that creates the state. Nodes have no turn latency, which a seed
/// would draw.
fn why_with<S: 'static>(test: Test, make: fn(&Init) -> S) -> String {
    let tests = (test.turn_latency(Duration::ZERO).shrink(Duration::ZERO)).run_with(make);
    let tested = tests.refused().expect("all runs are valid");
    assert_eq!(tested.validity(), Validity::False, "{tested}");
    tested.results.why.brief()
}

//! Measures how fast workloads run against nodes in this process, checks included:
//! `cargo bench -p glomer-tests --bench in_process`.

use std::time::{Duration, Instant};

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::workloads::Broadcast;

// That crate has no library, so that `cargo expand -p broadcast` shows its handlers. Its `main` and tests are unused here.
#[allow(dead_code, unused_imports)]
#[path = "../../broadcast/src/main.rs"]
mod broadcast;

/// Virtual duration of a broadcast run: 20 s of operations and 10 s of recovery.
const DURATION: Duration = secs(30);

fn main() {
    // `cargo bench` passes `--bench`. `cargo test` does not: then one short run is enough.
    let (runs, seeds) = if std::env::args().any(|argument| argument == "--bench") {
        (10, 1_000)
    } else {
        (1, 10)
    };
    // Each call runs one seed, so that it uses one core.
    let start = Instant::now();
    for seed in 0..u64::from(runs) {
        Test::new(Broadcast::default())
            .nodes(25)
            .rate(100.0)
            .latency(Latency::constant(ms(100)))
            .time_limit(secs(20))
            .seeds([seed])
            .run::<broadcast::State>()
            .assert_valid();
    }
    let took = start.elapsed() / runs;
    println!(
        "broadcast, 25 nodes, rate 100, 100 ms, 20 s and recovery: {took:.2?}, {:.0} times as \
         fast as real time on one core",
        DURATION.as_secs_f64() / took.as_secs_f64()
    );

    let start = Instant::now();
    Test::new(locks::Locks)
        .nodes(3)
        .rate(20.0)
        .time_limit(secs(10))
        .seeds(0..seeds)
        .run::<locks::Server>()
        .assert_valid();
    let took = start.elapsed();
    println!("locks, 3 nodes, rate 20, 10 s, {seeds} seeds on all cores: {took:.2?}");
}

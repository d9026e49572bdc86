//! Searches for planted bugs, shrinks the failing runs, and checks that the fixed nodes pass
//! the smallest runs.

mod catalog;
mod printed;
mod rare;
mod replays;
mod search;
mod sizes;
mod slow;

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Kill, Partition, Skew};
use glomer_test::history::OpType;
use glomer_test::verdict::Validity;
use glomer_test::workloads::{Broadcast, GCounter, GSet, Kafka};

use locks::Locks;

use glomer_tests::planted as nodes;

fn node(name: &'static str, fixed: bool) -> impl Fn(usize) -> Program + Sync {
    move |_| nodes::program(name, fixed)
}

/// Searches `seeds` seeds for a mistake, and checks the size of the smallest run. The fixed node
/// must pass the smallest run and runs with seeds of its own.
fn search_finds(
    name: &'static str,
    test: Test,
    seeds: u64,
    operations: usize,
    faults: usize,
) -> Schedule {
    // Enough time to finish shrinking on any machine, so that the result is always the same.
    let searched = test.clone().shrink(secs(60)).seeds(0..seeds);
    let tests = searched.run_programs(node(name, false));
    let refused = tests.refused().unwrap_or_else(|| panic!("{name}: {tests}"));
    let smallest = tests.smallest();
    let smallest = smallest.unwrap_or_else(|| panic!("{name}: {refused}"));
    let schedule = &smallest.schedule;
    let row = format!(
        "| `{name}` | {} | {} → {} |",
        refused.seed + 1,
        smallest.before,
        schedule.size(),
    );
    println!("{row} after {} runs", smallest.runs);
    assert!(schedule.operations.len() <= operations, "{schedule:#?}");
    assert!(schedule.faults.len() <= faults, "{schedule:#?}");
    assert_fixed_node_passes(name, &test, schedule);
    test.seeds(0..5)
        .run_programs(node(name, true))
        .assert_valid();
    schedule.clone()
}

fn assert_fixed_node_passes(name: &'static str, test: &Test, schedule: &Schedule) {
    let seeds = (0..8).chain([schedule.seed]);
    let fixed = test.clone().schedule(schedule.clone()).seeds(seeds);
    // With so few operations, all of one kind may fail. Then the verdict is unknown.
    let fixed = fixed.tolerate_unknown().run_programs(node(name, true));
    assert!(fixed.refused().is_none(), "{}", fixed.refused().unwrap());
}

fn counter_cluster() -> Test {
    Test::new(GCounter)
        .nodes(3)
        .latency(Latency::exponential(ms(5)))
        .rate(50.0)
        .time_limit(secs(10))
}

fn lock_cluster() -> Test {
    Test::new(Locks)
        .nodes(3)
        .concurrency(6)
        .rate(20.0)
        .latency(Latency::exponential(ms(5)))
        .nemesis(Skew)
        .nemesis_interval(secs(1))
        .time_limit(secs(6))
        .tolerate_unknown()
}

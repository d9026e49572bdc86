//! Searches for planted bugs, shrinks the failing runs, and checks that the fixed nodes pass
//! the smallest runs. `.ci/run` runs only the modules `replays` and `rare` and most of `why`, and `.ci/full searches` runs all.

mod catalog;
mod nodes;
mod printed;
mod replays;
mod search;
mod sizes;
mod small;
mod why;

use std::fs;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_workbench::Test;
use glomer_workbench::faults::schedule::Schedule;
use glomer_workbench::faults::{Kill, Partition, Skew};
use glomer_workbench::history::OpType;
use glomer_workbench::verdict::Validity;
use glomer_workbench::workloads::{Broadcast, GCounter, GSet, Kafka};

use locks::Locks;

fn node(name: &'static str, fixed: bool) -> impl Fn(usize) -> Program + Sync {
    move |_| {
        let program = nodes::by_name!(name, make => Program::with(move |_| make(fixed)));
        program.expect("no node has this name")
    }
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

/// Searches 1000 seeds for a mistake with `glomer test`.
fn command_finds(name: &str, options: &str) {
    let dir = tempfile::tempdir().unwrap();
    let common = "--clock virtual --until-failure --runs 1000 --seed 0 --jobs 1 --quiet --bin";
    let output = Command::new(env!("CARGO_BIN_EXE_workbench"))
        .arg("test")
        .args(options.split_whitespace())
        .args(common.split(' '))
        .args([env!("CARGO_BIN_EXE_planted"), "--", name])
        .current_dir(dir.path())
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{name}: {printed}");
    let [found, smallest] = ["schedule.json", "smallest/schedule.json"].map(|file| {
        let text = fs::read_to_string(dir.path().join("store/latest").join(file));
        Schedule::from_json(&text.unwrap()).unwrap()
    });
    let seeds = found.seed + 1;
    let size = found.size();
    println!("| `{name}` | {seeds} | {size} → {} |", smallest.size());
    assert!(smallest.operations.len() <= 10 && smallest.faults.len() <= 3);
}

#[test]
#[ignore = "shrinks six runs of processes; run it with --release"]
fn the_command_finds_six_mistakes() {
    let options = [
        (
            "broadcast-does-not-retry",
            "-w broadcast --nemesis partition --node-count 5 --rate 10 --time-limit 20",
        ),
        (
            "broadcast-forgets",
            "-w broadcast --nemesis kill --nemesis-interval 5 --node-count 3 --rate 10
             --time-limit 20",
        ),
        (
            "counter-loses-adds",
            "-w g-counter --node-count 3 --latency 5 --latency-dist exponential --rate 50
             --time-limit 10",
        ),
        (
            "lock-has-two-holders",
            "-w locks --nemesis skew --nemesis-interval 1 --node-count 3 --concurrency 6
             --latency 5 --latency-dist exponential --rate 20 --time-limit 6",
        ),
        (
            "kafka-gives-an-offset-twice",
            "-w kafka --node-count 2 --concurrency 4 --latency 5 --latency-dist exponential
             --rate 50 --time-limit 10",
        ),
        (
            "raft-acknowledges-early",
            "-w g-set --nemesis partition --nemesis-interval 3 --node-count 3 --latency 10
             --latency-dist exponential --rate 5 --time-limit 20 --recovery-time 3",
        ),
    ];
    for (name, options) in options {
        command_finds(name, options);
    }
}

fn assert_fixed_node_passes(name: &'static str, test: &Test, schedule: &Schedule) {
    let seeds = (0..8).chain([schedule.seed]);
    let fixed = test.clone().schedule(schedule.clone()).seeds(seeds);
    // With so few operations, all of one kind may fail. Then the verdict is unknown.
    let fixed = fixed.tolerate_unknown().run_programs(node(name, true));
    assert!(fixed.refused().is_none(), "{}", fixed.refused().unwrap());
}

#[test]
fn a_broadcast_that_does_not_retry() {
    let test = Test::new(Broadcast::default())
        .nemesis(Partition)
        .rate(10.0)
        .time_limit(secs(20));
    search_finds("broadcast-does-not-retry", test, 1_000, 10, 3);
}

#[test]
fn a_broadcast_that_forgets_when_it_is_killed() {
    let test = Test::new(Broadcast::default())
        .nodes(3)
        .nemesis(Kill)
        .nemesis_interval(secs(5))
        .rate(10.0)
        .time_limit(secs(20));
    search_finds("broadcast-forgets", test, 1_000, 10, 3);
}

fn counter_cluster() -> Test {
    Test::new(GCounter)
        .nodes(3)
        .latency(Latency::exponential(ms(5)))
        .rate(50.0)
        .time_limit(secs(10))
}

#[test]
fn a_counter_that_loses_concurrent_adds() {
    let test = counter_cluster();
    let smallest = search_finds("counter-loses-adds", test.clone(), 1_000, 10, 3);
    let options = "--latency 5 --latency-dist exponential --delivery on-time";
    printed::assert_replays_of_command_pass(
        "counter-loses-adds",
        &test,
        &printed::lengthened(&smallest),
        options,
    );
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

#[test]
fn a_lock_with_two_holders() {
    // The command replays the run with processes, whose disks take no virtual time.
    let test = lock_cluster().disk_latency(Latency::default());
    let smallest = search_finds("lock-has-two-holders", test.clone(), 1_000, 10, 3);
    let options = "--latency 5 --latency-dist exponential --delivery on-time";
    printed::assert_replays_of_command_pass(
        "lock-has-two-holders",
        &test,
        &printed::lengthened(&smallest),
        options,
    );
}

#[test]
fn a_kafka_node_that_assigns_an_offset_twice() {
    let test = Test::new(Kafka::default())
        .nodes(2)
        .concurrency(4)
        .latency(Latency::exponential(ms(5)))
        .rate(50.0)
        .time_limit(secs(10));
    search_finds("kafka-gives-an-offset-twice", test.clone(), 1_000, 10, 3);
    // With such latencies, the nodes need longer than the timeout to read all logs.
    for latency in [50, 500] {
        let test = test.clone().latency(Latency::constant(ms(latency)));
        let fixed = node("kafka-gives-an-offset-twice", true);
        test.seeds(0..5).run_programs(fixed).assert_valid();
    }
}

#[test]
fn a_raft_that_acknowledges_before_a_majority() {
    let test = Test::new(GSet::default())
        .nodes(3)
        .latency(Latency::exponential(ms(10)))
        .nemesis(Partition)
        .nemesis_interval(secs(3))
        .rate(5.0)
        .time_limit(secs(20))
        .recovery_time(secs(3));
    search_finds("raft-acknowledges-early", test, 1_000, 10, 3);
}

/// In some of these runs, clients never find a majority. Such a run is inconclusive, and must not fail
/// the test.
#[test]
fn a_correct_raft_is_not_blamed_when_too_few_nodes_run() {
    let asked_nothing = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&asked_nothing);
    let tests = Test::new(GSet::default())
        .nodes(3)
        .latency(Latency::exponential(ms(30)))
        .nemesis((Partition, Kill))
        .nemesis_interval(secs(2))
        .rate(3.0)
        .time_limit(secs(10))
        .seeds(0..150)
        .judge(move |tested| {
            count.fetch_add(usize::from(tested.results.asked_nothing), Ordering::Relaxed);
        })
        .run_programs(node("raft-counts-older-terms", true));
    let unknown = tests.count(Validity::Unknown);
    tests.assert_valid();
    let asked_nothing = asked_nothing.load(Ordering::Relaxed);
    assert!(
        asked_nothing > 0 && unknown == asked_nothing,
        "{asked_nothing} of {unknown}"
    );
}

/// In one of these runs, only an `assign` succeeds, and Maelstrom's checker calls that invalid.
#[test]
fn a_correct_kafka_node_is_not_blamed_when_faults_stop_all_sends_and_polls() {
    let empty = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&empty);
    Test::new(Kafka::default())
        .nodes(1)
        .nemesis(Kill)
        .nemesis_interval(secs(3))
        .rate(0.5)
        .time_limit(secs(10))
        .seeds(0..200)
        .judge(move |tested| {
            let is_empty = tested.figure("empty-transaction-graph").is_some();
            let mut ops = tested.run.history.client_ops();
            let has_result = ops.any(|op| op.kind == OpType::Ok);
            count.fetch_add(usize::from(is_empty && has_result), Ordering::Relaxed);
        })
        .run_programs(node("kafka-gives-an-offset-twice", true))
        .assert_valid();
    assert!(empty.load(Ordering::Relaxed) > 0, "no seed has such a run");
}

/// Two mistakes that only a long search finds. The files `raft-*.json` store their smallest runs.
mod rare {
    use super::*;

    type Rare = (&'static str, Test, &'static str);

    fn raft_cluster() -> Test {
        Test::new(GSet::default())
            .nodes(5)
            .nemesis_interval(secs(1))
            .rate(10.0)
            .time_limit(secs(8))
            .tolerate_unknown()
    }

    fn votes_twice() -> Rare {
        let test = raft_cluster()
            .latency(Latency::exponential(ms(300)))
            .nemesis((Partition, Kill))
            .recovery_time(secs(3));
        let stored = include_str!("raft-votes-twice.json");
        ("raft-votes-twice", test, stored)
    }

    fn counts_older_terms() -> Rare {
        let test = raft_cluster()
            .latency(Latency::exponential(ms(150)))
            .nemesis(Partition)
            .recovery_time(secs(2));
        let stored = include_str!("raft-counts-older-terms.json");
        ("raft-counts-older-terms", test, stored)
    }

    /// `options` are the latency and the recovery time of the test, for the command.
    fn search_finds_again((name, test, _): Rare, options: &str) {
        let schedule = search_finds(name, test.clone(), 50_000, 10, 8);
        let options = format!("{options} --latency-dist exponential --delivery on-time");
        printed::assert_replays_of_command_pass(
            name,
            &test,
            &printed::lengthened(&schedule),
            &options,
        );
        println!("{}", schedule.to_json().unwrap());
    }

    fn stored_run_fails((name, test, stored): Rare) {
        let schedule = Schedule::from_json(stored).unwrap();
        assert!(schedule.operations.len() <= 10 && schedule.faults.len() <= 8);
        let tests = test
            .clone()
            .schedule(schedule.clone())
            .shrink(Duration::ZERO);
        let tests = tests.run_programs(node(name, false));
        let outdated = "the stored run no longer fails; the ignored tests print a new one";
        assert_eq!(tests.count(Validity::False), 1, "{outdated}: {tests}");
        assert_fixed_node_passes(name, &test, &schedule);
    }

    #[test]
    fn a_raft_that_votes_twice_after_a_restart() {
        stored_run_fails(votes_twice());
    }

    #[test]
    fn a_raft_that_commits_older_terms_by_counting() {
        stored_run_fails(counts_older_terms());
    }

    #[test]
    #[ignore = "searches hundreds of seeds; run it with --release"]
    fn search_for_a_raft_that_votes_twice_after_a_restart() {
        search_finds_again(votes_twice(), "--latency 300 --recovery-time 3");
    }

    #[test]
    #[ignore = "searches hundreds of seeds; run it with --release"]
    fn search_for_a_raft_that_commits_older_terms_by_counting() {
        search_finds_again(counts_older_terms(), "--latency 150 --recovery-time 2");
    }
}

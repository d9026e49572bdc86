//! Searches for the bugs with chosen settings.

mod small;

use super::*;
use crate::{GLOMER, bin};
use glomer_test_support::Sandbox;

/// Searches 1000 seeds for a mistake with `glomer test`.
fn command_finds(name: &str, options: &str) {
    let sandbox = Sandbox::new(GLOMER);
    let common = "--clock virtual --until-failure --runs 1000 --seed 0 --jobs 1 --quiet --bin";
    let output = sandbox
        .command("test")
        .args(options.split_whitespace())
        .args(common.split(' '))
        .args([bin("planted"), "--", name])
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{name}: {printed}");
    let [found, smallest] = ["schedule.json", "smallest/schedule.json"].map(|file| {
        let text = fs::read_to_string(sandbox.path("store/latest").join(file));
        Schedule::from_json(&text.unwrap()).unwrap()
    });
    let seeds = found.seed + 1;
    let size = found.size();
    println!("| `{name}` | {seeds} | {size} → {} |", smallest.size());
    assert!(smallest.operations.len() <= 10 && smallest.faults.len() <= 3);
}

#[test]
#[ignore = "slow"]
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

#[test]
#[ignore = "slow"]
fn a_broadcast_that_does_not_retry() {
    let test = Test::new(Broadcast::default())
        .nemesis(Partition)
        .rate(10.0)
        .time_limit(secs(20));
    search_finds("broadcast-does-not-retry", test, 1_000, 10, 3);
}

#[test]
#[ignore = "slow"]
fn a_broadcast_that_forgets_when_it_is_killed() {
    let test = Test::new(Broadcast::default())
        .nodes(3)
        .nemesis(Kill)
        .nemesis_interval(secs(5))
        .rate(10.0)
        .time_limit(secs(20));
    search_finds("broadcast-forgets", test, 1_000, 10, 3);
}

#[test]
#[ignore = "slow"]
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

#[test]
#[ignore = "slow"]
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
#[ignore = "slow"]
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
#[ignore = "slow"]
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
#[ignore = "slow"]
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
#[ignore = "slow"]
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

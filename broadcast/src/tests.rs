//! Tests the node under faults, in the simulator.

mod figures;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::*;
use glomer_runtime::sim::{Cluster, Latency, ms, secs};
use glomer_runtime::sim::{Delivery, check};
use glomer_test::Test;
use glomer_test::faults::{
    Duplicate, FailingDisk, Faults, Hold, Kill, LateCopy, Loss, OneWayPartition, Partition, Pause,
    Skew, Slow, SlowDisk,
};
use glomer_test::workloads;

#[test]
fn survives_a_partition() {
    let mut cluster = Cluster::<State>::new(5)
        .seed(42)
        .latency(Latency::constant(ms(100)))
        .start();
    cluster.partition(["n0", "n1"], ["n2", "n3", "n4"]);
    cluster.call("n0", Broadcast { message: 7.into() }).unwrap();
    cluster.run_for(secs(5));
    assert!(cluster.call("n4", Read {}).unwrap().is_empty());

    cluster.heal();
    cluster.run_for(secs(5));
    assert!(cluster.call("n4", Read {}).unwrap().contains(&7.into()));
}

#[test]
fn each_json_value_reaches_all_nodes_once_and_survives_their_restart() {
    let values = r#"[
        10, 9, -1, "a", "\u0061", null, true, 1.0, 1, 18446744073709551616, 18446744073709551617, 1e400,
        {"b": [1, {"d": 0, "c": 0}], "a": 2}, {"a":2,"b":[1,{"c":0,"d":0}]}, [], "9", 9,
        1.00, 10E-1, 1.00000000000000000001
    ]"#;
    let expected = r#"[1,9,10,"9","a",-1,1.0,1.00000000000000000001,18446744073709551616,18446744073709551617,1e400,[],null,true,{"a":2,"b":[1,{"c":0,"d":0}]}]"#;
    let mut cluster = Cluster::<State>::new(5).start();
    let values: Vec<Json> = serde_json::from_str(values).unwrap();
    for (message, node) in values.into_iter().zip(NODES.into_iter().cycle()) {
        cluster.call(node, Broadcast { message }).unwrap();
    }
    cluster.run_for(secs(5));
    for node in NODES {
        cluster.crash(node);
    }
    for node in NODES {
        cluster.restart(node);
        let read = cluster.call(node, Read {}).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), expected, "{node}");
    }
}

#[test]
fn the_deepest_value_spreads_and_a_deeper_one_is_refused() {
    let nested = |depth| serde_json::from_str::<Json>(&("[".repeat(depth) + &"]".repeat(depth)));
    let mut cluster = Cluster::<State>::new(2).start();
    let message = nested(122).unwrap();
    cluster.call("n0", Broadcast { message }).unwrap();
    cluster.run_for(secs(5));
    assert_eq!(
        cluster.call("n1", Read {}),
        Ok([nested(122).unwrap()].into())
    );
    for depth in [123, 10_000] {
        let error = nested(depth).unwrap_err().to_string();
        assert!(error.contains("more than 122"), "{error}");
    }
}

/// Kills all nodes at once, repeatedly, while values arrive. Returns the acknowledged values that
/// are missing at the end.
fn lost(seed: u64, program: Program, sync: Duration) -> Vec<u64> {
    let mut cluster = Cluster::<State>::new(5)
        .seed(seed)
        .latency(Latency::exponential(ms(50)))
        .disk_latency(Latency::exponential(sync));
    for node in NODES {
        cluster = cluster.program(node, program.clone());
    }
    let mut cluster = cluster.start();
    let mut requests = Vec::new();
    for round in 0..3 {
        for number in 0..20 {
            let message = 20 * round + number;
            let node = NODES[number as usize % NODES.len()];
            let request = Broadcast {
                message: message.into(),
            };
            requests.push((message, cluster.invoke(node, request)));
            cluster.run_for(ms(7));
        }
        cluster.run_for(ms(seed % 50));
        for node in NODES {
            cluster.crash(node);
        }
        for node in NODES {
            cluster.restart(node);
        }
    }
    cluster.run_for(secs(20));
    let kept = NODES.map(|node| cluster.call(node, Read {}).unwrap());
    let acknowledged = requests.iter().filter(|(_, requests)| {
        let answer = cluster.result(*requests);
        answer.is_some_and(|answer| answer.is_ok())
    });
    acknowledged
        .map(|(message, _)| *message)
        .filter(|&message| kept.iter().any(|kept| !kept.contains(&message.into())))
        .collect()
}

const NODES: [&str; 5] = ["n0", "n1", "n2", "n3", "n4"];

#[test]
fn no_acknowledged_value_is_lost_when_all_nodes_are_killed_at_once() {
    check(0..100, |seed| {
        assert_eq!(lost(seed, Program::of::<State>(), ms(2)), [0; 0]);
    });
}

#[test]
fn without_a_disk_acknowledged_values_are_lost() {
    for seed in 0..10 {
        let lost = lost(seed, Program::of::<State>().in_memory(), Duration::ZERO);
        assert!(!lost.is_empty(), "seed {seed}");
    }
}

#[test]
fn values_of_other_nodes_are_on_the_disk_within_a_second() {
    let mut cluster = Cluster::<State>::new(3)
        .latency(Latency::constant(ms(50)))
        .start();
    cluster.call("n0", Broadcast { message: 7.into() }).unwrap();
    cluster.run_for(ms(1500));
    for node in ["n0", "n1", "n2"] {
        cluster.crash(node);
    }
    cluster.restart("n2");
    assert_eq!(cluster.call("n2", Read {}), Ok([7.into()].into()));
}

/// The duration of a write to the disk.
const SYNC: Duration = ms(10);

/// Returns the messages per operation, and the median and maximum time in milliseconds until all
/// nodes had a value, for 25 nodes as in challenges 3d and 3e.
fn broadcast_costs(program: fn() -> Program, sync: Duration) -> [f64; 3] {
    let measured = Arc::new(Mutex::new([0.0; 3]));
    let figures = measured.clone();
    Test::new(workloads::Broadcast::default())
        .nodes(25)
        .rate(100.0)
        .latency(Latency::constant(ms(100)))
        .delivery(Delivery::InTurn)
        .disk_latency(Latency::constant(sync))
        .time_limit(secs(10))
        .seeds([1])
        .judge(move |tested| {
            let results = serde_json::to_value(&tested.results.map).unwrap();
            let stable = &results["workload"]["stable-latencies"];
            let all = [
                &results["net"]["servers"]["msgs-per-op"],
                &stable["0.5"],
                &stable["1"],
            ];
            *figures.lock().unwrap() =
                all.map(|figure| figure.as_f64().unwrap_or_else(|| panic!("{results}")));
        })
        .run_programs(|_| program())
        .assert_valid();
    *measured.lock().unwrap()
}

#[test]
fn a_disk_adds_no_messages_and_at_most_two_syncs_of_latency() {
    let disk = broadcast_costs(Program::of::<State>, SYNC);
    let memory = broadcast_costs(|| Program::of::<State>().in_memory(), Duration::ZERO);
    let syncs = 2.0 * SYNC.as_secs_f64() * 1e3;
    let may = [1.05 * memory[0], memory[1] + syncs, memory[2] + syncs];
    let is_within = disk.iter().zip(may).all(|(cost, may)| *cost <= may);
    assert!(is_within, "{disk:?} and {memory:?}");
}

#[test]
fn no_value_is_lost_under_all_faults_except_lying_disks() {
    let network: Faults = (
        Partition,
        OneWayPartition,
        Loss,
        Duplicate,
        Slow,
        Hold,
        LateCopy,
    )
        .into();
    let nodes: Faults = (Kill, Pause, Skew, FailingDisk, SlowDisk).into();
    let storm = || {
        Test::new(workloads::Broadcast::default())
            .nodes(5)
            .rate(20.0)
            .latency(Latency::exponential(ms(50)))
            .nemesis(Faults::from_iter(
                network.iter().chain(nodes.iter()).cloned(),
            ))
            .nemesis_interval(secs(3))
            .p_loss(0.2)
            .time_limit(secs(20))
            .seeds(0..5)
            .tolerate_unknown()
    };
    storm().run::<State>().assert_valid();
    let forgetful = storm().shrink(Duration::ZERO);
    let tests = forgetful.run_programs(|_| Program::of::<State>().in_memory());
    assert!(tests.refused().is_some(), "{tests}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_value_that_no_peer_would_read_is_refused() {
        let mut cluster = Cluster::<State>::new(2).start();
        // The request still fits into a line.
        let message = format!("\"{}\"", "x".repeat((16 << 20) - 100));
        let message = serde_json::from_str(&message).unwrap();
        let error = cluster.call("n0", Broadcast { message }).unwrap_err();
        assert_eq!(error.code(), Error::MALFORMED_REQUEST);
        assert!(error.text().contains("the limit is 16777031"), "{error}");
    }
}

//! Storms in which one node loses its disk again and again. Unlike those of a `Test`, their faults begin
//! before the first message arrives.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;

use glomer_runtime::Rng;
use glomer_runtime::sim::{Cluster, Latency, check, ms, secs};
use serde_json::{Value, json};

use super::support::{NODES, Read, State, added};

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Serves,
    /// The disk was lost before the cluster had admitted both other nodes.
    Stopped,
    SecondCluster,
}

/// Returns the healed cluster, and its acknowledged values.
fn storm(seed: u64) -> (Cluster<State>, Vec<Value>) {
    let rng = Rng::seeded(seed);
    let mut cluster = Cluster::<State>::new(3)
        .seed(seed)
        .latency(Latency::exponential(ms(20)))
        .disk_latency(Latency::exponential(ms(2)))
        .start();
    let max_gap = *rng.choose(&[300, 1000, 3000, 8000]).unwrap();
    let mut calls = Vec::new();
    let mut next_fault = ms(0);
    while cluster.now() < secs(20) {
        let mut nodes = NODES;
        rng.shuffle(&mut nodes);
        let [node, others @ ..] = nodes;
        if cluster.now() < next_fault {
            calls.push(cluster.invoke(node, added(calls.len())));
            cluster.run_for(ms(rng.range(1..300)).min(next_fault - cluster.now()));
            continue;
        }
        next_fault = cluster.now() + ms(rng.below(2) * rng.below(max_gap));
        match rng.below(9) {
            0..3 => {
                cluster.wipe("n2");
                cluster.restart("n2");
            }
            3 | 4 => {
                cluster.heal();
                cluster.partition([node], others);
            }
            5 => cluster.partition_one_way([node], others),
            6 => cluster.restart(node),
            7 => {
                cluster.set_loss(0.3 * rng.unit());
                cluster.set_duplicate(0.3 * rng.unit());
            }
            _ => cluster.heal(),
        }
    }
    cluster.heal();
    cluster.set_loss(0.0);
    cluster.run_for(secs(15));
    let calls = calls.into_iter().enumerate();
    let acknowledged = calls.filter(|(_, call)| cluster.result(*call) == Some(Ok(())));
    let acknowledged = acknowledged.map(|(value, _)| json!(value)).collect();
    (cluster, acknowledged)
}

/// Returns whether the disks of n0 and n1 both list both as members.
fn has_admitted_intact_nodes(cluster: &Cluster<State>) -> bool {
    let load = |node, key| {
        cluster
            .disk(node)
            .value(key)
            .unwrap_or("null")
            .parse::<Value>()
            .unwrap()
    };
    let intact = ["n0", "n1"];
    intact.iter().all(|node| {
        intact
            .iter()
            .all(|member| load(node, "members")[member] == load(member, "run"))
    })
}

fn judge(mut cluster: Cluster<State>, acknowledged: &[Value]) -> Outcome {
    let reads = NODES.map(|node| cluster.call(node, Read { last: 1000 }));
    if let [Ok(first), Ok(second), Ok(third)] = &reads {
        assert!(first == second && second == third, "{reads:?}");
        assert_eq!(
            acknowledged.iter().find(|value| !first.contains(value)),
            None
        );
        return Outcome::Serves;
    }
    assert!(!has_admitted_intact_nodes(&cluster), "{reads:?}");
    for (node, read) in NODES.into_iter().zip(&reads) {
        if let Err(error) = read {
            let mut log = cluster.log().filter(|(_, name, _)| *name == node);
            assert!(
                log.any(|(_, _, record)| error.text().ends_with(&record.text)),
                "{node}: {error}"
            );
        }
    }
    // Whatever was acknowledged is still on a disk.
    let logs = ["n0", "n1"].map(|node| cluster.disk(node).entries("log", 0..u64::MAX));
    let logs = String::from_iter(logs.into_iter().flatten().map(|(_, entry)| entry));
    for value in acknowledged {
        assert!(
            logs.contains(&format!(r#""change":{value}}}"#)),
            "{value} is lost"
        );
    }
    if cluster
        .log()
        .any(|(_, _, record)| record.text.starts_with("Raft ignores"))
    {
        return Outcome::SecondCluster;
    }
    assert!(reads.iter().all(Result::is_err), "{reads:?}");
    Outcome::Stopped
}

fn search(seeds: Range<u64>) {
    let counts = Mutex::new(BTreeMap::<_, (usize, usize)>::new());
    check(seeds.clone(), |seed| {
        let (cluster, acknowledged) = storm(seed);
        let outcome = judge(cluster, &acknowledged);
        let mut counts = counts.lock().unwrap();
        let (runs, writes) = counts.entry(outcome).or_default();
        *runs += 1;
        *writes += acknowledged.len();
    });
    let counts = counts.into_inner().unwrap();
    println!("runs and acknowledged writes: {counts:?}");
    let (runs, writes) = counts[&Outcome::Serves];
    assert!(
        10 * runs >= 8 * seeds.count() && writes > runs,
        "{counts:?}"
    );
}

#[test]
fn wipes_of_one_node_cause_no_silent_loss_and_no_silent_stop() {
    search(0..30);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn wipes_of_one_node_in_a_thousand_storms() {
        search(0..1000);
    }
}

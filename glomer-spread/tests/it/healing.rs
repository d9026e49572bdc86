//! Tests the cost of faults and the time until agreement after their end, in virtual time: the runs
//! of challenges 3c and 3d with a nemesis.

use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::{Cluster, EntryKind, Latency, check, ms, secs};
use glomer_spread_support::{Broadcast, Load, Read, State};

type Nodes = [String];

/// The number of nodes, the rate and the latency.
type Setting = (usize, f64, Latency);

/// Starts a fault. The order of the nodes determines which ones it affects.
type Fault = fn(&mut Cluster<State>, &Nodes);

/// The nodes, rate and latency of challenge 3c.
const FAST: Setting = (5, 10.0, Latency::constant(ms(0)));
/// The nodes, rate and latency of challenge 3d.
const SLOW: Setting = (25, 100.0, Latency::constant(ms(100)));

/// The results of a run.
struct Healing {
    /// Messages between nodes per operation.
    per_op: f64,
    /// The time from the end of the fault until all nodes held all values that were broadcast
    /// before that end.
    agreed: Duration,
    /// Acknowledged values that no node has, with the nodes that acknowledged them.
    lost: Vec<(String, Duration)>,
    /// The first node in the order, which some faults affect.
    victim: String,
    injected_at: Duration,
}

/// Runs ten seconds without faults, ten seconds with a fault, and ten seconds without faults again,
/// under load.
fn run(seed: u64, (nodes, rate, latency): Setting, inject: Fault, end: Fault) -> Healing {
    let mut cluster = Cluster::with(nodes, |_| State::timed())
        .seed(seed)
        .latency(latency)
        .start();
    let rng = Rng::seeded(seed);
    let mut load = Load::new(rate, rng.next_u64());
    let mut names: Vec<String> = cluster.nodes().map(str::to_owned).collect();
    rng.shuffle(&mut names);
    load.run(&mut cluster, secs(10));
    let injected_at = cluster.now();
    inject(&mut cluster, &names);
    load.run(&mut cluster, secs(10));
    end(&mut cluster, &names);
    let ended = cluster.now();
    load.run(&mut cluster, secs(10));
    assert!(
        cluster.run_until_quiet(secs(100)),
        "the nodes never stop sending"
    );
    let operations = load.operations + nodes as u64;
    let per_op = cluster.traffic().servers.messages as f64 / operations as f64;
    let (last, lost) = load.last_arrival(&mut cluster, ended);
    let lost = lost.into_iter();
    let healing = Healing {
        per_op,
        agreed: last.saturating_sub(ended),
        lost: lost
            .map(|(node, value)| (format!("n{node}"), load.broadcasts[value as usize]))
            .collect(),
        victim: names.swap_remove(0),
        injected_at,
    };
    println!(
        "seed {seed}: {per_op:.2} messages per operation, agreed after {:?}, lost {:?}",
        healing.agreed, healing.lost
    );
    healing
}

/// Runs a fault with many seeds, and asserts that no value is lost.
fn each(setting: Setting, inject: Fault, end: Fault, cost: f64, limit: Duration) {
    // One slow run takes as long as many fast ones.
    let seeds = if setting.0 > 10 { 4 } else { 30 };
    check(0..seeds, |seed| {
        let healing = run(seed, setting, inject, end);
        assert!(healing.lost.is_empty(), "{:?} is lost", healing.lost);
        assert!(healing.per_op <= cost, "{} messages", healing.per_op);
        assert!(healing.agreed <= limit, "agreed after {:?}", healing.agreed);
    });
}

fn one_apart(cluster: &mut Cluster<State>, nodes: &Nodes) {
    cluster.partition(&nodes[..1], &nodes[1..]);
}

fn halves(cluster: &mut Cluster<State>, nodes: &Nodes) {
    let (minority, majority) = nodes.split_at(nodes.len() / 2);
    cluster.partition(minority, majority);
}

/// Each node hears a majority. No two nodes hear the same one.
fn ring(cluster: &mut Cluster<State>, nodes: &Nodes) {
    for (index, node) in nodes.iter().enumerate() {
        for (other, name) in nodes.iter().enumerate() {
            let apart = index.abs_diff(other);
            if apart.min(nodes.len() - apart) > nodes.len() / 4 {
                cluster.partition_one_way([name], [node]);
            }
        }
    }
}

fn heal(cluster: &mut Cluster<State>, _: &Nodes) {
    cluster.heal();
}

#[test]
fn a_partition_with_fast_links() {
    for partition in [one_apart, halves, ring] {
        each(FAST, partition, heal, 6.0, secs(2));
    }
}

fn pause_in(setting: Setting) {
    let pause: Fault = |cluster, nodes| cluster.pause(&nodes[0]);
    let resume: Fault = |cluster, nodes| cluster.resume(&nodes[0]);
    each(setting, pause, resume, 4.0, secs(3));
}

#[test]
fn a_paused_node() {
    pause_in(FAST);
}

fn lose_in(setting: Setting) {
    let lossy: Fault = |cluster, _| cluster.set_loss(0.1);
    let reliable: Fault = |cluster, _| cluster.set_loss(0.0);
    each(setting, lossy, reliable, 4.0, secs(4));
}

#[test]
fn loss_of_a_tenth_of_all_messages() {
    lose_in(FAST);
}

fn duplicate_in(setting: Setting) {
    let twice: Fault = |cluster, _| cluster.set_duplicate(0.5);
    let once: Fault = |cluster, _| cluster.set_duplicate(0.0);
    each(setting, twice, once, 3.0, ms(350));
}

#[test]
fn duplication_of_half_of_all_messages() {
    duplicate_in(FAST);
}

/// A crash loses only the values that the node acknowledged and had no time to pass on.
fn kill_in(setting: Setting, seeds: u64) {
    check(0..seeds, |seed| {
        let healing = run(
            seed,
            setting,
            |cluster, nodes| cluster.crash(&nodes[0]),
            |cluster, nodes| cluster.restart(&nodes[0]),
        );
        for (node, sent) in &healing.lost {
            assert_eq!(*node, healing.victim);
            assert!(*sent + ms(400) > healing.injected_at, "sent at {sent:?}");
        }
        assert!(healing.per_op <= 4.0, "{} messages", healing.per_op);
        assert!(
            healing.agreed <= secs(3),
            "agreed after {:?}",
            healing.agreed
        );
    });
}

#[test]
fn a_killed_and_restarted_node() {
    kill_in(FAST, 30);
}

#[test]
fn a_clock_that_leaps_during_a_measurement_does_not_delay_values() {
    check(0..20, |seed| {
        let mut cluster = Cluster::with(5, |_| State::timed())
            .seed(seed)
            .latency(Latency::uniform(ms(19)))
            .start();
        // Every node measures its first round trips now.
        for step in 0..20 {
            cluster.run_for(ms(100));
            for node in 0..5 {
                if (seed + step + node) % 3 == 0 {
                    cluster.leap(&format!("n{node}"), secs(600));
                }
            }
        }
        cluster.partition(["n0", "n1"], ["n2", "n3", "n4"]);
        for message in 0..10 {
            let node = format!("n{}", message % 5);
            cluster.call(&node, Broadcast { message }).unwrap();
            cluster.run_for(secs(1));
        }
        cluster.heal();
        cluster.run_for(secs(20));
        for node in ["n0", "n1", "n2", "n3", "n4"] {
            let held = cluster.call(node, Read {}).unwrap();
            assert_eq!(held.len(), 10, "{node} has {held:?}");
        }
    });
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_partition_with_slow_links_and_load() {
        for partition in [one_apart, halves, ring] {
            each(SLOW, partition, heal, 8.0, secs(3));
        }
    }

    #[test]
    #[ignore = "slow"]
    fn other_faults_with_slow_links_and_load() {
        pause_in(SLOW);
        lose_in(SLOW);
        duplicate_in(SLOW);
        kill_in(SLOW, 4);
    }

    /// Two halves of the cluster each hold many values that the other half lacks.
    #[test]
    #[ignore = "slow"]
    fn a_long_partition_is_repaired_in_few_messages_of_bounded_size() {
        const NODES: usize = 25;
        const VALUES: u64 = 10_000;
        check(0..3, |seed| {
            let mut cluster = Cluster::<State>::new(NODES)
                .seed(seed)
                .latency(Latency::constant(ms(100)))
                .record_all()
                .start();
            let names: Vec<String> = cluster.nodes().map(str::to_owned).collect();
            halves(&mut cluster, &names);
            for message in 0..2 * VALUES {
                let side = message as usize % 2 * (NODES / 2);
                let index = side + message as usize / 2 % (NODES / 2);
                cluster.invoke(&names[index], Broadcast { message });
                cluster.run_for(Duration::from_micros(250));
            }
            cluster.run_for(secs(10));
            let healed = cluster.now();
            cluster.heal();
            assert!(
                cluster.run_until_quiet(secs(60)),
                "the nodes never stop sending"
            );
            for name in &names {
                assert_eq!(
                    cluster.call(name, Read {}).unwrap().len() as u64,
                    2 * VALUES
                );
            }
            let mut sizes: Vec<usize> = Vec::new();
            for entry in cluster.journal().entries() {
                if let EntryKind::Sent { line, .. } = &entry.what
                    && entry.at >= healed
                    && line.contains(r#""type":"spread""#)
                {
                    sizes.push(line.len());
                }
            }
            let count = sizes.len();
            let longest = sizes.iter().max().unwrap();
            println!("seed {seed}: {count} messages, the longest has {longest} bytes");
            assert!(count <= 12 * NODES, "{count} messages");
            assert!(*longest <= 32 * 1024, "{longest} bytes");
        });
    }
}

//! Tests that all nodes agree after any faults, and then stop sending.

use std::collections::BTreeSet;
use std::panic::catch_unwind;
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::log::Level;
use glomer_runtime::sim::{Cluster, Delivery, EntryKind, Latency, check, ms, secs};
use glomer_spread_support::{Load, Read, State};
use serde_json::{Value, json};

/// A cluster with its load and its faults.
struct FaultyCluster {
    cluster: Cluster<State>,
    load: Load,
    rng: Rng,
    nodes: u64,
    down: BTreeSet<String>,
    paused: BTreeSet<String>,
    /// The time of each node's last start.
    started: Vec<Duration>,
}

const LATENCIES: [Latency; 6] = [
    Latency::constant(ms(0)),
    Latency::constant(ms(10)),
    Latency::constant(ms(100)),
    Latency::uniform(ms(20)),
    Latency::exponential(ms(20)),
    Latency::exponential(ms(100)),
];

/// Cluster sizes with one hub, and with several hubs.
const STARS: &[u64] = &[2, 3, 3, 4, 5, 5, 5, 7, 9, 25];
const GROUPS: &[u64] = &[129, 130, 140, 150, 170, 200, 230, 260, 289, 300];

impl FaultyCluster {
    fn new(seed: u64, sizes: &[u64], ignored: Option<&'static str>) -> Self {
        let rng = Rng::seeded(seed);
        let nodes = *rng.choose(sizes).unwrap();
        let latency = *rng.choose(&LATENCIES).unwrap();
        let rate = *rng.choose(&[2.0, 10.0, 10.0, 50.0]).unwrap();
        let deliveries = [Delivery::OnTime, Delivery::InTurn];
        let cluster = Cluster::with(nodes as usize, move |_| State::ignoring(ignored))
            .seed(seed)
            .latency(latency)
            .delivery(*rng.choose(&deliveries).unwrap())
            .start();
        Self {
            cluster,
            load: Load::new(rate, rng.next_u64()),
            nodes,
            rng,
            down: BTreeSet::new(),
            paused: BTreeSet::new(),
            started: vec![Duration::ZERO; nodes as usize],
        }
    }

    fn node(&mut self) -> String {
        format!("n{}", self.rng.below(self.nodes))
    }

    fn shuffled(&mut self) -> Vec<String> {
        let mut nodes: Vec<String> = (0..self.nodes).map(|n| format!("n{n}")).collect();
        self.rng.shuffle(&mut nodes);
        nodes
    }

    /// Creates a partition of Jepsen's combined nemesis, or a one-way partition.
    fn partition(&mut self) {
        let nodes = self.shuffled();
        let size = nodes.len();
        match self.rng.below(6) {
            0 => self.cluster.partition(&nodes[..1], &nodes[1..]),
            1 => self
                .cluster
                .partition(&nodes[..size / 2], &nodes[size / 2..]),
            2 => self
                .cluster
                .partition(&nodes[..size / 3], &nodes[size / 3..]),
            3 => {
                // A ring in which each node sees the majority next to it.
                let majority = size / 2 + 1;
                for (index, node) in nodes.iter().enumerate() {
                    let distance = |other: usize| {
                        let apart = index.abs_diff(other);
                        apart.min(size - apart)
                    };
                    let mut others: Vec<usize> = (0..size).collect();
                    others.sort_by_key(|other| (distance(*other), *other));
                    for other in &others[majority.min(size)..] {
                        self.cluster.partition_one_way([&nodes[*other]], [node]);
                    }
                }
            }
            4 => self
                .cluster
                .partition_one_way(&nodes[..size / 2], &nodes[size / 2..]),
            _ => self.cluster.partition_one_way(&nodes[..1], &nodes[1..]),
        }
    }

    /// Selects the nodes for a fault: mostly one, sometimes a minority, a majority or all.
    fn victims(&mut self) -> Vec<String> {
        let mut nodes = self.shuffled();
        let size = nodes.len();
        let few = [1, 1, 1, 1, size.div_ceil(10), size.div_ceil(3)];
        let many = [size / 2 + 1, size];
        let victims = match self.rng.below(6) {
            0 => self.rng.choose(&many),
            _ => self.rng.choose(&few),
        };
        nodes.truncate(*victims.unwrap());
        nodes
    }

    fn random_fault(&mut self) {
        match self.rng.below(16) {
            0..4 => self.partition(),
            4..6 => self.cluster.heal(),
            6 => {
                let p = *self.rng.choose(&[0.0, 0.1, 0.1, 0.5]).unwrap();
                self.cluster.set_loss(p);
            }
            7 => {
                let p = *self.rng.choose(&[0.0, 0.1, 0.5]).unwrap();
                self.cluster.set_duplicate(p);
            }
            8 => {
                let factor = *self.rng.choose(&[1.0, 3.0, 10.0]).unwrap();
                self.cluster.slow(factor);
            }
            9 => {
                let node = self.node();
                let other = self.node();
                if other != node {
                    self.cluster
                        .set_link_latency(&node, &other, Latency::constant(ms(700)));
                }
            }
            10 | 11 => self.inject(Self::pause_or_resume),
            12 | 13 => self.inject(Self::crash_or_restart),
            _ => self.inject(Self::restart),
        }
    }

    fn inject(&mut self, fault: fn(&mut Self, &str)) {
        for node in self.victims() {
            fault(self, &node);
        }
    }

    fn pause_or_resume(&mut self, node: &str) {
        if self.paused.remove(node) {
            self.cluster.resume(node);
        } else if !self.down.contains(node) {
            self.paused.insert(node.to_owned());
            self.cluster.pause(node);
        }
    }

    fn crash_or_restart(&mut self, node: &str) {
        if self.down.contains(node) {
            self.restart(node);
        } else {
            self.paused.remove(node);
            self.down.insert(node.to_owned());
            self.cluster.crash(node);
        }
    }

    fn restart(&mut self, node: &str) {
        self.paused.remove(node);
        self.down.remove(node);
        let index: usize = node[1..].parse().unwrap();
        self.cluster.restart(node);
        self.started[index] = self.cluster.now();
    }

    fn cause_faults(&mut self) {
        let faults = 1 + self.rng.below(8);
        for _ in 0..faults {
            let time = ms(self.rng.range(50..3000));
            self.load.run(&mut self.cluster, time);
            self.random_fault();
        }
        let time = ms(self.rng.range(0..2000));
        self.load.run(&mut self.cluster, time);
    }

    fn end_faults(&mut self) {
        self.cluster.heal();
        self.cluster.set_loss(0.0);
        self.cluster.set_duplicate(0.0);
        self.cluster.slow(1.0);
        for node in std::mem::take(&mut self.paused) {
            self.cluster.resume(&node);
        }
        for node in self.down.clone() {
            self.restart(&node);
        }
    }

    /// Asserts that all nodes hold the same set, including all values of nodes that have run since
    /// the broadcast.
    fn assert_agreement(&mut self) {
        let nodes: Vec<String> = self.cluster.nodes().map(str::to_owned).collect();
        let mut all: Option<BTreeSet<u64>> = None;
        for node in &nodes {
            let values = self.cluster.call(node, Read {}).unwrap();
            let values: BTreeSet<u64> = values.into_iter().collect();
            match &all {
                None => all = Some(values),
                Some(all) => {
                    let differ: Vec<_> = all.symmetric_difference(&values).collect();
                    assert!(
                        differ.is_empty(),
                        "{node} and n0 do not agree on {differ:?}"
                    );
                }
            }
        }
        let all = all.unwrap();
        for operation in self.cluster.history() {
            let Some(Ok(_)) = &operation.result else {
                continue;
            };
            let request: serde_json::Value = serde_json::from_str(&operation.request).unwrap();
            let index: usize = operation.node[1..].parse().unwrap();
            if let Some(value) = request["message"].as_u64()
                && operation.completed.unwrap() >= self.started[index]
            {
                assert!(
                    all.contains(&value),
                    "{value} of {} is lost",
                    operation.node
                );
            }
        }
    }
}

/// Causes faults, ends them, and asserts that all nodes agree and soon stop sending. Returns the
/// time that this took.
fn agree_after_faults(seed: u64, sizes: &[u64], ignored: Option<&'static str>) -> Duration {
    let mut faulty = FaultyCluster::new(seed, sizes, ignored);
    faulty.cause_faults();
    faulty.end_faults();
    let healed = faulty.cluster.now();
    assert!(
        faulty.cluster.run_until_quiet(secs(300)),
        "the nodes never stop sending"
    );
    let silent_after = faulty.cluster.now() - healed;
    faulty.assert_agreement();
    let log: Vec<_> = faulty
        .cluster
        .log()
        .filter(|(_, _, record)| record.level == Level::Error)
        .collect();
    assert!(log.is_empty(), "{log:#?}");
    silent_after
}

#[test]
fn small_clusters_agree_after_any_faults() {
    check(0..100, |seed| {
        agree_after_faults(seed, STARS, None);
    });
}

#[test]
fn large_clusters_agree_after_any_faults() {
    check(0..2, |seed| {
        agree_after_faults(seed, GROUPS, None);
    });
}

/// The owner of a stream has died, and a node knows only a value after the missing part. The value
/// is also in another stream, so the node does not send it again.
#[test]
fn a_value_that_is_also_in_another_stream_is_not_sent_again() {
    for nodes in [3, 128, 129, 300] {
        let mut cluster = Cluster::<State>::new(nodes)
            .latency(Latency::constant(ms(10)))
            .record_all()
            .start();
        assert!(cluster.run_until_quiet(secs(60)));
        let parts = [
            r#"{"of":[0,111],"at":0,"values":[42]}"#,
            r#"{"of":[1,222],"at":5,"values":[42,43]}"#,
        ];
        for part in parts {
            inject(&mut cluster, part);
        }
        assert!(
            cluster.run_until_quiet(secs(60)),
            "the nodes never stop sending"
        );
        for node in 0..nodes {
            let values = cluster.call(&format!("n{node}"), Read {}).unwrap();
            assert_eq!(values, [42, 43], "at n{node} of {nodes}");
        }
        let again = |what: &EntryKind| match what {
            EntryKind::Sent { line, .. } => line.contains(r#""take":[42"#),
            _ => false,
        };
        let mut entries = cluster.journal().entries();
        assert!(entries.all(|entry| !again(&entry.what)), "{nodes} nodes");
    }
}

/// Makes `n1` send a part of a stream to `n2`.
fn inject(cluster: &mut Cluster<State>, part: &str) {
    let body = format!(r#"{{"type":"spread","run":7,"parts":[{part}]}}"#);
    let line = format!(r#"{{"src":"n1","dest":"n2","body":{body}}}"#);
    cluster.inject("n2", line);
}

/// Runs until a node requests a missing part, and returns whom it asks.
fn next_asked(cluster: &mut Cluster<State>) -> Value {
    let seen = cluster.journal().entries().count();
    for _ in 0..1_000 {
        cluster.run_for(ms(10));
        for entry in cluster.journal().entries().skip(seen) {
            if let EntryKind::Sent { line, .. } = &entry.what
                && let Ok(message) = serde_json::from_str::<Value>(line)
                && message["body"]["want"].is_array()
            {
                return message["dest"].clone();
            }
        }
    }
    panic!("no node requests a part");
}

#[test]
fn a_node_asks_for_the_rest_of_a_gap_where_it_exists() {
    // The test plays `n0`, which has three values of a stream, and `n1`, which has the first.
    let mut cluster = Cluster::<State>::new(3).record_all().start();
    cluster.crash("n0");
    cluster.crash("n1");
    let report = |node: &str, len: u64| {
        let body = json!({"type": "spread", "run": 7, "have": [[1, 222, len]]});
        json!({"src": node, "dest": "n2", "body": body}).to_string()
    };

    cluster.inject("n2", report("n0", 3));
    assert_eq!(next_asked(&mut cluster), "n0");
    assert_eq!(next_asked(&mut cluster), "n0");
    cluster.inject("n2", report("n1", 1));
    assert_eq!(next_asked(&mut cluster), "n1");

    inject(&mut cluster, r#"{"of":[1,222],"at":0,"values":[42]}"#);
    cluster.inject("n2", report("n0", 3));
    assert_eq!(next_asked(&mut cluster), "n0");
}

#[test]
fn a_part_beyond_any_stream_is_ignored() {
    let mut cluster = Cluster::<State>::new(3).start();
    let part = format!(r#"{{"of":[1,222],"at":{},"values":[42]}}"#, u64::MAX);
    inject(&mut cluster, &part);
    assert!(
        cluster.run_until_quiet(secs(60)),
        "the nodes never stop sending"
    );
    assert_eq!(cluster.call("n2", Read {}).unwrap(), Vec::<u64>::new());
    assert_eq!(cluster.log().count(), 0);
}

/// The hub is alive, but ignores the values that other nodes send to it.
#[test]
fn values_reach_all_nodes_without_a_working_hub() {
    for nodes in [5, 25, 129, 200] {
        let mut cluster = Cluster::with(nodes, |_| State::ignoring(Some("take")))
            .latency(Latency::constant(ms(100)))
            .start();
        let mut load = Load::new(20.0, 1);
        load.run(&mut cluster, secs(5));
        assert!(
            cluster.run_until_quiet(secs(60)),
            "the nodes never stop sending"
        );
        let all: Vec<u64> = (0..load.broadcasts.len() as u64).collect();
        for node in 0..nodes {
            let values = cluster.call(&format!("n{node}"), Read {}).unwrap();
            assert_eq!(values, all, "at n{node} of {nodes}");
        }
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn more_clusters_agree_after_any_faults() {
        check(100..1_000, |seed| {
            agree_after_faults(seed, STARS, None);
        });
        check(2..12, |seed| {
            agree_after_faults(seed, GROUPS, None);
        });
    }

    /// Each mechanism of repair is necessary: without it, the runs above fail.
    #[test]
    #[ignore = "slow"]
    fn without_any_part_of_the_repair_some_clusters_disagree() {
        const MUTATIONS: [(&str, &str); 4] = [
            ("requests for missing values", "want"),
            ("reports of what a node has", "have"),
            ("requests for a sign of life", "ask"),
            ("notices that all nodes have all values", "done"),
        ];
        for (what, part) in MUTATIONS {
            let agrees =
                |seed| catch_unwind(|| agree_after_faults(seed, STARS, Some(part))).is_ok();
            assert!(!(0..40).all(agrees), "without {what} all seeds agree");
        }
    }

    mod soaks {
        use super::*;

        #[test]
        #[ignore = "slow"]
        fn in_stars() {
            check(1_000..10_000, |seed| {
                agree_after_faults(seed, STARS, None);
            });
        }

        #[test]
        #[ignore = "slow"]
        fn in_groups() {
            check(0..1_000, |seed| {
                let silent_after = agree_after_faults(seed, GROUPS, None);
                println!("seed {seed}: silent after {silent_after:?}");
            });
        }
    }
}

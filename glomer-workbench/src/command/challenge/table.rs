//! The challenges, with their options and targets.

use std::time::Duration;

use glomer_checkers_core::checker::{Availability, ConsistencyModel};
use glomer_checkers_core::internal::Name;
use glomer_engine::faults::Partition;
use glomer_test::internal::case::{Case, Concurrency, DeliveryOrder};

use super::targets::{REPLICATION, Target, maximum, median, messages};

pub(super) struct Challenge {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    /// Possible names of the program, the best one first.
    pub(super) programs: &'static [&'static str],
    pub(super) workload: &'static str,
    /// Returns the settings on the page of the challenge.
    pub(super) case: fn() -> Case,
    /// Targets that the run must meet besides being valid.
    pub(super) targets: &'static [Target],
    pub(super) sequel: Option<Sequel>,
    /// What Glomer's own solution needs. The tests of the solutions keep it true.
    pub(super) cost: Cost,
}

/// The messages between nodes and services for each operation, and the bytes of their bodies.
pub(super) struct Cost {
    pub(super) messages: f64,
    pub(super) bytes: f64,
}

const fn cost(messages: f64, bytes: f64) -> Cost {
    Cost { messages, bytes }
}

/// What follows once the official runs have passed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sequel {
    /// The nodes must also be correct under partitions. The targets apply only to the official options.
    Partitions,
    /// The same, but the page names no partitions, so a failure is only a caveat.
    OptionalPartitions,
    /// The nodes must also be safe with many clients.
    Contention,
}

impl Challenge {
    /// Returns the settings that the user cannot change.
    pub(super) fn settings(&self) -> Case {
        Case {
            // With these three, a stuck node, a late value or a dropped request fails the run, including in a replay.
            deny: Some([Name::Unanswered].into()),
            require_progress: Some(true),
            recovery_time: Some(Duration::from_secs(10)),
            // The targets rest on Maelstrom's latencies.
            delivery: Some(DeliveryOrder::InTurn),
            ..(self.case)()
        }
    }

    /// Returns the settings of the runs to which the targets apply.
    pub(super) fn official_settings(&self) -> Case {
        let mut case = self.settings();
        let replicates = self.targets.iter().any(|target| target.is_replication);
        case.add_denied(replicates.then_some(Name::NotReplicated));
        case
    }
}

fn load(nodes: usize, seconds: u64, rate: f64) -> Case {
    Case {
        node_count: Some(nodes),
        time_limit: Some(Duration::from_secs(seconds)),
        rate: Some(rate),
        ..Case::default()
    }
}

fn busy(nodes: usize) -> Case {
    Case {
        concurrency: Some(Concurrency::PerNode(2)),
        ..load(nodes, 20, 1_000.0)
    }
}

fn transactions(nodes: usize, model: &str) -> Case {
    let model: ConsistencyModel = model.parse().expect("the checker knows this model");
    Case {
        consistency_models: Some(vec![model]),
        availability: Some(Availability::Total),
        ..busy(nodes)
    }
}

const BROADCAST: &[&str] = &["broadcast"];
const TXN: &[&str] = &["txn_rw_register", "txn"];

/// All challenges, with the options and targets of <https://fly.io/dist-sys/>.
pub(super) const CHALLENGES: [Challenge; 14] = [
    Challenge {
        name: "1",
        about: "Echo",
        programs: &["echo"],
        workload: "echo",
        case: || load(1, 10, 5.0),
        targets: &[],
        sequel: None,
        cost: cost(0.0, 0.0),
    },
    Challenge {
        name: "2",
        about: "Unique ids, totally available under partitions",
        programs: &["unique_ids"],
        workload: "unique-ids",
        case: || Case {
            availability: Some(Availability::Total),
            nemesis: Some(Partition.into()),
            ..load(3, 30, 1000.0)
        },
        targets: &[],
        sequel: None,
        cost: cost(0.0, 0.0),
    },
    Challenge {
        name: "3a",
        about: "Broadcast on one node",
        programs: BROADCAST,
        workload: "broadcast",
        case: || load(1, 20, 10.0),
        targets: &[],
        sequel: None,
        cost: cost(0.0, 0.0),
    },
    Challenge {
        name: "3b",
        about: "Broadcast on several nodes",
        programs: BROADCAST,
        workload: "broadcast",
        case: || load(5, 20, 10.0),
        targets: &[],
        sequel: None,
        cost: cost(2.22, 227.0),
    },
    Challenge {
        name: "3c",
        about: "Broadcast under partitions",
        programs: BROADCAST,
        workload: "broadcast",
        case: || Case {
            nemesis: Some(Partition.into()),
            ..load(5, 20, 10.0)
        },
        targets: &[],
        sequel: None,
        cost: cost(2.84, 280.0),
    },
    Challenge {
        name: "3d",
        about: "Broadcast with few messages, and fast",
        programs: BROADCAST,
        workload: "broadcast",
        case: || Case {
            latency: Some(Duration::from_millis(100)),
            ..load(25, 20, 100.0)
        },
        targets: &[messages(30.0), median(400.0), maximum(600.0)],
        sequel: Some(Sequel::Partitions),
        cost: cost(1.88, 196.0),
    },
    Challenge {
        name: "3e",
        about: "Broadcast with fewer messages",
        programs: BROADCAST,
        workload: "broadcast",
        case: || Case {
            latency: Some(Duration::from_millis(100)),
            ..load(25, 20, 100.0)
        },
        targets: &[messages(20.0), median(1_000.0), maximum(2_000.0)],
        sequel: Some(Sequel::OptionalPartitions),
        cost: cost(1.88, 196.0),
    },
    Challenge {
        name: "4",
        about: "A counter that only grows, under partitions",
        programs: &["g_counter", "counter"],
        workload: "g-counter",
        case: || Case {
            nemesis: Some(Partition.into()),
            ..load(3, 20, 100.0)
        },
        targets: &[],
        sequel: Some(Sequel::Contention),
        cost: cost(1.04, 113.0),
    },
    Challenge {
        name: "5a",
        about: "Kafka-style logs on one node",
        programs: &["kafka_single", "kafka"],
        workload: "kafka",
        case: || busy(1),
        targets: &[],
        sequel: Some(Sequel::Contention),
        cost: cost(0.0, 0.0),
    },
    Challenge {
        name: "5b",
        about: "Kafka-style logs on several nodes",
        programs: &["kafka"],
        workload: "kafka",
        case: || busy(2),
        targets: &[],
        sequel: Some(Sequel::Contention),
        cost: cost(6.45, 534.0),
    },
    Challenge {
        name: "5c",
        about: "Kafka-style logs, efficiently",
        programs: &["kafka_efficient", "kafka"],
        workload: "kafka",
        case: || busy(2),
        targets: &[],
        sequel: Some(Sequel::Contention),
        cost: cost(1.44, 225.0),
    },
    Challenge {
        name: "6a",
        about: "Transactions on one node",
        programs: TXN,
        workload: "txn-rw-register",
        case: || transactions(1, "read-uncommitted"),
        targets: &[],
        sequel: None,
        cost: cost(0.0, 0.0),
    },
    Challenge {
        name: "6b",
        about: "Read-uncommitted transactions, totally available under partitions",
        programs: TXN,
        workload: "txn-rw-register",
        case: || Case {
            nemesis: Some(Partition.into()),
            ..transactions(2, "read-uncommitted")
        },
        targets: &[REPLICATION],
        sequel: None,
        cost: cost(0.02, 37.0),
    },
    Challenge {
        name: "6c",
        about: "Read-committed transactions, totally available under partitions",
        programs: TXN,
        workload: "txn-rw-register",
        case: || Case {
            nemesis: Some(Partition.into()),
            ..transactions(2, "read-committed")
        },
        targets: &[REPLICATION],
        sequel: None,
        cost: cost(0.02, 37.0),
    },
];

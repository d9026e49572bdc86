//! What a run draws from its seed, unless the user sets it.
//!
//! With the same settings each time, some bugs could never appear.

use std::time::Duration;

use glomer_runtime::Rng;

use crate::faults::Faults;
use crate::workloads::{AnyWorkload, UniqueIds, Workload};

/// Returns the maximum delay before a node handles a message: 2 ms for half of the seeds, otherwise
/// 5 or 10 ms. Only long delays show reads from copies that lag behind. Unique ids need no copies, and
/// tests of them may expect a fast reply.
pub fn turn_latency(workload: &str, seed: u64) -> Duration {
    let millis = match Rng::named(seed, &["turn latency"]).below(4) {
        _ if workload == UniqueIds::NAME => 2,
        0 => 5,
        1 => 10,
        _ => 2,
    };
    Duration::from_millis(millis)
}

/// Returns the number of clients for each node: one or two. Only a node with two clients can confuse
/// them. A workload of another crate may expect one.
pub fn clients_per_node(workload: &AnyWorkload, seed: u64) -> usize {
    let has_two = Rng::named(seed, &["clients per node"]).chance(0.5);
    1 + usize::from(has_two && workload.is_maelstroms())
}

/// Range of the mean latency in ms. The timeouts of most protocols are in it.
const LATENCY: (f64, f64) = (5.0, 400.0);

/// Range of the mean time between two operations of the nemesis, in seconds.
const NEMESIS_INTERVAL: (f64, f64) = (0.5, 5.0);

/// Range of the average number of operations per second.
const RATE: (f64, f64) = (2.5, 30.0);

/// Minimum number of operations in a run with few operations.
const FEW: f64 = 40.0;

/// The settings that each seed of a search draws.
///
/// With frequent faults, and latencies near the timeouts of a protocol, most bugs show within fewer
/// runs. Some show only with one kind of fault and few operations, so a quarter of the seeds has
/// those.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SearchSettings {
    /// Mean of the latency in ms, which is exponentially distributed. An eighth of the seeds has none.
    pub latency: u32,
    /// Mean time between two operations of the nemesis, in seconds.
    pub nemesis_interval: f64,
    /// Average number of operations per second.
    pub rate: f64,
    /// Clients of each node, with a workload of this crate.
    clients: usize,
    /// Whether node faults target at most a minority.
    pub keeps_majority: bool,
    /// Whether the run begins fault-free, and its faults share their time.
    pub faults_share_time: bool,
    /// Maximum number of kinds of faults.
    kinds: usize,
    seed: u64,
}

impl SearchSettings {
    /// Draws the settings of a run of this length.
    pub fn from_seed(seed: u64, time_limit: Duration) -> SearchSettings {
        let rng = |name: &str| Rng::named(seed, &["search", name]);
        let few = rng("few").chance(0.25);
        let rate = between(&rng("rate"), RATE);
        let min = FEW / time_limit.as_secs_f64().max(1.0);
        let clients = [1, 2, 4, 4];
        let latency = rng("latency");
        SearchSettings {
            // Messages that cause each other without end show only without latency.
            latency: if latency.chance(0.125) {
                0
            } else {
                between(&latency, LATENCY).round() as u32
            },
            nemesis_interval: between(&rng("interval"), NEMESIS_INTERVAL),
            rate: if few {
                rounded((rate / 10.0).max(min)).min(rate)
            } else {
                rate
            },
            clients: clients[rng("clients").below(4) as usize],
            keeps_majority: rng("targets").chance(0.7),
            faults_share_time: rng("timing").chance(0.875),
            kinds: if few {
                1
            } else {
                rng("kinds").range(2..5) as usize
            },
            seed,
        }
    }

    /// Returns the number of clients for each node. A workload of another crate may expect one.
    pub fn clients_per_node(&self, workload: &AnyWorkload) -> usize {
        if workload.is_maelstroms() {
            self.clients
        } else {
            1
        }
    }

    /// Returns the subset of the faults that this run injects. With many at once, hardly an
    /// operation would succeed, and one fault would undo the work of another (Groce et al., Swarm
    /// Testing, 2012).
    pub fn faults(&self, faults: &Faults) -> Faults {
        let mut indices: Vec<usize> = (0..faults.iter().count()).collect();
        if let Some(first) = self.seed.checked_rem(indices.len() as u64) {
            // The first fault goes round, so that `n` seeds in a row cover `n` faults.
            indices.swap(0, first as usize);
            Rng::named(self.seed, &["search", "faults"]).shuffle(&mut indices[1..]);
        }
        indices.truncate(self.kinds);
        let all = faults.iter().enumerate();
        all.filter(|(index, _)| indices.contains(index))
            .map(|(_, fault)| fault.clone())
            .collect()
    }
}

/// Draws a number from a tenth of the limit to the limit.
pub fn up_to(rng: &Rng, limit: f64) -> f64 {
    between(rng, (limit / 10.0, limit)).min(limit)
}

/// Draws a number with two digits, evenly on a logarithmic scale.
fn between(rng: &Rng, (min, max): (f64, f64)) -> f64 {
    rounded((min.ln() + (max / min).ln() * rng.unit()).exp())
}

/// Rounds a number to two digits, so that people can copy it.
fn rounded(number: f64) -> f64 {
    format!("{number:.1e}").parse().unwrap_or(number)
}

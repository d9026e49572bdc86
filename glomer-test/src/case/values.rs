//! The types of settings.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;
use std::time::Duration;

use clap::ValueEnum;
use glomer_runtime::sim::{Delivery, Latency};
use serde::{Deserialize, Serialize};

/// The values of `--clock`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClockKind {
    /// Real time.
    Real,
    /// Virtual time, which stands still while nodes work. A run takes no longer than its
    /// computations, and is deterministic: the same seed reproduces it byte for byte. Programs that
    /// do not use Glomer need Linux and the permission to use ptrace.
    Virtual,
}

/// The values of `--latency-dist`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LatencyDist {
    /// Always the average.
    Constant,
    /// Evenly distributed from zero to twice the average.
    Uniform,
    /// Mostly short, sometimes very long.
    Exponential,
}

impl LatencyDist {
    pub(crate) fn from_latency(latency: Latency) -> LatencyDist {
        let mut all = LatencyDist::value_variants().iter().copied();
        all.find(|dist| dist.around(latency.mean()) == latency)
            .expect("each shape has a variant")
    }

    /// Returns the latency with this mean.
    pub(super) fn around(self, mean: Duration) -> Latency {
        match self {
            LatencyDist::Constant => Latency::constant(mean),
            LatencyDist::Uniform => Latency::uniform(mean),
            LatencyDist::Exponential => Latency::exponential(mean),
        }
    }
}

/// The values of `--delivery`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DeliveryOrder {
    /// As under Maelstrom, a node receives one message at a time. Later messages, including client
    /// requests, wait until the latency of the first has passed.
    InTurn,
    /// Each message arrives after its own latency. Requests from clients arrive at once.
    OnTime,
}

impl From<DeliveryOrder> for Delivery {
    fn from(order: DeliveryOrder) -> Delivery {
        match order {
            DeliveryOrder::InTurn => Delivery::InTurn,
            DeliveryOrder::OnTime => Delivery::OnTime,
        }
    }
}

/// How many nodes a fault targets at once: the values of `--nemesis-targets` and
/// [`Test::nemesis_targets`](crate::Test::nemesis_targets).
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[non_exhaustive]
pub enum NemesisTargets {
    /// Any number of nodes.
    Any,
    /// Less than half of the nodes, so that the others can continue.
    Minority,
}

/// When faults are active: the values of `--nemesis-timing` and [`Test::nemesis_timing`](crate::Test::nemesis_timing).
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[non_exhaustive]
pub enum NemesisTiming {
    /// As under Maelstrom, each fault begins at once, and is active half of the time.
    Separate,
    /// The run begins fault-free, and the faults together are active half of the time.
    Shared,
    /// A minority is always cut off, and the partition moves as soon as a write is acknowledged. Killed nodes
    /// restart within milliseconds.
    Rounds,
}

/// The value of `--concurrency`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concurrency {
    /// This number of clients.
    Total(usize),
    /// This number of clients for each node.
    PerNode(usize),
}

impl Concurrency {
    /// Returns the total number of clients in a cluster of this size.
    #[doc(hidden)]
    pub fn total(self, nodes: usize) -> usize {
        match self {
            Concurrency::Total(count) => count,
            Concurrency::PerNode(count) => count.saturating_mul(nodes),
        }
    }
}

impl FromStr for Concurrency {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (digits, of): (&str, fn(usize) -> Self) = match text.strip_suffix('n') {
            Some(digits) => (digits, Concurrency::PerNode),
            None => (text, Concurrency::Total),
        };
        match digits.parse() {
            Ok(count) if count > 0 && digits.bytes().all(|byte| byte.is_ascii_digit()) => {
                Ok(of(count))
            }
            _ => Err("must be an integer above 0, optionally followed by n".to_owned()),
        }
    }
}

impl fmt::Display for Concurrency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Concurrency::Total(count) => write!(f, "{count}"),
            Concurrency::PerNode(count) => write!(f, "{count}n"),
        }
    }
}

/// The program of the nodes, by the options that select it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NodeProgram {
    /// Path of the program, or the name of a binary of the package.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bin: Option<String>,
    /// Name of an example.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub example: Option<String>,
    /// Name of a package.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub package: Option<String>,
}

impl NodeProgram {
    /// Returns whether the options name no program.
    pub fn is_empty(&self) -> bool {
        self.options().next().is_none()
    }

    /// Returns the names and values of the options.
    pub fn options(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let all = [
            ("bin", &self.bin),
            ("package", &self.package),
            ("example", &self.example),
        ];
        all.into_iter()
            .filter_map(|(name, value)| Some((name, value.as_ref()?)))
    }
}

/// Returns the names of the nodes with these numbers: `n0`, `n1` and so on.
pub fn numbered_nodes(numbers: Range<usize>) -> Vec<String> {
    numbers.map(|number| format!("n{number}")).collect()
}

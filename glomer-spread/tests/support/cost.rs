//! Measures the cost of spreading a value, and computes it by the formula: a row of the table in
//! `glomer-spread/DESIGN.md`.

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_spread::STRETCH;

use crate::measure;

const LINK: Latency = Latency::constant(ms(100));
const LINK_SECONDS: f64 = 0.1;

/// The cost for one cluster size and load.
pub struct Cost {
    pub nodes: usize,
    pub rate: f64,
    pub messages: f64,
    bytes: f64,
    median: f64,
    max: f64,
}

impl Cost {
    pub fn measure(nodes: usize, rate: f64) -> Self {
        // Measure some hundred values, for at least a few seconds.
        let time = secs((300.0 / rate).clamp(4.0, 200.0) as u64);
        // Half of the operations are reads.
        let figures = measure(nodes, 2.0 * rate, LINK, 1, time);
        let per_value = figures.operations / figures.values;
        Self {
            nodes,
            rate,
            messages: figures.per_op * per_value,
            bytes: figures.bytes_per_op * per_value,
            median: figures.median / 1e3 / LINK_SECONDS,
            max: figures.max / 1e3 / LINK_SECONDS,
        }
    }

    /// Returns the messages per value for a hub that always batches: the messages that it receives,
    /// and those that it sends to all nodes.
    pub fn expected(nodes: usize, rate: f64) -> f64 {
        let others = nodes as f64 - 1.0;
        let gathered = 1.0 + rate * 2.0 * LINK_SECONDS * STRETCH;
        let handed = (others / nodes as f64).min(8.0 * others / gathered);
        handed + others / gathered
    }

    pub fn row(&self) -> String {
        let Self { nodes, rate, .. } = self;
        format!(
            "| {nodes} | {rate} | {:.2} | {:.2} | {:.0} | {:.1} | {:.1} |",
            self.messages,
            Self::expected(*nodes, *rate),
            self.bytes,
            self.median,
            self.max
        )
    }
}

//! The cluster that each simulator runs: five nodes, each sends a small JSON message to the next one
//! every 10 ms. A program takes the simulated seconds, and prints the number of handled messages.

use std::time::Duration;

pub(crate) const NODES: usize = 5;
pub(crate) const PERIOD: Duration = Duration::from_millis(10);
/// Latencies are between zero and twice this time.
pub(crate) const MEAN_LATENCY: Duration = Duration::from_millis(5);

/// Returns the time to simulate, from the program's argument.
pub(crate) fn duration() -> Duration {
    let seconds: Option<u64> = std::env::args().nth(1).and_then(|arg| arg.parse().ok());
    Duration::from_secs(seconds.expect("pass the number of seconds to simulate"))
}

//! Limits of the numbers that options and schedules set.

pub use glomer_runtime::internal::LONGEST;
pub(super) use glomer_runtime::internal::up_to_a_year as time;

/// Maximum number of nodes; no machine can run more processes.
pub const MAX_NODES: usize = 100_000;

/// Maximum number of clients; no machine can run more.
pub const MAX_CLIENTS: usize = 1_000_000;

/// Maximum number of keys that operations choose from at a time.
pub const MAX_KEYS: usize = 1_000_000;

/// Maximum number of operations in a transaction.
pub const MAX_TXN_LENGTH: usize = 100_000;

/// Maximum number of parallel runs.
pub const MAX_JOBS: usize = 1_000;

/// Maximum factor for latencies.
pub(super) const MAX_SLOW: f64 = 1e6;

/// Maximum size of a file with a schedule, with names or with seeds, in bytes. A schedule takes about
/// six times as much in memory.
pub const MAX_FILE_BYTES: u64 = 128 << 20;

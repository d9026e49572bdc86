//! What the nodes of a `Test` take from their process: the keys of hash tables, and loggers. Each needs its feature.

#[cfg(all(
    feature = "seeded-hashes",
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod hash_keys;
#[cfg(feature = "logs")]
mod loggers;

use glomer_engine::internal::drivers::Run;

/// Performs a run in the environment that the features ask for. `keeps_logs` says whether someone reads its logs.
#[allow(unused_variables, reason = "each feature uses one parameter")]
pub(crate) fn around(seed: u64, keeps_logs: bool, run: impl FnOnce() -> Run + Send) -> Run {
    #[cfg(feature = "logs")]
    let run = || {
        if keeps_logs {
            loggers::capturing(run)
        } else {
            run()
        }
    };
    #[cfg(all(
        feature = "seeded-hashes",
        target_os = "linux",
        any(target_arch = "x86_64", target_arch = "aarch64")
    ))]
    let run = || hash_keys::seeded(seed, run);
    run()
}

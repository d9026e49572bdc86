//! Tests of the features `logs` and `seeded-hashes`.

#[cfg(target_os = "linux")]
mod hashes;
mod logs;

//! Runs the solution of a challenge that the first argument names.
//!
//! Cargo builds for a test only the programs of its own package, so the examples of `challenges` may be outdated.

use std::process::ExitCode;

pub fn main() -> ExitCode {
    let name: String = std::env::args().nth(1).unwrap_or_default();
    match name.as_str() {
        "echo" => challenges::echo::run(),
        "g_counter" => challenges::g_counter::run(),
        "g_set" => challenges::g_set::run(),
        "kafka" => challenges::kafka::run(),
        "kafka_efficient" => challenges::kafka_efficient::run(),
        "kafka_single" => challenges::kafka_single::run(),
        "lin_kv" => challenges::lin_kv::run(),
        "pn_counter" => challenges::pn_counter::run(),
        "txn_list_append" => challenges::txn_list_append::run(),
        "txn_rw_register" => challenges::txn_rw_register::run(),
        "unique_ids" => challenges::unique_ids::run(),
        _ => panic!("no solution has the name {name:?}; add it to tests/nodes/solution.rs"),
    }
}

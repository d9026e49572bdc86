//! Tests the checkers with small histories, correct ones and ones with a single known anomaly, and
//! with thousands of generated histories.

mod counter;
mod echo;
mod generated;
mod kafka;
mod lin_kv;
mod linearizability;
mod models;
mod set_full;
mod txn;
mod unique_ids;

//! Solutions of the Gossip Glomers challenges, one module for each node.
//!
//! `examples/` has a program of the same name for each node. [`raft`] is a part of two of them.

pub mod echo;
pub mod g_counter;
pub mod g_set;
pub mod kafka;
pub mod kafka_efficient;
pub mod kafka_single;
pub mod lin_kv;
pub mod pn_counter;
pub mod raft;
pub mod txn_list_append;
pub mod txn_rw_register;
pub mod unique_ids;

#[cfg(test)]
mod faults;

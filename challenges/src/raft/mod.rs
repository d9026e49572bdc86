//! Raft as a part: it replicates any [`StateMachine`]. [`lin_kv`](crate::lin_kv) and
//! [`txn_list_append`](crate::txn_list_append) use it.
//!
//! | file | content |
//! | --- | --- |
//! | `requests.rs` | takes the requests of clients to the leader |
//! | `protocol.rs` | agrees on a log with the other nodes |
//! | `log.rs` | the log, in memory and on the disk |
//! | `replica.rs` | applies the log to the state machine, each change once |
//! | `roster.rs` | the voting members |
//!
//! # Guarantees
//!
//! - Answers are linearizable, whatever the network does, and whichever nodes are killed at any
//!   time.
//! - The cluster is available while a majority of the voting members run and reach each other.
//!
//! A node stores its term, its vote, the log and the state machine on its disk. So a killed node
//! is a voting member again as soon as it runs. A node that has lost its disk, or has none, has
//! lost its votes. The other members must admit it again before it can vote. So the cluster
//! survives any number of such losses, one after the other.
//!
//! # Limits
//!
//! If a majority has no data, because its disks are lost or it never ran, data may be lost:
//!
//! - While another node answers, the cluster stops, and all nodes must start again with empty disks.
//! - If no other node answers for five seconds, the majority begins a new cluster. It cannot know that
//!   there was another one.

mod log;
mod protocol;
mod replica;
mod requests;
mod roster;

pub use protocol::Raft;
pub use replica::{Data, StateMachine};

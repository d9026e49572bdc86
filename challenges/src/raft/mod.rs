//! Raft as a part: it replicates any [`StateMachine`]. [`lin_kv`](crate::lin_kv) and
//! [`txn_list_append`](crate::txn_list_append) use it.
//!
//! | file | content |
//! | --- | --- |
//! | `requests.rs` | takes the requests of clients to the leader |
//! | `protocol.rs` | agrees on a log with the other nodes |
//! | `follower.rs` | what the leader knows about another node |
//! | `waiters.rs` | the requests that wait at the leader |
//! | `snapshot.rs` | snapshots in pieces, for a node that is far behind |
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
//! # Names
//!
//! Raft uses these names, after the prefix of its part:
//!
//! - Messages: `greet`, `greeted`, `request_vote`, `vote`, `append`, `install`, `appended` and `execute`.
//! - On the disk: the keys `run`, `vote`, `members`, `formation`, `base` and `machine`, and the log `log`.
//!
//! # Limits
//!
//! A state machine that fails [`Disk::check`](glomer_runtime::Disk::check) gets no snapshot. Until it
//! passes again, the log on the disk grows, and a node that is far behind cannot catch up.
//!
//! If a majority has no data, because its disks are lost or it never ran, data may be lost:
//!
//! - While another node answers, the cluster stops, and all nodes must start again with empty disks.
//! - If no other node answers for five seconds, the majority begins a new cluster. It cannot know that
//!   there was another one.

mod follower;
mod log;
mod protocol;
mod replica;
mod requests;
mod roster;
mod snapshot;
mod waiters;

pub use protocol::Raft;
#[cfg(test)]
pub(crate) use protocol::invariants;
pub use replica::{Data, StateMachine};

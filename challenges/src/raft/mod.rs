//! Raft as a part: it replicates any [`StateMachine`]. [`lin_kv`](crate::lin_kv) and
//! [`txn_list_append`](crate::txn_list_append) use it.
//!
//! | file | content |
//! | --- | --- |
//! | `requests.rs` | takes the requests of clients to the leader |
//! | `protocol.rs` | agrees on a log with the other nodes |
//! | `follower.rs` | what the leader knows about another node |
//! | `waiters.rs` | the requests that wait at the leader |
//! | `snapshot.rs` | takes and checks snapshots, and sends them in pieces |
//! | `fingerprint.rs` | compares a state with the one that its snapshot loads |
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
//! survives any number of such losses, one after the other, once all nodes are members.
//!
//! # Names
//!
//! Raft uses these names, after the prefix of its part:
//!
//! - Messages: `greet`, `greeted`, `request_vote`, `vote`, `append`, `install`, `appended` and `execute`.
//! - On the disk: the keys `run`, `vote`, `members`, `formation`, `base` and `machine`, and the log `log`.
//!
//! The part is sealed, so the node refuses any other write to these names on the disk.
//!
//! # Types that JSON does not keep
//!
//! Serde cannot load some values, and loads others changed; see
//! [`Disk::reload`](glomer_runtime::Disk::reload).
//!
//! | value | if it does not load | if it loads changed |
//! | --- | --- | --- |
//! | a change | error 14 abort | Every node, including the leader, applies the loaded change. |
//! | the state | no snapshot | no snapshot |
//! | a query through a follower | error 14 abort | The leader answers the loaded query. |
//! | an answer through a follower | an indefinite error; a change takes effect once | The caller gets the loaded answer. |
//!
//! A node loads each snapshot before it stores it. It compares what both states give to serde, and their
//! `Debug` texts. Only the entries of maps and sets may have another order. Only `Debug` reveals a field with
//! `#[serde(skip)]`, the name of an untagged variant, or the order of a list with a custom `Serialize`.
//! So `Debug` must show these if they matter, and should leave out a cache.
//!
//! Without a snapshot, the node logs the cause, and tries again after
//! [`SNAPSHOT_INTERVAL`](StateMachine::SNAPSHOT_INTERVAL) entries. It loses nothing, but its log grows,
//! in memory and on the disk.
//!
//! # Panics
//!
//! A panic in [`apply`](StateMachine::apply) ends the node, which logs the entry and its change. After a
//! restart, the node rebuilds its state from its disk, so the state has each change once.
//!
//! A change that always panics ends one leader after the other, even after restarts, until the cluster
//! has no majority. Raft does not skip the change, because another node may have applied it. Fix `apply`,
//! and restart the nodes with their disks.
//!
//! # Limits
//!
//! If a majority has no data, because its disks are lost or it never ran, data may be lost:
//!
//! - While another node answers, the cluster stops, and all nodes must start again with empty disks.
//! - If no other node answers for five seconds, the majority begins a new cluster. It cannot know that
//!   there was another one.
//!
//! Until a new cluster has admitted all its nodes, one lost disk may stop it in the same way.

mod fingerprint;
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

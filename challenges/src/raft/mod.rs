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
//! | `identity.rs` | tells one cluster from another |
//! | `founding.rs` | lets an operator choose which nodes may found a cluster |
//! | `census.rs` | explains why a cluster has stopped |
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
//! So if one disk is damaged, restart its node with an empty one. Never
//! restore an older copy: the node would vote without entries that it has acknowledged.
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
//! Without a snapshot, the node logs the cause, and tries again
//! [later](StateMachine::SNAPSHOT_INTERVAL). It loses nothing, but its log grows, in memory and on the
//! disk.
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
//! # Founding a cluster
//!
//! Nodes with empty disks found a cluster only if all of them answer that they know none. So a new cluster
//! serves nothing until all its nodes have run, and no second cluster replaces one that a disk still has.
//!
//! To change that, pass a [`Founding`] to [`Raft::new`], or start `lin_kv` and `txn_list_append` with
//! `GLOMER_RAFT_FOUNDING`:
//!
//! - `majority`: a majority founds a cluster after each of its nodes has waited five seconds without word of one.
//!   It cannot know whether the silent nodes have data, so a lost disk can lead to a **second cluster**, which
//!   lacks the acknowledged writes.
//! - `forbidden`: the node only joins. A cluster that has lost all its disks then stays stopped.
//!
//! Each cluster has a random identity. A member never follows or votes in another cluster, and logs each
//! node of one. Clusters whose disks predate identities all have the identity 0. Their nodes can be
//! upgraded one at a time, but a node from before identities cannot join a newer cluster. The leader
//! sends entries only to nodes that have answered with its identity. Such an old node still heeds the
//! heartbeats, which disturb its own cluster, so stop or upgrade it.
//!
//! Of two clusters, only one with the votes of a majority of all nodes can admit the other's emptied nodes.
//!
//! # When a cluster stops
//!
//! A cluster stops for good if fewer than a majority of its nodes have a vote. A node has none from the loss
//! of its disk until it learns of its admission. The same holds for a node without which the cluster was
//! founded, so one lost disk can stop a cluster that has not yet admitted all its nodes.
//!
//! After six seconds without a leader, the log and the errors of requests name the lost votes, and the
//! member with the newest log. **Keep that member's disk.** Then:
//!
//! 1. If a lost disk is intact, such as a volume that was not mounted, restart its node with it. This helps
//!    unless a leader has begun to replace that disk. An older backup is not safe, because it lacks later
//!    votes and entries.
//! 2. Otherwise, stop all nodes. Start that member on a copy of its disk, as the only node in its node
//!    list. It serves its data, which lacks the writes that only the lost disks had. The copy gets a new
//!    identity, so it cannot rejoin the old cluster.
//! 3. To replicate the data again, write it to a new cluster. Do not add nodes to that member's list.
//!
//! # Limits
//!
//! - This Raft serves states of up to about 5 MB of JSON. A node handles no message while it takes a
//!   snapshot, and a pause of 0.7 s can cost a leader its term.
//!   `cargo bench -p challenges --bench fill` prints the longest pause.
//! - The transport must carry messages of 520 KiB. Longer entries and snapshots travel in pieces. A
//!   follower forwards a request, and gets its answer, in one message each. If the transport refuses
//!   that message, only this request times out.
//! - Beside [openraft](https://docs.rs/openraft), it lacks membership changes, learners, custom log
//!   storage, snapshots in the background, configurable timeouts, and metrics. It has no leader transfer.

mod census;
mod fingerprint;
mod follower;
mod founding;
mod identity;
mod log;
mod protocol;
mod replica;
mod requests;
mod roster;
mod snapshot;
mod waiters;

pub use founding::Founding;
pub(crate) use founding::run;
pub use protocol::Raft;
#[cfg(test)]
pub(crate) use protocol::invariants;
pub use replica::{Data, StateMachine};

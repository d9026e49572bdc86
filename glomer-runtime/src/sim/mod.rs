//! Tests whole clusters in virtual time, inside `cargo test`.
//!
//! A [`Cluster`] runs any number of nodes in one thread, together with Maelstrom's services,
//! clients, and a network that delays, loses and duplicates messages. The nodes are the same as
//! with [`run`](crate::run), and read and write the same lines.
//!
//! Time is virtual: a simulated minute takes as long as the nodes need to handle its messages,
//! a few microseconds each. Runs are deterministic: all randomness comes from a seed, so the
//! seed reproduces a failure.
//!
//! # A first test
//!
//! This node sends all its values to its peers four times a second. Each value should reach every
//! node, even after a partition:
//!
//! ```
//! use glomer_runtime::prelude::*;
//! use glomer_runtime::sim::{Cluster, Latency, ms, secs};
//! use std::collections::BTreeSet;
//!
//! #[derive(Default)]
//! struct State {
//!     messages: BTreeSet<u64>,
//! }
//!
//! #[handler("broadcast")]
//! fn broadcast(state: &mut State, message: u64) {
//!     state.messages.insert(message);
//! }
//!
//! #[every("250ms")]
//! fn gossip(state: &mut State, cx: &Context) {
//!     for peer in cx.peers() {
//!         let messages = state.messages.clone();
//!         cx.send(peer, Merge { messages });
//!     }
//! }
//!
//! #[handler("merge")]
//! fn merge(state: &mut State, messages: BTreeSet<u64>) {
//!     state.messages.extend(messages);
//! }
//!
//! #[handler("read", reply = "messages")]
//! fn read(state: &State) -> BTreeSet<u64> {
//!     state.messages.clone()
//! }
//!
//! // #[test]
//! fn survives_a_partition() {
//!     let mut cluster = Cluster::<State>::new(5)
//!         .seed(42)
//!         .latency(Latency::constant(ms(100)))
//!         .start();
//!     cluster.partition(["n0", "n1"], ["n2", "n3", "n4"]);
//!     cluster.call("n0", Broadcast { message: 7 }).unwrap();
//!     cluster.run_for(secs(5));
//!     assert!(!cluster.call("n4", Read {}).unwrap().contains(&7));
//!
//!     cluster.heal();
//!     cluster.run_for(secs(5));
//!     assert!(cluster.call("n4", Read {}).unwrap().contains(&7));
//! }
//! # survives_a_partition();
//! ```
//!
//! The nodes are called `n0`, `n1` and so on, the clients `c1`, `c2` and so on, and the services
//! `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`.
//!
//! # Time
//!
//! Time passes only in [`run_for`](Cluster::run_for),
//! [`run_until_quiet`](Cluster::run_until_quiet), [`call`](Cluster::call) and
//! [`wait`](Cluster::wait). Nodes take no time to handle a message. Latencies, `sleep`, `after`,
//! timeouts and `#[every]` take virtual time.
//!
//! Requests of clients arrive at once, since latency could hide anomalies. Under Maelstrom, they
//! wait for messages that are in flight to the same node. [`Builder::delivery`] with
//! [`Delivery::InTurn`] does the same here.
//!
//! # Clients
//!
//! [`call`](Cluster::call) sends a request and waits for the reply. [`invoke`](Cluster::invoke)
//! only sends it, so that several clients can have requests in flight:
//!
//! ```
//! use glomer_runtime::prelude::*;
//! use glomer_runtime::sim::{Cluster, Latency, ms};
//!
//! #[derive(Default)]
//! struct Adder;
//!
//! #[handler("add", reply = "sum")]
//! async fn add(_: &Shared<Adder>, cx: &Context, delta: u64) -> Result<u64, Error> {
//!     let kv = cx.seq_kv();
//!     loop {
//!         let sum: u64 = kv.read_or("sum", 0).await?;
//!         match kv.cas_or_create("sum", sum, sum + delta).await {
//!             Err(error) if error.code() == Error::PRECONDITION_FAILED => continue,
//!             result => return result.map(|()| sum + delta),
//!         }
//!     }
//! }
//!
//! let mut cluster = Cluster::<Adder>::new(2).latency(Latency::uniform(ms(10))).start();
//! let one = cluster.invoke("n0", Add { delta: 1 });
//! let other = cluster.invoke("n1", Add { delta: 1 });
//! let sums = [cluster.wait(one).unwrap(), cluster.wait(other).unwrap()];
//! assert!(sums == [1, 2] || sums == [2, 1], "no update is lost");
//!
//! // A checker needs the requests, their times and their results.
//! let operation = &cluster.history()[0];
//! assert_eq!(operation.request::<Add>().unwrap().delta, 1);
//! assert_eq!(operation.reply::<Add>(), Some(Ok(sums[0])));
//! assert!(operation.completed.unwrap() > operation.invoked);
//! ```
//!
//! # Faults
//!
//! | fault | begins | ends |
//! | --- | --- | --- |
//! | messages between groups are dropped on arrival | [`partition`](Cluster::partition), [`partition_one_way`](Cluster::partition_one_way) | [`heal`](Cluster::heal) |
//! | messages are lost, or arrive twice | [`set_loss`](Cluster::set_loss), [`set_duplicate`](Cluster::set_duplicate) | the same with 0 |
//! | messages arrive out of order | [`set_latency`](Cluster::set_latency) with a random latency | the same with a constant latency |
//! | one message is lost, delayed or held | [`drop_next`](Cluster::drop_next), [`delay_next`](Cluster::delay_next), [`hold_next`](Cluster::hold_next) | by itself; [`release`](Cluster::release) |
//! | one link is slow | [`set_link_latency`](Cluster::set_link_latency) | the same with `None` |
//! | all links are slow | [`slow`](Cluster::slow) | the same with 1 |
//! | a node is paused | [`pause`](Cluster::pause) | [`resume`](Cluster::resume) |
//! | a node's clock is fast or slow | [`skew`](Cluster::skew) | the same with 1 |
//! | a node's clock jumps forward | [`leap`](Cluster::leap) | |
//! | a node crashes and loses its state | [`crash`](Cluster::crash) | [`restart`](Cluster::restart) |
//! | a node's disk is slow, full, or lies | [`set_disk_latency`](Cluster::set_disk_latency), [`set_disk_health`](Cluster::set_disk_health) | the same with no latency, or [`Health::Well`] |
//!
//! Faults do not affect the messages of clients. A call such as `drop_next` that matches no message fails the
//! test. Any other fault that does nothing prints a warning, even if the test passes.
//!
//! # Many seeds
//!
//! [`check`] runs a test with many seeds, on all cores. If some fail, it reports the smallest one,
//! with the command that runs only this seed:
//!
//! ```
//! use glomer_runtime::prelude::*;
//! use glomer_runtime::sim::{Cluster, Latency, check, ms, secs};
//!
//! #[derive(Default)]
//! struct Highest(u64);
//!
//! #[handler("put")]
//! fn put(state: &mut Highest, value: u64) {
//!     state.0 = state.0.max(value);
//! }
//!
//! #[every("50ms")]
//! fn gossip(state: &mut Highest, cx: &Context) {
//!     let peers: Vec<&str> = cx.peers().collect();
//!     if let Some(peer) = cx.rng().choose(&peers) {
//!         cx.send(peer, Put { value: state.0 });
//!     }
//! }
//!
//! #[handler("get", reply = "value")]
//! fn get(state: &Highest) -> u64 {
//!     state.0
//! }
//!
//! check(0..50, |seed| {
//!     let latency = Latency::exponential(ms(50));
//!     let mut cluster = Cluster::<Highest>::new(4).seed(seed).latency(latency).start();
//!     cluster.set_loss(0.3);
//!     cluster.call("n0", Put { value: seed }).unwrap();
//!     cluster.run_for(secs(10));
//!     assert_eq!(cluster.call("n3", Get {}), Ok(seed));
//! });
//! ```
//!
//! # Invariants
//!
//! An invariant is a safety property. It must hold after every message and every timer of every
//! node, not only when a client looks. It has a memory for the whole run:
//!
//! ```
//! use glomer_runtime::prelude::*;
//! use glomer_runtime::sim::{Cluster, Turn, secs};
//! use std::collections::BTreeMap;
//!
//! #[derive(Default)]
//! struct Clock(u64);
//!
//! #[every("100ms")]
//! fn advance(clock: &mut Clock) {
//!     clock.0 += 1;
//! }
//!
//! let mut cluster = Cluster::<Clock>::new(3)
//!     .always(|last: &mut BTreeMap<String, u64>, turn: &Turn<'_, Clock>| {
//!         let last = last.entry(turn.node.to_owned()).or_default();
//!         assert!(*last <= turn.state.0, "the clock of {} goes back", turn.node);
//!         *last = turn.state.0;
//!     })
//!     .start();
//! cluster.run_for(secs(5));
//! ```
//!
//! # When a test fails
//!
//! A test fails when a node reports an error: when a handler, a periodic function or a spawned task
//! panics, or the node cannot write a reply. If your test expects this, use
//! [`Builder::tolerate_panics`].
//!
//! When a test panics, its cluster prints the seed and the last events, with a lane for each
//! participant. `●` sends, `►` and `◄` receive, `×` does not receive:
//!
//! ```text
//! simulation with seed 9 at 1s, after 15 events:
//! (8 earlier events)
//!      seconds n0  n1  c1
//!     0.000000 <───┼───●   c1 → n0 #4 {"type":"tell","msg_id":1,"to":"n1","n":1}
//!     0.000000 ◄   │   │   c1 → n0 #4 delivered
//!     0.000000 ●───>   │   n0 → n1 #5 {"type":"note","n":1}
//!     0.000000 ●───┼───>   n0 → c1 #6 {"type":"tell_ok","in_reply_to":1}
//!     0.000000 │   │   ►   n0 → c1 #6 delivered
//!     0.005000 │   ►   │   n0 → n1 #5 delivered
//!     1.000000 │   │   │   == crash: n1 ==
//! ```
//!
//! If the test also uses the crate `glomer-test`, for example through `use glomer_test as _;`, the
//! cluster stores its run, and prints the `glomer explain` command that builds a page from it. The
//! page has the film of the run, all messages, the logs and the states.
//!
//! Would the test pass if a message had arrived? Set the environment variable `GLOMER_WHAT_IF`: with
//! `deliver:n0:n1:3`, the third message from `n0` to `n1` arrives, `drop:n0:n1:3` loses it, and
//! `delay:n0:n1:3:0.5` delays it by 0.5 s. The rest of the run stays as it is.
//!
//! [`trace`](Cluster::trace) returns this diagram at any time, [`journal`](Cluster::journal) the
//! single events, [`log`](Cluster::log) the logs of the nodes, and [`state`](Cluster::state) the
//! state of a node.
//!
//! # Traffic
//!
//! [`traffic`](Cluster::traffic) counts messages and bytes between nodes, with services and with
//! clients, by type and by node. Use it to test the cost of a protocol.
//!
//! # Deterministic runs
//!
//! Runs with the same seed are equal to the byte if the handlers are deterministic:
//!
//! - Take random numbers from [`Context::rng`](crate::Context::rng), and the time from
//!   [`Context::now`](crate::Context::now).
//! - Start no threads.
//! - Use `BTreeMap` and `BTreeSet` where the order of iteration matters. That of a `HashMap`
//!   differs in each run.
//!
//! [`check`] reports a failure that its seed does not reproduce.

mod builder;
mod caller;
pub(crate) mod changes;
pub(crate) mod check;
mod client;
mod clock;
mod cluster;
mod connections;
mod diagram;
pub(crate) mod failure;
mod faults;
mod history;
mod holds;
pub(crate) mod host;
mod idle_faults;
pub(crate) mod invariant;
mod journal;
pub(crate) mod lanes;
mod network;
pub(crate) mod outages;
mod packet;
mod passage;
mod recorder;
pub(crate) mod search;
mod simulation;
mod traffic;
pub(crate) mod warning;
pub(crate) mod world;

pub use crate::disk::crash::{Crash, CrashCause, NodeStep};
pub use crate::disk::simulated::Health;
pub use crate::hooks::Chosen;
pub use crate::latency::Latency;
pub use crate::node::program::Program;
pub use crate::services::simulated as service;
pub use builder::Builder;
pub use changes::{ChangedFate, MessageChange};
pub use check::{check, find_seed};
pub use client::Client;
pub use cluster::Cluster;
pub use history::{Operation, Pending};
pub use invariant::{CheckedState, Invariant, Turn};
pub use journal::{Entry, EntryKind, Journal};
pub use network::{Delivery, Held};
pub use passage::{Dropped, Fate, MessageId};
pub use traffic::{Tally, Traffic};

// Plumbing that `Cluster` shares with the workbench. `Network` depends neither on nodes nor on
// virtual time, so it also serves real processes. `Host` runs nodes in virtual time, without a network.
#[doc(hidden)]
pub use self::{
    check::{catch_failure, command_for},
    clock::Clock,
    host::{Host, node_seed},
    invariant::Violation,
    network::{Handling, Network, Role, Treatment},
    passage::{Address, Passage},
};
#[doc(hidden)]
pub use crate::{disk::simulated::DiskUse, hooks::Chooser};

use std::time::Duration;

/// Returns a duration in milliseconds.
pub const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

/// Returns a duration in seconds.
pub const fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

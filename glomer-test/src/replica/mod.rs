//! Tests a library for replicated data, such as a CRDT: whether its replicas converge.
//!
//! Implement [`Replica`] for the library. [`Test::replicas`] brings the nodes, the workload and these checks:
//!
//! 1. Replicas that have applied the same edits have the same value, after each turn.
//! 2. After the faults, all replicas have the same value.
//! 3. A replica that was saved and loaded has the same value.
//! 4. Each value passes your [`check_value`](Replica::check_value), if you write one.
//!
//! ```
//! use glomer_test::replica::{Applied, Replica, replay};
//! use glomer_test::{Test, faults};
//!
//! /// The highest score so far.
//! struct Record(u64);
//!
//! // An edit is a score here, and usually an enum.
//! impl Replica<u64> for Record {
//!     type Update = u64;
//!     type Value = u64;
//!
//!     fn new(_id: u64) -> Record {
//!         Record(0)
//!     }
//!
//!     fn edit(&mut self, score: &u64) -> u64 {
//!         self.apply(*score);
//!         self.0
//!     }
//!
//!     fn apply(&mut self, score: u64) {
//!         self.0 = self.0.max(score);
//!     }
//!
//!     fn value(&self) -> u64 {
//!         self.0
//!     }
//!
//!     fn check_value(value: &u64, edits: &[Applied<u64>]) {
//!         assert_eq!(*value, edits.iter().map(|applied| *applied.edit).max().unwrap_or(0));
//!     }
//! }
//!
//! Test::replicas()
//!     .nemesis(faults::all())
//! #   .seeds(0..5)
//!     .run_replicas_with::<Record, _>(|rng| rng.below(1000))
//!     .assert_valid();
//!
//! // A failure prints such a statement.
//! replay::<Record, _>("
//!     n0 = new(0)
//!     n1 = new(1)
//!     u1 = n0.edit(7)
//!     n1.apply(u1)
//!     n1.value()
//! ");
//! ```
//!
//! Each node sends its updates to all peers, and again to a peer that lacks them. It keeps them on its disk,
//! so a kill loses no update that a peer has seen. The node `n0` collects the updates of each second, and
//! applies them in a random order that [`Replica::ORDER`] allows.
//!
//! A failure shrinks to a short list of calls, which [`replay`] reproduces. The explanation says
//! whether that list also fails without copies, and in a stricter order. A panic of the library is
//! such a failure, too.
//!
//! Checks 1, 3 and 4 skip a replica while it lacks an edit that came before one that it has, because a library
//! may hold later edits back. They also skip it while an edit may have come only through a sync.
//! A difference that lasts shows as soon as that edit arrives. The test fails if no
//! edit changes a value.
//!
//! Invariants and aimed faults see the replica through [`ReplicaNode`].

mod applied;
mod bits;
mod calls;
mod edits;
mod failure;
mod ledger;
mod listing;
mod node;
mod replicas;
mod run;
mod variants;

use std::fmt::Debug;

pub use glomer_runtime::Rng;
use serde::Serialize;
use serde::de::DeserializeOwned;

pub use self::applied::Applied;
pub use self::node::ReplicaNode;
use self::replicas::Replicas;
#[cfg(doc)]
use crate::Test;

/// One copy of replicated data. See the [module](self).
///
/// `E` is the type of its edits, with values such as `Insert { at: 3, letter: 'a' }`. Default: an [`Rng`], from
/// which `edit` draws a change that has no name.
///
/// The methods must be deterministic: no other random numbers, and no clock. Otherwise a seed does
/// not reproduce its run.
pub trait Replica<E = Rng>: Sized + 'static {
    /// What a replica sends to its peers after an edit: an operation, a delta or its whole state. It travels
    /// as JSON, which loses `NaN` and `Some(None)`. Use `Vec<u8>` if the library has an encoding of its own.
    type Update: Serialize + DeserializeOwned;

    /// What a user of the library sees, without ids and tombstones. It must be a copy that later edits do not
    /// change, and must always print the same, so use a `BTreeMap` instead of a `HashMap`.
    type Value: PartialEq + Debug;

    /// The order of delivery that the library needs. Default: [`Order::Any`].
    const ORDER: Order = Order::Any;

    /// Creates an empty replica.
    ///
    /// No two replicas of a run have the same `id`. The nodes start with 0, 1, 2 and so on, and get a higher
    /// one for each restart and each [`load`](Replica::load).
    ///
    /// After a kill, a node starts from its last [`save`](Replica::save), or else from an empty
    /// replica. It then applies the later updates again, including its own.
    fn new(id: u64) -> Self;

    /// Makes an edit, and returns the update for the peers.
    ///
    /// An edit may meet any state, because shrinking removes the edits before it. So limit a position to the
    /// length of the text, for example.
    fn edit(&mut self, edit: &E) -> Self::Update;

    /// Applies the update of another replica.
    fn apply(&mut self, update: Self::Update);

    /// Returns the value.
    fn value(&self) -> Self::Value;

    /// Panics unless `value` is right for a replica with these edits. Each edit comes once, and after all that
    /// it [saw](Applied::saw). Default: no check, so an edit that all replicas lose goes unnoticed.
    fn check_value(value: &Self::Value, edits: &[Applied<'_, E>]) {
        let _ = (value, edits);
    }

    /// Returns the whole replica as bytes, with the updates that still wait for others. Default: `None`, for
    /// a library that cannot save. Return `Some` always or never.
    ///
    /// A tenth of the operations then save a replica, load it, and continue with the loaded one.
    fn save(&self) -> Option<Vec<u8>> {
        None
    }

    /// Creates a replica with a new `id` from the bytes of [`save`](Replica::save).
    ///
    /// # Panics
    /// By default. Implement it together with `save`.
    fn load(id: u64, saved: &[u8]) -> Self {
        let _ = (id, saved);
        panic!("the replica has `save`, but no `load`; implement both")
    }

    /// Returns what this replica has, such as its version vector, so that a peer can
    /// [reply](Replica::sync_reply) with the rest. Default: `None`, for a library without a sync.
    /// Return `Some` always or never.
    ///
    /// Each seed then draws the option `sync`. If it is true, nodes send only half of their updates, and
    /// never send one again. Instead, each node syncs with each peer once a second. Only the library knows
    /// what a sync brings, so such runs mostly check the values in the end. If these differ, the replicas first sync
    /// until nothing changes, unless the test sets a [`recovery_time`](Test::recovery_time).
    fn sync_request(&self) -> Option<Vec<u8>> {
        None
    }

    /// Returns an update with what the sender of a [request](Replica::sync_request) lacks, or with a part of it.
    ///
    /// A sync races with updates and with other syncs. So with any [`ORDER`](Replica::ORDER),
    /// [`apply`](Replica::apply) must ignore edits that the replica already has.
    ///
    /// # Panics
    /// By default. Implement it together with `sync_request`.
    fn sync_reply(&self, request: &[u8]) -> Self::Update {
        let _ = request;
        panic!("the replica has `sync_request`, but no `sync_reply`; implement both")
    }
}

/// The order in which a [`Replica`] gets updates. Its node holds an update back until the order allows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Order {
    /// Updates arrive in any order, and some of them more than once.
    Any,
    /// Each update arrives once, after the earlier updates of its node.
    BySender,
    /// Each update arrives once, after all updates that its node had made or applied before.
    Causal,
}

/// Replays the list of calls that a failure printed, without nodes or a network. It passes once the
/// failure is gone.
///
/// | line | effect |
/// | --- | --- |
/// | `n0 = new(0)`, `n0 = load(3, b1)` | Gives the node `n0` a new replica. |
/// | `u1 = n0.edit({"Add":7})` | Makes an edit from its JSON, or from its seed. |
/// | `n1.apply(u1)` | Applies an update. |
/// | `n1.value()` | Reads the value, and runs the checks 1, 3 and 4 of the [module](self), unless they skip the replica. |
/// | `b1 = n0.save()`, `b2 = n0.sync_request()`, `u2 = n1.sync_reply(b2)` | Calls these methods. |
/// | `converge()` | Lets all replicas sync until nothing changes for 10 rounds, and runs the checks 2 and 4. |
///
/// `//` begins a comment.
///
/// # Panics
/// If a check fails or cannot decide, the library panics, or a line is not a call that [`Replica::ORDER`] allows.
#[track_caller]
pub fn replay<R: Replica<E>, E: DeserializeOwned>(calls: &str) {
    let mut replicas = Replicas::<R, E>::new();
    // A list has few values, so each can take longer than in a run.
    replicas.max_answers = 1 << 14;
    let mut ends_with_check = false;
    let lines = calls.lines().map(str::trim);
    for (number, line) in
        (1..).zip(lines.filter(|line| !line.is_empty() && !line.starts_with("//")))
    {
        let call =
            calls::parse(line).ok_or("the documentation of `replay` lists the forms of a call");
        match call.and_then(|call| replicas.ledger.allows(&call, R::ORDER).map(|()| call)) {
            Ok(call) => {
                ends_with_check = replicas.ledger.is_checked(&call);
                replicas.call(call);
            }
            Err(why) => panic!("call {number} of the list is not valid: {why}\n  {line}"),
        }
        if let Some(failure) = &replicas.failure {
            let location = format!("At call {number}: {line}");
            panic!("{}", listing::message(failure, Vec::new(), [location]));
        }
    }
    assert!(
        !replicas.calls.is_empty(),
        "the list has no call; paste the one that a failure printed"
    );
    assert!(
        replicas.unsure_checks == 0,
        "inconclusive: `check_value` failed, but it depends on too many edits whose causal order is \
         unknown; remove some edits"
    );
    if !ends_with_check {
        eprintln!(
            "Warning: the last call of the list checks no value, so it can only show a panic; to check one, end with \
             `value()` of a replica that has applied each edit that it knows, or with `converge()`"
        );
    }
}

//! Tests a library for replicated data, such as a CRDT: whether its replicas converge.
//!
//! Implement [`Replica`] for the library. [`Test::replicas`] brings the nodes, the workload and three checks:
//!
//! 1. Replicas that have applied the same edits have the same value, after each turn.
//! 2. After the faults, all replicas have the same value.
//! 3. A replica that was saved and loaded has the same value.
//!
//! ```
//! use glomer_test::replica::{Replica, Rng};
//! use glomer_test::{Test, faults};
//!
//! /// The highest score so far.
//! struct Record(u64);
//!
//! impl Replica for Record {
//!     type Update = u64;
//!     type Value = u64;
//!
//!     fn new(_id: u64) -> Record {
//!         Record(0)
//!     }
//!
//!     fn edit(&mut self, rng: &Rng) -> u64 {
//!         self.0 += rng.below(10);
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
//! }
//!
//! Test::replicas()
//!     .nemesis(faults::all())
//! #   .seeds(0..5)
//!     .run_replicas::<Record>()
//!     .assert_valid();
//! ```
//!
//! Each node sends its updates to all peers, and again to a peer that lacks them. It keeps them on its disk,
//! so a kill loses no update that a peer has seen. The node `n0` collects the updates of each second, and
//! applies them in a random order that [`Replica::ORDER`] allows.
//!
//! Edits are operations, so they shrink. A failure lists the edits, the order in which each replica got them,
//! and where the values differ. A panic of the library is such a failure, too.
//!
//! Checks 1 and 3 skip a replica while it lacks an edit that came before one that it has, because a library
//! may hold later edits back. A difference that lasts shows as soon as that edit arrives.
//!
//! The checks compare replicas with each other. They do not know which value is right, so they miss an edit
//! that all replicas lose. The test fails if no edit changes a value.
//!
//! `always`, `eventually` and aimed faults do not see the replica. For a check of your own, assert inside
//! `apply` or `value`.

mod checks;
mod edits;
mod ledger;
mod listing;
mod node;

use std::fmt::Debug;
use std::time::Duration;

pub use glomer_runtime::Rng;
use glomer_runtime::sim::Program;
use serde::Serialize;
use serde::de::DeserializeOwned;

use self::edits::Edits;
use self::node::ReplicaNode;
use crate::faults::{Fault, LyingDisk, Wipe};
use crate::internal::{AnyWorkload, ProgramExt};
use crate::workloads::Workload;
use crate::{Test, Tests};

/// One copy of replicated data. See the [module](self).
///
/// The methods must take random numbers only from `rng`, and must not read a clock. Otherwise a seed does
/// not repeat its run.
pub trait Replica: Sized + 'static {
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
    /// After a kill, a node starts from its last [`save`](Replica::save), or else from an empty replica. It
    /// then applies the later updates again, also its own.
    fn new(id: u64) -> Self;

    /// Makes a random change, and returns the update for the peers.
    fn edit(&mut self, rng: &Rng) -> Self::Update;

    /// Applies the update of another replica.
    fn apply(&mut self, update: Self::Update);

    /// Returns the value.
    fn value(&self) -> Self::Value;

    /// Returns the whole replica as bytes, with the updates that still wait for others. Default: `None`, for
    /// a library that cannot save. Return `Some` always or never.
    ///
    /// A tenth of the operations then save a replica, load it, and go on with the loaded one.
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
    /// what a sync brings, so such runs mostly check that the replicas agree in the end.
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

impl Test {
    /// Creates a test in which clients edit [replicated data](crate::replica), on 3 nodes for 10 s. Start it
    /// with [`run_replicas`](Test::run_replicas).
    pub fn replicas() -> Test {
        let new = || Test::new(Edits { saves: None });
        let mut test: Test = new();
        test.defaults = new().nodes(3).time_limit(Duration::from_secs(10)).case;
        test
    }

    /// Runs a test of [`Test::replicas`] with a replica of the type `R` on each node.
    ///
    /// # Panics
    /// If the test has another workload, a single node, or a fault that loses data on disks.
    #[track_caller]
    pub fn run_replicas<R: Replica>(mut self) -> Tests {
        assert!(
            self.workload.name() == Edits::NAME,
            "`run_replicas` cannot run the workload {}; create the test with `Test::replicas()`",
            self.workload.name()
        );
        for fault in [Wipe.name(), LyingDisk.name()] {
            assert!(
                self.case.faults().all(|it| it.name() != fault),
                "replicas cannot run with the fault `{fault}`, because their nodes keep ids and updates on \
                 their disks; remove it from `nemesis`"
            );
        }
        let saves = Some(R::new(0).save().is_some());
        self.workload = AnyWorkload::new(Edits { saves });
        let test: Test = self.with_explaining_checks(|test| {
            test.always(checks::no_panic::<R>)
                .always(checks::same_value_after_load::<R>)
                .always(checks::same_edits_same_value::<R>)
                .eventually(checks::all_agree::<R>)
        });
        test.run_programs(|_| Program::of_part(ReplicaNode::<R>::new))
    }
}

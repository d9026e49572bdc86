//! Tests the nodes of a distributed system under faults, in `cargo test`.
//!
//! This node generates ids. Its test checks that they are unique, even if nodes are killed:
//!
//! ```
//! use std::time::Duration;
//!
//! use glomer_runtime::prelude::*;
//! use glomer_test::{Test, faults, workloads};
//!
//! #[derive(Default)]
//! struct Ids {
//!     made: u64,
//! }
//!
//! #[handler("generate", reply = "id")]
//! fn generate(state: &mut Ids, cx: &Context) -> String {
//!     state.made += 1;
//!     // A restarted node counts from 1 again, so the id also needs a random part.
//!     format!("{}-{}-{:016x}", cx.node_id(), state.made, cx.rng().next_u64())
//! }
//!
//! // #[test]
//! fn no_id_comes_twice() {
//!     Test::new(workloads::UniqueIds)
//!         .nodes(3)
//!         .nemesis(faults::Kill)
//!         .time_limit(Duration::from_secs(20))
//!         .seeds(0..10)
//!         .run::<Ids>()
//!         .assert_valid();
//! }
//! # no_id_comes_twice();
//! ```
//!
//! A [`Test`] runs a [workload](workloads) on nodes in this process, in virtual time, once for each
//! seed. It injects [faults](mod@faults), checks what clients saw, and shrinks the first run that
//! fails to a small counterexample. With deterministic nodes, a seed reproduces its run.
//!
//! A [`Test`] has the settings. Running it returns [`Tests`], the results of all seeds, and each [`Tested`] is one run.
//!
//! | to | use |
//! | --- | --- |
//! | choose a workload, or write one | [`workloads`], [`prelude`] |
//! | choose faults, write one, or read a schedule | [`faults`](mod@faults) |
//! | check a history with a model or a known checker | [`checker`], [`objects`] |
//! | write a checker | [`history`], [`verdict`], [`edn`] |
//! | see what happened in a run | [`record`] |
//! | test a CRDT or other replicated data, without writing nodes | [`replica`] |
//! | test one handler, or script a scenario | [`Context::mock`](glomer_runtime::Context::mock), [`glomer_runtime::sim`] |
//!
//! The manual in Glomer's repository has the guides "Write a test" and "Write a workload".
//!
//! Add this crate to `[dev-dependencies]`. Tests simulate many seeds, so also set `opt-level = 1` under
//! `[profile.dev]`. `glomer new` does both.
//!
//! A failing test stores its run in the target folder, and prints the `glomer explain` command that builds
//! its report. [`glomer-workbench`](https://docs.rs/glomer-workbench) has that command.
//!
//! # Features
//!
//! `glomer new` turns on both.
//!
//! | feature | effect in a [`Test`] |
//! | --- | --- |
//! | `logs` | The lines of `log` and `tracing` reach the log of their node. If the program has installed a logger for `log`, that logger keeps its lines. |
//! | `seeded-hashes` | The order of a `HashMap` or `HashSet` follows from the seed, on Linux with x86-64 or 64-bit Arm. Each run gets a new thread. The crate defines the symbol `getrandom`, so no other crate of the program may. |
//!
//! # Stability
//!
//! The documented items follow semantic versioning. All other public items serve Glomer's own commands
//! and may change with any version.

#![doc(html_root_url = "https://docs.rs/glomer-test/latest")]

// Facts flow one way, as data. ARCHITECTURE.md has the layers, and `search/mod.rs` the path of a run through them.

// First, so that rustdoc lists `Test::new` before the methods for replicas.
mod test;

mod case;
mod checks;
mod environment;
mod explanation;
mod inquiry;
#[doc(hidden)]
pub mod internal;
mod judge;
mod log_files;
mod printable;
pub mod record;
pub mod replica;
mod report;
mod search;
mod stored;
mod trace;

pub use case::{NemesisTargets, NemesisTiming};
#[doc(inline)]
pub use glomer_checkers_core::{checker, edn, history, objects, verdict};
#[doc(inline)]
pub use glomer_engine::internal::drivers::Run;
#[doc(inline)]
pub use glomer_engine::{faults, workloads};
pub use inquiry::shrink::Shrunk;
pub use report::results::Results;
pub use test::{Test, Tested, Tests};

/// The items needed to write a custom workload.
///
/// `Message` and `Error` come from the runtime, `Serialize` and `Deserialize` from serde.
pub mod prelude {
    pub use glomer_checkers_core::checker::{
        ConsistencyModel, CounterOp, Effect, ListOp, Model, RegisterOp, SetOp, counter,
        linearizable, list_append, rw_register, sequentially_consistent, set_full, unique,
    };
    pub use glomer_checkers_core::history::typed::{Operation, Outcome, TypedHistory};
    pub use glomer_checkers_core::verdict::{Reason, Validity, Verdict};
    pub use glomer_engine::workloads::{
        Client, Errors, FinalContext, FinalStep, OpContext, Setting, Workload,
    };
    pub use glomer_runtime::{Error, Message};
    pub use serde::{Deserialize, Serialize};
}

//! The workbench behind the `glomer` command. It runs nodes on a simulated network and checks the
//! history of the run.
//!
//! The feature `command`, on by default, adds what only the command needs: its options, nodes in
//! processes of their own, the report and the store. A crate that tests its nodes with [`Test`], in
//! the process of the test, does not need the feature:
//!
//! ```toml
//! [dev-dependencies]
//! glomer-workbench = { version = "0.1", default-features = false }
//! ```
//!
//! [`guide`] explains the command, and [`workloads`] how to write a workload of your own.
//!
//! # Stability
//!
//! The documented items follow semantic versioning. These are [`Workload`](workloads::Workload),
//! [`Test`], `Cli`, the [checkers](checker) with their input ([`history::typed`]) and output
//! ([`verdict`]), [faults](mod@faults), and [schedules](faults::schedule). All other public items
//! serve Glomer's own commands and may change with any version.

#![cfg_attr(docsrs, feature(doc_cfg))]

#[cfg(feature = "command")]
mod command;
#[cfg(feature = "command")]
mod drivers;
mod former;
#[doc = include_str!("guide.md")]
pub mod guide {}
#[doc(hidden)]
pub mod internal;
mod outcome;
#[cfg(feature = "command")]
mod report;
mod test;

#[cfg(feature = "command")]
pub use command::cli::Cli;
pub use former::*;
#[cfg(feature = "command")]
use glomer_checkers::objects;
pub use glomer_checkers::{checker, edn, history, verdict};
#[cfg(not(feature = "command"))]
use glomer_engine::internal::drivers;
use glomer_engine::internal::engine;
#[doc(inline)]
pub use glomer_engine::{faults, workloads};
pub use outcome::shrink::Shrunk;
pub use outcome::tested::Tested;
pub use test::{Test, Tests};

/// The items that a file with a workload of your own needs.
///
/// `Message` and `Error` come from the runtime, `Serialize` and `Deserialize` from serde.
pub mod prelude {
    #[cfg(feature = "command")]
    pub use crate::Cli;
    pub use crate::checker::{
        ConsistencyModel, CounterOp, Effect, ListOp, Model, RegisterOp, SetOp, counter,
        linearizable, list_append, rw_register, sequentially_consistent, set_full, unique,
    };
    #[allow(deprecated)]
    #[doc(hidden)]
    pub use crate::history::typed::History;
    pub use crate::history::typed::{Operation, Outcome, TypedHistory};
    pub use crate::verdict::{Reason, Validity, Verdict};
    pub use crate::workloads::{
        Client, Errors, FinalContext, FinalStep, OpContext, Setting, Workload,
    };
    #[allow(deprecated, reason = "programs may use the former names")]
    #[doc(hidden)]
    pub use crate::workloads::{FinalTurn, Turn};
    pub use glomer_runtime::{Error, Message};
    pub use serde::{Deserialize, Serialize};
}

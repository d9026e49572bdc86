//! The workbench behind the `glomer` command. It runs nodes on a simulated network and checks the
//! history of the run.
//!
//! Depend on this crate to build the command with a custom workload: see `Cli` and the [`prelude`].
//! The `command` feature, on by default, provides the command's options, node processes and report.
//! The [`guide`] explains how to use the command.
//!
//! Import everything else from [`glomer_test`], which builds faster:
//!
//! | to | import |
//! | --- | --- |
//! | test nodes in `cargo test` | [`glomer_test::Test`] |
//! | write a custom workload | [`glomer_test::workloads`] |
//! | check a workload's history | [`glomer_test::checker`] |
//! | inject faults | [`glomer_test::faults`](mod@glomer_test::faults) |
//!
//! To check a history file without running nodes, use [`glomer_checkers`].
//!
//! # Stability
//!
//! `Cli` and the prelude follow semantic versioning. So do the re-exports of `Workload`, `Test`, the
//! checkers with their input (`history::typed`) and output (`verdict`), faults, and schedules, which
//! this reference omits. All other public items serve Glomer's commands and may change with any
//! version.

#![cfg_attr(docsrs, feature(doc_cfg))]

#[cfg(feature = "command")]
mod command;
#[cfg(feature = "command")]
mod drivers;
#[doc = include_str!("guide.md")]
pub mod guide {}
#[doc(hidden)]
pub mod internal;
#[cfg(feature = "command")]
mod report;

#[cfg(feature = "command")]
pub use command::cli::Cli;
// Hidden so that the API reference shows one path to each item.
#[doc(hidden)]
pub use glomer_checkers::history;
#[doc(hidden)]
pub use glomer_test::{
    NemesisTiming, Results, Run, Shrunk, Test, Tested, Tests, checker, edn, faults, objects,
    record, replica, verdict, workloads,
};

/// The items that a file with a custom workload needs.
///
/// `Message` and `Error` come from the runtime, `Serialize` and `Deserialize` from serde.
pub mod prelude {
    pub use glomer_test::prelude::*;

    #[cfg(feature = "command")]
    pub use crate::Cli;
}

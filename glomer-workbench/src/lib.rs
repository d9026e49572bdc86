//! The workbench behind the `glomer` command. It runs nodes on a simulated network and checks the
//! history of the run.
//!
//! The feature `command`, on by default, adds the command: its options, nodes in processes of their own,
//! and the report. The other items come from [`glomer-test`](https://docs.rs/glomer-test). A crate that
//! only tests its nodes with [`Test`] builds faster with that crate.
//!
//! [`guide`] explains the command, and [`workloads`] how to write a custom workload.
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
#[cfg(feature = "command")]
mod report;

#[cfg(feature = "command")]
pub use command::cli::Cli;
pub use former::*;
pub use glomer_checkers::history;
#[doc(inline)]
pub use glomer_test::{
    Results, Run, Shrunk, Test, Tested, Tests, checker, edn, faults, objects, record, replica,
    verdict, workloads,
};

/// The items that a file with a custom workload needs.
///
/// `Message` and `Error` come from the runtime, `Serialize` and `Deserialize` from serde.
pub mod prelude {
    pub use glomer_test::prelude::*;

    #[cfg(feature = "command")]
    pub use crate::Cli;
}

//! The runs behind the `glomer` command and its `Test`: what clients ask, which faults are
//! injected, and how nodes, services and clients meet on a simulated network.
//!
//! Use [`glomer-test`](https://docs.rs/glomer-test), which offers the [`workloads`] and the
//! [`faults`](mod@faults) under its own name. All other public items serve Glomer's own commands and
//! may change with any version.

#![cfg_attr(docsrs, feature(doc_cfg))]

mod drivers;
mod engine;
pub mod faults;
#[doc(hidden)]
pub mod internal;
mod version;
pub mod workloads;

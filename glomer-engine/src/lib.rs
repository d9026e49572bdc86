//! Executes the runs of the `glomer` command and of `Test`: it generates client requests, injects
//! faults, and connects nodes, services and clients through a simulated network.
//!
//! Use [`glomer-test`](https://docs.rs/glomer-test), which re-exports the [`workloads`] and the
//! [`faults`](mod@faults). All other public items serve Glomer's own commands and
//! may change with any version.

#![doc(html_root_url = "https://docs.rs/glomer-engine/latest")]
#![cfg_attr(docsrs, feature(doc_cfg))]

mod drivers;
mod engine;
pub mod faults;
#[doc(hidden)]
pub mod internal;
mod version;
pub mod workloads;

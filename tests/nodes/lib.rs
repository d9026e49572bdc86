//! The nodes that tests start, in their own process or with the program `node`.
//!
//! Each handler here needs a state parameter, because all nodes of a program would see a handler without one.
#![allow(
    missing_docs,
    missing_debug_implementations,
    reason = "only tests use this library"
)]

pub mod ambiguous;
pub mod eager;
pub mod flood;
pub mod habits;
pub mod journal;
pub mod learner;
pub mod mirror;
pub mod planted;
pub mod probe;
pub mod quiet;
pub mod roles;
pub mod scenarios;
pub mod searched;
pub mod solution;
pub mod spin_lock;
pub mod turns;
pub mod unsteady;
pub mod witness;
pub mod wrapper;

#[path = "../support/process.rs"]
mod process;
#[path = "../support/sandbox.rs"]
pub mod sandbox;
#[path = "../support/wire.rs"]
mod wire;

pub use glomer_test_machine::{built, example};
pub use process::Process;
pub use wire::Wire;

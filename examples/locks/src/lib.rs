//! A lock service with leases: an example of a custom protocol, from its messages to its tests.
//! `README.md` explains it.
//!
//! [`server`] contains the handlers of the nodes. [`workload`] contains the operations of clients
//! and the check.

pub mod server;
pub mod workload;

pub use server::Server;
pub use workload::Locks;

//! Guides for authors of nodes and of node libraries.
//!
//! The manual in Glomer's repository has these two, and also a tutorial, guides to tests and workloads,
//! troubleshooting, and the reference of the `glomer` command.

/// How to write handlers: messages, state, RPCs, timers and `async`.
///
// The first definition of a link counts. Those of the page lead to other pages of the manual.
/// [built-in workload]: https://docs.rs/glomer-test/latest/glomer_test/workloads/index.html
/// [carry data]: crate::Error::with_fields
/// [compiler errors]: super
/// [error types]: macro@crate::handler#custom-errors
/// [every]: macro@crate::every
/// [handler]: macro@crate::handler
/// [idempotent update]: super
/// [`quorum`]: crate::quorum()
/// [several kinds of nodes]: crate::Stdio::run_programs
/// [ships a protocol]: macro@crate::Parts
/// [tests]: crate#testing
/// [the disk]: crate::Disk
/// [the generated code]: https://docs.rs/glomer-macros/latest/glomer_macros/index.html
/// [tokio]: super
///
#[doc = include_str!("handlers.md")]
#[cfg(doc)]
pub mod handlers {}

#[doc = include_str!("clock.md")]
pub mod clock {}

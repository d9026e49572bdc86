//! The pages of the documentation.
//!
//! They are in the folder `docs` of the repository. The programs of the tutorial are in
//! `examples/tutorial`:
//!
//! | page | topic |
//! | --- | --- |
//! | `docs/tutorial` | from an echo node to Raft and to a custom protocol |
//! | `docs/how-to` | write handlers, port a Go node, ship a protocol, find a bug, troubleshooting |
//! | `docs/reference` | options, faults, results |
//! | [`clock`][] | the clock protocol, for authors of node libraries |

// The tutorial is in `docs`. These empty modules keep their paths valid.

/// Chapter 1 of the tutorial: `docs/tutorial/1-echo.md`.
#[doc(hidden)]
pub mod echo {}

/// Chapter 2 of the tutorial: `docs/tutorial/2-state.md`.
#[doc(hidden)]
pub mod state {}

/// Chapter 3 of the tutorial: `docs/tutorial/3-broadcast.md`.
#[doc(hidden)]
pub mod broadcast {}

/// Chapter 4 of the tutorial: `docs/tutorial/4-requests.md`.
#[doc(hidden)]
pub mod waiting {}

/// Chapter 7 of the tutorial: `docs/tutorial/7-disks.md`.
#[doc(hidden)]
pub mod disk {}

/// Chapter 6 of the tutorial: `docs/tutorial/6-transactions.md`.
#[doc(hidden)]
pub mod transactions {}

/// Chapter 8 of the tutorial: `docs/tutorial/8-raft.md`.
#[doc(hidden)]
pub mod consensus {}

/// Chapter 9 of the tutorial: `docs/tutorial/9-own-protocol.md`.
#[doc(hidden)]
pub mod own {}

#[doc = include_str!("clock.md")]
pub mod clock {}

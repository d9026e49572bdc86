//! The [`Disk`] of a node, and the file in which a driver stores its data.

pub(crate) mod crash;
#[cfg(feature = "disk")]
mod folder;
#[cfg(feature = "disk")]
mod format;
mod handle;
mod names;
pub(crate) mod simulated;
mod storable;
#[cfg(feature = "disk")]
pub mod store;

pub use self::handle::{Cut, Disk};

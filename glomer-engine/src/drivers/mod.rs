//! Drivers, which run the nodes of a run and control its time.
//!
//! The [`engine`](crate::engine::Engine) decides the actions of a run. A driver performs them, on a
//! single thread.

#[cfg(feature = "command")]
mod alarm;
mod deliveries;
#[cfg(feature = "command")]
pub mod disks;
mod drawn;
pub mod in_process;
#[cfg(feature = "command")]
mod journal_file;
#[cfg(feature = "command")]
pub mod logs;
pub mod node_errors;
pub mod node_records;
#[cfg(feature = "command")]
mod nodes;
#[cfg(feature = "command")]
pub mod process;
#[cfg(feature = "command")]
pub mod processes;
#[cfg(feature = "command")]
pub mod progress;
pub mod run;
#[cfg(feature = "command")]
pub mod spool;
pub mod states;
#[cfg(feature = "command")]
pub mod stderr;
#[cfg(feature = "command")]
pub mod terminal;
#[cfg(feature = "command")]
pub mod virtual_processes;
mod virtual_time;

#[cfg(feature = "command")]
#[doc(hidden)]
pub use self::virtual_processes as by_turns;
pub use drawn::SearchSettings;
pub use drawn::{clients_per_node, turn_latency};
#[cfg(feature = "command")]
pub use nodes::{NodeKind, node_names};
#[cfg(feature = "command")]
pub use nodes::{RemoteNodes, fits};
pub use run::{Run, Timing};

//! The drivers of the command: nodes that are processes, their files, and the terminal.
//!
//! The drivers that run nodes in this process are in `glomer_engine`.

mod alarm;
mod backlog;
pub mod disks;
pub(crate) mod folders;
mod lateness;
mod log_file;
mod log_follower;
pub mod logs;
mod nodes;
mod open_files;
mod panics;
pub mod process;
pub mod processes;
pub mod progress;
mod reaper;
pub mod spool;
pub mod stderr;
pub mod terminal;
pub mod virtual_processes;

pub use nodes::{NodeKind, RemoteNodes, fits, node_names};

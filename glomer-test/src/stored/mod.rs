//! The files of a stored run, for the command and for [`Test`](crate::Test). `docs/formats.md` lists their versions.

pub mod events;
pub mod folder;
pub mod journal_file;
mod journal_loader;
pub mod node_output;
pub mod observations;
pub mod page_input;
pub mod save;
pub mod stand_in;
pub mod steps;
pub mod summary;

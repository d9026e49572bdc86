//! The commands of `glomer`, each with its options.

pub mod bench;
pub mod challenge;
pub mod check;
pub mod cli;
pub mod explain;
pub mod new;
pub mod options;
pub mod serve;
pub mod shrink;
pub mod stored;
mod terminal;
pub mod test;
mod usage;

//! Runs a node under Maelstrom and the workbench: lines over standard input and output.

mod bell;
mod clock;
mod disk;
mod input;
mod poll;
mod run;
mod stderr;
mod stdout;

pub use self::run::{Stdio, run};

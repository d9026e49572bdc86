//! Tests of the `glomer` command that need no node in Rust.

mod cargo;
mod check;
mod cli;
mod new_crate;
mod report;
mod slow;
mod terminal;

const GLOMER: &str = env!("CARGO_BIN_EXE_glomer");

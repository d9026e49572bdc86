//! Tests of the workbench, through its public API and the `glomer` command. They are one program,
//! because linking takes longer than compiling most of them.

mod cargo;
mod check_command;
mod check_databases;
mod check_logs;
mod check_objects;
mod check_omissions;
mod checkers_recorded;
mod cli;
mod cli_terminal;
mod diagrams;
mod new_crate;
mod released_types;
mod report;
mod run_engine;
mod stats;

//! A node with functions that lack its state as a parameter. With `NOBODY` set, no function is for
//! the state of the node. With `TEST` set, the program prints the warnings of a `Test`.
//!
//! It is a program of its own, because all other nodes of a program would warn of these functions.

use glomer_runtime::prelude::*;
use glomer_test::{Test, workloads};

#[derive(Default)]
struct State;

#[handler("write")]
fn write(_: &mut State, value: u64) {}

#[handler("read")]
fn read() {}

#[every("3600s")]
fn tidy() {}

fn main() -> std::process::ExitCode {
    if std::env::var_os("NOBODY").is_some() {
        return glomer_runtime::run::<u8>();
    }
    if std::env::var_os("TEST").is_some() {
        let test = Test::new(workloads::Echo).nodes(1).rate(0.0).seeds([0]);
        println!("{}", test.run::<State>().warnings().join("\n"));
        return std::process::ExitCode::SUCCESS;
    }
    glomer_runtime::run::<State>()
}

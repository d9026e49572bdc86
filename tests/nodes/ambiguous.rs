//! A node that cannot start: two handlers for one type.

use glomer_runtime::prelude::*;

#[derive(Default)]
struct State;

#[handler("echo", message = First)]
fn first(_: &State) {}

#[handler("echo", message = Second)]
fn second(_: &State) {}

pub fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

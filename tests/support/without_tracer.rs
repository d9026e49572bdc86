//! Runs a command where `ptrace` is denied, so that Glomer behaves as on macOS.

use std::os::unix::process::CommandExt;
use std::process::Command;
use std::{env, io};

fn main() -> io::Result<()> {
    let mut words = env::args_os().skip(1);
    let program = words
        .next()
        .expect("usage: without-tracer PROGRAM [ARGUMENT]...");
    glomer_test_support::deny_tracer();
    Err(Command::new(program).args(words).exec())
}

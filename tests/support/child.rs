//! Starts tests of the running program in another process, for their output or their environment.

use std::process::Command;
use std::{env, thread};

/// Returns a command that runs the test `child::NAME` of the running test's module.
pub fn child(name: &str) -> Command {
    let test = test_name();
    let (module, _) = test.rsplit_once("::").expect("the test is in a module");
    only(&format!("{module}::child::{name}"))
}

/// Returns a command that runs the running test again. The caller sets a variable by which the test knows that.
pub fn again() -> Command {
    only(&test_name())
}

fn only(test: &str) -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", "--include-ignored", test]);
    command
}

fn test_name() -> String {
    let thread = thread::current();
    thread.name().expect("the thread of a test").to_owned()
}

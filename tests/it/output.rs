//! Helpers for tests of what Glomer prints.

use std::os::unix::fs::symlink;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

use glomer_test::Tests;
use glomer_test_support::{Sandbox, TERMINAL, stdout};

use crate::{GLOMER, bin};

/// Returns the output of `glomer` in a terminal of 80 by 24. `learner` and `flood` are nodes there.
pub(crate) fn in_terminal(args: &str) -> String {
    let sandbox = Sandbox::new(GLOMER);
    let dir = sandbox.dir();
    symlink(GLOMER, dir.join("glomer")).unwrap();
    // A printed command has the path of the program, whose length would move the line breaks.
    for (name, program) in [("learner", bin("learner")), ("flood", bin("flood"))] {
        symlink(program, dir.join(name)).unwrap();
    }
    let output = Command::new("python3")
        .args(["-c", TERMINAL, "80", "./glomer"])
        .args(args.split_whitespace())
        .env("NO_COLOR", "1")
        .env_remove("RUST_BACKTRACE")
        .current_dir(dir)
        .output()
        .unwrap();
    stdout(&output).replace('\r', "")
}

pub(crate) fn failure(tests: Tests) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| tests.assert_valid())).unwrap_err();
    *panic.downcast().unwrap()
}

/// Returns the first reason of the whole run that failed.
pub(crate) fn first_reason(tests: &Tests) -> String {
    let mut reasons = tests.refused().unwrap().reasons();
    reasons.next().unwrap().to_string()
}

/// Replaces each number by `N`, for a run whose times and values follow from random draws.
pub(crate) fn without_numbers(text: impl ToString) -> String {
    let mut masked = String::new();
    for c in text.to_string().chars() {
        match c {
            '0'..='9' if masked.ends_with('N') => {}
            '0'..='9' => masked.push('N'),
            _ => masked.push(c),
        }
    }
    masked
}

//! Helpers for tests of what Glomer prints.

use std::os::unix::fs::symlink;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

use glomer_test::Tests;
use glomer_tests::sandbox::{Sandbox, TERMINAL};

use crate::bin;

/// Returns the output of `glomer` in a terminal of 80 by 24. `learner` and `flood` are nodes there.
pub(crate) fn in_terminal(args: &str) -> String {
    let sandbox = Sandbox::new();
    let dir = sandbox.0.path();
    symlink(env!("CARGO_BIN_EXE_workbench"), dir.join("glomer")).unwrap();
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
    String::from_utf8(output.stdout).unwrap().replace('\r', "")
}

/// Returns the exit code and the output of `glomer` in a folder.
pub(crate) fn glomer(sandbox: &Sandbox, args: &str) -> (Option<i32>, String) {
    sandbox.glomer(&Vec::from_iter(args.split_whitespace()))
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

/// Returns the text with single spaces between its words.
pub(crate) fn in_one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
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

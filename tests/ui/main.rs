//! The compiler errors for mistakes in the use of the attributes.
//!
//! Each file of `cases/` has all variants of one mistake, and the file beside it has the errors.
//! `TRYBUILD=overwrite cargo test -p glomer-ui` writes them again. Read the
//! difference after that.
//!
//! Each Rust release may word its part of an error differently. So only [`RECORDED_WITH`] compares the whole
//! text, and other compilers check Glomer's messages and their lines. `UI_WHOLE_TEXT=1` refuses other compilers.

mod own_messages;

use std::env;
use std::io::{self, Write};
use std::process::Command;

/// The Rust version that wrote the `.stderr` files. `.github/workflows/ci.yml` names it, too.
const RECORDED_WITH: &str = "1.100";

#[test]
fn every_mistake_has_a_compiler_error_at_its_place() {
    let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or("rustc".into()));
    let version = String::from_utf8(rustc.arg("--version").output().unwrap().stdout).unwrap();
    let version = version.split_whitespace().nth(1).unwrap();
    let is_stable = !version.contains('-');
    if is_stable && version.starts_with(&format!("{RECORDED_WITH}.")) {
        return trybuild::TestCases::new().compile_fail("cases/*.rs");
    }

    let reason = format!("it was recorded with Rust {RECORDED_WITH}, and this is {version}");
    for variable in ["UI_WHOLE_TEXT", "TRYBUILD"] {
        assert!(
            env::var_os(variable).is_none(),
            "{variable} asks for the whole text of each error, but {reason}. Set \
             RUSTUP_TOOLCHAIN={RECORDED_WITH}, or change RECORDED_WITH in tests/ui/main.rs."
        );
    }
    // The test harness hides what a passing test prints with `eprintln!`.
    let note = format!(
        "SKIPPED the comparison of rustc's whole text: {reason}. Glomer's own messages are checked.\n"
    );
    io::stderr().write_all(note.as_bytes()).unwrap();
    own_messages::check();
}

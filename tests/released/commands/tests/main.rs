//! Compares today's commands with the lists in `tests/released`:
//!
//! | file | one line is | a line fails when |
//! | --- | --- | --- |
//! | `options.txt` | an option of `glomer` or `glomer-nats`, one of its values, or its default | the option or value is gone, or the default differs |
//! | `lines.txt` | a command line that is understood | it is refused |
//! | `exit-codes.txt` | an exit code and a command that ends with it | the command ends with another code |
//! | `results.txt` | a key of the results as JSON, and the type of its value | no result has the key |
//!
//! Scripts rely on each line. Change one only if users gain, and put the upgrade step into `CHANGELOG.md`.
//! For a new release, `RELEASE=1 .ci/full released` adds its options and keys.

mod exit_codes;
mod options;
mod results;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

const GLOMER: &str = env!("CARGO_BIN_EXE_released-glomer");
const NODE: &str = env!("CARGO_BIN_EXE_released-node");

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

fn list(name: &str) -> PathBuf {
    file("..").join(name)
}

fn lines(name: &str) -> Vec<String> {
    let text = fs::read_to_string(list(name)).unwrap();
    text.lines().map(str::to_owned).collect()
}

/// Asserts that each line of a list still holds. With `RELEASE` set, adds the new lines to the list.
fn compare(name: &str, today: &BTreeSet<String>) {
    let released = lines(name);
    let gone: Vec<&str> = released
        .iter()
        .filter(|line| !today.contains(*line))
        .map(String::as_str)
        .collect();
    assert!(
        gone.is_empty(),
        "released, and now gone or changed:\n  {}\nScripts rely on it. If users gain from the \
         change, edit {name}, and put the upgrade step into CHANGELOG.md.",
        gone.join("\n  ")
    );
    if env::var_os("RELEASE").is_some() {
        let mut all: BTreeSet<String> = released.into_iter().collect();
        all.extend(today.iter().cloned());
        let text: String = all.into_iter().map(|line| line + "\n").collect();
        fs::write(list(name), text).unwrap();
    }
}

//! The file with which a user keeps a failure as a regression test.

use std::path::Path;

use super::blocks::{Block, Blocks};
use crate::printable::quoted;

/// An unused file in a package. An existing one belongs to an earlier regression test.
#[derive(Debug)]
pub struct KeptSchedule {
    /// Path of the file from the folder of the package, in which `cargo test` runs.
    pub file: String,
    /// A name for the test, with the number of the file.
    pub test_name: String,
    /// The shell command that creates the file.
    pub command: String,
}

impl KeptSchedule {
    /// Chooses the file for a copy of `schedule` in the folder `package`.
    pub fn new(schedule: &Path, package: &Path) -> KeptSchedule {
        let mut file = "tests/failure.json".to_owned();
        let mut test_name = "regression".to_owned();
        let mut number = 1;
        while package.join(&file).exists() {
            number += 1;
            file = format!("tests/failure-{number}.json");
            test_name = format!("regression_{number}");
        }

        let word = |path: &Path| quoted(&path.display().to_string());
        let command = format!(
            "mkdir -p {} && cp {} {}",
            word(&package.join("tests")),
            word(schedule),
            word(&package.join(&file))
        );
        KeptSchedule {
            file,
            test_name,
            command,
        }
    }

    /// Returns the advice that begins with this sentence: the command, and the test with this line.
    pub fn advice(&self, sentence: String, imports: &str, line: &str) -> Blocks {
        let name = &self.test_name;
        let test = format!("  #[test]\n  fn {name}() {{\n      use {imports};\n      {line}\n  }}");
        let mut advice = Blocks::command(sentence, self.command.clone());
        advice.0.push(Block::Code(test));
        advice
    }
}

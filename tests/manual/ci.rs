//! The scripts of CI check what they claim to.

use super::readme::read;

/// `--all-targets` leaves out test programs with `test = false`, and overrides `--test`.
#[test]
fn checks_of_all_targets_name_the_other_test_programs_separately() {
    for file in [
        ".ci/run",
        ".ci/macos",
        ".github/workflows/ci.yml",
        ".github/workflows/full.yml",
    ] {
        let checks_them =
            |line: &str| line.contains("--test '*'") && !line.contains("--all-targets");
        assert!(read(file).lines().any(checks_them), "{file}");
    }
}

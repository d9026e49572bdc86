//! The packages that are published on crates.io.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use glomer_test_support::stdout;
use serde_json::Value;

use super::{CLONE, cargo_into};

/// The published packages.
const PACKAGES: [&str; 10] = [
    "glomer-checkers",
    "glomer-checkers-core",
    "glomer-clock",
    "glomer-engine",
    "glomer-macros",
    "glomer-nats",
    "glomer-runtime",
    "glomer-spread",
    "glomer-test",
    "glomer-workbench",
];

/// Packs all packages, and unpacks them into a folder.
pub(super) fn unpacked_in(dir: &Path) -> [PathBuf; 10] {
    let packed = dir.join("packed");
    let packages = PACKAGES.map(|name| format!("--package {name}")).join(" ");
    let args = format!("package {packages} --no-verify --allow-dirty --quiet");
    cargo_into(&packed, CLONE.as_ref(), &args);
    PACKAGES.map(|name| {
        let folder = format!("{name}-{}", env!("CARGO_PKG_VERSION"));
        // An earlier run may have left files that no longer exist in the package.
        let _ = fs::remove_dir_all(dir.join(&folder));
        let unpacked = Command::new("tar")
            // Without `m`, all files have the same old time, and Cargo does not rebuild changed
            // ones.
            .arg("-xmzf")
            .arg(packed.join(format!("package/{folder}.crate")))
            .current_dir(dir)
            .status();
        assert!(unpacked.unwrap().success(), "{folder}");
        dir.join(folder)
    })
}

/// Returns the section of a manifest that replaces the packages of crates.io by these.
pub(super) fn patch(packages: &[PathBuf]) -> String {
    let lines = PACKAGES.iter().zip(packages).map(|(name, package)| {
        let path = package.display().to_string();
        format!("{name} = {{ path = {path:?} }}\n")
    });
    format!("[patch.crates-io]\n{}", lines.collect::<String>())
}

#[test]
#[ignore = "slow"]
fn every_package_has_licences_readme_and_changelog_and_no_tests() {
    let dir = tempfile::tempdir().unwrap();
    for (name, package) in PACKAGES.into_iter().zip(unpacked_in(dir.path())) {
        for file in ["LICENSE-APACHE", "LICENSE-MIT", "README.md", "CHANGELOG.md"] {
            let of_package = fs::read(package.join(file)).unwrap();
            // A package without its own file has the one of the workspace.
            let clone = Path::new(CLONE);
            let own = fs::read(clone.join(name).join(file));
            let common = clone.join(file.replace("README", "docs/crates/README"));
            let expected = own.unwrap_or_else(|_| fs::read(common).unwrap());
            assert!(of_package == expected, "{}", package.display());
        }
        // Relative links would be dead on crates.io and docs.rs.
        for page in ["README.md", "src/guide/clock.md"] {
            let text = fs::read_to_string(package.join(page)).unwrap_or_default();
            for link in text.split("](").skip(1) {
                assert!(link.starts_with("https://"), "{name}/{page}: {link}");
            }
        }
        assert!(!package.join("tests").exists(), "{}", package.display());
        let manifest = fs::read_to_string(package.join("Cargo.toml")).unwrap();
        for field in ["description", "documentation", "rust-version", "license"] {
            let line = format!("\n{field} = ");
            assert!(manifest.contains(&line), "{}: {field}", package.display());
        }
    }
}

/// Checks `rust-version` for the dependencies in the lock file. A lint of Clippy checks the use of
/// the standard library.
#[test]
#[ignore = "slow"]
fn no_dependency_needs_a_newer_rust_than_rust_version() {
    // Dependencies of other platforms are not downloaded.
    let rustc = Command::new("rustc").arg("-vV").output().unwrap();
    let rustc = stdout(&rustc);
    let host = rustc.lines().find_map(|line| line.strip_prefix("host: "));
    let output = Command::new(super::CARGO)
        .args(["metadata", "--format-version=1", "--locked"])
        .args(["--filter-platform", host.unwrap()])
        .current_dir(CLONE)
        .output()
        .unwrap();
    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    let packages = metadata["packages"].as_array().unwrap();
    let version = |package: &Value| -> Option<Vec<u32>> {
        let parts = package["rust_version"].as_str()?.split('.');
        let parts = parts.map(|part| part.parse().unwrap());
        // 1.100 is 1.100.0.
        Some(parts.chain([0, 0]).take(3).collect())
    };
    let own = packages
        .iter()
        .find(|package| package["name"] == PACKAGES[0]);
    let own = version(own.unwrap()).unwrap();
    for package in packages {
        let needs = version(package).unwrap_or_default();
        assert!(needs <= own, "{} needs Rust {needs:?}", package["id"]);
    }
}

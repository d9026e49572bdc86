//! A copy of a stored store.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use glomer_test_support::Sandbox;

use crate::{GLOMER, bin};

/// Unpacks a store such as `version-1/runs` to `store`, beside the program that its runs refer to.
pub(super) fn unpack(store: &str) -> Sandbox {
    let sandbox = Sandbox::new(GLOMER).with_new_user();
    let (version, store) = store.split_once('/').unwrap();
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("stored");
    let mut unpack = Command::new("tar");
    unpack
        .arg("-xmzf")
        .arg(stored.join(version).join("runs.tar.gz"));
    unpack.arg(store).current_dir(sandbox.dir());
    assert!(unpack.status().unwrap().success());
    fs::rename(sandbox.path(store), sandbox.path("store")).unwrap();
    symlink(bin("planted"), sandbox.path("planted")).unwrap();
    sandbox
}

/// The stores with the same runs. Only the first has no events.
pub(super) const WHOLE: [&str; 14] = [
    "version-3/whole",
    "version-4/whole",
    "daa55856/whole",
    "8bc24369/whole",
    "a9fa16f6/whole",
    "42c1969f/whole",
    "330496a6/whole",
    "13db897c/whole",
    "09618692/whole",
    "2d33067f/whole",
    "08fb2924/whole",
    "844cf0d6/whole",
    "8d64ad0e/whole",
    "fea1fbc9/whole",
];

/// Returns the text between two others.
pub(super) fn between<'a>(text: &'a str, before: &str, after: &str) -> &'a str {
    let (_, rest) = text
        .split_once(before)
        .unwrap_or_else(|| panic!("{before} in {text}"));
    rest.split_once(after).unwrap().0
}

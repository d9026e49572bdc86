//! Finds stored data, and starts programs on copies of stored disks.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use glomer_test_support::{Process, Wire};
use serde_json::Value;

use crate::bin;

/// Returns a folder of the data in version 1 of all formats.
pub(super) fn stored(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("stored/version-1")
        .join(name)
}

/// Copies a folder and everything in it.
fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let to = to.join(entry.file_name());
        let kind = entry.file_type().unwrap();
        if kind.is_dir() {
            copy(&entry.path(), &to);
        } else if kind.is_symlink() {
            symlink(fs::read_link(entry.path()).unwrap(), to).unwrap();
        } else {
            fs::copy(entry.path(), to).unwrap();
        }
    }
}

/// A program and the folder with a disk for each of its nodes.
pub(super) struct StoredDisks<'a> {
    program: PathBuf,
    args: &'a [&'a str],
    pub(super) disks: &'a Path,
}

impl StoredDisks<'_> {
    pub(super) fn start(&self, cluster: &[&str], running: &[&str]) -> Wire {
        Wire::start(cluster, running, |id| {
            let mut command = std::process::Command::new(&self.program);
            command.args(self.args);
            command.env("GLOMER_DISK", self.disks.join(id));
            Process::spawn(command.stderr(std::process::Stdio::piped()))
        })
    }
}

/// Opens the stored disks of a program, or fills new ones if `STORED_BY` names a folder with the
/// programs of another version.
pub(super) fn with(
    folder: &str,
    (package, name): (&str, &str),
    args: &[&str],
    fill: impl FnOnce(&StoredDisks<'_>),
    check: impl FnOnce(&StoredDisks<'_>),
) {
    let disks = stored("disks").join(folder);
    if let Some(programs) = std::env::var_os("STORED_BY") {
        let folder = if package.is_empty() { "" } else { "examples" };
        let program = Path::new(&programs).join(folder).join(name);
        return fill(&StoredDisks {
            program,
            args,
            disks: &disks,
        });
    }
    let (program, args): (PathBuf, &[&str]) = match (package, name) {
        ("", "broadcast-node") => (env!("CARGO_BIN_EXE_broadcast-node").into(), args),
        ("", "planted") => (bin("planted").into(), args),
        ("challenges", _) => (bin("solution").into(), &[name]),
        _ => (glomer_test_support::example(package, name), args),
    };
    let folder = tempfile::tempdir().unwrap();
    copy(&disks, folder.path());
    check(&StoredDisks {
        program,
        args,
        disks: folder.path(),
    });
}

/// Repeats a harmless request until the disks of all nodes contain each of these texts.
pub(super) fn until_stored(
    wire: &mut Wire,
    disks: &Path,
    cluster: &[&str],
    texts: &[&str],
    ask: &Value,
) {
    let is_stored = |id: &&str| {
        let disk = fs::read_to_string(disks.join(id).join("disk")).unwrap_or_default();
        texts.iter().all(|text| disk.contains(text))
    };
    while !cluster.iter().all(is_stored) {
        for id in cluster {
            wire.call(id, ask.clone());
        }
    }
}

pub(super) fn done(wire: &mut Wire, id: &str, request: Value) {
    let done = format!("{}_ok", request["type"].as_str().unwrap());
    assert_eq!(wire.call(id, request.clone())["type"], done, "{request}");
}

//! Tests that need several crates. `../README.md` lists the subjects.

mod challenge;
mod command;
#[allow(dead_code, unreachable_pub)]
#[path = "../../glomer-test/tests/it/replica/crdts.rs"]
mod crdts;
mod disks;
mod explain;
mod laws;
mod manual;
#[allow(dead_code, unreachable_pub)]
#[path = "../../glomer-test/tests/it/replica/or_set.rs"]
mod or_set;
mod output;
mod planted;
mod search;
mod slow;
mod stdio;
mod stored;
mod verdicts;

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::symlink;
use std::path::Path;

use glomer_tests::spin_lock;

/// `glomer` with an additional workload.
const GLOMER: &str = env!("CARGO_BIN_EXE_workbench");

/// Returns the path of a program that runs the node of `bin/node.rs` with this name.
fn bin(name: &str) -> &'static str {
    let folder = Path::new(env!("CARGO_BIN_EXE_node")).with_file_name("nodes");
    fs::create_dir_all(&folder).unwrap();
    let link = folder.join(name);
    if let Err(error) = symlink("../node", &link) {
        assert_eq!(error.kind(), ErrorKind::AlreadyExists, "{error}");
    }
    link.into_os_string().into_string().unwrap().leak()
}

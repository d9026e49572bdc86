//! Passwords and the arguments of nodes stay out of the files that other people get.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use glomer_test_support::{Sandbox, printed};

use crate::GLOMER;

const SECRET: &str = "hunter2";

/// Returns the names of the files below `dir` that have the secret, each with its permissions.
fn files_with_secret(dir: &Path) -> Vec<(String, u32)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
        let metadata = entry.metadata().unwrap();
        if metadata.is_dir() {
            found.extend(files_with_secret(&entry.path()));
        } else if metadata.is_file()
            && String::from_utf8_lossy(&fs::read(entry.path()).unwrap()).contains(SECRET)
        {
            let name = entry.file_name().into_string().unwrap();
            found.push((name, metadata.permissions().mode() & 0o777));
        }
    }
    found.sort();
    found.dedup();
    found
}

#[test]
fn no_file_has_the_password_of_jepsen() {
    let sandbox = Sandbox::new(GLOMER).with_new_user();
    let options = format!("--time-limit 1 --username root --password {SECRET}");
    let output = sandbox.test(&sandbox.node(&[]), &options);
    assert!(output.status.success(), "{}", printed(&output));
    assert!(!printed(&output).contains(SECRET));
    assert_eq!(files_with_secret(sandbox.dir()), []);
}

#[test]
fn only_private_files_have_the_arguments_of_nodes() {
    let sandbox = Sandbox::new(GLOMER).with_new_user();
    // An earlier version let everybody read this file.
    fs::create_dir_all(sandbox.path("state/glomer")).unwrap();
    sandbox.write("state/glomer/programs", "");
    sandbox.node(&[]);
    let node = format!("--clock virtual --seed 1 --bin ./node.py -- --key={SECRET}");
    sandbox.output(&format!("challenge 3c {node}"));
    sandbox.output(&format!(
        "test -w broadcast --time-limit 2 --nemesis loss {node}"
    ));
    sandbox.output(&format!(
        "test --schedule store/latest/schedule.json {node}"
    ));
    sandbox.output("explain store/latest");
    assert!(sandbox.path("store/latest/explained/index.html").exists());

    let private = ["challenges.json", "programs", "run.json"].map(|name| (name.to_owned(), 0o600));
    assert_eq!(files_with_secret(sandbox.dir()), private);
}

#[test]
fn a_command_from_a_page_does_not_run_without_the_omitted_arguments() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[]);
    sandbox.test(&node, "--time-limit 1 -- slow");
    assert!(sandbox.kept("index.html").contains("&lt;arguments&gt;"));
    let output = sandbox.test(&node, "--time-limit 1 -- <arguments>");
    assert_eq!(output.status.code(), Some(255));
    assert!(printed(&output).contains("run.json"), "{output:?}");
}

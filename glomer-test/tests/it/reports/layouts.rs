//! Where a failing test stores its run, for each folder that its program may be in.

use std::path::Path;
use std::process::Command;
use std::{env, fs};

use tempfile::TempDir;

use super::{assert_stored, failure};

fn run(program: &Path) -> String {
    let mut command = Command::new(program);
    command.args([
        "reports::layouts::child::prints_a_failure",
        "--ignored",
        "--nocapture",
    ]);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn each_layout_has_a_stored_run_a_recipe_and_a_cache() {
    for (programs, base) in [
        ("debug/examples", "debug"),
        ("debug/build/my-node/0123abcd/out", "debug"),
        (
            "build/tuple/release/build/build/0123abcd/out",
            "build/tuple/release",
        ),
        ("unknown/layout/with/an/out", "unknown/layout/with/an/out"),
    ] {
        // A hard link to this program needs its file system.
        fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let dir = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let program = dir.path().join(programs).join("my_node-0123abcd");
        fs::create_dir_all(program.parent().unwrap()).unwrap();
        fs::hard_link(env::current_exe().unwrap(), &program).unwrap();

        let text = run(&program);
        let base = dir.path().join(base);
        let folder = base.join("glomer-reports/my_node.reports.layouts.child.prints_a_failure");
        assert!(
            text.contains(folder.to_str().unwrap()),
            "{programs}: {text}"
        );
        assert_stored(&folder);
        assert!(text.contains(".regression("), "{programs}: {text}");
        assert_eq!(
            fs::read_dir(base.join("glomer-smallest")).unwrap().count(),
            1
        );
    }
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn prints_a_failure() {
        println!("{}", failure());
    }
}

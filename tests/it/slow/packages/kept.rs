//! The ways to keep a failure as a test work in a new crate, as they are printed.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{TARGET, Workspace, glomer, read, stderr, try_cargo};

/// Runs the printed command that copies the schedule. Returns the lines after it, up to the next paragraph.
fn copy_schedule<'a>(dir: &Path, printed: &'a str) -> &'a str {
    let hint = &printed[printed.find("mkdir -p ").expect(printed)..];
    let (command, rest) = hint.split_once('\n').unwrap();
    let mut shell = Command::new("sh");
    assert!(
        shell
            .args(["-c", command])
            .current_dir(dir)
            .status()
            .unwrap()
            .success()
    );
    rest.split("\n\n").next().unwrap()
}

fn test(dir: &Path, filter: &str) -> (bool, String) {
    let (passed, printed) = try_cargo(TARGET.1.as_ref(), dir, &format!("test --tests {filter}"));
    assert!(printed.contains("test result: "), "{printed}");
    (passed, printed)
}

#[test]
#[ignore = "slow"]
fn the_test_that_the_command_prints_compiles_and_fails_until_the_fix() {
    let workspace = Workspace::new();
    let dir = workspace.path();
    for (workload, right, wrong) in [
        ("echo", "    echo\n}", "    echo.get(0).cloned().into()\n}"),
        (
            "broadcast",
            "state.messages.clone()\n}",
            "state.messages.iter().copied().skip(1).collect()\n}",
        ),
    ] {
        let name = format!("kept-{workload}");
        workspace.add(&[&name, "-w", workload]);
        let main = dir.join(&name).join("src/main.rs");
        let solution = read(main.clone()).replace("State", "Node");
        assert!(solution.contains(right));
        fs::write(&main, solution.replace(right, wrong)).unwrap();
        let failed = glomer(
            dir,
            &[
                "test",
                "-w",
                workload,
                "--node-count",
                "1",
                "--seed",
                "1",
                "-p",
                &name,
                "--clock",
                "virtual",
            ],
        );
        let printed = String::from_utf8_lossy(&failed.stdout);
        assert!(
            printed.contains(&format!("append the test to {name}/src/main.rs:")),
            "{printed}{}",
            stderr(&failed)
        );

        let kept = copy_schedule(dir, &printed);
        let kept = &kept[..kept.find("\n  }").unwrap() + 4];
        let with_tests = format!("{solution}\n{kept}\n#[cfg(test)]\nmod pasted {{\n{kept}\n}}\n");
        let filter = format!("-p {name} regression");
        fs::write(&main, with_tests.replace(right, wrong)).unwrap();
        let (_, printed) = test(dir, &filter);
        assert!(printed.contains(" 0 passed; 2 failed"), "{printed}");
        assert!(
            !printed.contains("To keep it") && !printed.contains("warning: unused"),
            "{printed}"
        );
        fs::write(&main, with_tests).unwrap();
        let (_, printed) = test(dir, &filter);
        assert!(printed.contains(" 2 passed; 0 failed"), "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn a_test_says_how_to_keep_the_run_that_it_explains() {
    let workspace = Workspace::new();
    let dir = workspace.path();
    workspace.add(&["kept-test", "-w", "broadcast"]);
    let main = dir.join("kept-test/src/main.rs");
    let solution = read(main.clone());
    let wrong = |code: &str| {
        code.replace(
            "state.messages.extend(messages);",
            "drop((state, messages));",
        )
    };
    fs::write(&main, wrong(&solution)).unwrap();
    let (_, printed) = test(dir, "-p kept-test");
    let new = copy_schedule(dir, &printed);
    let new = &new[..new.find("\n  }").expect(new) + 4];

    let kept = solution.replacen("#[test]", &format!("{new}\n#[test]"), 1);
    fs::write(&main, wrong(&kept)).unwrap();
    let (passed, printed) = test(dir, "-p kept-test regression");
    assert!(!passed && !printed.contains("no effect"), "{printed}");
    fs::write(&main, kept).unwrap();
    let (passed, printed) = test(dir, "-p kept-test regression -- --nocapture");
    assert!(printed.contains("200 runs: "), "{printed}");
    assert!(passed, "{printed}");
}

#[test]
#[ignore = "slow"]
fn an_untouched_skeleton_gets_no_such_advice() {
    let workspace = Workspace::new();
    let dir = workspace.path();
    workspace.add(&["kept-skeleton", "-w", "broadcast", "--skeleton"]);
    let failed = glomer(
        dir,
        &[
            "test",
            "-w",
            "broadcast",
            "-p",
            "kept-skeleton",
            "--clock",
            "virtual",
        ],
    );
    let of_command = String::from_utf8_lossy(&failed.stdout).into_owned();
    for printed in [of_command, test(dir, "-p kept-skeleton").1] {
        assert!(
            printed.contains("`todo!()`") && !printed.contains("To keep it"),
            "{printed}"
        );
    }
}

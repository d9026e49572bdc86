//! A stored run needs at most twice the memory of its test.
#![cfg(target_os = "linux")]

use std::path::Path;
use std::process::Command;

/// Runs its arguments, and prints the peak of their memory in KiB.
const MEASURE: &str = "import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)";

/// Returns the peak of the memory of a command in MiB.
fn peak(arguments: &str, dir: &Path) -> u64 {
    let output = Command::new("python3")
        .args(["-c", MEASURE, env!("CARGO_BIN_EXE_workbench")])
        .args(arguments.split_whitespace())
        .env("GLOMER_HOME", dir)
        .current_dir(dir)
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments}: {stderr}");
    let kib: u64 = String::from_utf8_lossy(&output.stdout)
        .trim()
        .parse()
        .unwrap();
    kib / 1024
}

#[test]
fn a_stored_run_needs_at_most_twice_the_memory_of_its_test() {
    let dir = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_flood"), dir.path().join("flood")).unwrap();
    // The reads return 12 million values in all.
    let test = "test -w broadcast --bin flood --node-count 2 --rate 100 --time-limit 100 --clock virtual --seed 1";
    let of_test: u64 = peak(test, dir.path());
    for command in ["check store/latest", "explain store/latest"] {
        let used: u64 = peak(command, dir.path());
        println!("{command}: {used} MiB; the test: {of_test} MiB");
        assert!(used <= 2 * of_test);
    }
}

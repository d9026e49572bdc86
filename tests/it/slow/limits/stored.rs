//! The memory that it takes to read a stored run, or a history.
#![cfg(target_os = "linux")]

use std::path::Path;
use std::process::{Command, Output};

use crate::{GLOMER, bin};

/// Runs its arguments, and prints the peak of their memory in KiB.
const MEASURE: &str = "import resource, subprocess, sys
code = subprocess.call(sys.argv[1:], stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
sys.exit(code)";

/// Returns the peak of the memory of a command that succeeds, in MiB.
fn peak(arguments: &str, dir: &Path) -> u64 {
    let (output, used) = measure(arguments, dir);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments}: {stderr}");
    used
}

/// Returns how a command ended, and the peak of its memory in MiB.
fn measure(arguments: &str, dir: &Path) -> (Output, u64) {
    let output = Command::new("python3")
        .args(["-c", MEASURE, GLOMER])
        .args(arguments.split_whitespace())
        .env("GLOMER_HOME", dir)
        .current_dir(dir)
        .output()
        .unwrap();
    let kib: u64 = String::from_utf8_lossy(&output.stdout)
        .trim()
        .parse()
        .unwrap();
    (output, kib / 1024)
}

#[test]
#[ignore = "slow"]
fn a_stored_run_needs_at_most_twice_the_memory_of_its_test() {
    let dir = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink(bin("flood"), dir.path().join("flood")).unwrap();
    // The reads return 12 million values in all.
    let test = "test -w broadcast --bin flood --node-count 2 --rate 100 --time-limit 100 --clock virtual --seed 1";
    let of_test: u64 = peak(test, dir.path());
    for command in ["check store/latest", "explain store/latest"] {
        let used: u64 = peak(command, dir.path());
        println!("{command}: {used} MiB; the test: {of_test} MiB");
        assert!(used <= 2 * of_test);
    }
}

/// Writes a line of 1 GiB: compressed blanks, or zeros that take no room on the disk.
const BLANKS: &str = "import gzip, sys
with open(sys.argv[1], 'wb') as file:
    if sys.argv[1].endswith('.gz'):
        with gzip.open(file, 'wb', compresslevel=1) as packed:
            for _ in range(1024):
                packed.write(b' ' * 2**20)
    else:
        file.truncate(2**30)";

#[test]
#[ignore = "slow"]
fn every_reader_refuses_an_endless_line_in_bounded_memory() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    std::os::unix::fs::symlink(bin("flood"), dir.join("flood")).unwrap();
    let test =
        "test -w broadcast --bin flood --node-count 2 --time-limit 1 --clock virtual --seed 1";
    for (file, command) in [
        ("blanks.edn.gz", "check -w broadcast blanks.edn.gz"),
        ("blanks.edn", "check -w broadcast blanks.edn"),
        ("store/latest/history.edn", "check store/latest"),
        ("store/latest/events.jsonl.gz", "explain store/latest"),
        ("store/latest/run.json", "explain store/latest"),
    ] {
        peak(test, dir);
        let mut python = Command::new("python3");
        python.args(["-c", BLANKS, file]).current_dir(dir);
        assert!(python.status().unwrap().success());
        let (output, used) = measure(command, dir);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(255), "{file}: {stderr}");
        let name = file.rsplit('/').next().unwrap();
        let expected = format!("{name}: line 1 is longer than 256 MiB");
        assert!(stderr.contains(&expected), "{file}: {stderr}");
        assert!(used < 600, "{file}: {used} MiB");
    }
}

//! No output of nodes exhausts the workbench. With `--nocapture`, the tests print the figures of
//! benches/README.md.
#![cfg(target_os = "linux")]

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use glomer_test_support::deny_holes;
use tempfile::TempDir;

use crate::GLOMER;

const NODE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/nodes/hungry.py");

/// The documented bounds, in MB.
const MEMORY: u64 = 500;
const DISK: u64 = 1_000;

/// Caps for a workbench that exceeds its bounds: 1 GB of data, and 10 minutes.
const CAPS: &str = "ulimit -d 1000000";
const TIME: Duration = Duration::from_secs(600);

/// The three drivers: the options of the command, and the argument of the node.
type Driver = (&'static str, &'static str);
const REAL: Driver = ("--clock real", "");
const TRACED: Driver = ("--clock virtual", "");
const PROTOCOL: Driver = ("--clock virtual", "clock");

/// Returns the disk space of the files in a folder, in bytes. The hole in a long log takes none.
fn size(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let sizes = entries.map(|entry| match entry.metadata() {
        Ok(metadata) if metadata.is_dir() => size(&entry.path()),
        other => other.map_or(0, |metadata| 512 * metadata.blocks()),
    });
    sizes.sum()
}

/// Returns the size of the open files of a process that have no name, in bytes.
fn nameless(process: u32) -> u64 {
    let files = fs::read_dir(format!("/proc/{process}/fd"))
        .into_iter()
        .flatten();
    let files = files.filter_map(|entry| fs::metadata(entry.ok()?.path()).ok());
    files
        .filter(|file| file.nlink() == 0)
        .map(|file| file.len())
        .sum()
}

/// Returns the peak memory of a running process, in bytes.
fn peak(process: u32) -> Option<u64> {
    let status: String = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let kib: &str = status.split("VmHWM:").nth(1)?.split_whitespace().next()?;
    Some(1024 * kib.parse::<u64>().ok()?)
}

/// Runs five hungry nodes. Asserts the bounds, the exit code, a part of the output, and that the run has a page.
fn run(way: &str, (clock, argument): Driver, options: &str, code: i32, said: &str) -> TempDir {
    // Each run takes all cores, and a turn has a timeout.
    static ALONE: Mutex<()> = Mutex::new(());
    let _alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = TempDir::new().unwrap();
    let case = format!("{clock} {options} -- {way} {argument}");
    let script =
        format!(r#"{CAPS} && exec "$0" test -w echo --seed 1 --bin "$1" {case} >printed 2>&1"#);
    let mut shell = Command::new("sh");
    shell.args(["-c", &script, GLOMER, NODE]);
    let mut child = shell
        .current_dir(&dir)
        .env("TMPDIR", dir.path())
        .spawn()
        .unwrap();
    let began = Instant::now();
    let mut memory = 0;
    let mut disk = 0;
    while child.try_wait().unwrap().is_none() {
        memory = memory.max(peak(child.id()).unwrap_or(0) / 1_000_000);
        disk = disk.max((size(dir.path()) + nameless(child.id())) / 1_000_000);
        if disk >= DISK || began.elapsed() > TIME {
            child.kill().unwrap();
        }
        thread::sleep(Duration::from_millis(20));
    }
    let printed: String = fs::read_to_string(dir.path().join("printed")).unwrap();
    println!(
        "{case}: {memory} MB of memory, {disk} MB of disk, {:.0?}",
        began.elapsed()
    );
    assert!(memory < MEMORY && disk < DISK, "{printed}");
    assert_eq!(child.wait().unwrap().code(), Some(code), "{printed}");
    assert!(printed.contains(said), "{printed}");
    assert!(
        dir.path().join("store/latest/index.html").exists(),
        "{printed}"
    );
    dir
}

#[test]
#[ignore = "slow"]
fn a_long_log_keeps_its_ends_and_its_errors() {
    for driver in [TRACED, PROTOCOL] {
        let dir = run(
            "long-log",
            driver,
            "--node-count 1 --time-limit 10 --no-shrink",
            1,
            "its middle is omitted",
        );
        let read = |file: &str| fs::read_to_string(dir.path().join(file)).unwrap();
        let log: String = read("store/latest/node-logs/n0.log");
        assert!(log.starts_with("begin 1\n") && log.contains("bytes are omitted here"));
        let last: serde_json::Value = serde_json::from_str(log.lines().last().unwrap()).unwrap();
        let printed: String = read("printed");
        assert!(
            printed.contains(&format!("n0 reported {} errors", last["state"])),
            "{printed}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_states_in_a_long_log_are_checked() {
    let folder = TempDir::new().unwrap();
    let check = folder.path().join("check");
    let script = "#!/bin/sh\nwhile read -r line; do case $line in *'\"state\":7'*) echo seven;; *) echo;; esac; done";
    fs::write(&check, script).unwrap();
    fs::set_permissions(&check, fs::metadata(NODE).unwrap().permissions()).unwrap();
    let options = format!("--node-count 1 --no-shrink --always {}", check.display());
    run("long-log", TRACED, &options, 1, "seven");
}

#[test]
#[ignore = "slow"]
fn an_endless_log_is_cut_while_the_node_writes() {
    run(
        "log-thread",
        REAL,
        "--time-limit 10",
        0,
        "its middle is omitted",
    );
    for driver in [TRACED, PROTOCOL] {
        run("endless-log", driver, "", 255, "did not complete a turn");
    }
}

#[test]
#[ignore = "slow"]
fn showing_an_endless_log_neither_fills_the_disk_nor_causes_timeouts() {
    let options = "--time-limit 10 --log-stderr";
    run("log-thread", REAL, options, 0, "Everything looks good!");
}

#[test]
#[ignore = "slow"]
fn no_write_is_lost_while_its_log_is_truncated() {
    assert_bursts_keep_their_errors();
}

#[test]
#[ignore = "slow"]
fn no_write_is_lost_on_a_file_system_without_holes() {
    // The denial lasts as long as its thread.
    let denied = thread::spawn(|| {
        deny_holes();
        assert_bursts_keep_their_errors();

        let options = "--node-count 1 --time-limit 3 --no-shrink";
        let dir = run("long-burst", TRACED, options, 1, "its middle is omitted");
        let log = fs::read_to_string(dir.path().join("store/latest/node-logs/n0.log")).unwrap();
        assert_eq!(log.matches("\nglomer error: ").count(), 20_000);
    });
    denied.join().unwrap();
}

fn assert_bursts_keep_their_errors() {
    for way in ["burst-4000", "burst-200000000", "parallel-bursts"] {
        for driver in [REAL, TRACED, PROTOCOL] {
            let options = "--node-count 1 --time-limit 3 --no-shrink";
            let dir = run(way, driver, options, 1, "reported 200 errors");
            let log = fs::read_to_string(dir.path().join("store/latest/node-logs/n0.log")).unwrap();
            assert!(log.len() < 32 << 20 && !log.contains('\0'));
            assert!(log.ends_with("glomer error: 199\n"));
        }
    }
}

#[test]
#[ignore = "slow"]
fn log_stderr_shows_each_last_line_of_a_node_once() {
    for driver in [REAL, TRACED, PROTOCOL] {
        let options = "--node-count 1 --no-shrink --log-stderr";
        let dir = run("last-words", driver, options, 255, "\nn0: unfinished\n");
        let printed = fs::read_to_string(dir.path().join("printed")).unwrap();
        let numbers = printed
            .lines()
            .filter_map(|line| line.strip_prefix("n0: ")?.parse::<u32>().ok());
        assert!(numbers.eq(0..50_000));
    }
}

#[test]
#[ignore = "slow"]
fn a_log_of_empty_lines_is_bounded() {
    run("empty-lines", PROTOCOL, "--node-count 1", 0, "looks good");
}

#[test]
#[ignore = "slow"]
fn a_large_turn_is_valid_or_names_its_limit() {
    for driver in [TRACED, PROTOCOL] {
        run("turn-130", driver, "", 0, "looks good");
        run("turn-140", driver, "", 255, "limit of 128 MiB");
    }
}

#[test]
#[ignore = "slow"]
fn an_endless_turn_ends_the_run() {
    run("endless-turn", TRACED, "", 255, "limit of 128 MiB");
    run("endless-turn", PROTOCOL, "", 255, "floods the network");
    run(
        "endless-turn",
        REAL,
        "--latency 60000",
        255,
        "limit of 128 MiB",
    );
}

#[test]
#[ignore = "slow"]
fn a_storm_of_large_messages_ends_the_run() {
    for driver in [TRACED, PROTOCOL, REAL] {
        run("storm", driver, "--latency 300", 255, "limit of");
    }
    run(
        "circle",
        TRACED,
        "",
        255,
        "large messages flood the network",
    );
}

#[test]
#[ignore = "slow"]
fn messages_below_a_storm_do_not_fill_the_disk() {
    run(
        "chatter",
        PROTOCOL,
        "",
        0,
        "the report lacks later messages",
    );
}

#[test]
#[ignore = "slow"]
fn unread_input_and_unfinished_lines_end_the_run() {
    run("deaf", TRACED, "", 255, "unread input");
    for driver in [TRACED, REAL] {
        run("unfinished", driver, "--rate 1", 255, "unfinished lines");
    }
}

#[test]
#[ignore = "slow"]
fn large_values_are_not_all_parsed() {
    run("large-replies", PROTOCOL, "", 255, "limit of 32 MiB");
    run("dense", PROTOCOL, "--no-shrink", 1, "wrong");
}

#[test]
#[ignore = "slow"]
fn services_neither_store_nor_send_without_a_limit() {
    for service in ["lin-kv", "seq-kv", "lww-kv"] {
        run(service, PROTOCOL, "", 255, "the data of services");
    }
    run("reads", PROTOCOL, "", 255, "in flight");
}

#[test]
#[ignore = "slow"]
fn steps_that_change_many_entries_are_bounded() {
    for (way, rate) in [("changes-2000", 40), ("changes-100", 150)] {
        let dir = run(
            way,
            PROTOCOL,
            &format!("--rate {rate} --no-shrink"),
            1,
            "wrong",
        );
        let steps = fs::read_to_string(dir.path().join("store/latest/steps.txt")).unwrap();
        assert!(steps.contains("more changes"));
    }
}

#[test]
#[ignore = "slow"]
fn large_states_are_left_out_or_name_their_limit() {
    run("states", PROTOCOL, "", 0, "looks good");
    run(
        "escaped-states",
        PROTOCOL,
        "--node-count 1",
        0,
        "looks good",
    );
    run(
        "states",
        PROTOCOL,
        "--eventually /bin/cat",
        255,
        "limit of 32 MiB",
    );
}

#[test]
#[ignore = "slow"]
fn the_notes_of_the_clock_protocol_have_a_limit() {
    for way in ["cases", "options", "timers"] {
        run(way, PROTOCOL, "", 255, "limit of 4 MiB");
    }
    run("cases", PROTOCOL, "--traced", 255, "limit of 4 MiB");
}

//! The processor time in which a single `lin_kv` node stores new keys, with its disk in a folder.

use std::env;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};
use serde_json::{Value, json};

const BATCH: usize = 100;
const VALUE_BYTES: usize = 100;

fn main() -> ExitCode {
    if env::args().any(|arg| arg == "--node") {
        let code = challenges::lin_kv::run();
        let used = Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap();
        eprint!("{}", used.as_secs_f64());
        return code;
    }
    // `cargo test` only checks that the bench runs.
    let is_bench = env::args().any(|arg| arg == "--bench");
    let (keys, rounds) = if is_bench { (6000, 5) } else { (BATCH, 1) };
    let [few, many] = [keys, 10 * keys].map(|keys| {
        let mut results = Vec::from_iter((0..rounds).map(|_| fill(keys)));
        results.sort();
        let (used, pause) = results[rounds / 2];
        println!("{keys} keys: {used:.2?} of processor time, longest pause {pause:.2?}");
        used
    });
    println!(
        "ten times the keys take {:.1} times as long",
        many.div_duration_f64(few)
    );
    ExitCode::SUCCESS
}

/// Returns the node's processor time, and the longest wait for a batch of writes.
fn fill(keys: usize) -> (Duration, Duration) {
    let disk = tempfile::tempdir().unwrap();
    let mut node = Command::new(env::current_exe().unwrap())
        .arg("--node")
        .env("GLOMER_DISK", disk.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let input = node.stdin.as_mut().unwrap();
    let mut replies = BufReader::new(node.stdout.take().unwrap()).lines();
    let mut succeeds = |bodies: &[Value]| {
        let line = |body| format!("{}\n", json!({"src": "c1", "dest": "n1", "body": body}));
        input
            .write_all(String::from_iter(bodies.iter().map(line)).as_bytes())
            .unwrap();
        replies
            .by_ref()
            .take(bodies.len())
            .all(|line| line.unwrap().parse::<Value>().unwrap()["body"]["type"] != "error")
    };
    let value = "v".repeat(VALUE_BYTES);
    let write = |key| json!({"type": "write", "msg_id": key, "key": key, "value": value});
    let init = json!({"type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1"]});
    assert!(succeeds(&[init]));
    assert!((0..10).any(|_| succeeds(&[write(0)])), "no election");
    let mut pause = Duration::ZERO;
    for first in (0..keys).step_by(BATCH) {
        let batch = Vec::from_iter((first..first + BATCH).map(write));
        let start = Instant::now();
        assert!(succeeds(&batch));
        pause = pause.max(start.elapsed());
    }
    let used = String::from_utf8(node.wait_with_output().unwrap().stderr).unwrap();
    (Duration::from_secs_f64(used.parse().expect(&used)), pause)
}

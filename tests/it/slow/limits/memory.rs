//! The memory of a node stays bounded for any input. Measured on a process, on systems with
//! `/proc`.
#![cfg(target_os = "linux")]

use std::fs;
use std::io::{BufRead, Read, Write};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::thread;

use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::Run;
use glomer_runtime::sim::{ms, secs};
use glomer_test::faults::plan::{HistoryLimits, JournalLimits, Plan};
use glomer_test::history::History;
use glomer_test::internal::checks::verdicts::check_run;
use glomer_test::internal::judge::Ending;
use glomer_test::workloads::Broadcast;
use glomer_test_support::{Process, Sandbox};
use glomer_workbench::internal::drivers::process::Launch;
use glomer_workbench::internal::drivers::virtual_processes::{self, RunControl};
use serde_json::{Value, json};

use crate::{GLOMER, bin};

const MIB: u64 = 1024 * 1024;
/// Data of a run of 100,000 operations, in MiB, and of a check of its history.
const RUN_MIB: u64 = 216;
const CHECK_MIB: u64 = 180;

fn probe(environment: &[(&str, &str)]) -> Process {
    let mut node = Process::start(bin("probe"), environment);
    node.init();
    // Skip the three messages of its timer.
    while node.receive_type("beat")["beats"] != 3 {}
    node
}

/// Returns a field of the node's `/proc` status, in bytes: `VmRSS` is the memory in use, `VmHWM`
/// its maximum so far.
fn memory(node: &Process, field: &str) -> Option<u64> {
    let path = format!("/proc/{}/status", node.id());
    let Ok(status) = fs::read_to_string(&path) else {
        println!("memory is not measured: cannot read {path}");
        return None;
    };
    let line = status.lines().find(|line| line.starts_with(field))?;
    let kib = line.split_whitespace().nth(1)?;
    Some(1024 * kib.parse::<u64>().ok()?)
}

fn assert_memory(node: &Process, field: &str, limit: u64) {
    if let Some(used) = memory(node, field) {
        assert!(used <= limit, "{field}: {used} bytes, limit {limit}");
    }
}

fn line(body: Value) -> String {
    json!({"src": "c1", "dest": "n1", "body": body}).to_string() + "\n"
}

#[test]
#[ignore = "slow"]
fn a_million_requests_do_not_grow_memory() {
    const REQUESTS: usize = 1000;
    const BATCHES: usize = 1000;
    let batch: String = (0..REQUESTS)
        .map(|id| line(json!({"type": "echo", "echo": format!("text {id}"), "msg_id": id})))
        .collect();
    let mut node = probe(&[]);
    let mut stdin = node.take_stdin();
    let writer = thread::spawn(move || {
        for _ in 0..BATCHES {
            stdin.write_all(batch.as_bytes()).unwrap();
        }
    });

    let mut first = Vec::new();
    for id in 0..REQUESTS {
        let start = first.len();
        node.stdout.read_until(b'\n', &mut first).unwrap();
        let reply: Value = serde_json::from_slice(&first[start..]).unwrap();
        assert_eq!(reply["body"]["type"], "echo_ok");
        assert_eq!(reply["body"]["in_reply_to"], id);
        assert_eq!(reply["body"]["echo"], format!("text {id}"));
    }
    let mut warm = None;
    let mut replies = vec![0; first.len()];
    for batch in 1..BATCHES {
        node.stdout.read_exact(&mut replies).unwrap();
        assert!(
            replies == first,
            "the replies to batch {batch} differ from the first"
        );
        match (batch % 100, warm) {
            (10, None) => warm = memory(&node, "VmRSS"),
            (0, Some(warm)) => assert_memory(&node, "VmRSS", warm + MIB),
            _ => {}
        }
    }
    writer.join().unwrap();
    let (status, rest, stderr) = node.finish();
    assert!(status.success() && rest.is_empty() && stderr.is_empty());
}

#[test]
#[ignore = "slow"]
fn an_endless_line_is_rejected_and_not_buffered() {
    let mut node = probe(&[]);
    let before = memory(&node, "VmHWM");
    node.write(br#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":1,"echo":""#);
    for _ in 0..64 {
        node.write(&vec![b'x'; MIB as usize]);
    }
    node.write(b"\"}}\n");
    node.send(json!({"type": "echo", "echo": "after", "msg_id": 2}));
    let reply = node.receive_type("echo_ok");
    assert_eq!(reply["in_reply_to"], 2, "the next request is answered");
    if let Some(before) = before {
        assert_memory(&node, "VmHWM", before + 16 * MIB + 4 * MIB);
        assert_memory(&node, "VmRSS", before + 4 * MIB);
    }
    let (status, _, stderr) = node.finish();
    assert!(status.success());
    assert_eq!(stderr.lines().count(), 1, "{stderr}");
    assert!(
        stderr.starts_with(
            "glomer error: line 2 refused: longer than 16777216 bytes (GLOMER_MAX_LINE"
        ),
        "{stderr}"
    );
}

#[test]
#[ignore = "slow"]
fn an_environment_variable_limits_the_length_of_lines() {
    let request = |id: u64, length: usize| {
        let empty = line(json!({"type": "echo", "echo": "", "msg_id": id})).len() - 1;
        let text = "x".repeat(length - empty);
        line(json!({"type": "echo", "echo": text, "msg_id": id}))
    };
    let mut node = probe(&[("GLOMER_MAX_LINE", "1000")]);
    for (id, length) in [(1, 1000), (2, 1001), (3, 1000), (4, 200_000), (5, 1000)] {
        node.write(request(id, length).as_bytes());
    }
    let (_, messages, stderr) = node.finish();
    let answered: Vec<_> = messages
        .iter()
        .filter(|message| message["body"]["type"] == "echo_ok")
        .map(|message| message["body"]["in_reply_to"].as_u64().unwrap())
        .collect();
    assert_eq!(answered, [1, 3, 5]);
    let refused: Vec<_> = stderr.lines().collect();
    assert_eq!(refused.len(), 2, "{stderr}");
    assert!(
        refused[0].contains("line 3 refused: longer than 1000 bytes"),
        "{stderr}"
    );
    assert!(
        refused[1].contains("line 5 refused: longer than 1000 bytes"),
        "{stderr}"
    );

    let (status, _, stderr) =
        Process::start(bin("probe"), &[("GLOMER_MAX_LINE", "64MiB")]).finish();
    assert_eq!(status.code(), Some(1));
    assert_eq!(
        stderr,
        "glomer error: GLOMER_MAX_LINE: `64MiB` is not a number of bytes; write one such as 16777216\n"
    );
}

#[test]
#[ignore = "slow"]
fn waiting_requests_are_refused_beyond_a_limit_in_number() {
    /// The limit that the documentation of `glomer-runtime` states.
    const LIMIT: usize = 65_536;
    const FLOOD: usize = LIMIT + 1000;
    let mut node = probe(&[]);
    let before = memory(&node, "VmHWM");
    let mut stdin = node.take_stdin();
    // Each request waits for `n2`, which never replies, until the end of input.
    let writer = thread::spawn(move || {
        for id in 0..FLOOD {
            let request = line(json!({"type": "ask", "peer": "n2", "msg_id": id}));
            stdin.write_all(request.as_bytes()).unwrap();
        }
        let request = line(json!({"type": "echo", "echo": "alive", "msg_id": FLOOD}));
        stdin.write_all(request.as_bytes()).unwrap();
        stdin
    });
    let mut refused = 0;
    loop {
        let message = node.receive();
        let body = &message["body"];
        if body["type"] == "echo_ok" {
            break;
        } else if body["type"] == "error" {
            assert_eq!(body["code"], 11);
            assert!(body["in_reply_to"].as_u64().unwrap() >= LIMIT as u64);
            refused += 1;
        }
    }
    assert_eq!(refused, FLOOD - LIMIT);
    if let Some(before) = before {
        assert_memory(&node, "VmHWM", before + LIMIT as u64 * 2048);
    }
    drop(writer.join().unwrap());
    let (status, messages, _) = node.finish();
    assert!(status.success());
    let mut waited: Vec<_> = messages
        .iter()
        .filter(|message| message["body"]["code"] == 0)
        .map(|message| message["body"]["in_reply_to"].as_u64().unwrap())
        .collect();
    waited.sort_unstable();
    assert!(
        waited.into_iter().eq(0..LIMIT as u64),
        "one reply to each request"
    );
}

#[test]
#[ignore = "slow"]
fn a_huge_reply_does_not_grow_memory() {
    let mut node = probe(&[]);
    node.send(json!({"type": "echo", "echo": "before", "msg_id": 1}));
    node.receive_type("echo_ok");
    let before = memory(&node, "VmRSS");
    node.send(json!({"type": "big", "mib": 64, "msg_id": 2}));
    let reply = node.receive_type("big_ok");
    assert_eq!(reply["text"].as_str().unwrap().len() as u64, 64 * MIB);
    // This reply shows that the node has finished the request before.
    node.send(json!({"type": "echo", "echo": "after", "msg_id": 3}));
    node.receive_type("echo_ok");
    if let Some(before) = before {
        assert_memory(&node, "VmRSS", before + 2 * MIB);
    }
}

#[test]
#[ignore = "slow"]
fn waiting_requests_are_refused_beyond_a_limit_in_bytes() {
    /// The limit that the documentation of `glomer-runtime` states.
    const LIMIT: u64 = 64;
    const REQUESTS: u64 = 100;
    let mut node = probe(&[]);
    let before = memory(&node, "VmHWM");
    for id in 0..REQUESTS {
        // A little more than 1 MiB per request, through the name of its client.
        let src = format!("c{id}-{}", "x".repeat(MIB as usize));
        let body = json!({"type": "ask", "peer": "n2", "msg_id": id});
        let line = json!({"src": src, "dest": "n1", "body": body}).to_string() + "\n";
        node.write(line.as_bytes());
        let message = node.receive();
        assert_eq!(
            message["body"]["type"],
            if id < LIMIT { "nap" } else { "error" }
        );
        if id >= LIMIT {
            assert_eq!(message["body"]["code"], 11);
        }
    }
    if let Some(before) = before {
        assert_memory(&node, "VmHWM", before + (LIMIT + 24) * MIB);
    }
    let (status, messages, _) = node.finish();
    assert!(status.success());
    let ids = messages
        .iter()
        .map(|message| &message["body"]["in_reply_to"]);
    assert!(ids.eq(&(0..LIMIT).map(Value::from).collect::<Vec<_>>()));
}

/// Runs nodes that flood their values.
fn flooded(history: HistoryLimits, journal: JournalLimits, logs: &Path) -> Run {
    let plan = Plan {
        seed: 3,
        interval: Some(ms(5)),
        time_limit: secs(10),
        history_limits: history,
        journal_limits: journal,
        ..Plan::new(Broadcast::default(), 2)
    };
    let launch = Launch {
        program: bin("flood").into(),
        args: Vec::new(),
    };
    let control = RunControl {
        interrupt: &AtomicBool::new(false),
        progress: None,
        log_stderr: false,
    };
    let (clock, states) = Default::default();
    virtual_processes::run_any(&clock, plan, ms(2), &launch, logs, control, states).unwrap()
}

#[test]
#[ignore = "slow"]
fn a_history_that_exceeds_memory_is_complete_in_its_files() {
    let [small, large] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let whole = flooded(Default::default(), Default::default(), small.path());
    assert!(!small.path().join("history.edn").exists());

    let limits = HistoryLimits {
        memory: 100_000,
        ..HistoryLimits::default()
    };
    let spooled = flooded(limits, Default::default(), large.path());
    let file = |name| fs::read_to_string(large.path().join(name)).unwrap();
    assert!(file("history.edn") == whole.history.to_edn());
    assert!(file("history.jsonl") == whole.history.to_jsonl().unwrap());
    assert_eq!(History::open(large.path()).unwrap(), whole.history);

    let bytes = |run: &Run| run.history.to_edn().len();
    assert!(bytes(&spooled) < bytes(&whole), "memory has excerpts");
    assert_eq!(spooled.schedule, whole.schedule);
}

#[test]
#[ignore = "slow"]
fn a_run_whose_history_exceeds_the_limit_of_its_files_ends_early_and_is_checked() {
    let limits = HistoryLimits {
        memory: 0,
        files: 1_000_000,
    };
    let logs = tempfile::tempdir().unwrap();
    let run = flooded(limits, Default::default(), logs.path());
    let problem = run.problem.as_ref().unwrap();
    let said = problem.to_string();
    for part in ["exceeds 0.001 GB", "Lower the rate or the time limit"] {
        assert!(said.contains(part), "{said}");
    }

    // The files have all operations until then.
    let stored = History::open(logs.path()).unwrap();
    assert_eq!(stored.0.len(), run.history.0.len());
    let verdicts = check_run(
        &run,
        &Plan::of(AnyWorkload::new(Broadcast::default()), 2),
        None,
    );
    let checked = verdicts.workload.figures();
    let attempts = checked.iter().find(|(name, _)| name == "attempt-count");
    assert!(attempts.is_some_and(|(_, count)| *count > 100.into()));
    assert_eq!(
        Ending::of(Some(problem), verdicts.validity()),
        Ending::Broken
    );
}

#[test]
#[ignore = "slow"]
fn messages_that_exceed_memory_are_read_from_a_file() {
    let [small, large] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let whole = flooded(Default::default(), Default::default(), small.path());
    let limits = |file| JournalLimits {
        memory: 10_000,
        file,
    };
    let stored = flooded(Default::default(), limits(u64::MAX), large.path());
    assert!(stored.journal.events().len() < 1_000);
    assert!(stored.journal.all().eq(whole.journal.all()));
    let names = fs::read_dir(large.path()).unwrap();
    let names = names.map(|entry| entry.unwrap().file_name());
    assert!(names.into_iter().all(|name| name != "messages"));

    // Later messages are only counted when the file is full.
    let full = flooded(Default::default(), limits(100_000), small.path()).journal;
    assert_eq!(full.total(), whole.journal.total());
    assert!(full.count() < whole.journal.count() / 2);
    assert!(full.all().eq(whole.journal.all().take(full.count())));
}

/// Runs a command of the workbench that may have so many MiB of data.
fn within(mib: u64, arguments: &str, dir: &Path) {
    let command = GLOMER;
    let script = format!(r#"ulimit -d {} && exec "$0" {arguments}"#, 1024 * mib);
    let mut shell = Command::new("sh");
    let output = shell
        .args(["-c", &script, command])
        .current_dir(dir)
        .output();
    let output = output.unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments}: {stderr}");
}

#[test]
#[ignore = "slow"]
fn the_memory_per_operation_of_runs_and_checks_is_bounded() {
    let dir = tempfile::tempdir().unwrap();
    let node = bin("turns");
    let run = format!(
        "test -w echo --bin '{node}' --node-count 1 --concurrency 20 --rate 5000 --time-limit 20 \
         --clock virtual --seed 1 --quiet"
    );
    within(RUN_MIB, &run, dir.path());
    within(CHECK_MIB, "check store/latest/history.edn", dir.path());
    // The judge of a whole run also needs its schedule.
    within(RUN_MIB, "check -w echo store/latest", dir.path());
}

#[test]
#[ignore = "slow"]
fn a_run_that_is_too_large_causes_a_warning_at_its_start() {
    for (workload, rate, said) in [
        ("broadcast", 100, "The run ends at 16 GB"),
        ("echo", 10_000, "36000000 operations take at least 27 GB"),
    ] {
        // The node ends at once, and the run with it.
        let options = "--bin /bin/false --clock virtual --time-limit 3600";
        let (_, text) =
            Sandbox::new(GLOMER).glomer(&format!("test -w {workload} {options} --rate {rate}"));
        assert!(text.contains(said), "{text}");
    }
}

mod child {
    use glomer_runtime::prelude::*;
    use glomer_runtime::sim::secs;
    use glomer_test::Test;
    use glomer_test::workloads::GSet;

    #[derive(Default)]
    struct Set(Vec<u64>);

    #[handlers]
    impl Set {
        #[handler("add")]
        fn add(&mut self, element: u64) {
            self.0.push(element);
        }

        /// With `LOSES`, the first value gets lost at the very end.
        #[handler("read", reply = "value")]
        fn read(&self, cx: &Context) -> &[u64] {
            &self.0[usize::from(cx.now() > secs(105) && std::env::var_os("LOSES").is_some())..]
        }
    }

    #[test]
    #[ignore = "child"]
    fn has_a_long_history() {
        let test = Test::new(GSet::default())
            .nodes(1)
            .rate(100.0)
            .time_limit(secs(100));
        let tests = test.seeds([7]).shrink(secs(0)).run::<Set>();
        if let Some(failed) = tests.refused() {
            let reads = failed
                .run
                .history
                .0
                .iter()
                .rev()
                .skip(100)
                .filter(|op| op.f == "read");
            let longest = reads.filter_map(|op| Some(op.value.as_seq()?.len())).max();
            assert!(longest > Some(4_000), "{longest:?}");
            return println!("the failed run is whole");
        }
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let peak = status
            .lines()
            .find_map(|line| line.strip_prefix("VmHWM:"))
            .unwrap();
        let kib: u64 = peak.trim_end_matches("kB").trim().parse().unwrap();
        // The whole history has 400 MB.
        assert!(kib < 250 << 10, "{kib} KiB");
    }
}

#[test]
#[ignore = "slow"]
fn a_test_keeps_a_long_history_only_if_its_run_fails() {
    let child = || glomer_test_support::child("has_a_long_history");
    let valid = child().output().unwrap();
    assert!(valid.status.success(), "{valid:?}");
    let failed = child()
        .arg("--nocapture")
        .env("LOSES", "1")
        .output()
        .unwrap();
    assert!(
        String::from_utf8_lossy(&failed.stdout).contains("the failed run is whole"),
        "{failed:?}"
    );
}

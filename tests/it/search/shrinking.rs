//! The work that shrinking takes.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

use glomer_test_support::{Sandbox, with_clock_protocol};
use serde_json::Value;

use crate::GLOMER;

/// Forgets each transaction when it ends, and adds a byte to a file.
const STORES_NOTHING: &str = r#"
counter = open(__file__ + ".count", "ab", buffering=0)
for line in sys.stdin:
    request, written = json.loads(line), {}
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if "txn" in body:
        counter.write(b".")
        reply["txn"] = body["txn"]
        for op in reply["txn"]:
            op[2] = written[op[1]] = op[2] if op[0] == "w" else written.get(op[1])
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

#[test]
fn a_failure_that_the_probes_alone_show_needs_no_replay_of_the_whole_run() {
    let transactions = |option: &str, part: &str| {
        let sandbox = Sandbox::new(GLOMER);
        let node = sandbox.script(&with_clock_protocol(STORES_NOTHING));
        let test = "test -w txn-rw-register --bin node.py --node-count 1 --concurrency 2 --time-limit 5 --rate 200 \
                    --consistency-models read-uncommitted --require-progress --clock virtual --seed 1";
        let (code, text) = sandbox.glomer(&Vec::from_iter(test.split(' ').chain([option])));
        assert!(code == Some(1) && text.contains(part), "{text}");
        fs::read(node.with_extension("py.count")).unwrap().len()
    };
    let whole = transactions("--no-shrink", "still missing a write");
    let shrinking = transactions("--shrink-limit=30", " → 0 operations") - whole;
    assert!(
        shrinking < 500,
        "{shrinking} transactions, for a run of about 1,000"
    );
}

/// Loses the values that it gets 1.5 s or more after its start.
const FORGETS_LATE_VALUES: &str = r#"
values = []
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "init":
        start = time.monotonic()
    if body["type"] == "add" and time.monotonic() - start < 1.5:
        values.append(body["element"])
    if body["type"] == "read":
        reply["value"] = values
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

#[test]
fn a_replay_is_exact_and_says_so_and_with_runs_it_also_tries_stretched_times() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&format!(
        "#!/usr/bin/env python3\nimport json, sys, time{FORGETS_LATE_VALUES}"
    ));
    let schedule = r#"{"workload": "g-set", "seed": 1, "nodes": ["n0"], "concurrency": 1,
        "time-limit": 1.1, "arguments": ["--clock", "virtual", "--probes", "false"],
        "operations": [{"thread": 0, "at": 1.0, "f": "add", "value": "1"}], "faults": []}"#;
    sandbox.write("lost.json", schedule);
    let replay = |options: &str| {
        let words = "test --bin node.py --schedule lost.json".split(' ');
        sandbox.glomer(&Vec::from_iter(words.chain(options.split_whitespace())))
    };

    for options in ["", "--seed 2", "--seed 3"] {
        let (code, text) = replay(options);
        assert!(code == Some(0) && text.contains("add --runs 200"), "{text}");
    }
    let (code, text) = replay("--runs 8");
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("(times stretched by "), "{text}");
    assert!(!text.contains("add --runs"), "{text}");
}

#[test]
fn a_whole_run_of_a_smallest_schedule_is_shrunk_and_its_command_repeats_it() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&format!(
        "#!/usr/bin/env python3\nimport json, sys, time{FORGETS_LATE_VALUES}"
    ));
    let schedule = r#"{"version": 15, "workload": "g-set", "seed": 1, "nodes": ["n0"], "concurrency": 1,
        "time-limit": 0.2, "settings": {"clock": "virtual", "probes": "false", "rate": "10"},
        "shrunk": true, "shrunk-from": {"nodes": ["n0"], "concurrency": 2, "time-limit": 3},
        "operations": [{"thread": 0, "at": 0.1, "f": "add", "value": "1"}], "faults": []}"#;
    sandbox.write("lost.json", schedule);
    let (code, text) =
        sandbox.glomer("test --bin node.py --schedule lost.json --runs 8 --until-failure");
    assert_eq!(code, Some(1), "{text}");

    let stored =
        |file: &str| serde_json::from_str::<serde_json::Value>(&sandbox.kept(file)).unwrap();
    let smallest = stored("smallest/schedule.json");
    assert_eq!(stored("schedule.json")["time-limit"], 3.0);
    assert_eq!(smallest["shrunk-from"]["concurrency"], 2);
    assert!(smallest["operations"][0]["at"].as_f64().unwrap() > 1.0);
    let (code, text) =
        sandbox.glomer("test --bin node.py --schedule store/latest/smallest/schedule.json");
    assert_eq!(code, Some(1), "{text}");
}

/// Sends each value to n0 to n24, whatever the cluster has.
const EXPECTS_25_NODES: &str = r#"
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    for number in range(25 * (body["type"] == "broadcast")):
        print(json.dumps({"src": request["dest"], "dest": f"n{number}", "body": {"type": "copy"}}))
    if "msg_id" in body:
        reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
        reply.update({"messages": []} if body["type"] == "read" else {})
        print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

#[test]
fn shrinking_removes_no_receiver_and_says_when_it_removes_nodes() {
    let failure = |node: &str| {
        let sandbox = Sandbox::new(GLOMER);
        sandbox.script(&with_clock_protocol(node));
        let test = "test -w broadcast --bin node.py --node-count 3 --time-limit 2 --clock virtual --seed 1";
        let (code, text) = sandbox.glomer(test);
        assert!(code == Some(1) && text.contains("Smallest run: "), "{text}");
        text
    };
    let text = failure(EXPECTS_25_NODES);
    let why = r#"dest is "n3", which is not on the network. This run has n0, n1 and n2."#;
    assert!(
        text.contains(why) && !text.contains(" of 3 nodes"),
        "{text}"
    );

    let text = failure(&EXPECTS_25_NODES.replace("n{number}", "nobody"));
    assert!(text.contains(" faults, on 1 of 3 nodes"), "{text}");
}

/// Keeps its values to itself. The node n0 notes the number of nodes in each run. It presses Ctrl-C in the run
/// whose number is its argument.
const KEEPS_VALUES: &str = r#"
import os
values = []
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "init" and body["node_id"] == "n0":
        print(len(body["node_ids"]), file=open(__file__ + ".runs", "a"), flush=True)
        if str(len(open(__file__ + ".runs").readlines())) in sys.argv:
            os.kill(os.getppid(), 2)
    if body["type"] == "broadcast":
        values.append(body["message"])
    if body["type"] == "read":
        reply["messages"] = values
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

/// Tests that node. Returns the output, and the number of nodes in each run.
fn lose_values(sandbox: &Sandbox, options: &str) -> (String, Vec<usize>) {
    let node = sandbox.script(&with_clock_protocol(KEEPS_VALUES));
    let test = format!("test -w broadcast --bin node.py --clock virtual --seed 1 {options}");
    let (code, text) = sandbox.glomer(&test);
    assert_eq!(code, Some(1), "{text}");
    let runs = fs::read_to_string(node.with_extension("py.runs")).unwrap();
    (
        text,
        runs.lines().map(|line| line.parse().unwrap()).collect(),
    )
}

fn trails(sandbox: &Sandbox, file: &str) -> usize {
    let run: Value = serde_json::from_str(&sandbox.kept(file)).unwrap();
    run["trails"].as_array().map_or(0, Vec::len)
}

#[test]
fn a_large_cluster_runs_only_twice() {
    let sandbox = Sandbox::new(GLOMER);
    let (text, runs) = lose_values(&sandbox, "--node-count 25 --rate 100 --time-limit 20");
    assert!(text.contains("1 operation, 0 faults, on 2 of 25"), "{text}");
    assert_eq!(runs[..2], [25, 25]);
    assert!(runs[2..].iter().all(|nodes| *nodes <= 5), "{runs:?}");
}

#[test]
fn a_search_repeats_only_the_first_failure_of_a_kind() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--node-count 2 --rate 5 --time-limit 2 --runs 5 --no-shrink";
    let (text, runs) = lose_values(&sandbox, options);
    assert!(text.contains("5 invalid"), "{text}");
    // Each run has a replay for its trail, and one for its turns.
    assert!(runs.len() <= 5 * 3 + 1, "{runs:?}");
    assert_eq!(trails(&sandbox, "run.json"), 1);
}

#[test]
fn an_interrupted_shrink_keeps_its_trail() {
    // The third run is the first candidate.
    for (run, file) in [(3, "run.json"), (4, "smallest/run.json")] {
        let sandbox = Sandbox::new(GLOMER);
        let options = format!("--node-count 10 --rate 150 --time-limit 20 --jobs 1 -- {run}");
        let (text, _) = lose_values(&sandbox, &options);
        // On a busy machine, the next candidate may end before the signal is handled.
        let is_shrunk = text.contains("→ 1 operation");
        assert!(!is_shrunk || text.contains("was interrupted"), "{text}");
        assert_eq!(trails(&sandbox, file), 1, "{text}");
    }
}

#[test]
fn a_second_shrink_of_a_run_waits_for_the_first() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(STORES_NOTHING));
    let test = "test -w txn-rw-register --bin node.py --node-count 1 --time-limit 1 --clock virtual --seed 1 --no-shrink";
    assert_eq!(sandbox.glomer(test).0, Some(1));

    let run = sandbox.path("store/latest");
    let first = fs::File::open(&run).unwrap();
    first.lock().unwrap();
    let mut second = sandbox
        .command(&["shrink", "store/latest"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(second.stderr.take().unwrap()).lines();
    let line = lines.next().unwrap().unwrap();
    assert!(line.starts_with("Waiting for another"), "{line}");
    assert!(!run.join("smallest").exists());

    drop(first);
    lines.for_each(drop);
    assert_eq!(second.wait().unwrap().code(), Some(1));
    assert!(run.join("smallest/run.json").exists());
}

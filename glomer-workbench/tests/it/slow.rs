//! Runs correct and broken nodes with `glomer test`, and checks exit codes and results.
//!
//! The nodes are small Python programs in `nodes/`, so this test needs `python3`. It runs several
//! cases in parallel, because runs in real time mostly wait.

use std::fmt::Write;
use std::path::Path;
use std::process::{Command, Output};
use std::sync::Mutex;
use std::thread;

use serde_json::Value;

use crate::GLOMER;

/// Number of parallel runs.
const PARALLEL: usize = 8;

/// The options of a run and its expected outcome.
struct Case {
    /// Workload, options, and the node's file and arguments.
    workload: &'static str,
    options: &'static str,
    node: &'static str,
    /// Expected exit code.
    code: i32,
    /// Expected results: a JSON pointer and a part of the value there.
    results: &'static [(&'static str, &'static str)],
    /// Expected parts of the standard error.
    prints: &'static [&'static str],
}

const fn valid(workload: &'static str, options: &'static str, node: &'static str) -> Case {
    Case {
        workload,
        options,
        node,
        code: 0,
        results: &[("/valid?", "true"), ("/workload/valid?", "true")],
        prints: &[],
    }
}

const fn invalid(
    workload: &'static str,
    options: &'static str,
    node: &'static str,
    results: &'static [(&'static str, &'static str)],
) -> Case {
    Case {
        code: 1,
        results,
        ..valid(workload, options, node)
    }
}

/// An echo node that stops during the run. The operations before that may be valid or not.
const fn broken(node: &'static str, code: i32, prints: &'static [&'static str]) -> Case {
    Case {
        workload: "echo",
        options: "--node-count 2 --time-limit 3 --rate 50",
        node,
        code,
        results: &[("/problem/node", "n")],
        prints,
    }
}

const KV: &str = "--node-count 3 --concurrency 2n --time-limit 4 --rate 60";
const LOG: &str = "--node-count 2 --concurrency 2n --time-limit 5 --rate 100";
const TXN: &str = "--node-count 2 --concurrency 2n --time-limit 4 --rate 100";
const SETS: &str = "--node-count 3 --time-limit 4 --rate 50";

const CASES: &[Case] = &[
    // Correct nodes.
    valid(
        "echo",
        "--node-count 3 --time-limit 3 --rate 50 --availability total",
        "echo.py",
    ),
    valid("unique-ids", SETS, "unique_ids.py"),
    valid(
        "broadcast",
        "--node-count 5 --time-limit 4 --rate 50 --latency 20",
        "broadcast.py",
    ),
    valid("g-set", SETS, "g_set.py"),
    valid("g-counter", SETS, "counter.py"),
    valid("pn-counter", SETS, "counter.py"),
    valid("lin-kv", KV, "lin_kv.py"),
    valid("kafka", LOG, "kafka.py"),
    valid("txn-list-append", TXN, "txn.py list"),
    valid("txn-rw-register", TXN, "txn.py register"),
    // Services.
    valid("lin-kv", KV, "proxy_kv.py lin-kv"),
    invalid(
        "lin-kv",
        KV,
        "proxy_kv.py seq-kv",
        &[("/workload/valid?", "false")],
    ),
    invalid(
        "lin-kv",
        KV,
        "proxy_kv.py lww-kv",
        &[("/workload/valid?", "false")],
    ),
    // Faults that correct nodes survive.
    valid("broadcast", FAULTY_PARTITION, "broadcast.py repair"),
    valid("g-set", FAULTY_PAUSE, "g_set.py"),
    valid("broadcast", FAULTY_NETWORK, "broadcast.py repair"),
    valid("lin-kv", KV_KILL, "proxy_kv.py lin-kv"),
    // Broken nodes.
    invalid(
        "unique-ids",
        SETS,
        "unique_ids.py dup",
        &[("/workload/duplicated/n1-9", "2")],
    ),
    invalid(
        "broadcast",
        SETS,
        "broadcast.py lose",
        &[("/workload/lost", "7,17")],
    ),
    invalid(
        "broadcast",
        SETS,
        "broadcast.py stale",
        &[("/workload/valid?", "false")],
    ),
    invalid(
        "g-set",
        SETS,
        "g_set.py lose",
        &[("/workload/lost", "7,17")],
    ),
    invalid(
        "g-counter",
        SETS,
        "counter.py forget",
        &[("/workload/valid?", "false")],
    ),
    invalid(
        "pn-counter",
        SETS,
        "counter.py forget",
        &[("/workload/valid?", "false")],
    ),
    invalid(
        "lin-kv",
        KV,
        "lin_kv.py stale",
        &[("/workload/failures", "0")],
    ),
    invalid(
        "lin-kv",
        KV,
        "lin_kv.py blind",
        &[("/workload/failures", "0")],
    ),
    invalid(
        "kafka",
        LOG,
        "kafka.py lose",
        &[("/workload/bad-error-types", "\"lost-write\"")],
    ),
    invalid(
        "kafka",
        LOG,
        "kafka.py skip",
        &[("/workload/bad-error-types", "\"int-poll-skip\"")],
    ),
    invalid(
        "kafka",
        LOG,
        "kafka.py back",
        &[("/workload/bad-error-types", "\"nonmonotonic-poll\"")],
    ),
    invalid(
        "txn-list-append",
        TXN,
        "txn.py list g0",
        &[("/workload/anomaly-types", "\"G0\"")],
    ),
    invalid(
        "txn-list-append",
        TXN,
        "txn.py list g1a",
        &[("/workload/anomaly-types", "\"G1a\"")],
    ),
    invalid(
        "txn-list-append",
        TXN,
        "txn.py list g1b",
        &[("/workload/anomaly-types", "\"G1b\"")],
    ),
    invalid(
        "txn-list-append",
        TXN,
        "txn.py list gsingle",
        &[("/workload/anomaly-types", "\"G-single")],
    ),
    invalid(
        "txn-rw-register",
        TXN,
        "txn.py register g1a",
        &[("/workload/anomaly-types", "\"G1a\"")],
    ),
    invalid(
        "txn-rw-register",
        TXN,
        "txn.py register g1b",
        &[("/workload/anomaly-types", "\"G1b\"")],
    ),
    invalid(
        "txn-rw-register",
        TXN,
        "txn.py register gsingle",
        &[("/workload/anomaly-types", "\"G-single")],
    ),
    // Correct nodes with unusual replies.
    valid("unique-ids", SETS, "unique_ids.py wide"),
    valid("kafka", LOG, "kafka.py null"),
    Case {
        results: &[(
            "/warnings/0",
            "reads returned 0 for registers that were never written",
        )],
        prints: &["reads returned 0 for registers that were never written"],
        ..valid("txn-rw-register", TXN, "txn.py register zero")
    },
    // Maelstrom accepts empty results, or gives no verdict: Elle throws on a list with exactly one append.
    invalid(
        "txn-list-append",
        TXN,
        "txn.py list empty",
        &[("/workload/anomaly-types", "\"altered-result")],
    ),
    // An anomaly that read-committed allows. This node never shows its last writes, so it would be stuck.
    valid("txn-list-append", TXN_READ_COMMITTED, "txn.py list gsingle"),
    // Nodes with malformed or missing replies.
    invalid(
        "echo",
        SETS,
        "broken.py changes",
        &[("/workload/errors", "something else")],
    ),
    Case {
        options: "--node-count 1 --time-limit 2 --rate 2",
        ..invalid(
            "echo",
            SETS,
            "broken.py goes-on-and-on",
            &[("/workload/errors", "xxx\"")],
        )
    },
    Case {
        prints: &["its type should be \"echo_ok\""],
        ..invalid("echo", SETS, "broken.py wrong-type", &[])
    },
    Case {
        prints: &["unexpected field \"more\""],
        ..invalid("echo", SETS, "broken.py extra-field", &[])
    },
    invalid("echo", SETS, "broken.py hangs", &[]),
    invalid(
        "unique-ids",
        "--node-count 2 --time-limit 2 --rate 20 --availability total",
        "unique_ids.py deaf",
        &[("/availability/valid?", "false"), ("/stats/valid?", "true")],
    ),
    // Nodes that stop during the run.
    broken(
        "broken.py exits-at-once",
        255,
        &["exit code 7", "cannot find my configuration"],
    ),
    broken(
        "broken.py crashes",
        255,
        &["exit code 1", "RuntimeError: something is terribly wrong"],
    ),
    broken(
        "broken.py kills-itself",
        255,
        &["SIGKILL", "about to break: kills-itself"],
    ),
    broken(
        "broken.py half-a-line",
        255,
        &["exit code 0", "about to break: half-a-line"],
    ),
    broken(
        "broken.py closes-output",
        255,
        &["closed its standard output"],
    ),
    broken(
        "broken.py no-init",
        255,
        &["did not reply to `init` within 10s"],
    ),
    broken(
        "broken.py no-line-break",
        255,
        &["it wrote 18 bytes without a line break: {\"type\": \"init_ok\""],
    ),
    broken("broken.py init-error", 255, &["not today"]),
    broken(
        "broken.py prints",
        1,
        &[
            "not JSON",
            "    got an echo request",
            "about to break: prints",
        ],
    ),
    Case {
        workload: "echo",
        options: "--node-count 2 --time-limit 3 --rate 50",
        node: "broken.py no-body",
        code: 0,
        results: &[("/warnings/0", "n0 wrote a line with no body")],
        prints: &[],
    },
    broken(
        "broken.py stranger",
        1,
        &[
            "whose dest is \"n99\", which is not on the network",
            "about to break: stranger",
        ],
    ),
];

const FAULTY_PARTITION: &str = "--nemesis partition --node-count 5 --time-limit 6 --rate 30 \
    --recovery-time 3 --nemesis-interval 1";
const FAULTY_PAUSE: &str = "--nemesis pause --node-count 3 --time-limit 6 --rate 30 \
    --recovery-time 3 --nemesis-interval 1";
const FAULTY_NETWORK: &str = "--nemesis loss,duplicate,slow,partition --node-count 5 \
    --time-limit 6 --rate 30 --recovery-time 3 --nemesis-interval 1 --latency 10 \
    --latency-dist exponential";
const KV_KILL: &str = "--nemesis kill --node-count 3 --concurrency 2n --time-limit 6 --rate 60 \
    --nemesis-interval 1";
const TXN_READ_COMMITTED: &str = "--node-count 2 --concurrency 2n --time-limit 4 --rate 100 \
    --consistency-models read-committed --require-progress false";

/// Runs a case and returns its differences from the expected outcome.
fn run(case: &Case, number: usize, python: &str, store: &Path) -> Result<(), String> {
    let nodes = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/nodes");
    let mut node = case.node.split(' ');
    let file = node.next().map(|file| nodes.join(file)).unwrap_or_default();
    let Output {
        status,
        stdout,
        stderr,
    } = Command::new(GLOMER)
        .args(["test", "--workload", case.workload, "--bin", python])
        // The options of the case come later and override these.
        .args(["--recovery-time", "1", "--json", "--seed", "7"])
        .args(case.options.split_whitespace())
        .arg("--store")
        .arg(store.join(number.to_string()))
        // Start Python without site packages, which is faster, and without writing bytecode.
        .args(["--", "-S", "-E", "-B"])
        .arg(file)
        .args(node)
        .output()
        .map_err(|error| error.to_string())?;
    let stdout = String::from_utf8_lossy(&stdout);
    let stderr = String::from_utf8_lossy(&stderr);
    let mut wrong = String::new();
    let mut report = |text: String| {
        // Writing to a string cannot fail.
        let _ = writeln!(wrong, "  {text}");
    };
    if status.code() != Some(case.code) {
        report(format!("ended with {status} instead of {}", case.code));
    }
    match serde_json::from_str::<Value>(&stdout) {
        Ok(results) => {
            for (pointer, part) in case.results {
                let there = results.pointer(pointer).map(Value::to_string);
                if !there.as_ref().is_some_and(|there| there.contains(part)) {
                    let excerpt: String = there.unwrap_or_default().chars().take(200).collect();
                    report(format!("{pointer} does not contain {part}: {excerpt}"));
                }
            }
        }
        Err(error) => report(format!("did not print JSON: {error}: {stdout}")),
    }
    for part in case.prints {
        if !stderr.contains(part) {
            report(format!("did not print {part:?}"));
        }
    }
    if wrong.is_empty() {
        Ok(())
    } else {
        Err(format!("{wrong}  standard error:\n{stderr}"))
    }
}

/// Returns the path of the interpreter. `python3` on the `PATH` may be a slow wrapper.
fn python() -> String {
    let found = Command::new("python3")
        .args(["-c", "import sys; print(sys.executable)"])
        .output();
    match found {
        Ok(output) if output.status.success() => {
            String::from_utf8_lossy(&output.stdout).trim().to_owned()
        }
        _ => panic!(
            "python3 not found: install it, because the nodes of this test are Python programs"
        ),
    }
}

#[test]
#[ignore = "slow"]
fn every_node_gets_the_expected_verdict() {
    let python = python();
    let store = tempfile::tempdir().unwrap();
    let queue = Mutex::new(CASES.iter().enumerate());
    let failures = Mutex::new(Vec::new());
    let work = || {
        loop {
            let next = queue.lock().unwrap().next();
            let Some((number, case)) = next else { break };
            if let Err(wrong) = run(case, number, &python, store.path()) {
                let title = format!("{} {} {}", case.workload, case.options, case.node);
                failures.lock().unwrap().push(format!("{title}\n{wrong}"));
            }
        }
    };
    thread::scope(|scope| {
        for _ in 0..PARALLEL {
            scope.spawn(work);
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}

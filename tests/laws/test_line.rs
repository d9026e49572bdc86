//! Builds the `Test` of a printed line of Rust, since a compiler would take seconds for each line.

use std::time::Duration;

use glomer_runtime::sim::{Delivery, Latency};
use glomer_workbench::Test;

use crate::child::{latency, new_test, topology};

/// Returns the test that a line builds.
///
/// # Panics
/// If the line has a call that this function does not know.
pub(crate) fn parse(line: &str) -> Test {
    let mut calls = calls(line).into_iter();
    let ("Test::new", workload) = calls.next().expect(line) else {
        panic!("not a test: {line}");
    };
    let test = new_test(match workload.trim_end_matches("::default()") {
        "workloads::Broadcast" => "broadcast",
        "workloads::GCounter" => "g-counter",
        "workloads::GSet" => "g-set",
        "workloads::Kafka" => "kafka",
        "workloads::LinKv" => "lin-kv",
        "workloads::TxnListAppend" => "txn-list-append",
        other => panic!("unknown workload {other} in {line}"),
    });
    calls.fold(test, |test, (method, code)| match method {
        "latency" => test.latency(latency_of(code)),
        "disk_latency" => test.disk_latency(latency_of(code)),
        "turn_latency" => test.turn_latency(duration(code)),
        "recovery_time" => test.recovery_time(duration(code)),
        "delivery" if code == "Delivery::InTurn" => test.delivery(Delivery::InTurn),
        "links" => test.links(string(code).parse().unwrap()),
        "client_nodes" => test.client_nodes(code.split('"').skip(1).step_by(2)),
        "require_progress" => test.require_progress(),
        "require_failover" => test.require_failover(),
        "probes" => test.probes(code == "true"),
        "init_timeout" => test.init_timeout(duration(code)),
        "p_loss" => test.p_loss(code.parse().unwrap()),
        "p_duplicate" => test.p_duplicate(code.parse().unwrap()),
        "topology" => test.topology(topology(code.strip_prefix("Topology::").expect(line))),
        "key_count" => test.key_count(code.parse().unwrap()),
        "max_txn_length" => test.max_txn_length(code.parse().unwrap()),
        "max_writes_per_key" => test.max_writes_per_key(code.parse().unwrap()),
        "consistency_models" => test.consistency_models([string(code).parse().unwrap()]),
        "availability" => test.availability(string(code).parse().unwrap()),
        "schedule_file" => test.schedule_file(string(code)),
        "run::<State>" | "assert_valid" => test,
        _ => panic!("unknown call {method}({code}) in {line}"),
    })
}

/// Splits a chain of calls into their names and arguments.
fn calls(code: &str) -> Vec<(&str, &str)> {
    let mut calls = Vec::new();
    let mut depth = 0;
    let mut start = 0;
    let mut open = 0;
    for (at, sign) in code.char_indices() {
        match (sign, depth) {
            ('(', 0) => (open, depth) = (at, 1),
            ('(', _) => depth += 1,
            (')', 1) => {
                calls.push((&code[start..open], &code[open + 1..at]));
                start = at + 2;
                depth = 0;
            }
            (')', _) => depth -= 1,
            _ => {}
        }
    }
    calls
}

/// Returns the first string in an expression.
fn string(code: &str) -> &str {
    code.split('"').nth(1).expect(code)
}

fn duration(code: &str) -> Duration {
    match calls(code)[..] {
        [("ms", number)] => Duration::from_millis(number.parse().unwrap()),
        [("Duration::from_secs_f64", number)] => Duration::from_secs_f64(number.parse().unwrap()),
        _ => panic!("unknown duration {code}"),
    }
}

fn latency_of(code: &str) -> Latency {
    let (function, mean) = calls(code)[0];
    latency(function.strip_prefix("Latency::"), duration(mean))
}

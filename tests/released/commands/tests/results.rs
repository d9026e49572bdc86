//! The keys of the results, as JSON has them.

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::Value;

use super::{GLOMER, NODE, compare, file};

/// Runs that together produce every key: the node's argument, and the options.
const RUNS: [(&str, &str); 6] = [
    ("", "--clock virtual"),
    ("", "--clock real"),
    ("panics", "--clock virtual"),
    ("refuses", "--clock virtual"),
    ("lies", "--clock virtual"),
    ("ends", "--clock virtual"),
];

/// Recorded histories, most of them with anomalies, and their workloads.
const HISTORIES: [(&str, &str); 13] = [
    ("append_dirty", "txn-list-append"),
    ("append_stale", "txn-list-append"),
    ("bcast_lossy", "broadcast"),
    ("broadcast_3b", "broadcast"),
    ("gcounter_ok", "g-counter"),
    ("gset_ok", "g-set"),
    ("ids_dup", "unique-ids"),
    ("kafka_lost", "kafka"),
    ("kafka_ok", "kafka"),
    ("lin_stale", "lin-kv"),
    ("pn_lossy", "pn-counter"),
    ("rw_dirty", "txn-rw-register"),
    ("rw_ok", "txn-rw-register"),
];

fn results(args: &[&str]) -> Value {
    // One key appears only if a node prints a backtrace.
    let output = Command::new(GLOMER)
        .env("RUST_BACKTRACE", "1")
        .args(args)
        .output()
        .unwrap();
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{args:?}: {}", String::from_utf8_lossy(&output.stderr)))
}

/// Maps whose keys are functions, keys or values of a run. They are listed as `*`.
const BY_DATA: [&str; 5] = [
    ".by-f",
    ".duplicated",
    "lin-kv.results",
    "kafka.unseen.messages",
    "kafka.unseen.unseen",
];

/// Adds the path of each key, with the type of its value.
fn keys(path: &str, value: &Value, all: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| keys(path, item, all)),
        Value::Object(fields) => {
            let is_operation = ["index", "type", "f"]
                .iter()
                .all(|key| fields.contains_key(*key));
            if is_operation {
                return;
            }
            for (key, value) in fields {
                let is_data = BY_DATA.iter().any(|map| path.ends_with(map));
                let path = format!("{path}.{}", if is_data { "*" } else { key });
                let kind = match value {
                    Value::Null => continue,
                    Value::Bool(_) => "true or false",
                    Value::Number(_) => "number",
                    Value::String(_) => "text",
                    Value::Array(_) => "list",
                    Value::Object(_) => "map",
                };
                all.insert(format!("{path}: {kind}"));
                keys(&path, value, all);
            }
        }
        _ => {}
    }
}

#[test]
fn no_key_of_the_results_is_gone() {
    let mut today = BTreeSet::new();
    let store = tempfile::tempdir().unwrap();
    let store = store.path().to_str().unwrap();
    for (node, clock) in RUNS {
        let options = format!(
            "test -w echo --store {store} --node-count 1 --time-limit 1 --rate 20 --seed 1 {clock} \
             --no-shrink --json --bin {NODE} -- {node}"
        );
        let args: Vec<&str> = options.split(' ').collect();
        keys("test", &results(&args), &mut today);
    }
    for (challenge, node) in [("1", "lies"), ("3d", "")] {
        let options = format!(
            "challenge {challenge} --store {store} --clock virtual --json --quiet --bin {NODE} -- {node}"
        );
        let args: Vec<&str> = options.split(' ').collect();
        keys("challenge", &results(&args), &mut today);
    }
    let histories = file("../../../glomer-checkers/tests/histories");
    for (name, workload) in HISTORIES {
        let history = histories.join(name).join("history.edn");
        let checked = results(&["check", "-w", workload, "--json", history.to_str().unwrap()]);
        keys(workload, &checked["workload"], &mut today);
        keys("check", &checked, &mut today);
    }
    // Workload-specific keys are listed under the workload's name.
    today.retain(|line| !line.starts_with("check.workload."));
    compare("results.txt", &today);
}

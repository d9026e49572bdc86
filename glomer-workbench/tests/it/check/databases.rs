//! `glomer check` on the logs of real databases, whose clients time out, retry and send large batches.

use serde_json::{Value, json};

use crate::check::command::{check, text};
use crate::check::logs::{INVALID, REFUSED, UNKNOWN, VALID, expect};

/// Returns a log in the strict form, with one operation after the other. Default: a successful
/// transaction of client `ann`.
fn log(lines: impl IntoIterator<Item = Value>) -> String {
    let lines = lines.into_iter().zip(0..).map(|(fields, number)| {
        let mut line = json!({
            "process": "ann", "f": "txn", "outcome": "ok", "start": 10 * number, "end": 10 * number + 5,
        });
        match fields {
            Value::Object(fields) => line.as_object_mut().unwrap().extend(fields),
            steps => line["value"] = steps,
        }
        format!("{line}\n")
    });
    lines.collect()
}

fn model(name: &str) -> String {
    format!("--strict --consistency-models {name}")
}

/// Returns standard error and the results.
fn answer(log: &str, model: &str) -> (String, Value) {
    let output = check(&["--json", "--consistency-models", model, "-"], log);
    let results = serde_json::from_slice(&output.stdout).unwrap();
    (text(&output.stderr).to_owned(), results)
}

#[test]
fn a_session_continues_after_a_timeout() {
    for end in [json!(25), json!(null), json!(99)] {
        let registers = log([
            json!({"f": "write", "key": "a", "value": 1}),
            json!({"f": "read", "key": "b", "outcome": "info", "end": end}),
            json!({"f": "read", "key": "a", "result": null}),
        ]);
        expect(
            &registers,
            &model("sequential"),
            INVALID,
            "order of each process",
        );
        let timeout = json!({"value": [["w", "b", 1]], "outcome": "info", "end": end});
        let txns = log([
            json!([["w", "a", 1]]),
            json!([["r", "a", 1]]),
            timeout.clone(),
            json!([["r", "a", null]]),
        ]);
        for name in ["strong-session-serializable", "causal", "monotonic-reads"] {
            expect(&txns, &model(name), INVALID, "client ann ran T");
        }
        // The write that timed out may take effect after later operations.
        let late = log([
            json!([["w", "a", 1]]),
            timeout,
            json!([["r", "b", null]]),
            json!([["r", "b", 1]]),
        ]);
        for name in ["strong-session-serializable", "read-your-writes"] {
            expect(&late, &model(name), VALID, "");
        }
    }
}

#[test]
fn a_failed_append_may_be_retried() {
    let attempt = |outcome| json!({"value": [["append", "a", 7]], "outcome": outcome});
    let retried = |outcome| vec![attempt(outcome), attempt("ok"), json!([["r", "a", [7]]])];
    let skew = vec![
        json!([["r", "b", []], ["append", "c", 1]]),
        json!([["r", "c", []], ["append", "b", 1]]),
    ];
    let options = model("serializable");
    expect(&log(retried("fail")), &options, VALID, "");
    let advice = "in the operation in line 1 and in the operation in line 2, so a read does not show \
                  which append it saw: append a new element";
    expect(&log(retried("info")), &options, UNKNOWN, advice);
    for outcome in ["fail", "info"] {
        let skewed = log([retried(outcome), skew.clone()].concat());
        expect(&skewed, &options, INVALID, "Why: G2-item");
    }
    let twice = log([attempt("fail"), attempt("ok"), json!([["r", "a", [7, 7]]])]);
    expect(&twice, &options, INVALID, "Why: duplicate-elements");
}

/// Returns operations of one process in Jepsen's notation, from their requests and results.
fn edn(f: &str, operations: &[(&str, &str)]) -> String {
    let entry = |kind, value| format!("{{:process 0, :type :{kind}, :f :{f}, :value {value}}}\n");
    let entries = operations
        .iter()
        .map(|(request, result)| entry("invoke", request) + &entry("ok", result));
    entries.collect()
}

#[test]
fn a_register_needs_no_other_operation_than_cas() {
    let election = |from: &str| edn("cas", &[("[5 1]", "[5 1]"), (from, from)]);
    expect(&election("[1 2]"), "--initial-value 5", VALID, "");
    expect(&election("[5 2]"), "--initial-value 5", INVALID, "no order");
}

#[test]
fn an_empty_transaction_does_not_hide_the_workload() {
    for (read, code) in [(json!(1), VALID), (json!(null), INVALID)] {
        let empty = json!({"value": [], "outcome": "fail"});
        let txns = log([json!([["w", "a", 1]]), empty, json!([["r", "a", read]])]);
        expect(&txns, "--strict", code, "Checking as txn-rw-register");
    }
}

#[test]
fn a_read_needs_no_value() {
    let append = ("[[:append :a 1]]", "[[:append :a 1]]");
    for (result, code) in [("[[:r :a [1]]]", VALID), ("[[:r :a]]", INVALID)] {
        expect(
            &edn("txn", &[append, ("[[:r :a]]", result)]),
            "",
            code,
            "txn-list-append",
        );
    }
    let skew = "{:type :ok, :value [[:r :a] [:w :b 1]]}\n{:type :ok, :value [[:r :b] [:w :a 1]]}";
    expect(
        skew,
        "--consistency-models serializable",
        INVALID,
        "G2-item",
    );
}

#[test]
fn a_cas_stands_in_for_a_read_that_timed_out() {
    let write = json!({"f": "write", "key": "a", "value": 1});
    let cas = json!({"f": "cas", "key": "a", "expected": 1, "value": 2, "result": true});
    for outcome in ["info", "fail"] {
        let read = json!({"f": "read", "key": "a", "outcome": outcome});
        let with_cas = log([write.clone(), cas.clone(), read.clone()]);
        expect(&with_cas, "--strict", VALID, "Warning: no `read` succeeded");
        expect(
            &log([write.clone(), read]),
            "--strict",
            UNKNOWN,
            "no `read` succeeded",
        );
    }
}

#[test]
fn repeated_values_and_mixed_keys_get_a_verdict_or_a_remedy() {
    let [one, two] = [1, 2].map(|value| json!([["w", "a", value]]));
    let read = json!([["r", "a", 1]]);
    let serial = log([one.clone(), read.clone(), two.clone(), one.clone()]);
    expect(&serial, &model("read-committed"), VALID, "");
    let mixed = log([json!([["w", 7, 1], ["w", "sum", 1]]), json!([["r", 7, 1]])]);
    expect(&mixed, &model("read-committed"), VALID, "");
    let stale = mixed.replace(r#"["r",7,1]"#, r#"["r",7,null]"#);
    expect(&stale, "--strict", INVALID, "Why: G-single-item-realtime");
    let advice = "such as the operation in line 1 and the operation in line 2, so a read does not \
                  show which write it saw: write each value once";
    expect(
        &log([one.clone(), one, two, read]),
        "--strict",
        UNKNOWN,
        advice,
    );
}

#[test]
fn a_stale_read_of_an_overwritten_value_may_be_of_the_initial_one() {
    let txns = log([
        json!([["w", "a", 0], ["w", "a", 5]]),
        json!([["r", "a", 0]]),
    ]);
    let options = model("snapshot-isolation");
    let advice = "which the operation in line 2 read: give `--initial-value`";
    expect(
        &txns,
        &format!("{options} --unknown-initial-values"),
        UNKNOWN,
        advice,
    );
    expect(&txns, &options, INVALID, "Why: G1b");
}

#[test]
fn a_refusal_quotes_the_line_without_a_process() {
    let lacking = r#"{"process": null, "type": "invoke", "f": "read"}"#;
    let whole = r#"{"process": 0, "type": "ok", "f": "read", "value": 1}"#;
    for (lines, number) in [([lacking, whole], 1), ([whole, lacking], 2)] {
        let error =
            format!("has no :process, in line {number}: {lacking}. Give each entry a :process");
        expect(&lines.join("\n"), "", REFUSED, &error);
    }
}

#[test]
fn a_completion_belongs_to_the_transaction_that_it_repeats() {
    for process in ["", ":process 0, "] {
        let entries = [
            ":invoke, :value [[:r :a nil] [:r :b nil]]",
            ":invoke, :value [[:w :a 1] [:w :b 1]]",
            ":ok, :value [[:r :a nil] [:r :b 1]]",
            ":ok, :value [[:w :a 1] [:w :b 1]]",
        ];
        let history = entries.map(|entry| format!("{{{process}:index 0, :type {entry}}}\n"));
        expect(
            &history.concat(),
            "",
            INVALID,
            "(lines 1 and 3): r :a nil, r :b 1.",
        );
    }
}

#[test]
fn a_long_reason_reaches_its_contradiction() {
    let writers = [("x", 1, "a"), ("x", 2, "b"), ("y", 1, "c"), ("y", 2, "d")];
    let reads = writers.map(|(key, value, _)| {
        let [one, other] = if key == "x" { ["c", "d"] } else { ["a", "b"] };
        json!([["r", key, value], ["r", one, 1], ["r", other, 1]])
    });
    let writes = writers.map(|(key, value, own)| json!([["w", key, value], ["w", own, 1]]));
    let log = log([writes, reads].concat());
    let (why, results) = answer(&log, "serializable");
    assert!(why.lines().any(|line| line.starts_with("  But T")), "{why}");
    let introduction =
        r#"is the transaction of client ann from 0 to 5 (line 1): w "x" 1, w "a" 1."#;
    assert!(
        why.lines().any(|line| line.ends_with(introduction)),
        "{why}"
    );
    for said in [why, results.to_string()] {
        assert!(
            !said.contains("node ") && !said.contains("Maelstrom"),
            "{said}"
        );
    }
}

#[test]
fn a_reason_has_only_the_steps_that_matter() {
    let batch = (0..400).map(|key| json!(["w", key, 1]));
    let scan = (0..400).map(|key| json!(["r", key, (key != 200).then_some(1)]));
    let (why, _) = answer(
        &log([batch.collect(), scan.collect()]),
        "snapshot-isolation",
    );
    assert!(why.contains("(line 2): r 0 1, …, r 200 nil, …."), "{why}");
    assert!(why.contains("(line 1): w 0 1, …, w 200 1, …."), "{why}");
}

#[test]
fn a_chain_of_real_time_is_one_step() {
    let others = (0..30).map(|value| json!([["w", "b", value]]));
    let txns = [json!([["w", "a", 1]])].into_iter().chain(others);
    let (why, _) = answer(
        &log(txns.chain([json!([["r", "a", null]])])),
        "strict-serializable",
    );
    assert!(
        why.ends_with("But T2 came before T1: T2 ended at 5, and T1 began at 310.\n"),
        "{why}"
    );
}

#[test]
fn the_results_have_the_times_of_the_log() {
    let stamp = |second| json!(format!("2026-12-24T01:51:0{second}Z"));
    let decimal = |second| json!(f64::from(second) + 0.5);
    for times in [[1, 2, 3, 4].map(stamp), [1, 2, 3, 4].map(decimal)] {
        let txns = log([
            json!({"value": [["w", "a", 1]], "start": times[0], "end": times[1]}),
            json!({"value": [["r", "a", null]], "start": times[2], "end": times[3]}),
        ]);
        let (why, results) = answer(&txns, "strict-serializable");
        let case = &results["workload"]["anomalies"]["G-single-item-realtime"][0];
        assert_eq!(case["cycle"][1]["time"], times[1], "{case}");
        assert!(!case.to_string().contains("seconds"), "{case}");
        let last = results["why"][0]["because"][3].as_str().unwrap();
        assert!(
            last.contains("ended at") && why.contains(last),
            "{why}\n{last}"
        );
    }
}

//! Tests the verdicts on small logs with refusals, failures and timeouts.

use glomer_checkers::history::{History, Reader};
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::{Validity, Verdict};
use serde_json::{Value, json};

/// Returns a log of operations that follow each other. By default, client 0 succeeds.
fn log(operations: &[Value]) -> String {
    let lines = operations.iter().zip(0..).map(|(fields, index)| {
        let mut line =
            json!({"process": 0, "outcome": "ok", "start": 2 * index, "end": 2 * index + 1});
        line.as_object_mut()
            .unwrap()
            .extend(fields.as_object().unwrap().clone());
        format!("{line}\n")
    });
    lines.collect()
}

fn history(operations: &[Value]) -> History {
    Reader::strict().read(&log(operations)).unwrap().history
}

fn check(workload: &str, operations: &[Value], expected: &Expected) -> Verdict {
    Object::named(workload)
        .unwrap()
        .check(&history(operations), expected)
}

fn error(verdict: &Verdict) -> String {
    let results = verdict.to_edn(&History::default());
    results.get("error").unwrap().to_string()
}

fn model(name: &str) -> Expected {
    let mut expected = Expected::default();
    expected.consistency_models = vec![name.parse().unwrap()];
    expected
}

fn cas(from: u64, to: u64, result: bool) -> Value {
    json!({"f": "cas", "key": "x", "expected": from, "value": to, "result": result})
}

fn read(key: &str, result: Option<u64>) -> Value {
    json!({"f": "read", "key": key, "result": result})
}

fn write(key: &str, value: u64) -> Value {
    json!({"f": "write", "key": key, "value": value})
}

fn txn(outcome: &str, steps: Value) -> Value {
    json!({"f": "txn", "outcome": outcome, "value": steps})
}

fn by(process: u64, mut operation: Value) -> Value {
    operation["process"] = process.into();
    operation
}

#[test]
fn a_refused_cas_rules_out_an_initial_value() {
    for name in ["linearizable", "sequential"] {
        let mut expected = model(name);
        expected.unknown_initial_values = true;
        for (rest, is_valid) in [
            (vec![cas(0, 2, true)], false),
            (vec![read("x", Some(0))], false),
            (vec![cas(3, 2, true)], true),
            (vec![write("x", 0), read("x", Some(0))], true),
        ] {
            let operations = [vec![cas(0, 1, false)], rest].concat();
            let verdict = check("lin-kv", &operations, &expected);
            assert_eq!(verdict.validity(), is_valid.into(), "{}", log(&operations));
        }
    }
}

#[test]
fn many_clients_may_race_for_an_unknown_initial_value() {
    let mut expected = Expected::default();
    expected.unknown_initial_values = true;
    let race = (1..=40).map(|client| {
        let mut operation = by(client, cas(0, client, client == 30));
        operation["end"] = (100 + client).into();
        operation
    });
    let verdict = check("lin-kv", &race.collect::<Vec<_>>(), &expected);
    assert_eq!(verdict.validity(), Validity::True);
}

#[test]
fn a_timeout_follows_what_was_completed() {
    let append = |element: u64| json!([["append", "x", element]]);
    let lists = |list| [append(1), append(2), json!([["r", "x", list]])];
    let registers = [
        json!([["r", "x", 2], ["w", "x", 1]]),
        json!([["w", "x", 2]]),
        json!([["r", "x", 1]]),
    ];
    for (workload, [first, second, last], is_ordered) in [
        ("list-append", lists(json!([1, 2])), true),
        ("list-append", lists(json!([1])), true),
        ("list-append", lists(json!([2, 1])), false),
        ("list-append", lists(json!([2])), false),
        ("rw-register", registers, false),
    ] {
        for (process, end) in [(0, Some(3)), (0, None), (1, Some(3)), (1, None)] {
            let mut timeout = by(process, txn("info", second.clone()));
            timeout["end"] = end.into();
            let operations = [
                txn("ok", first.clone()),
                timeout,
                by(2, txn("ok", last.clone())),
            ];
            for (name, is_allowed) in [
                ("strong-session-read-uncommitted", process == 1),
                ("strong-read-uncommitted", false),
            ] {
                let verdict = check(workload, &operations, &model(name));
                let is_invalid = verdict.validity() == Validity::False;
                assert_eq!(
                    is_invalid,
                    !is_ordered && !is_allowed,
                    "{name}\n{}",
                    log(&operations)
                );
            }
        }
    }
}

#[test]
fn a_timeout_may_take_effect_after_its_successor() {
    let operations = [
        txn("info", json!([["append", "x", 1]])),
        txn("ok", json!([["append", "x", 2]])),
        txn("ok", json!([["r", "x", [2, 1]]])),
    ];
    let verdict = check(
        "list-append",
        &operations,
        &model("strong-read-uncommitted"),
    );
    assert_eq!(verdict.validity(), Validity::True);
}

#[test]
fn a_hard_part_hides_no_sequential_violation() {
    for stale_reader in [0, 1] {
        let mut operations: Vec<Value> = (1..=24)
            .map(|client| by(client, write("x", client)))
            .collect();
        operations.push(by(30, read("x", Some(77))));
        operations
            .extend([write("q", 1), read("q", None)].map(|operation| by(stale_reader, operation)));
        let verdict = check("lin-kv", &operations, &model("sequential"));
        assert_eq!(verdict.validity(), Validity::False);
    }
}

#[test]
fn a_failed_write_of_the_initial_value_makes_no_read_ambiguous() {
    let mut expected = model("serializable");
    expected.initial_value = 0.into();
    let mut operations = vec![
        txn("fail", json!([["w", "x", 0]])),
        txn("ok", json!([["r", "x", 0]])),
    ];
    let verdict = check("rw-register", &operations, &expected);
    assert!(error(&verdict).contains("that write succeeded"));
    operations.push(txn("ok", json!([["w", "x", 1]])));
    assert_eq!(
        check("rw-register", &operations, &expected).validity(),
        Validity::True
    );
}

#[test]
fn only_a_successful_read_needs_its_result() {
    let short = |outcome| txn(outcome, json!([["r", "x"]]));
    let operations = [
        txn("ok", json!([["w", "x", 1]])),
        short("info"),
        short("fail"),
        txn("ok", json!([["r", "x", 1]])),
    ];
    for workload in ["rw-register", "multi-register"] {
        let verdict = check(workload, &operations, &Expected::default());
        assert_eq!(verdict.validity(), Validity::True, "{workload}");
    }
    let error = Reader::strict().read(&log(&[short("ok")])).unwrap_err();
    assert!(error.to_string().contains("lacks its result"), "{error}");
}

#[test]
fn an_unknown_verdict_names_a_remedy_and_no_internals() {
    let expected = model("serializable");
    let unread = [
        txn("ok", json!([["append", "x", 1]])),
        txn("info", json!([["r", "x", null]])),
    ];
    let verdict = check("list-append", &unread, &Expected::default());
    assert!(error(&verdict).contains("let clients read again"));
    let unrelated = [txn("ok", json!([["w", "y", 1], ["r", "x", null]]))];
    let why = check("rw-register", &unrelated, &expected).reasons()[0].to_string();
    assert!(why.contains("Let clients read the keys"), "{why}");
    let verdict = check("list-append", &unrelated, &expected);
    assert!(!error(&verdict).contains("literal?"));
}

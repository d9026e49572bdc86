//! A history gets the same exit code in each notation. `NOTATION_HISTORIES` sets the number of histories.

use std::collections::BTreeSet;

use glomer_runtime::Rng;
use glomer_test::edn::Edn;
use serde_json::{Value, json};

use crate::check::command::{check, text};
use crate::check::logs::{INVALID, REFUSED, UNKNOWN, VALID};

/// Returns the function, argument and result of an operation. Results are often wrong, or garbage.
fn draw(rng: &Rng, object: u64, number: u64) -> (&'static str, Value, Value) {
    let earlier = match rng.below(6) {
        0 => json!(null),
        1 => json!(4711),
        _ => json!(number.saturating_sub(rng.range(1..3)).max(1)),
    };
    let key = rng.below(2);
    match (object, number == 1 || rng.chance(0.45)) {
        (0, true) => ("write", json!(number), json!(null)),
        (0, false) => ("read", json!(null), earlier),
        (1 | 2, true) => ("add", json!(number), json!(null)),
        (1, false) => ("read", json!(null), json!(rng.below(4))),
        (2, false) => ("read", json!(null), (1..rng.range(1..4)).collect()),
        (3, true) => ("enqueue", json!(number), json!(null)),
        (3, false) => ("dequeue", json!(null), earlier),
        (4, true) => ("txn", json!([["w", key, number]]), json!(null)),
        (4, false) => ("txn", json!([["r", key, earlier]]), json!(null)),
        (_, true) => (
            "transfer",
            json!({"from": "a", "to": "b", "amount": 1}),
            json!(null),
        ),
        (_, false) => (
            "read",
            json!(null),
            json!({"a": 5, "b": 4 + rng.below(5).min(1)}),
        ),
    }
}

/// Returns a history in the strict form. All its times differ.
fn history(rng: &Rng, object: u64) -> Vec<Value> {
    let has_keys = object == 0 || object < 4 && rng.chance(0.3);
    let operations = (1..rng.range(3..8)).map(|number| {
        let (f, mut value, result) = draw(rng, object, number);
        let outcome = ["fail", "info", "ok"][rng.below(10).min(2) as usize];
        if outcome != "ok" && value[0][0] == "r" {
            value[0][2] = json!(null);
        }
        json!({
            "process": number, "f": f, "key": has_keys.then(|| rng.below(3) / 2 + 1), "value": value,
            "result": if outcome == "ok" { result } else { json!(null) }, "outcome": outcome,
            "start": 100 * number, "end": 100 * (number + rng.below(4) / 3) + 10 + number,
            "final?": (object == 1 && f == "read" && rng.chance(0.2)).then_some(true),
        })
    });
    operations.collect()
}

/// Returns the entries in Jepsen's notation, with keys in pairs or beside the values.
fn entries(history: &[Value], has_pairs: bool) -> Vec<Value> {
    let mut entries = Vec::new();
    for operation in history {
        let mut request = operation["value"].clone();
        if request[0][0] == "r" {
            request[0][2] = json!(null);
        }
        let result = match &operation["result"] {
            Value::Null => &operation["value"],
            result => result,
        };
        for (kind, time, value) in [
            (&json!("invoke"), &operation["start"], &request),
            (&operation["outcome"], &operation["end"], result),
        ] {
            let mut entry = json!({
                "process": operation["process"], "type": kind, "f": operation["f"], "time": time, "value": value,
            });
            match &operation["key"] {
                Value::Null => {}
                key if has_pairs => entry["value"] = json!([key, value]),
                key => entry["key"] = key.clone(),
            }
            if operation["final?"] == true {
                entry["final?"] = json!(true);
            }
            entries.push(entry);
        }
    }
    entries.sort_by_key(|entry| entry["time"].as_u64());
    entries
}

fn json_lines(entries: &[Value]) -> String {
    entries.iter().map(|entry| format!("{entry}\n")).collect()
}

fn edn_lines(entries: &[Value]) -> String {
    let lines = entries.iter().map(|entry| {
        let fields = entry.as_object().unwrap().iter().map(|(key, value)| {
            let value = Edn::from_json(&value.to_string()).unwrap();
            match value.name() {
                Some(word) => format!(":{key} :{word}"),
                None => format!(":{key} {value}"),
            }
        });
        format!("{{{}}}\n", fields.collect::<Vec<_>>().join(", "))
    });
    lines.collect()
}

#[test]
fn the_notation_does_not_change_the_exit_code() {
    let count = std::env::var("NOTATION_HISTORIES").map_or(120, |count| count.parse().unwrap());
    let mut codes = BTreeSet::new();
    for seed in 0..count {
        let rng = Rng::seeded(seed);
        let history = history(&rng, seed % 6);
        let strict = json_lines(&history);
        let expected = check(&["--strict", "-"], &strict);
        codes.insert(expected.status.code().unwrap());
        for other in [
            edn_lines(&entries(&history, rng.chance(0.5))),
            json_lines(&entries(&history, rng.chance(0.5))),
        ] {
            let output = check(&["-"], &other);
            assert_eq!(
                output.status.code(),
                expected.status.code(),
                "seed {seed}:\n{strict}{}\n{other}{}",
                text(&expected.stderr),
                text(&output.stderr)
            );
        }
    }
    assert_eq!(codes, [VALID, INVALID, UNKNOWN, REFUSED].into());
}

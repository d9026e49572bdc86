//! Tests the strict form.

use glomer_checkers::edn::Edn;
use glomer_checkers::history::{History, Op, OpType, Process, Reader};
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::Validity;
use serde_json::{Value, json};

use crate::logs::forms::Dice;

/// An operation in two notations: its fields in the strict form, and the values of Jepsen's start and end.
struct Operation(Value, [Value; 2]);

fn write(f: &str, value: Value) -> Operation {
    Operation(json!({"f": f, "value": value}), [value.clone(), value])
}

fn read(f: &str, result: Value) -> Operation {
    Operation(json!({"f": f, "result": result}), [Value::Null, result])
}

fn step(f: &str, request: Value, reply: Value) -> Operation {
    Operation(
        json!({"f": f, "value": [reply]}),
        [json!([request]), json!([reply])],
    )
}

/// Applies an operation to an object whose state is a list of numbers. `new` is a number to write.
fn perform(object: &str, state: &mut Vec<u64>, new: Option<u64>, dice: &mut Dice) -> Operation {
    let last = state.last().copied();
    let count = state.len();
    state.extend(new);
    match (object, new) {
        ("lin-kv", Some(new)) if dice.below(2) == 0 => {
            let old = dice.pick(&[last, Some(1)]);
            state.truncate(count + usize::from(old == last));
            let fields = json!({"f": "cas", "expected": old, "value": new, "result": old == last});
            Operation(fields, [json!([old, new]), json!([old, new])])
        }
        ("lin-kv", Some(new)) => write("write", json!(new)),
        ("lin-kv", None) => read("read", json!(last)),
        ("txn-list-append", Some(new)) => write("txn", json!([["append", 0, new]])),
        ("txn-list-append", None) => step("txn", json!(["r", 0, null]), json!(["r", 0, state])),
        ("txn-rw-register" | "long-fork" | "multi-register", _) => {
            let writes = new.map(|new| json!(["w", 0, new]));
            let steps =
                |read| Value::from_iter([json!(["r", 0, read])].into_iter().chain(writes.clone()));
            Operation(
                json!({"f": "txn", "value": steps(last)}),
                [steps(None), steps(last)],
            )
        }
        ("g-set" | "g-counter" | "pn-counter", Some(new)) => write("add", json!(new)),
        ("g-counter" | "pn-counter", None) => read("read", json!(state.iter().sum::<u64>())),
        ("broadcast", Some(new)) => write("broadcast", json!(new)),
        ("g-set" | "broadcast", None) => read("read", json!(state)),
        ("kafka", Some(new)) => step(
            "send",
            json!(["send", "k", new]),
            json!(["send", "k", [count, new]]),
        ),
        ("kafka", None) => {
            let messages: Vec<(usize, &u64)> = state.iter().enumerate().collect();
            step("poll", json!(["poll"]), json!(["poll", {"k": messages}]))
        }
        ("bank", Some(new)) => write("transfer", json!({"from": 0, "to": 1, "amount": new})),
        ("bank", None) => {
            let paid: u64 = state.iter().sum();
            read("read", json!([500 - paid as i64, paid]))
        }
        ("queue" | "total-queue", Some(new)) => write("enqueue", json!(new)),
        ("queue" | "total-queue", None) => read("drain", json!(std::mem::take(state))),
        ("unique-ids" | "mutex" | "fenced-lock", _) => {
            state.resize(count + 1, 0);
            match object {
                "unique-ids" => read("generate", json!(count)),
                _ if count.is_multiple_of(2) => read("acquire", json!(count)),
                _ => read("release", Value::Null),
            }
        }
        _ => panic!("the test lacks the object {object}"),
    }
}

/// Returns a history in the strict form, and as the checkers get it. A wrong object damages its state once.
fn history(object: &str, is_correct: bool, dice: &mut Dice) -> (String, History) {
    let mut state = Vec::new();
    let mut lines = Vec::new();
    let mut ops = Vec::new();
    let is_lock = ["mutex", "fenced-lock"].contains(&object);
    let damaged = 3 + dice.below(8);
    let unit = dice.pick(&[1.0, 0.001]);
    for number in 0..12 {
        if !is_correct && number == damaged {
            state.pop();
            state.extend((state.is_empty() || dice.below(2) == 0).then_some(999));
        }
        let new = (number < 2 || number < 11 && dice.below(2) == 0).then_some(number + 1);
        let before = state.clone();
        let Operation(mut line, values) = perform(object, &mut state, new, dice);
        let mut kind = match dice.below(8) {
            0 if (2..11).contains(&number) => OpType::Fail,
            1 if (2..11).contains(&number) && !is_lock => OpType::Info,
            _ => OpType::Ok,
        };
        if kind == OpType::Fail || kind == OpType::Info && (new.is_none() || dice.below(2) == 0) {
            state = before;
        }
        if kind != OpType::Ok {
            line["result"] = Value::Null;
        }
        // Operations overlap, but no two times are equal.
        let mut width = || {
            1 + number
                + if is_lock || number > 9 {
                    0
                } else {
                    100 * dice.below(2)
                }
        };
        let times = [1000 + 100 * number - width(), 1000 + 100 * number + width()];
        let process = if is_lock { 0 } else { number };
        line["process"] = json!(format!("c{process}"));
        line["outcome"] = json!(kind.name());
        [line["start"], line["end"]] = times.map(|time| json!(time as f64 * unit));
        let is_refused = line["result"] == false;
        if is_refused {
            kind = OpType::Fail;
        }
        for (half, kind) in [OpType::Invoke, kind].into_iter().enumerate() {
            let value = Edn::from_json(&values[half].to_string()).unwrap();
            let mut op = Op::new(
                kind,
                Process::Client(process),
                line["f"].as_str().unwrap(),
                value,
            );
            op.time = times[half] as i64;
            op.error =
                (is_refused && half == 1).then(|| Edn::vector([Edn::kw("precondition-failed")]));
            if object == "lin-kv" {
                op.value = Edn::vector(["k".into(), op.value]);
                line["key"] = json!("k");
            }
            ops.push(op);
        }
        lines.insert(dice.below(number + 1) as usize, line.to_string());
    }
    ops.sort_by_key(|op| op.time);
    (lines.join("\n"), ops.into_iter().collect())
}

#[test]
fn the_strict_form_gets_the_verdict_of_the_checker() {
    for object in Object::all() {
        let check = |history: &History| object.check(history, &Expected::default()).validity();
        let mut verdicts = Vec::new();
        for seed in 0..60 {
            let (log, history) = history(object.name(), seed % 2 == 0, &mut Dice::new(seed));
            let own = check(&history);
            let case = format!("{object:?}, seed {seed}\n{log}");
            assert!(seed % 2 == 1 || own != Validity::False, "{case}");
            for reader in [Reader::strict(), Reader::new()] {
                let recording = reader.read(&log).expect(&case);
                assert_eq!(check(&recording.history), own, "{case}");
                assert_eq!(recording.confirm(own, check), Ok(()), "{case}");
            }
            verdicts.push(own);
        }
        for validity in [Validity::True, Validity::False] {
            let count = verdicts.iter().filter(|found| **found == validity).count();
            assert!(count >= 5, "{object:?}: only {count} are {validity}");
        }
    }
}

/// Returns a log of operations that succeeded one after the other, unless their fields say otherwise.
fn log(operations: &Value) -> String {
    let lines = operations
        .as_array()
        .unwrap()
        .iter()
        .zip(0..)
        .map(|(fields, n)| {
            let mut line =
                json!({"process": n, "key": 7, "outcome": "ok", "start": 2 * n, "end": 2 * n + 1});
            line.as_object_mut()
                .unwrap()
                .extend(fields.as_object().unwrap().clone());
            format!("{line}\n")
        });
    lines.collect()
}

#[test]
fn values_mean_just_what_they_say() {
    let [one, gone] = [json!({"f": "write", "value": 1}), json!({"f": "delete"})];
    let read = |result: Value| json!({"f": "read", "result": result});
    let incr = |sum: u8| json!({"f": "incr", "value": 1, "result": sum});
    let txn = |step: Value| json!({"f": "txn", "key": null, "value": [step]});
    let map = |field: &str| json!({"f": "write", "value": {field: 1}});
    let add = json!({"f": "add", "value": 1});
    for (object, operations, is_valid) in [
        ("lin-kv", json!([one, gone, read(Value::Null)]), true),
        ("lin-kv", json!([one, gone, read(json!(""))]), false),
        (
            "lin-kv",
            json!([one, gone, read(json!("not found"))]),
            false,
        ),
        (
            "lin-kv",
            json!([one, {"f": "delete", "key": "7"}, read(json!(1))]),
            true,
        ),
        (
            "lin-kv",
            json!([one, {"f": "delete", "result": true}]),
            true,
        ),
        (
            "lin-kv",
            json!([one, {"f": "delete", "result": false}]),
            false,
        ),
        (
            "lin-kv",
            json!([one, {"f": "delete", "outcome": "info", "end": null}, read(Value::Null)]),
            true,
        ),
        ("lin-kv", json!([one, read(json!("1"))]), false),
        ("lin-kv", json!([one, read(json!(1.0))]), true),
        (
            "lin-kv",
            json!([{"f": "write", "value": "1"}, read(json!(1))]),
            false,
        ),
        ("lin-kv", json!([incr(1), read(json!("1"))]), false),
        ("lin-kv", json!([incr(1), incr(2)]), true),
        ("lin-kv", json!([incr(1), incr(1)]), false),
        (
            "lin-kv",
            json!([{"f": "append", "value": "a"}, read(json!("a"))]),
            true,
        ),
        (
            "lin-kv",
            json!([map("x"), map("y"), read(json!({"x": 1}))]),
            false,
        ),
        (
            "multi-register",
            json!([txn(json!(["w", 0, 1])), txn(json!(["r", 0, null]))]),
            false,
        ),
        (
            "g-counter",
            json!([add, read(json!(0)), read(json!(1))]),
            false,
        ),
        (
            "g-counter",
            json!([add, read(json!(0)), {"f": "read", "result": 1, "final?": true},
            {"f": "read", "key": 8, "result": null, "final?": true}]),
            true,
        ),
    ] {
        let history = Reader::strict().read(&log(&operations)).unwrap().history;
        let verdict = Object::named(object)
            .unwrap()
            .check(&history, &Expected::default());
        assert_eq!(verdict.validity(), is_valid.into(), "{operations}");
    }
}

#[test]
fn anything_else_is_refused_with_its_line() {
    let first = json!({"f": "delete"});
    let refusal = |log: &str| Reader::strict().read(log).unwrap_err().to_string();
    for (fields, part) in [
        (r#""node": 1"#, r#"unknown key "node""#),
        (r#""f": "GET""#, r#"`f` is "GET""#),
        (r#""outcome": "timeout""#, "must be ok, fail or info"),
        (r#""outcome": "invoke""#, "must be ok, fail or info"),
        (r#""process": null"#, "`process` is null or missing"),
        (r#""key": null"#, "`key` is null or missing"),
        (r#""f": "read", "result": 1, "key": null"#, "each line"),
        (r#""f": "read""#, "`result` is missing"),
        (r#""f": "read", "value": 1"#, "`value` is 1"),
        (r#""f": "cas", "expected": 1, "value": 2"#, "true or false"),
        (r#""expected": 1"#, "`expected` is 1"),
        (r#""result": 1"#, "true or false"),
        (r#""result": true, "outcome": "info""#, "must be null"),
        (r#""f": "txn", "key": null, "value": [[1]]"#, "a list of"),
        (r#""end": null"#, "`end` is null or missing"),
        (r#""end": 0"#, "`end` is before `start`"),
        (r#""start": "2""#, "must be a number"),
        (r#""end": "2026-01-02T03:04:05Z""#, "all times"),
    ] {
        let line: Value = format!(r#"{{"f": "delete", {fields}}}"#).parse().unwrap();
        let error = refusal(&log(&json!([first, line])));
        assert!(
            error.starts_with("line 2: ") && error.contains(part),
            "{error}"
        );
    }
    for line in ["killing n2", r#"{"process": 1, "f"#, "[]"] {
        assert!(refusal(&(log(&json!([first])) + "\n" + line)).starts_with("line 3: "));
    }
    assert!(Reader::strict().word("read=GET").unwrap().read("").is_err());
}

#[test]
fn a_bank_without_accounts_is_inconclusive() {
    let log = log(&json!([{"f": "read", "key": null, "result": {}}]));
    let history = Reader::strict().read(&log).unwrap().history;
    let verdict = Object::named("bank")
        .unwrap()
        .check(&history, &Expected::default());
    assert_eq!(verdict.validity(), Validity::Unknown);
}

//! A failure shows its rarest steps, and `steps.txt` and `glomer explain --steps` have all.

use std::fs;
use std::path::Path;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Program, Turn, secs};
use glomer_test::Test;
use glomer_test::workloads::GCounter;
use glomer_test_support::{Sandbox, in_one_line};
use serde_json::{Value, json};

use super::turns::schedule;
use crate::GLOMER;
use crate::output::failure;

/// Counts its additions, and renews a lease at each. One addition sets the count back.
#[derive(Debug, Default)]
struct Ledger {
    name: String,
    #[expect(dead_code, reason = "makes the state long")]
    archive: Vec<u64>,
    lease: u64,
    sum: u64,
    count: (u64, u64),
}

#[handler("init")]
fn init(ledger: &mut Ledger, cx: &Context) {
    ledger.name = cx.node_id().to_owned();
}

#[every("300ms")]
fn renew(ledger: &mut Ledger) {
    ledger.lease += 1;
}

#[handler("add")]
fn add(ledger: &mut Ledger, cx: &Context, delta: u64) {
    cx.log(format_args!("adding {delta}"));
    ledger.lease += 1;
    ledger.sum += delta;
    ledger.count.1 = if delta == 7 { 0 } else { ledger.count.1 + 1 };
}

#[handler("read", reply = "value")]
fn read(ledger: &Ledger) -> u64 {
    ledger.sum
}

/// Breaks only at the last of 40 additions, long after the faulty one.
fn is_counted(_: &mut (), turn: &Turn<'_, Ledger>) {
    assert!(
        turn.state.sum < 46 || turn.state.count.1 == 40,
        "miscounted"
    );
}

fn miscounted(archive: u64) -> String {
    let mut additions = [(0, "add", "1"); 40];
    additions[4].2 = "7";
    let test = Test::new(GCounter).schedule(schedule("g-counter", &additions, json!([])));
    let program = move |_| {
        Program::with(move |_| Ledger {
            archive: (0..archive).collect(),
            ..Ledger::default()
        })
    };
    failure(
        test.always(is_counted)
            .shrink(secs(0))
            .run_programs(program),
    )
}

fn steps_file(text: &str) -> &Path {
    Path::new(
        text.lines()
            .find_map(|line| line.strip_prefix("All steps: "))
            .expect(text),
    )
}

#[test]
fn the_list_has_the_rare_change_and_the_failing_step_even_in_a_long_state() {
    for archive in [0, 5_000] {
        let text = miscounted(archive);
        let line = in_one_line(&text);
        // Each addition raises `lease` and `sum`.
        assert!(
            line.contains(": count.1 4 → 0; 2 more changes; answered"),
            "{text}"
        );
        assert!(line.contains("; broke an invariant"), "{text}");
        assert_eq!(
            line.matches(" n0 renew").count() + line.matches(" n1 renew").count(),
            1,
            "{text}"
        );
        assert!(!text.contains('●') && text.lines().count() < 40, "{text}");

        let (_, why) = text.split_once("Why: ").unwrap();
        assert!(
            why.contains("\n    count: (…, 35) at n0; (…, 0) at n1"),
            "{text}"
        );
        assert!(
            !why.contains("\n    name: ") && !why.contains("KiB"),
            "{text}"
        );
    }
}

mod cycling {
    use std::fmt;

    use glomer_runtime::prelude::*;

    /// Looks like an enum with 30 variants.
    #[derive(Default)]
    struct Phase(u64);

    impl fmt::Debug for Phase {
        fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(out, "Phase{}", self.0 % 30)
        }
    }

    /// Forgets its sum once, and then has more kinds of steps than the list has rows.
    #[derive(Debug, Default)]
    pub(super) struct State {
        phase: Phase,
        sum: u64,
    }

    #[every("100ms")]
    fn cycle(state: &mut State) {
        state.phase.0 += 1;
        if state.phase.0 == 15 {
            state.sum = 0;
        }
    }

    #[handler("add")]
    fn add(state: &mut State, delta: u64) {
        state.sum += delta;
    }

    #[handler("read", reply = "value")]
    fn read(state: &State) -> u64 {
        state.sum
    }
}

#[test]
fn an_early_rare_step_beats_many_later_kinds_of_steps() {
    let test = Test::new(GCounter).schedule(schedule("g-counter", &[(0, "add", "3")], json!([])));
    let text = failure(test.shrink(secs(0)).run::<cycling::State>());
    assert!(in_one_line(&text).contains(": sum 3 → 0; phase "), "{text}");
}

#[test]
fn all_steps_are_in_a_file_and_the_command_selects_among_them() {
    let text = miscounted(0);
    let file = fs::read_to_string(steps_file(&text)).unwrap();
    let counts: Vec<&str> = file
        .lines()
        .filter(|line| line.contains("count.1"))
        .collect();
    assert_eq!(counts.len(), 40);
    for part in [
        "n0  add delta=7 (operation 8), tests/it/explain/rare_steps.rs:",
        "sum 4 → 11; count.1 4 → 0; answered add_ok",
        r#"logged "adding 7""#,
    ] {
        assert!(counts[4].contains(part), "{part} in {}", counts[4]);
    }

    let dir = steps_file(&text).parent().unwrap().display();
    let explain = |options: &str| Sandbox::new(GLOMER).glomer(&format!("explain {dir} {options}"));
    assert_eq!(explain("--steps"), (Some(0), file.clone()));
    let lines = |options: &str| {
        explain(options)
            .1
            .lines()
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    assert_eq!(lines("--steps --handler add"), counts);
    assert_eq!(lines("--steps --field count.1"), counts);
    assert_eq!(lines("--steps --field count --node n0")[1..], counts);
    let step: Value = serde_json::from_str(&lines("--steps --json --handler add")[4]).unwrap();
    assert_eq!(step["changes"][2], json!(["count.1", ["4", "0"]]));

    for (options, names) in [
        ("--node n2", "n0, n1"),
        ("--handler ad", "add, init, renew"),
        ("--field coun", "count.1, lease"),
        ("--node n1 --handler add", "init, renew"),
    ] {
        let (code, error) = explain(&format!("--steps {options}"));
        assert!(
            code == Some(255) && in_one_line(&error).contains(names),
            "{options}: {error}"
        );
    }
    assert_eq!(explain("--node n0").0, Some(255));
}

/// A store on one node. `CHANGE` may change a reply, or leave it out.
const STORE: &str = r#"
import json
import sys

data, count = {}, 0
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    kind, key = body["type"], body.get("key")
    reply = {"type": kind + "_ok"}
    count += 1
    if kind == "write":
        data[key] = body["value"]
    elif kind != "init" and key not in data:
        reply = {"type": "error", "code": 20}
    elif kind == "read":
        reply["value"] = data[key]
    elif kind == "cas" and data[key] == body["from"]:
        data[key] = body["to"]
    elif kind == "cas":
        reply = {"type": "error", "code": 22}
    CHANGE
    reply["in_reply_to"] = body["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"#;

fn stuck_store(change: &str, options: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new(GLOMER);
    let node = glomer_test_support::with_clock_protocol(&STORE.replace("CHANGE", change));
    sandbox.executable("node.py", &node);
    let (code, text) = sandbox.glomer(&format!(
        "test -w lin-kv --bin ./node.py --clock virtual --node-count 1 --no-shrink {options}"
    ));
    assert_eq!(code, Some(1), "{text}");
    (sandbox, in_one_line(&text))
}

#[test]
fn a_stuck_node_is_cited_from_its_last_success_on() {
    let change = r#"if kind == "write" and data.setdefault("first", count) == count or count > 150: continue"#;
    let (_, text) = stuck_store(change, "--concurrency 4 --rate 30 --time-limit 8 --seed 1");
    let (_, cited) = text
        .split_once("The first such failure at n0 was the ")
        .expect(&text);
    let seconds: f64 = cited.split(' ').nth(2).unwrap().parse().unwrap();
    assert!(seconds > 4.0, "{text}");
}

#[test]
fn a_wrong_error_code_is_named_beside_the_right_one() {
    for code in [r#""22""#, "1005"] {
        let change = format!(r#"if reply.get("code") == 22: reply["code"] = {code}"#);
        let (sandbox, text) =
            stuck_store(&change, "--concurrency 2 --rate 10 --time-limit 5 --seed 2");
        for part in [
            "Why: n0 keeps answering `cas`",
            &format!("has the code {code},"),
            "22 (precondition-failed)",
        ] {
            assert!(text.contains(part), "{part} in {text}");
        }
        sandbox.expect("explain --steps", 255, "this run has no steps");
    }
}

#[test]
fn nodes_that_never_talk_are_called_so() {
    let test = Test::new(GCounter).schedule(schedule("g-counter", &[(0, "add", "1")], json!([])));
    let text = failure(test.shrink(secs(0)).run::<Ledger>());
    assert!(
        text.contains("The nodes sent each other no message"),
        "{text}"
    );
}

/// A counter that shows its state only after an addition, and keeps it in memory.
const LAZY: &str = r#"#!/usr/bin/env -S python3 -S -E
import json, sys
state = {"last": None, "total": 0}
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "add":
        state = {"last": {"delta": body["delta"]}, "total": state["total"] + body["delta"]}
        print(json.dumps({"state": state}), file=sys.stderr, flush=True)
    elif body["type"] == "read":
        reply["value"] = state["total"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
"#;

#[test]
fn a_program_that_shows_few_states_has_its_restart_and_its_answers() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.py", LAZY);
    let kill = json!([{"fault": "kill", "value": ":one", "begin": 1.3, "end": 1.6, "effects": [{"kill": "n0"}]}]);
    let additions = schedule("g-counter", &[(0, "add", "5"), (0, "add", "2")], kill);
    fs::write(sandbox.path("lost.json"), additions.to_json().unwrap()).unwrap();
    let (_, text) = sandbox.glomer(
        "test -w g-counter --bin ./node.py --clock virtual --schedule lost.json --no-shrink",
    );
    let line = in_one_line(&text);
    for part in [
        "n0 restart: no visible effect",
        "add delta=2 (operation ",
        "total = 2;",
        "answered read_ok",
    ] {
        assert!(line.contains(part), "{part} in {text}");
    }

    // The field is within a value that each of the two steps sets as a whole.
    let (_, steps) = sandbox.glomer("explain --steps --field last.delta");
    assert_eq!(steps.matches(" add delta=").count(), 2, "{steps}");
    sandbox.expect("explain --steps --field last.delt4", 255, "last, total");
}

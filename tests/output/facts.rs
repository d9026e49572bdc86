//! A failure shows all of its faults, and states only what was recorded or confirmed.

use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_test_machine::has_tracer;
use glomer_tests::sandbox::Sandbox;
use glomer_workbench::workloads::{GCounter, GSet, LinKv, UniqueIds};
use glomer_workbench::{Test, Tested, Tests};
use serde_json::{Value, json};

use super::layout::stable;
use super::turns::schedule;
use super::{failure, glomer, without_numbers};

/// Returns the output of a failed test, without the lines of its source locations.
fn whole(tests: Tests) -> String {
    let text = stable(&failure(tests));
    let mut parts = text.split("facts.rs:");
    let first = parts.next().unwrap().to_owned();
    parts.fold(first, |text, part| {
        text + "facts.rs:N" + part.trim_start_matches(|c: char| c.is_ascii_digit())
    })
}

fn kill(node: &str, begin: f64) -> Value {
    json!({"fault": "kill", "value": ":one", "begin": begin, "end": begin + 0.01, "effects": [{"kill": node}]})
}

/// A register on n0. The bug: after a restart, another node takes itself for its owner.
mod usurping {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State {
        is_owner: bool,
        value: Option<u64>,
    }

    #[handler("init")]
    fn init(state: &mut State, cx: &Context) -> Result<(), Error> {
        state.is_owner = cx.node_id() == "n0" || cx.disk().load::<bool>("ran")?.is_some();
        cx.disk().put("ran", &true);
        Ok(())
    }

    #[handler("write")]
    fn write(state: &mut State, key: u64, value: u64) {
        state.value = (key == 0).then_some(value);
    }

    #[handler("read", reply = "value")]
    fn read(state: &State, key: u64) -> Result<u64, Error> {
        match state.value {
            _ if !state.is_owner || key > 0 => Err(Error::temporarily_unavailable("ask n0")),
            Some(value) => Ok(value),
            None => Err(Error::key_does_not_exist("no value")),
        }
    }
}

fn usurped(faults: Vec<Value>) -> String {
    let operations = [(0, "write", "[0 3]"), (1, "read", "[0 nil]")];
    let replay =
        Test::new(LinKv::default()).schedule(schedule("lin-kv", &operations, faults.into()));
    whole(replay.shrink(secs(0)).run::<usurping::State>())
}

#[test]
fn a_wrong_answer_has_each_fault_the_restart_and_the_answering_turn() {
    let sides = json!({"n0": ["n1"], "n1": ["n0"]});
    let partition = json!({"fault": "partition", "value": ":one", "begin": 0.1, "end": 0.2, "effects": [{"partition": sides}]});
    insta::assert_snapshot!(usurped(vec![partition, kill("n1", 0.5)]));
}

#[test]
fn many_faults_are_counted() {
    let kills = (1..=13).map(|number| kill("n1", f64::from(number) / 20.0));
    insta::assert_snapshot!(usurped(kills.collect()));
}

mod counting {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State {
        count: u64,
    }

    #[handler("generate", reply = "id")]
    fn generate(state: &mut State) -> u64 {
        state.count += 1;
        state.count
    }
}

#[test]
fn the_turns_continue_after_the_last_cited_operation() {
    let operations = [0, 1, 1].map(|thread| (thread, "generate", "nil"));
    let replay = Test::new(UniqueIds).schedule(schedule("unique-ids", &operations, json!([])));
    insta::assert_snapshot!(whole(replay.shrink(secs(0)).run::<counting::State>()));
}

/// A counter on `seq-kv` with fresh reads. The bug: an addition uses no `cas`.
mod racing {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    async fn fresh_sum(cx: &Context) -> Result<u64, Error> {
        // This read may be stale, which does no harm.
        cx.seq_kv().read_or("sync", 0_u64).await?;
        cx.seq_kv().write("sync", cx.rng().next_u64() >> 40).await?;
        cx.seq_kv().read_or("sum", 0).await
    }

    #[handler("add")]
    async fn add(_: &Shared<State>, cx: &Context, delta: u64) -> Result<(), Error> {
        // This key loses updates, too, but no read returns it.
        let additions: u64 = cx.seq_kv().read_or("additions", 0).await?;
        cx.seq_kv().write("additions", additions + 1).await?;
        cx.seq_kv().write("sum", fresh_sum(cx).await? + delta).await
    }

    #[handler("read", reply = "value")]
    async fn read(_: &Shared<State>, cx: &Context) -> Result<u64, Error> {
        fresh_sum(cx).await
    }
}

fn race() -> Test {
    let test = Test::new(GCounter)
        .rate(30.0)
        .time_limit(secs(3))
        .seeds(0..5);
    test.latency(Latency::constant(ms(10)))
        .turn_latency(ms(0))
        .concurrency(9)
}

#[test]
fn a_lost_update_is_named_and_a_harmless_stale_read_is_not() {
    // So many additions race that some are lost even without stale reads.
    // Only some seeds have a stale read during the wrong read. The whole reason has it in any case.
    let run = |seed| {
        race()
            .nodes(3)
            .rate(100.0)
            .seeds([seed])
            .shrink(secs(0))
            .run::<racing::State>()
    };
    let has_stale_read = |tests: &Tests| {
        let mut reasons = tests.refused().into_iter().flat_map(Tested::reasons);
        reasons.any(|reason| reason.to_string().contains("\"sync\""))
    };
    let text = failure((0..200).map(run).find(has_stale_read).unwrap());
    let (_, why) = text.split_once("\nWhy: ").unwrap();
    let (why, report) = why.split_once("Report: ").unwrap();
    insta::assert_snapshot!(without_numbers(why));

    // The stored run knows that the experiment has cleared the stale read.
    let (folder, _) = report.split_once("/index.html").unwrap();
    let summary = std::fs::read_to_string(format!("{folder}/run.json")).unwrap();
    let summary: Value = serde_json::from_str(&summary).unwrap();
    assert_eq!(summary["harmless"], json!(["stale-reads"]));
}

#[test]
fn two_requests_of_one_node_can_lose_an_update() {
    let tests = race().nodes(1).run::<racing::State>();
    let smallest = &tests.smallest().unwrap().outcome;
    insta::assert_snapshot!(smallest.reasons().next().unwrap());
}

#[test]
fn a_lost_update_of_the_probes_is_named() {
    let probes = race().nodes(3).rate(0.0).require_progress().shrink(secs(0));
    let tests = probes.run::<racing::State>();
    insta::assert_snapshot!(without_numbers(
        tests.refused().unwrap().reasons().next().unwrap()
    ));
}

/// Sends each element to its peers once.
mod telling {
    use std::collections::BTreeSet;

    use glomer_runtime::prelude::*;

    #[derive(Default)]
    pub(super) struct State(pub(super) BTreeSet<u64>);

    #[handler("add")]
    fn add(state: &mut State, cx: &Context, element: u64) {
        state.0.insert(element);
        cx.peers().for_each(|peer| cx.send(peer, Tell { element }));
    }

    #[handler("tell")]
    fn tell(state: &mut State, element: u64) {
        state.0.insert(element);
    }

    #[handler("read", reply = "value")]
    fn read(state: &State) -> BTreeSet<u64> {
        state.0.clone()
    }
}

#[test]
fn only_a_small_run_names_the_message_that_would_save_it() {
    // The invariant fails if n1 has this number of elements, but not the first one of n0.
    let has_remedy = |count: usize| {
        let check = move |first: &mut Option<u64>, turn: &Turn<'_, telling::State>| {
            let elements = &turn.state.0;
            if turn.node == "n0" {
                *first = elements.first().copied();
            }
            assert!(elements.len() < count || first.is_none_or(|first| elements.contains(&first)));
        };
        let elements = Vec::from_iter((0..count + 3).map(|element| element.to_string()));
        let additions = Vec::from_iter(elements.iter().map(|element| (0, "add", &**element)));
        let loss = json!([{"fault": "loss", "value": "nil", "begin": 0.9, "end": 1.1, "effects": [{"loss": 1.0}]}]);
        let replay = Test::new(GSet::default()).schedule(schedule("g-set", &additions, loss));
        let tests = replay.always(check).run::<telling::State>();
        let smallest = &tests.smallest().unwrap().outcome;
        smallest.results.why.remedy.is_some()
    };
    assert_eq!([2, 12].map(has_remedy), [true, false]);
}

/// A node with the bug that its first argument names. It logs each message, as Maelstrom's libraries do.
const NODE: &str = r#"#!/usr/bin/env python3
import json, sys

bug, store, waiting = sys.argv[1], {}, {}
for line in sys.stdin:
    print("Received", line.strip(), file=sys.stderr)
    request = json.loads(line)
    dest, body = request["src"], request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
    if dest == "seq-kv":
        dest, number = waiting.pop(body["in_reply_to"])
        reply = {**body, "in_reply_to": number}
    elif bug == "uses-seq-kv" and "key" in body:
        number = store["requests"] = store.get("requests", 0) + 1
        waiting[number] = (dest, body["msg_id"])
        dest, reply = "seq-kv", {**body, "key": f"k{body['key']}", "msg_id": number}
    elif body["type"] == "txn":
        for step in body["txn"]:
            if step[0] == "w":
                store[step[1]] = step[2]
            elif bug != "reads-nothing":
                step[2] = store.get(step[1])
        reply["txn"] = body["txn"]
    elif body["type"] == "read":
        reply.update(type="error", code=10, text="no such handler")
    print(json.dumps({"src": request["dest"], "dest": dest, "body": reply}), flush=True)
"#;

/// Runs that node in virtual time with a schedule, and returns the output from *Why* to the report.
fn why(args: &str, bug: &str, schedule: Option<String>) -> String {
    let sandbox = Sandbox::new();
    sandbox.script(NODE);
    std::fs::write(
        sandbox.0.path().join("plan.json"),
        schedule.unwrap_or_default(),
    )
    .unwrap();
    let (code, text) = glomer(
        &sandbox,
        &format!("{args} --clock virtual --bin node.py -- {bug}"),
    );
    assert_eq!(code, Some(1), "{text}");
    text[text.find("Why: ").expect(&text)..text.find("\nReport: ").expect(&text)].to_owned()
}

#[test]
fn a_stale_read_is_named_whatever_its_key_and_has_advice_once_confirmed() {
    if has_tracer() {
        let test =
            "test -w lin-kv --node-count 2 --concurrency 2n --time-limit 1 --rate 50 --seed 1";
        insta::assert_snapshot!(without_numbers(why(
            &format!("{test} --no-shrink"),
            "uses-seq-kv",
            None
        )));
    }
}

#[test]
fn a_trail_follows_the_cited_write_and_is_silent_on_states_that_no_node_shows() {
    if has_tracer() {
        let operations = [(0, "txn", "[[:w 9 5] [:r 9 nil] [:w 9 6]]")];
        let plan = schedule("txn-rw-register", &operations, json!([])).to_json();
        let replay = "test --schedule plan.json --no-shrink";
        insta::assert_snapshot!(why(replay, "reads-nothing", plan.ok()));
    }
}

#[test]
fn routine_log_lines_are_not_quoted() {
    if has_tracer() {
        insta::assert_snapshot!(without_numbers(why("challenge 6b --seed 1", "none", None)));
    }
}

#[test]
fn a_definite_error_is_not_called_indeterminate() {
    if has_tracer() {
        insta::assert_snapshot!(why("challenge 4 --seed 1", "none", None));
    }
}

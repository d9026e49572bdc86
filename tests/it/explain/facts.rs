//! A failure shows all of its faults, and states only what was recorded or confirmed.

use std::fs;

use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_test::faults::TailLatency;
use glomer_test::workloads::{GCounter, GSet, LinKv, UniqueIds};
use glomer_test::{Test, Tests};
use glomer_test_support::{Sandbox, has_tracer};
use serde_json::{Value, json};

use super::layout::stable;
use super::turns::schedule;
use crate::GLOMER;
use crate::output::{failure, first_reason, without_numbers};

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
fn a_harmless_stale_read_is_not_named() {
    // So many additions race that some are lost even without stale reads.
    let test = race().nodes(3).rate(100.0).shrink(secs(0));
    for seed in 0..5 {
        let tests = test.clone().seeds([seed]).run::<racing::State>();
        let reason = first_reason(&tests);
        assert!(!reason.contains("seq-kv"), "seed {seed}: {reason}");
    }
}

#[test]
fn a_lost_update_names_the_key_that_reads_return() {
    let text = failure(race().nodes(1).run::<racing::State>());
    let fact = text
        .lines()
        .find(|line| line.contains("That replaced the "));
    assert!(fact.expect(&text).contains(r#"from key "sum""#), "{text}");
}

/// The classic bug of challenge 4: a plain read of `seq-kv`.
mod plain_read {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("add")]
    async fn add(_: &Shared<State>, cx: &Context, delta: u64) -> Result<(), Error> {
        let sum: u64 = cx.seq_kv().read_or("sum", 0).await?;
        cx.seq_kv().cas_or_create("sum", sum, sum + delta).await
    }

    #[handler("read", reply = "value")]
    async fn read(_: &Shared<State>, cx: &Context) -> Result<u64, Error> {
        cx.seq_kv().read_or("sum", 0).await
    }
}

#[test]
fn a_low_limit_of_shrinking_does_not_cost_the_stale_read() {
    // The run is so long that its experiments wait for shrinking, which the limit ends after one run.
    let test = Test::new(GCounter)
        .nodes(3)
        .concurrency(12)
        .latency(Latency::constant(ms(1)))
        .rate(1_000.0)
        .time_limit(secs(10))
        .recovery_time(secs(10));
    let test = test
        .shrink(std::time::Duration::from_micros(5))
        .seeds(0..20);
    let text = failure(test.run::<plain_read::State>());
    assert!(text.contains("the search reached its limit"), "{text}");
    assert!(
        text.contains("Without stale reads, the run passes"),
        "{text}"
    );
}

#[test]
fn a_stale_read_is_named_even_if_another_client_of_its_node_gets_the_new_value() {
    let test = Test::new(GCounter).recovery_time(secs(10)).shrink(secs(0));
    let mut failures = 0;
    for seed in 0..30 {
        let mut schedule = schedule("g-counter", &[(1, "add", "2")], json!([]));
        schedule.seed = seed;
        let tests = test.clone().schedule(schedule).run::<plain_read::State>();
        let Some(reason) = tests
            .refused()
            .and_then(|run| run.results.why.decisive_reason())
        else {
            continue;
        };
        failures += 1;
        let lines = reason.lines();
        insta::allow_duplicates! {
            insta::assert_snapshot!(without_numbers(lines[lines.len() - 2..].join("\n")), @r#"
            seq-kv returned an old value to nN at N.N s: no value for key "sum", which had N by then. seq-kv allows stale reads.
            Without stale reads, the run passes. A node reads the latest state if it first writes a new value to any key.
            "#);
        }
    }
    assert!(failures >= 10, "{failures}");
}

/// Sends each value until its peer confirms it. The bug: all values share one slot.
mod resending {
    use std::collections::BTreeSet;

    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State {
        seen: BTreeSet<u64>,
        unconfirmed: Option<u64>,
    }

    #[handler("add")]
    fn add(state: &mut State, element: u64) {
        state.seen.insert(element);
        state.unconfirmed = Some(element);
    }

    #[every("5s")]
    fn resend(state: &State, cx: &Context) {
        if let Some(element) = state.unconfirmed {
            cx.peers().for_each(|peer| cx.send(peer, Offer { element }));
        }
    }

    #[handler("offer")]
    fn offer(state: &mut State, element: u64) {
        state.seen.insert(element);
    }

    #[handler("read", reply = "value")]
    fn read(state: &State) -> BTreeSet<u64> {
        state.seen.clone()
    }
}

#[test]
fn the_operation_that_displaces_a_value_has_its_row() {
    let additions = schedule("g-set", &[(0, "add", "4"), (0, "add", "35")], json!([]));
    let test = Test::new(GSet::default()).schedule(additions).probes(false);
    let tests = test.run::<resending::State>();
    let shown = tests
        .smallest()
        .map_or(tests.refused().unwrap(), |smallest| &smallest.outcome);
    assert_eq!(shown.run.schedule.operations.len(), 2);
    let why = shown.why();
    assert!(why.contains("removed it from `unconfirmed`"), "{why}");
}

/// The bug: a late total replaces a newer one.
mod overtaken {
    use glomer_runtime::prelude::*;

    /// The own total, and that of the peer.
    #[derive(Debug, Default)]
    pub(super) struct State([u64; 2]);

    #[handler("add")]
    fn add(state: &mut State, cx: &Context, delta: u64) {
        state.0[0] += delta;
        cx.peers()
            .for_each(|peer| cx.send(peer, Total { total: state.0[0] }));
    }

    #[handler("total")]
    fn total(state: &mut State, total: u64) {
        state.0[1] = total;
    }

    #[handler("read", reply = "value")]
    fn read(state: &State) -> u64 {
        state.0.iter().sum()
    }
}

#[test]
fn the_faults_list_a_message_that_a_tail_latency_delayed_by_less_than_six_latencies() {
    let test = Test::new(GCounter)
        .nodes(2)
        .rate(20.0)
        .time_limit(secs(5))
        .seeds(0..100);
    let test = test
        .latency(Latency::constant(ms(100)))
        .nemesis(TailLatency);
    let text = failure(test.run::<overtaken::State>());
    let folder = text
        .split_once("Report: ")
        .and_then(|(_, rest)| rest.split_once("/index.html"));
    let (_, explained) = Sandbox::new(GLOMER).glomer(&["explain", folder.expect(&text).0]);
    for text in [&text, &explained] {
        let late = text
            .lines()
            .find(|line| line.contains(" takes "))
            .expect(text);
        insta::allow_duplicates! {
            insta::assert_snapshot!(without_numbers(late.trim()), @"N.N s  nN → nN #N takes N.N s: total total=N");
        }
    }
}

#[test]
fn the_folder_of_maelstrom_names_its_nodes_in_their_order() {
    let sandbox = Sandbox::new(GLOMER);
    let folder = sandbox.path("run");
    fs::create_dir_all(folder.join("node-logs")).unwrap();
    for node in 0..11 {
        fs::write(folder.join(format!("node-logs/n{node}.log")), "").unwrap();
    }
    let history = "
        {:index 0, :time 100000000, :type :invoke, :process 0, :f :broadcast, :value 7}
        {:index 1, :time 101000000, :type :ok, :process 0, :f :broadcast, :value 7}
        {:index 2, :time 11000000000, :type :invoke, :process 13, :f :read, :value nil, :final? true}
        {:index 3, :time 11001000000, :type :ok, :process 13, :f :read, :value [], :final? true}";
    fs::write(folder.join("history.edn"), history).unwrap();

    let why = |options: &str| {
        let log = format!(
            "INFO jepsen.core: Command line:\nlein run test -w broadcast --bin ./node {options}\n"
        );
        fs::write(folder.join("jepsen.log"), log).unwrap();
        let (code, text) = sandbox.glomer("explain run");
        assert_eq!(code, Some(1), "{text}");
        let why = &text[text.find("Why: ").expect(&text)..];
        format!("{options}\n{}\n", why.split_once("\n\n").expect(why).0)
    };
    // With other logs than nodes, the folder does not say which nodes ran.
    let options = [
        "--node-count 11",
        "--node-count 11 --concurrency 13",
        "--node-count 12",
    ];
    insta::assert_snapshot!(options.map(why).concat());
}

#[test]
fn a_message_that_a_client_got_at_another_offset_is_not_called_undelivered() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.write(
        "history.edn",
        r#"
{:type :invoke, :process 0, :f :send, :value [[:send "k" 10]]}
{:type :ok, :process 0, :f :send, :value [[:send "k" [1 10]]]}
{:type :invoke, :process 0, :f :send, :value [[:send "k" 11]]}
{:type :ok, :process 0, :f :send, :value [[:send "k" [1 11]]]}
{:type :invoke, :process 1, :f :assign, :value ["k"], :seek-to-beginning? true}
{:type :ok, :process 1, :f :assign, :value ["k"], :seek-to-beginning? true}
{:type :invoke, :process 1, :f :poll, :value [[:poll]]}
{:type :ok, :process 1, :f :poll, :value [[:poll {"k" [[0 10] [1 11]]}]]}
{:type :invoke, :process 1, :f :assign, :value ["k"], :offsets {"k" 1}}
{:type :ok, :process 1, :f :assign, :value ["k"], :offsets {"k" 1}}
{:type :invoke, :process 1, :f :poll, :value [[:poll]]}
{:type :ok, :process 1, :f :poll, :value [[:poll {"k" [[1 11]]}]]}
"#,
    );
    let (_, text) = sandbox.glomer("check -w kafka history.edn");
    insta::assert_snapshot!(text[text.find("Why: ").expect(&text)..text.find("\n{").expect(&text)]);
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
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(NODE);
    sandbox.write("plan.json", schedule.unwrap_or_default());
    let (code, text) = sandbox.glomer(&format!("{args} --clock virtual --bin node.py -- {bug}"));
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
fn in_real_time_a_stale_answer_behind_the_wrong_read_is_a_bare_fact() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(NODE);
    let operations = json!([
        {"thread": 0, "at": 0.0, "f": "write", "value": "[0 3]"},
        {"thread": 0, "at": 0.01, "f": "write", "value": "[0 4]"},
        {"thread": 0, "at": 0.02, "f": "write", "value": "[0 5]"},
        {"thread": 1, "at": 0.5, "f": "read", "value": "[0 nil]"},
    ]);
    let mut runs = (0..20).map(|seed| {
        let plan = json!({
            "version": 1, "workload": "lin-kv", "seed": seed, "nodes": ["n0", "n1"], "concurrency": 4,
            "time-limit": 0.6, "operations": operations, "faults": [],
        });
        sandbox.write("plan.json", plan.to_string());
        let options = "--schedule plan.json --clock real --probes false --no-shrink";
        sandbox.glomer(&format!("test {options} --bin node.py -- uses-seq-kv"))
    });
    runs.find(|(code, _)| *code == Some(1)).unwrap();
    let results = sandbox.results();
    let why = results["why"][0]["because"].to_string();
    assert!(
        why.contains("seq-kv returned an old value") && !why.contains("the run passes"),
        "{why}"
    );
}

#[test]
fn a_definite_error_is_not_called_indeterminate() {
    if has_tracer() {
        insta::assert_snapshot!(why("challenge 4 --seed 1", "none", None));
    }
}

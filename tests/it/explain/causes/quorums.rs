//! A register on majorities, whose disks delay messages until long after their causes.

use std::collections::BTreeMap;

use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_runtime::internal::StepEnd;
use glomer_runtime::sim::{Latency, Turn, ms};
use glomer_runtime::{prelude::*, quorum};
use glomer_test::faults::schedule::Schedule;
use glomer_test::{Test, Tests, workloads};
use serde_json::{Value, json};

use super::{Failure, assert_in_order, replay};

#[derive(Debug, Default)]
struct Replica(BTreeMap<u64, u64>);

#[handler("store")]
fn store(replica: &mut Replica, key: u64, value: u64) {
    replica.0.insert(key, value);
}

#[handler("query", reply = "found")]
async fn query(replica: &Shared<Replica>, cx: &Context, key: u64) -> Option<u64> {
    if cx.node_id() == "n2" {
        cx.sleep(ms(15)).await;
    }
    replica.read(|replica| replica.0.get(&key).copied())
}

#[handler("write")]
async fn write(_: &Shared<Replica>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    let calls = cx
        .node_ids()
        .iter()
        .map(|node| cx.rpc(node, Store { key, value }));
    quorum(2, calls).await.map(drop)
}

/// Returns the oldest value of a majority.
#[handler("read", reply = "value")]
async fn read(_: &Shared<Replica>, cx: &Context, key: u64) -> Result<u64, Error> {
    let calls = cx.node_ids().iter().map(|node| cx.rpc(node, Query { key }));
    let oldest = quorum(2, calls).await?.into_iter().min().flatten();
    cx.disk().put("read", &oldest);
    oldest.ok_or(Error::key_does_not_exist("none"))
}

/// Its message is undone, and must not lend its cause to a later one.
#[handler("cas")]
fn cas(_: &Replica, cx: &Context) {
    cx.send("n0", Query { key: 9 });
    panic!("no cas");
}

fn stale_read(mut operations: Vec<Value>) -> Tests {
    let last = json!([
        {"thread": 0, "at": 1, "f": "write", "value": "[3 1]"},
        {"thread": 0, "at": 2, "f": "write", "value": "[3 2]"},
        {"thread": 1, "at": 3, "f": "read", "value": "[3 nil]"},
    ]);
    operations.extend_from_slice(last.as_array().unwrap());
    let effects = json!([{"partition": {"n1": ["n0"]}}]);
    let faults = json!([{"fault": "partition", "value": ":one", "begin": 1.9, "end": 2.5, "effects": effects}]);
    replay(
        Test::new(workloads::LinKv::default()),
        "lin-kv",
        operations.into(),
        faults,
    )
    .latency(Latency::constant(ms(10)))
    .turn_latency(ms(1))
    .disk_latency(Latency::constant(ms(50)))
    .tolerate_panics()
    .run::<Replica>()
}

/// Returns the numbers of the messages of a type.
fn numbers(tests: &Tests, kind: &str) -> Vec<u64> {
    let events = tests.refused().unwrap().run.journal.events().iter();
    let is_wanted = |event: &&NetEvent| {
        event.kind == EventKind::Send && event.body.contains(&format!(r#""type":"{kind}""#))
    };
    events.filter(is_wanted).map(|event| event.id).collect()
}

#[test]
fn a_reply_follows_from_its_request_and_the_votes_that_counted() {
    let tests = stale_read(vec![
        json!({"thread": 1, "at": 0, "f": "cas", "value": "[7 [0 1]]"}),
    ]);
    let [request, votes, reply] = ["read", "query_ok", "read_ok"].map(|kind| numbers(&tests, kind));
    let journal = &tests.refused().unwrap().run.journal;
    let step = |message| &journal.steps[journal.steps.sender_of(message).unwrap()];
    let mut causes = step(reply[0]).causes.clone();
    causes.sort_unstable();
    assert_eq!(causes, [request[0], votes[0], votes[1]]);
    let ignored = journal
        .steps
        .iter()
        .filter(|step| step.end == StepEnd::Ignored);
    let ignored = ignored.filter_map(|step| step.input.message());
    assert_eq!(
        Vec::from_iter(ignored.filter(|id| *id > request[0])),
        [votes[2]]
    );
    let late = step(votes[2]);
    assert_eq!(late.causes, [numbers(&tests, "query")[2]]);
    assert_eq!(
        journal.timers()[late.timers[0]].what,
        "the end of a sleep or timeout"
    );
}

#[test]
fn a_stale_read_shows_its_votes_and_no_other_key() {
    let tests = stale_read(vec![
        json!({"thread": 1, "at": 0, "f": "write", "value": "[7 0]"}),
    ]);
    let votes = numbers(&tests, "query_ok");
    let unrelated = numbers(&tests, "store")[0];
    let failure = Failure::new(tests);
    let rows = Vec::from_iter(votes.iter().map(|id| format!("#{id} query_ok")));
    let drawn = [
        "query key=3",
        "(also to n",
        &rows[0],
        &rows[1],
        &rows[2],
        "not awaited",
        "read_ok value=1",
    ];
    assert_in_order(&failure.explained(), &drawn);
    failure.assert_shows(
        &["query_ok found=2"],
        &["n1 returned the old value 1 for key 3"],
    );
    assert!(!failure.0.contains("key=7"), "{}", failure.0);

    let page = failure.page();
    let (_, rest) = page.split_once(r#""marked":"#).unwrap();
    let mut values = serde_json::Deserializer::from_str(rest).into_iter::<Vec<(u64, u64)>>();
    let marked = BTreeMap::from_iter(values.next().unwrap().unwrap());
    assert!(
        votes.iter().all(|id| marked.contains_key(id)) && !marked.contains_key(&unrelated),
        "{marked:?}"
    );
}

#[test]
fn a_large_run_draws_the_votes_of_the_failing_read_and_sums_up_others() {
    let write = json!({"thread": 2, "at": 0, "f": "write", "value": "[7 0]"});
    let diagram = stale_read(vec![write; 10]).with_failure(|_, whole, _| {
        glomer_test::internal::report::diagram::Diagram::of(whole, 100)
            .in_lines(20, &"".into())
            .to_string()
    });
    assert_in_order(
        &diagram.unwrap(),
        &[
            "(after store_ok from n",
            "query_ok found=",
            "query_ok found=",
        ],
    );
}

#[test]
fn a_multicast_in_flight_does_not_claim_that_its_copies_arrived() {
    let mut writes = vec![json!({"thread": 2, "at": 0, "f": "write", "value": "[7 0]"}); 20];
    writes.push(json!({"thread": 0, "at": 1, "f": "write", "value": "[3 1]"}));
    // With so many receivers, the diagram has no row for each.
    let nodes = Vec::from_iter((0..12).map(|index| format!("n{index}")));
    let schedule = json!({
        "workload": "lin-kv", "seed": 1, "nodes": nodes, "concurrency": 24, "time-limit": 5,
        "operations": writes, "faults": [],
    });
    let tests = Test::new(workloads::LinKv::default())
        .schedule(Schedule::from_json(&schedule.to_string()).unwrap())
        .shrink(ms(0))
        .latency(Latency::constant(ms(10)))
        .always(|_: &mut (), turn: &Turn<'_, Replica>| {
            assert!(turn.node != "n0" || turn.now < ms(1000));
        })
        .run::<Replica>();
    Failure::within(80, tests).assert_shows(&["store key=3", "(also sent to n"], &[]);
}

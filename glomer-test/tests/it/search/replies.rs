//! Requests that get a late reply, none, or never a usable one.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::Test;
use glomer_test::faults::schedule::Schedule;
use glomer_test::workloads::Kafka;
use serde_json::{Value, json};

use super::{echoes, failure};

/// Delays its first reply in the main phase by this many seconds.
#[derive(Debug)]
struct Slow(u64);

const FOR_EVER: u64 = 100_000;

#[handler("init")]
fn init(node: &mut Slow, cx: &Context) {
    node.0 = cx.choose("delay", [20, FOR_EVER]);
}

#[handler("echo", reply = "echo")]
async fn echo(node: &Shared<Slow>, cx: &Context, echo: String) -> String {
    cx.sleep(secs(node.with(|node| std::mem::take(&mut node.0))))
        .await;
    echo
}

fn warnings(test: Test, delay: u64) -> String {
    let tests = test
        .nodes(1)
        .concurrency(2)
        .rate(10.0)
        .choose("delay", delay)
        .run_with(|_| Slow(0));
    let warnings = tests.warnings().join("\n");
    tests.assert_valid();
    warnings
}

#[test]
fn a_request_without_a_reply_is_named_at_any_latency() {
    for test in [echoes(), echoes().latency(Latency::constant(ms(900)))] {
        let text = warnings(test, FOR_EVER);
        let expected = "in 8 runs, first with seed 0: 1 request never got a reply, starting with the `echo` of 0.000 s at n0";
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn a_late_reply_is_no_caveat() {
    // The reply comes long after the probes have passed.
    for test in [echoes(), echoes().latency(Latency::constant(ms(50)))] {
        assert_eq!(warnings(test, 20), "");
    }
}

#[test]
fn a_test_names_its_caveats_and_fails_for_those_that_it_denies() {
    let run = |name: &str| {
        let test = echoes().nodes(1).concurrency(2).rate(10.0).deny(name);
        test.choose("delay", FOR_EVER).run_with(|_| Slow(0))
    };
    let tests = run("late");
    assert_eq!(tests.findings(), ["unanswered-at-start"]);
    tests.assert_valid();

    for name in ["unanswered-at-start", "caveats"] {
        let tests = run(name);
        let smallest = &tests.smallest().unwrap().outcome;
        assert_eq!(
            smallest.reasons().next().unwrap().name(),
            "unanswered-at-start"
        );
        assert_eq!(smallest.results.findings, ["unanswered-at-start"]);
    }
}

#[test]
#[should_panic(expected = "`lat` is not the name of a caveat")]
fn an_unknown_name_is_refused() {
    let _ = echoes().deny("lat");
}

#[test]
fn only_a_kill_or_a_fault_before_the_timeout_excuses_a_missing_reply() {
    for (fault, begin, is_named) in [("kill", 7, false), ("pause", 1, false), ("pause", 7, true)] {
        let schedule = json!({
            "workload": "echo", "seed": 1, "nodes": ["n0"], "concurrency": 2, "time-limit": 9,
            "operations": [
                {"thread": 0, "at": 0, "f": "echo", "value": "\"a\""},
                {"thread": 1, "at": 0.5, "f": "echo", "value": "\"b\""},
            ],
            "faults": [{"fault": fault, "value": ":one", "begin": begin, "end": 8, "effects": [{fault: "n0"}]}],
        });
        let test = echoes().schedule(Schedule::from_json(&schedule.to_string()).unwrap());
        let text = warnings(test, FOR_EVER);
        assert_eq!(
            text.contains("never got a reply"),
            is_named,
            "{fault} at {begin} s: {text}"
        );
    }
}

/// Logs in memory. An `assign` or a `poll` can succeed without the broken request.
#[derive(Debug, Default)]
struct Logs {
    logs: BTreeMap<String, Vec<(usize, u64)>>,
}

fn broken(cx: &Context) -> &'static str {
    cx.choose("broken", ["commit_offsets", "list_committed_offsets"])
}

#[handler("send", reply = "offset")]
fn send(node: &mut Logs, key: String, msg: u64) -> usize {
    let log = node.logs.entry(key).or_default();
    log.push((log.len(), msg));
    log.len() - 1
}

#[handler("poll", reply = "msgs")]
fn poll(node: &Logs, offsets: BTreeMap<String, usize>) -> Value {
    let known = offsets
        .iter()
        .filter_map(|(key, from)| Some((key, json!(node.logs.get(key)?.get(*from..)?))));
    known.collect()
}

#[handler("commit_offsets")]
fn commit_offsets(_: &Logs, cx: &Context) -> Result<(), Error> {
    match broken(cx) {
        "commit_offsets" => Err(Error::not_supported("not yet")),
        _ => Ok(()),
    }
}

#[handler("list_committed_offsets")]
fn list_committed_offsets(_: &Logs, cx: &Context) -> Value {
    match broken(cx) {
        "list_committed_offsets" => json!({}),
        _ => json!({"offsets": {}}),
    }
}

#[test]
fn a_request_type_that_never_works_fails_although_its_operation_can_succeed() {
    for (broken, error) in [
        ("list_committed_offsets", "Malformed"),
        ("commit_offsets", "not yet"),
    ] {
        let test = Test::new(Kafka::default())
            .nodes(1)
            .time_limit(secs(5))
            .rate(20.0)
            .seeds([1]);
        let text = failure(test.shrink(ms(0)).choose("broken", broken).run::<Logs>());
        assert!(
            text.contains(&format!("Why: no `{broken}` request worked")) && text.contains(error),
            "{text}"
        );
    }
}

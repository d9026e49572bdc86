//! A run whose faults may kill all nodes ends with a write, a crash of all nodes and reads.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Kill, Pause, PowerLoss};
use glomer_test::workloads::{GCounter, GSet, Kafka, LinKv, TxnListAppend, UniqueIds, Workload};
use glomer_test::{Test, Tests};
use serde_json::{Value, json};

use super::failure;

/// A single node for all workloads. It does not store the requests of one type, until the next request
/// stores everything.
#[derive(Debug)]
struct Node {
    workload: &'static str,
    lists: BTreeMap<String, Vec<u64>>,
}

impl Node {
    fn list(&self, key: impl ToString) -> &[u64] {
        self.lists.get(&key.to_string()).map_or(&[], Vec::as_slice)
    }

    fn push(&mut self, cx: &Context, request: &str, key: impl ToString, value: u64) -> usize {
        self.lists.entry(key.to_string()).or_default().push(value);
        if request
            != cx.choose(
                "forgets",
                ["", "add", "cas", "generate", "send", "txn", "write"],
            )
        {
            cx.disk().put("lists", &self.lists);
        }
        self.list(key).len() - 1
    }
}

#[handler("init")]
fn init(node: &mut Node, cx: &Context) -> Result<(), Error> {
    node.lists = cx.disk().load("lists")?.unwrap_or_default();
    Ok(())
}

#[handler("read", reply = "value")]
fn read(node: &Node, cx: &Context, key: Option<u64>) -> Result<Value, Error> {
    cx.disk().put("lists", &node.lists);
    let list = node.list(key.unwrap_or(0));
    Ok(match node.workload {
        GSet::NAME => json!(list),
        GCounter::NAME => json!(list.iter().sum::<u64>()),
        _ => json!(list.last().ok_or(Error::key_does_not_exist(""))?),
    })
}

#[handler("write")]
fn write(node: &mut Node, cx: &Context, key: u64, value: u64) {
    node.push(cx, "write", key, value);
}

#[handler("cas")]
fn cas(node: &mut Node, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    if *node.list(key).last().ok_or(Error::key_does_not_exist(""))? != from {
        return Err(Error::precondition_failed(""));
    }
    node.push(cx, "cas", key, to);
    Ok(())
}

#[handler("add")]
fn add(node: &mut Node, cx: &Context, element: Option<u64>, delta: Option<u64>) {
    node.push(cx, "add", 0, element.or(delta).unwrap());
}

#[handler("generate", reply = "id")]
fn generate(node: &mut Node, cx: &Context) -> usize {
    node.push(cx, "generate", 0, 0)
}

#[handler("txn", reply = "txn")]
fn txn(
    node: &mut Node,
    cx: &Context,
    mut txn: Vec<(String, u64, Value)>,
) -> Vec<(String, u64, Value)> {
    for (_, key, value) in &mut txn {
        match value.as_u64() {
            Some(element) => _ = node.push(cx, "txn", key, element),
            None => *value = json!(node.list(key)),
        }
    }
    txn
}

#[handler("send", reply = "offset")]
fn send(node: &mut Node, cx: &Context, key: String, msg: u64) -> usize {
    node.push(cx, "send", key, msg)
}

#[handler("poll", reply = "msgs")]
fn poll(node: &Node, offsets: BTreeMap<String, usize>) -> BTreeMap<String, Vec<(usize, u64)>> {
    let messages = |key, from| {
        node.list(key)
            .iter()
            .copied()
            .enumerate()
            .skip(from)
            .collect()
    };
    offsets
        .iter()
        .map(|(key, from)| (key.clone(), messages(key, *from)))
        .collect()
}

#[handler("commit_offsets")]
fn commit_offsets(node: &mut Node, cx: &Context, offsets: BTreeMap<String, u64>) {
    for (key, offset) in offsets {
        node.push(cx, "commit_offsets", format!("committed {key}"), offset);
    }
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(node: &Node, keys: Vec<String>) -> BTreeMap<String, u64> {
    let committed = |key: &str| node.list(format!("committed {key}")).iter().copied().max();
    keys.iter()
        .filter_map(|key| Some((key.clone(), committed(key)?)))
        .collect()
}

fn run<W: Workload>(test: Test, forgets: &'static str) -> Tests {
    test.choose("forgets", forgets).run_with(|_| Node {
        workload: W::NAME,
        lists: BTreeMap::new(),
    })
}

/// Returns the replay of a schedule without operations, so only the probes can find a bug.
fn replay<W: Workload>(workload: W, seed: u64, faults: &[Value]) -> Test {
    let schedule = json!({
        "version": 5, "workload": W::NAME, "seed": seed, "nodes": ["n0"], "concurrency": 2, "time-limit": 1,
        "arguments": ["--nemesis", "kill"], "operations": [], "faults": faults,
    });
    Test::new(workload).schedule(Schedule::from_json(&schedule.to_string()).unwrap())
}

fn power_loss() -> Value {
    json!({"fault": "power-loss", "value": ":after-probes", "begin": 0, "effects": []})
}

#[test]
fn each_workload_finds_a_write_that_was_not_stored() {
    fn check<W: Workload>(workload: W, request: &'static str) {
        let test = replay(workload, 1, &[power_loss()]).shrink(Duration::ZERO);
        run::<W>(test.clone().require_progress(), "").assert_valid();
        let text = failure(run::<W>(test, request));
        assert!(text.contains("all nodes were killed right after"), "{text}");
    }
    check(GSet::default(), "add");
    check(GCounter, "add");
    check(UniqueIds, "generate");
    check(TxnListAppend::default(), "txn");
    check(Kafka::default(), "send");
}

#[test]
fn the_last_change_of_a_register_is_a_write_or_a_cas() {
    let failing = |request| -> Vec<bool> {
        let tests = (0..8)
            .map(|seed| run::<LinKv>(replay(LinKv::default(), seed, &[power_loss()]), request));
        tests.map(|tests| tests.refused().is_some()).collect()
    };
    let writes = failing("write");
    let swaps = failing("cas");
    assert!(writes.contains(&true) && swaps.contains(&true));
    assert!(writes.iter().zip(&swaps).all(|(write, swap)| write != swap));
    assert_eq!(failing(""), [false; 8]);
}

#[test]
fn only_faults_that_may_kill_all_nodes_end_with_a_power_loss() {
    let test = Test::new(GSet::default())
        .nodes(1)
        .time_limit(secs(5))
        .rate(10.0)
        .seeds(0..3);
    let tests = run::<GSet>(test.clone().nemesis(Kill), "");
    let evidence = tests.evidence();
    tests.assert_valid();
    assert!(
        evidence.contains("3 runs ended with a kill of all nodes"),
        "{evidence}"
    );
    run::<GSet>(test.nemesis(Pause), "add").assert_valid();
}

#[test]
fn a_test_takes_a_power_loss_for_a_kill() {
    let test = Test::new(GSet::default())
        .nodes(1)
        .time_limit(secs(5))
        .seeds(0..3)
        .nemesis(PowerLoss);
    let tests = run::<GSet>(test.clone(), "");
    let evidence = tests.evidence();
    tests.assert_valid();
    assert!(
        evidence.contains("3 runs ended with a power loss"),
        "{evidence}"
    );
    let text = failure(run::<GSet>(test, "add"));
    assert!(
        text.contains("is lost") && text.contains("power-loss until"),
        "{text}"
    );
}

#[test]
fn a_replay_loses_power_only_if_its_schedule_did_or_kills_all_nodes() {
    run::<GSet>(replay(GSet::default(), 1, &[]), "add").assert_valid();
    let skipped = replay(GSet::default(), 1, &[power_loss()]).probes(false);
    let warnings = failure(run::<GSet>(skipped, "add"));
    assert!(
        warnings.contains("the final crash of the schedule has no effect"),
        "{warnings}"
    );
    let kill = json!({"fault": "kill", "value": ":all", "begin": 0, "end": 0.1, "effects": [{"kill": "n0"}]});
    let text = failure(run::<GSet>(replay(GSet::default(), 1, &[kill]), "add"));
    for part in [
        "→ 0 operations, 0 faults, a kill of all nodes",
        "kill-of-all-nodes until",
        "n0 restarted without it",
        "n0 killed",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

//! Clients look for what they wrote: right after the acknowledgement, and at the end of the run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::edn::Edn;
use glomer_test::history::{Op, OpType, Process};
use glomer_test::workloads::{LinKv, TxnListAppend};
use glomer_test::{Test, Tested};
use serde_json::{Value, json};

use super::{failure, per_run};

/// A store of lists on n0, to which the other nodes forward. The last item of a list is a register's value.
#[derive(Default)]
struct Store {
    lists: BTreeMap<u64, Vec<u64>>,
}

type Steps = Vec<(String, u64, Value)>;

#[handler("execute", reply = "txn")]
fn execute(store: &mut Store, cx: &Context, mut txn: Steps) -> Result<Steps, Error> {
    for (f, key, value) in &mut txn {
        let last = store.lists.get(key).and_then(|list| list.last());
        match (f.as_str(), last) {
            ("r", _) => *value = json!(store.lists.get(key)),
            ("last" | "cas", None) => return Err(Error::key_does_not_exist("")),
            ("last", Some(last)) => *value = json!(last),
            ("cas", Some(last)) if value[0] != *last && cx.choose("compares", [true, false]) => {
                return Err(Error::precondition_failed(""));
            }
            _ => {
                let new = value.as_u64().or(value[1].as_u64()).unwrap();
                store.lists.entry(*key).or_default().push(new);
            }
        }
    }
    Ok(txn)
}

#[handler("init")]
fn init(_: &Store, cx: &Context) {
    cx.choose("compares", [true, false]);
    cx.choose("forgets", ["nothing", "first", "last"]);
    cx.after(ms(5_500), Forget {});
}

/// Loses the lowest or the highest key, half a second after the time limit.
#[handler("forget")]
fn forget(store: &mut Store, cx: &Context) {
    match cx.choose("forgets", ["nothing", "first", "last"]) {
        "first" => _ = store.lists.pop_first(),
        "last" => _ = store.lists.pop_last(),
        _ => {}
    }
}

#[handler("txn", reply = "txn")]
async fn txn(_: &Shared<Store>, cx: &Context, txn: Steps) -> Result<Steps, Error> {
    cx.rpc("n0", Execute { txn }).await
}

async fn access(cx: &Context, f: &str, key: u64, value: Value) -> Result<Value, Error> {
    let txn = vec![(f.to_owned(), key, value)];
    Ok(cx.rpc("n0", Execute { txn }).await?.remove(0).2)
}

#[handler("read", reply = "value")]
async fn read(_: &Shared<Store>, cx: &Context, key: u64) -> Result<Value, Error> {
    access(cx, "last", key, Value::Null).await
}

#[handler("write")]
async fn write(_: &Shared<Store>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    access(cx, "append", key, json!(value)).await.map(drop)
}

#[handler("cas")]
async fn cas(_: &Shared<Store>, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    access(cx, "cas", key, json!([from, to])).await.map(drop)
}

fn tests() -> [Test; 2] {
    [
        Test::new(LinKv::default()),
        Test::new(TxnListAppend::default()),
    ]
    .map(|test| {
        let test = test.nodes(3).concurrency(6).rate(40.0).time_limit(secs(5));
        test.latency(Latency::constant(ms(1)))
            .turn_latency(ms(1))
            .choose("forgets", "nothing")
            .choose("compares", true)
            .seeds([0])
    })
}

/// Returns the keys that an operation writes or reads, each with the value that it writes.
fn accesses(op: &Op) -> Vec<(Edn, Option<Edn>)> {
    let parts = op.value.as_seq().unwrap();
    let value = match op.f.as_str() {
        "read" => None,
        "write" => Some(parts[1].clone()),
        "cas" => Some(parts[1].as_seq().unwrap()[1].clone()),
        _ => {
            let mops = parts.iter().map(|mop| mop.as_seq().unwrap());
            return mops
                .map(|mop| (mop[1].clone(), (!mop[2].is_nil()).then(|| mop[2].clone())))
                .collect();
        }
    };
    vec![(parts[0].clone(), value)]
}

fn node(op: &Op) -> u64 {
    match op.process {
        Process::Client(process) => process % 3,
        Process::Nemesis => panic!("{op:?}"),
    }
}

#[test]
fn the_probes_read_back_a_key_that_was_lost_after_the_main_phase() {
    /// Lets the probes begin only after the loss.
    fn late(test: Test) -> Test {
        test.eventually(|_: &BTreeMap<&str, &Store>| {})
            .recovery_time(secs(1))
    }
    for test in tests().map(late) {
        test.clone().run::<Store>().assert_valid();
        for key in ["first", "last"] {
            let test = test.clone().choose("forgets", key).shrink(Duration::ZERO);
            test.clone().probes(false).run::<Store>().assert_valid();
            let text = failure(test.run::<Store>());
            assert!(text.contains("Why: "), "{text}");
        }
    }
}

#[test]
fn with_few_writes_each_key_has_distinct_values_below_five() {
    let values_by_key = |tested: &Tested| {
        let mut values: BTreeMap<Edn, Vec<i64>> = BTreeMap::new();
        for (op, _) in tested.run.history.pairs() {
            for (key, value) in accesses(op) {
                values
                    .entry(key)
                    .or_default()
                    .extend(value.and_then(|value| value.as_int()));
            }
        }
        values
    };
    for (test, max) in tests()
        .into_iter()
        .flat_map(|test| [(test.clone(), 1), (test, 4)])
    {
        let test = test.max_writes_per_key(max);
        let values = per_run::<Store, _>(test, values_by_key).remove(0);
        assert_eq!(values.values().map(Vec::len).max(), Some(max as usize));
        for values in values.values() {
            assert_eq!(
                BTreeSet::from_iter(values).len(),
                values.len(),
                "{values:?}"
            );
            assert!(
                values.iter().all(|value| (0..5).contains(value)),
                "{values:?}"
            );
        }
    }
}

#[test]
fn with_few_writes_the_other_nodes_are_asked_right_after_each_acknowledgement() {
    /// Returns the number of acknowledged writes, and of those that both other nodes were asked for.
    fn looks(tested: &Tested) -> (usize, usize) {
        let pairs = tested.run.history.pairs();
        let written = |op: &Op| {
            BTreeSet::from_iter(
                accesses(op)
                    .into_iter()
                    .filter_map(|(key, value)| value.and(Some(key))),
            )
        };
        let acknowledged = pairs.iter().filter_map(|(op, end)| Some((*op, (*end)?)));
        let writes: Vec<_> = acknowledged
            .filter(|(op, end)| end.kind == OpType::Ok && !written(op).is_empty())
            .collect();
        let is_read_back = |(write, end): &&(&Op, &Op)| {
            let reads = pairs.iter().map(|(op, _)| op).filter(|op| {
                let keys = BTreeSet::from_iter(accesses(op).into_iter().map(|(key, _)| key));
                op.time == end.time + 1_000 && written(op).is_empty() && keys == written(write)
            });
            let nodes: BTreeSet<u64> = reads.map(|op| node(op)).collect();
            nodes.len() == 2 && !nodes.contains(&node(write))
        };
        (writes.len(), writes.iter().filter(is_read_back).count())
    }
    for test in tests() {
        let (writes, read_back) = per_run::<Store, _>(test.clone().max_writes_per_key(4), looks)[0];
        assert!(
            writes > 20 && read_back == writes,
            "{read_back} of {writes}"
        );
        assert_eq!(
            per_run::<Store, _>(test.max_writes_per_key(5), looks)[0].1,
            0
        );
    }
}

#[test]
fn some_seeds_draw_one_to_four_writes_for_each_key() {
    for test in tests() {
        let test = test.rate(10.0).time_limit(secs(2)).seeds(0..50);
        let drawn = per_run::<Store, _>(test, |tested| tested.plan.setting.max_writes_per_key);
        assert_eq!(BTreeSet::from_iter(drawn), [1, 2, 3, 4, 16].into());
    }
}

#[test]
fn with_few_writes_a_cas_that_does_not_compare_still_fails() {
    let [test, _] = tests();
    let test = test.max_writes_per_key(1).choose("compares", false);
    let text = failure(test.shrink(Duration::ZERO).run::<Store>());
    assert!(text.contains(" accepted a cas from "), "{text}");
}

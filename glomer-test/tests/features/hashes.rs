//! The order of hash tables follows from the seed.

use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::thread;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Turn, ms, secs};
use glomer_test::workloads::{Broadcast, LinKv, TxnListAppend};
use glomer_test::{Test, Tests, faults};

#[derive(Debug, Default)]
struct Flood(HashSet<u64>);

#[handler("topology")]
fn topology(_: &Flood) {}

#[handler("broadcast")]
fn add(node: &mut Flood, cx: &Context, message: u64) {
    if node.0.insert(message) {
        for peer in cx.peers().collect::<HashSet<&str>>() {
            cx.send(peer, Add { message });
        }
    }
}

#[handler("read", reply = "messages")]
fn read(node: &Flood) -> &HashSet<u64> {
    &node.0
}

fn flooding() -> Test {
    Test::new(Broadcast::default())
        .rate(10.0)
        .time_limit(secs(5))
}

#[test]
fn a_failure_shrinks() {
    let tests: Tests = flooding().nemesis(faults::network()).run::<Flood>();
    assert_eq!(tests.refused().unwrap().objections, [""; 0]);
    assert_eq!(tests.smallest().unwrap().schedule.operations.len(), 1);
}

#[test]
fn the_tables_of_an_invariant_cause_no_warning() {
    let test: Test = flooding()
        .seeds(0..2)
        .always(|(): &mut (), _: &Turn<'_, Flood>| drop(HashSet::<u8>::new()));
    assert_eq!(test.run::<Flood>().warnings(), [""; 0]);
}

/// A node that sends itself the keys of a new table.
#[derive(Default)]
struct Keys;

#[every("100ms")]
fn show(_: &Keys, cx: &Context) {
    cx.send(
        cx.node_id(),
        Hash(serde_json::json!({"hash": RandomState::new().hash_one(0)})),
    );
}

#[handler("hash")]
fn hash(_: &Keys, Body(_body): Body<serde_json::Value>) {}

fn hashes(tests: &Tests) -> BTreeSet<String> {
    let events = tests.refused().unwrap().run.journal.events().iter();
    let bodies = events.map(|event| event.body.to_string());
    bodies
        .filter(|body| body.contains("\"hash\":"))
        .take(50)
        .collect()
}

#[test]
fn a_replay_has_the_keys_of_its_run_and_another_seed_has_others() {
    for test in [
        Test::new(LinKv::default()),
        Test::new(TxnListAppend::default()),
    ] {
        let test: Test = test.nodes(2).rate(100.0).time_limit(secs(3)).shrink(ms(0));
        let test: Test = test.nemesis(faults::Partition).nemesis_interval(ms(300));
        let [first, other] = [1, 2].map(|seed| test.clone().seeds([seed]).run::<Keys>());
        let schedule = first.refused().unwrap().run.schedule.clone();
        assert!(hashes(&first).len() > 20);
        assert_eq!(
            hashes(&first),
            hashes(&test.schedule(schedule).run::<Keys>())
        );
        assert!(hashes(&first).is_disjoint(&hashes(&other)));
    }
}

#[test]
fn other_threads_get_their_keys_from_the_system() {
    let hash = || {
        thread::spawn(|| RandomState::new().hash_one(0))
            .join()
            .unwrap()
    };
    assert_ne!(hash(), hash());
}

//! The models of challenge 6 notice a node without isolation.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{ms, secs};
use glomer_test::Test;
use glomer_test::workloads::TxnRwRegister;

type Access = (String, u64, Option<u64>);

/// Lets other transactions run between the operations of each one.
#[derive(Debug, Default)]
struct Interleaving(BTreeMap<u64, u64>);

#[handler("txn", reply = "txn")]
async fn txn(state: &Shared<Interleaving>, cx: &Context, mut txn: Vec<Access>) -> Vec<Access> {
    for (_, key, value) in &mut txn {
        state.with(|state| {
            state.0.extend(value.map(|value| (*key, value)));
            *value = state.0.get(key).copied();
        });
        cx.sleep(ms(5)).await;
    }
    txn
}

#[test]
fn read_uncommitted_finds_dirty_writes() {
    let test = Test::new(TxnRwRegister::default()).nodes(1).concurrency(4);
    let test = test.consistency_models(["read-uncommitted".parse().unwrap()]);
    let test = test
        .key_count(2)
        .rate(200.0)
        .time_limit(secs(5))
        .seeds(0..5);
    let tests = test.shrink(secs(0)).run::<Interleaving>();
    let tested = tests.refused().expect("a seed has dirty writes");
    let why = tested.reasons().next().unwrap().to_string();
    assert!(
        why.starts_with("G0: ") && why.contains("and then read"),
        "{tested}"
    );
    assert!(why.ends_with("Maelstrom would accept this."), "{tested}");
}

//! The final values of registers show dirty writes.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Program, secs};
use glomer_test::Test;
use glomer_test::checker::ConsistencyModel;
use glomer_test::faults::Partition;
use glomer_test::workloads::TxnRwRegister;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Design {
    /// One version for each transaction, which is correct.
    StampedTransactions,
    /// Each key counts its own versions, so two transactions can each win one key.
    StampedKeys,
    /// The same, but the nodes never share their values.
    NeverAgrees,
}

/// The version, the writer and the value of a key.
type Entry = (u64, String, u64);
type MicroOp = (String, u64, Option<u64>);

#[derive(Debug)]
struct Registers {
    design: Design,
    entries: BTreeMap<u64, Entry>,
}

#[handler("txn", reply = "txn")]
fn txn(node: &mut Registers, cx: &Context, mut txn: Vec<MicroOp>) -> Vec<MicroOp> {
    let latest = node.entries.values().map(|entry| entry.0).max();
    for (_, key, value) in &mut txn {
        let old = node.entries.get(key);
        let Some(new) = *value else {
            *value = old.map(|old| old.2);
            continue;
        };
        let version = match node.design {
            Design::StampedTransactions => latest,
            _ => old.map(|old| old.0),
        };
        node.entries.insert(
            *key,
            (version.unwrap_or(0) + 1, cx.node_id().to_owned(), new),
        );
    }
    txn
}

#[every("200ms")]
fn share(node: &Registers, cx: &Context) {
    if node.design != Design::NeverAgrees {
        let entries: Vec<(u64, Entry)> = node.entries.clone().into_iter().collect();
        cx.peers().for_each(|peer| {
            cx.send(
                peer,
                Merge {
                    entries: entries.clone(),
                },
            )
        });
    }
}

#[handler("merge")]
fn merge(node: &mut Registers, entries: Vec<(u64, Entry)>) {
    for (key, theirs) in entries {
        let ours = node.entries.entry(key).or_default();
        *ours = theirs.max(ours.clone());
    }
}

#[test]
fn two_transactions_that_each_win_one_key_are_invalid() {
    for design in [
        Design::StampedTransactions,
        Design::StampedKeys,
        Design::NeverAgrees,
    ] {
        let test = Test::new(TxnRwRegister::default())
            .nodes(2)
            .rate(200.0)
            .time_limit(secs(3));
        let test = test
            .consistency_models(["read-uncommitted".parse::<ConsistencyModel>().unwrap()])
            .nemesis(Partition);
        let tests = test.require_progress().seeds(0..5).run_programs(move |_| {
            Program::with(move |_| Registers {
                design,
                entries: BTreeMap::new(),
            })
        });
        let why = tests.refused().map(|run| run.why());
        assert_eq!(why.is_some(), design == Design::StampedKeys, "{tests}");
        assert!(
            why.as_ref().is_none_or(
                |why| why.contains("G0") && why.matches("the final value ").count() == 2
            ),
            "{why:?}"
        );
    }
}

mod lagging {
    use std::collections::BTreeMap;

    use glomer_runtime::prelude::*;
    use glomer_runtime::sim::ms;

    /// Applies each transaction as a whole and in order, but a second late.
    #[derive(Debug, Default)]
    pub(super) struct State(BTreeMap<u64, u64>);

    #[handler("txn", reply = "txn")]
    async fn txn(
        state: &Shared<State>,
        cx: &Context,
        mut txn: Vec<super::MicroOp>,
    ) -> Vec<super::MicroOp> {
        cx.sleep(ms(40)).await;
        let mut writes = Vec::new();
        let mut seen = state.read(|state| state.0.clone());
        for (_, key, value) in &mut txn {
            match *value {
                Some(new) => {
                    seen.insert(*key, new);
                    writes.push((*key, new));
                }
                None => *value = seen.get(key).copied(),
            }
        }
        cx.after(ms(1_000), Apply { writes });
        txn
    }

    #[handler("apply", from = self)]
    fn apply(state: &mut State, writes: Vec<(u64, u64)>) {
        state.0.extend(writes);
    }
}

#[test]
fn a_transaction_that_a_node_applies_between_two_probes_is_no_dirty_write() {
    let test = Test::new(TxnRwRegister::default())
        .nodes(1)
        .concurrency(1)
        .rate(50.0)
        .time_limit(secs(5));
    let test = test.consistency_models(["read-committed".parse::<ConsistencyModel>().unwrap()]);
    let tests = test.seeds(0..300).run::<lagging::State>();
    let warnings = tests.warnings();
    assert!(tests.refused().is_none(), "{tests}");
    assert!(
        warnings.iter().all(|warning| !warning.contains("G0")),
        "{warnings:#?}"
    );
}

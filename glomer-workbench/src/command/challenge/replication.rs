//! Finds nodes that keep their transactions to themselves. Weak consistency models allow that, but
//! the challenges ask for replication.

use std::collections::HashMap;

use crate::edn::Edn;
use crate::history::{Op, OpType, Process};
use crate::internal::SettingExt;
use crate::internal::period::periods;
use crate::outcome::tested::Tested;

/// Time without a partition in which some write must reach a reader at another node, in ns.
const ENOUGH_TIME: i64 = 8_000_000_000;

/// Returns the number of nodes if the run shows that they do not replicate, and otherwise 0. A run
/// shows that if the nodes sent no messages, or if no read returned a write of another node although
/// the nodes had the time.
pub(super) fn isolated_nodes(tested: &Tested) -> usize {
    let is_isolated = tested.run.journal.servers().sent == 0
        || longest_connection(tested) >= ENOUGH_TIME && !has_remote_read(tested);
    match is_isolated {
        true => tested.plan.setting.nodes.len(),
        false => 0,
    }
}

/// Returns the longest time of the main phase without a fault, in ns.
fn longest_connection(tested: &Tested) -> i64 {
    let end = i64::try_from(tested.plan.time_limit.as_nanos()).unwrap_or(i64::MAX);
    let (mut healed, mut longest) = (0, 0);
    for fault in periods(&tested.run.history, &tested.plan.faults) {
        longest = longest.max(fault.start - healed);
        healed = fault.stop.unwrap_or(end);
    }
    longest.max(end - healed)
}

/// Returns whether a read returned a value that a client of another node wrote.
fn has_remote_read(tested: &Tested) -> bool {
    let cast = tested.plan.setting.cast();
    let mut writers: HashMap<(&Edn, &Edn), Option<&str>> = HashMap::new();
    for op in tested.run.history.client_ops() {
        let Process::Client(process) = op.process else {
            continue;
        };
        let node = cast.node(process);
        match op.kind {
            OpType::Invoke => writers.extend(accesses(op, "w").map(|written| (written, node))),
            OpType::Ok => {
                let mut sources = accesses(op, "r").filter_map(|read| writers.get(&read));
                if sources.any(|writer| *writer != node) {
                    return true;
                }
            }
            OpType::Fail | OpType::Info => {}
        }
    }
    false
}

/// Returns the keys and values of a transaction's reads or writes.
fn accesses<'a>(op: &'a Op, function: &'a str) -> impl Iterator<Item = (&'a Edn, &'a Edn)> {
    let accesses = op.value.as_seq().unwrap_or_default().iter();
    accesses.filter_map(move |access| match access.as_seq()? {
        [f, key, value] if f.name() == Some(function) => Some((key, value)),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use glomer_runtime::prelude::*;

    use super::super::table::CHALLENGES;
    use crate::Test;
    use crate::workloads::TxnRwRegister;

    type Access = (String, u64, Option<u64>);

    struct Store {
        sends: bool,
        applies: bool,
        values: BTreeMap<u64, Option<u64>>,
    }

    #[handler("txn", reply = "txn")]
    fn txn(store: &mut Store, cx: &Context, mut txn: Vec<Access>) -> Vec<Access> {
        for (f, key, value) in &mut txn {
            if f == "r" {
                *value = store.values.get(key).copied().flatten();
                continue;
            }
            store.values.insert(*key, *value);
            for peer in cx.peers().filter(|_| store.sends) {
                cx.send(
                    peer,
                    Written {
                        key: *key,
                        value: *value,
                    },
                );
            }
        }
        txn
    }

    #[handler("written")]
    fn written(store: &mut Store, key: u64, value: Option<u64>) {
        if store.applies {
            store.values.insert(key, value);
        }
    }

    #[test]
    fn transactions_must_reach_the_other_node() {
        for (sends, applies, seconds, expected) in [
            (false, false, 2, 2.0),
            (true, false, 10, 2.0),
            (true, true, 10, 0.0),
        ] {
            let test = Test::new(TxnRwRegister::default())
                .nodes(2)
                .rate(10.0)
                .seeds([1]);
            let test = test.consistency_models(["read-uncommitted".parse().unwrap()]);
            let test = test
                .time_limit(Duration::from_secs(seconds))
                .judge(move |tested| {
                    for challenge in CHALLENGES
                        .iter()
                        .filter(|it| ["6b", "6c"].contains(&it.name))
                    {
                        assert_eq!((challenge.targets[0].figure)(tested), Some(expected));
                    }
                });
            let store = move |_: &_| Store {
                sends,
                applies,
                values: BTreeMap::new(),
            };
            let tests = test.run_programs(|_| glomer_runtime::sim::Program::with(store));
            tests.assert_valid();
        }
    }
}

//! Finds dirty writes (G0) in the final values of registers.
//!
//! Under a weak model, reads do not show the order of writes, so the checker sees no cycle. But the value that a key has
//! in the end is its last write. If two transactions wrote the same two keys, and each wrote one of them last, each
//! came after the other. A value is final if the probes of `txn-rw-register` read it from all nodes.
//!
//! The probes read one key after the other, so a lagging node may apply a transaction between two reads. A pair therefore
//! counts only if each value has outlasted a sighting of the other.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::RangeInclusive;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::Cast;
use glomer_checkers_core::internal::txn::any_forbids;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::workloads::{TxnRwRegister, Workload};

use super::finding::Finding;

/// The write whose value all nodes returned for its key in the end.
#[derive(Clone, Debug)]
pub struct FinalWrite {
    /// The index of its transaction.
    pub(crate) operation: usize,
    pub(crate) key: Edn,
    pub(crate) value: Edn,
}

/// The value that the probes last read from all nodes.
struct FinalValue<'a> {
    value: Edn,
    /// For each node, the indices of its first and its last operation that returned the value.
    reads: BTreeMap<&'a str, RangeInclusive<usize>>,
}

impl FinalValue<'_> {
    /// Returns whether each of the two values has outlasted a sighting of the other.
    fn coexists_with(&self, other: &FinalValue<'_>) -> bool {
        self.outlasts(other) && other.outlasts(self)
    }

    /// Returns whether a node still returned this value once it had returned the other one.
    fn outlasts(&self, other: &FinalValue<'_>) -> bool {
        let mut reads = self.reads.iter();
        reads.any(|(node, own)| {
            other
                .reads
                .get(node)
                .is_some_and(|seen| seen.start() <= own.end())
        })
    }
}

pub(super) fn finding(run: &Run, plan: &Plan) -> Option<Finding> {
    let models = &plan.setting.consistency_models;
    let has_registers = plan.workload.is_built_in(TxnRwRegister::NAME);
    if !has_registers || !any_forbids(models, "G0") {
        return None;
    }
    // If aborted writes may be visible, a transaction without a result may have stopped halfway.
    let is_visible_only_if_committed = any_forbids(models, "G1a");
    let cast = plan.setting.cast();
    let finals = final_values(run, plan, &cast);
    let write = |operation: usize, key: &Edn| FinalWrite {
        operation,
        key: key.clone(),
        value: finals[key].value.clone(),
    };

    // For each key, the transaction so far that wrote its final value, and those that wrote only other values.
    let mut winners: HashMap<Edn, usize> = HashMap::new();
    let mut losers: HashMap<Edn, Vec<usize>> = HashMap::new();
    for (begun, ended) in run.history.pairs() {
        let is_committed = match ended.map(|op| op.kind) {
            Some(OpType::Ok) => true,
            Some(OpType::Fail) => false,
            _ => is_visible_only_if_committed,
        };
        if !is_committed {
            continue;
        }

        let mut won = BTreeSet::new();
        let mut lost = BTreeSet::new();
        for access in plan.workload.accesses(begun, ended) {
            match access.written.zip(finals.get(&access.key)) {
                Some((value, last)) if value == last.value => won.insert(access.key),
                Some(_) => lost.insert(access.key),
                None => continue,
            };
        }
        // A transaction may write a key twice, and under read-uncommitted either value may stay.
        lost.retain(|key| !won.contains(key));

        let mut lost_to: HashMap<usize, Vec<&Edn>> = HashMap::new();
        for key in &lost {
            if let Some(winner) = winners.get(key) {
                lost_to.entry(*winner).or_default().push(key);
            }
        }
        for key in &won {
            for earlier in losers.get(key).into_iter().flatten() {
                let mut others = lost_to.get(earlier).into_iter().flatten();
                if let Some(other) =
                    others.find(|other| finals[key].coexists_with(&finals[**other]))
                {
                    let writes = [write(*earlier, other), write(begun.index, key)];
                    return Some(Finding::DirtyWrites(Box::new(writes)));
                }
            }
        }

        winners.extend(won.into_iter().map(|key| (key, begun.index)));
        for key in lost {
            losers.entry(key).or_default().push(begun.index);
        }
    }
    None
}

fn final_values<'a>(run: &'a Run, plan: &Plan, cast: &'a Cast) -> HashMap<Edn, FinalValue<'a>> {
    // For each key and node, the last value, and the operations that returned it in a row.
    let mut last_reads: HashMap<Edn, BTreeMap<&str, (Edn, RangeInclusive<usize>)>> = HashMap::new();
    for (begun, ended) in run.pairs() {
        let Some(node) = cast.node_of(begun, ended) else {
            continue;
        };
        // A transaction reads its own writes before anyone else can.
        let mut written = BTreeSet::new();
        for access in plan.workload.accesses(begun, ended) {
            match access.read {
                None => drop(written.insert(access.key)),
                Some(_) if written.contains(&access.key) => {}
                Some(read) => {
                    let value = read.into_iter().next().unwrap_or_default();
                    let of_key = last_reads.entry(access.key).or_default();
                    let first = match of_key.get(node) {
                        Some((last, reads)) if *last == value => *reads.start(),
                        _ => begun.index,
                    };
                    of_key.insert(node, (value, first..=begun.index));
                }
            }
        }
    }

    let nodes = plan.setting.client_nodes().len();
    let first_probe = run
        .epilogue
        .history
        .0
        .first()
        .map_or(usize::MAX, |op| op.index);
    let agreed = last_reads.into_iter().filter_map(|(key, of_nodes)| {
        let value = of_nodes.values().next()?.0.clone();
        let agreeing = of_nodes
            .values()
            .filter(|(last, reads)| *last == value && *reads.end() >= first_probe);
        if agreeing.count() < nodes {
            return None;
        }
        let reads = of_nodes
            .into_iter()
            .map(|(node, (_, reads))| (node, reads))
            .collect();
        Some((key, FinalValue { value, reads }))
    });
    agreed.collect()
}

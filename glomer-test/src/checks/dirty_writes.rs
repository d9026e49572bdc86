//! Finds dirty writes (G0) in the final values of registers.
//!
//! Under a weak model, reads do not show the order of writes, so the checker sees no cycle. But the value that a key has
//! in the end is its last write. If two transactions wrote the same two keys, and each wrote one of them last, each
//! came after the other.

use std::collections::{BTreeMap, HashMap};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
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

pub(super) fn finding(run: &Run, plan: &Plan) -> Option<Finding> {
    if plan.workload.name() != TxnRwRegister::NAME || plan.workload.is_custom() {
        return None;
    }
    let values = agreed_values(run, plan);

    // For a key that an earlier transaction won, and another key that it wrote and lost: its final write.
    let mut winners: HashMap<(Edn, Edn), FinalWrite> = HashMap::new();
    for (begun, ended) in run.history.pairs() {
        if values.is_empty() || ended.is_some_and(|op| op.kind == OpType::Fail) {
            continue;
        }
        // A transaction may write a key twice, and under read-uncommitted either value may stay.
        let accesses = plan.workload.accesses(begun, ended).into_iter();
        let (won, mut lost): (Vec<_>, Vec<_>) = accesses
            .filter(|access| access.written.is_some() && values.contains_key(&access.key))
            .partition(|access| access.written.as_ref() == values.get(&access.key));
        lost.retain(|access| won.iter().all(|other| other.key != access.key));

        for won in &won {
            for lost in &lost {
                let write = FinalWrite {
                    operation: begun.index,
                    key: won.key.clone(),
                    value: values[&won.key].clone(),
                };
                if let Some(earlier) = winners.remove(&(lost.key.clone(), won.key.clone())) {
                    return Some(Finding::DirtyWrites(Box::new([earlier, write])));
                }
                winners.insert((won.key.clone(), lost.key.clone()), write);
            }
        }
    }
    None
}

/// Returns the keys that the probes last read with the same value at all nodes.
fn agreed_values(run: &Run, plan: &Plan) -> HashMap<Edn, Edn> {
    let cast = plan.setting.cast();
    let mut last_reads: HashMap<Edn, BTreeMap<&str, Vec<Edn>>> = HashMap::new();
    for (begun, ended) in run.epilogue.history.pairs() {
        for access in plan.workload.accesses(begun, ended) {
            if let Some((node, read)) = cast.node_of(begun, ended).zip(access.read) {
                last_reads.entry(access.key).or_default().insert(node, read);
            }
        }
    }

    let nodes = plan.setting.client_nodes().len();
    let agreed = last_reads.into_iter().filter_map(|(key, reads)| {
        let first = reads.values().next()?;
        let do_all_agree = reads.len() == nodes && reads.values().all(|read| read == first);
        do_all_agree.then_some((key, first.first()?.clone()))
    });
    agreed.collect()
}

//! Finds the operations that failed at a node which had begun to serve.

use std::collections::BTreeMap;

use glomer_checkers_core::history::{Op, OpType};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::{Answer, SettingExt};

/// Returns the invocations of the main phase that got no result, although their node had acknowledged a write
/// before they began. Until then, a node may wait for a first leader.
pub fn unserved<'a>(run: &'a Run, plan: &Plan) -> Vec<&'a Op> {
    let workload = &plan.workload;
    let cast = plan.setting.cast();
    let mut entries = run.history.client_ops();
    let has_writes = entries.any(|op| op.kind == OpType::Invoke && workload.is_write(op));

    let mut serving_since: BTreeMap<&str, i64> = BTreeMap::new();
    let mut unserved = Vec::new();
    for (invoked, completed) in run.history.pairs() {
        let (Some(end), Some(node)) = (completed, cast.node_of(invoked, completed)) else {
            continue;
        };
        let answer = workload.answer(invoked, completed);
        let has_failed = !answer.is_result() && answer != Answer::NotAsked;
        match serving_since.get(node) {
            Some(since) if has_failed && *since < invoked.time => unserved.push(invoked),
            None if answer == Answer::Success && (!has_writes || workload.is_write(invoked)) => {
                serving_since.insert(node, end.time);
            }
            _ => {}
        }
    }
    unserved
}

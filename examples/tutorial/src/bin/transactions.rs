//! Chapter 6 of the tutorial: transactions that succeed during a partition.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;

/// `["r", key, null]` or `["w", key, value]`.
type Operation = (String, u64, Option<u64>);
/// The clock of a node, and its name.
type Time = (u64, String);
/// For each key, the time of the last write and its value.
type Registers = BTreeMap<u64, (Time, u64)>;

#[derive(Debug, Default)]
struct State {
    clock: u64,
    registers: Registers,
}

#[handler("txn", reply = "txn")]
fn txn(state: &mut State, cx: &Context, mut txn: Vec<Operation>) -> Vec<Operation> {
    state.clock += 1;
    let now = (state.clock, cx.node_id().to_owned());
    for (kind, key, value) in &mut txn {
        if let ("w", Some(value)) = (kind.as_str(), *value) {
            state.registers.insert(*key, (now.clone(), value));
        } else {
            *value = state.registers.get(key).map(|(_, value)| *value);
        }
    }
    txn
}

#[every("500ms")]
fn replicate(state: &mut State, cx: &Context) {
    for peer in cx.peers() {
        let registers = state.registers.clone();
        cx.send(peer, Merge { registers });
    }
}

#[handler("merge")]
fn merge(state: &mut State, registers: Registers) {
    for (key, (time, value)) in registers {
        state.clock = state.clock.max(time.0);
        let ours = state.registers.entry(key).or_default();
        if ours.0 < time {
            *ours = (time, value);
        }
    }
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use glomer_runtime::sim::secs;
    use glomer_test::checker::Availability;
    use glomer_test::faults::Partition;
    use glomer_test::{Test, workloads};

    #[test]
    fn transactions_are_read_committed_and_always_succeed() {
        Test::new(workloads::TxnRwRegister::default())
            .nodes(2)
            .time_limit(secs(10))
            .nemesis(Partition)
            .consistency_models(["read-committed".parse().unwrap()])
            .availability(Availability::Total)
            .seeds(0..10)
            .run::<State>()
            .assert_valid();
    }
}

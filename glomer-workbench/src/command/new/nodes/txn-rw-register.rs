//! Transactions over registers, all executed by one node.
//!
//! The first node handles one message at a time, so transactions are serializable. The other nodes
//! forward to it, and fail while they cannot reach it. Challenges 6b and 6c forbid that.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;

/// `["r", key, null]` or `["w", key, value]`. The reply to a read has the value instead of null.
type Operation = (String, u64, Option<u64>);

#[derive(Debug, Default)]
struct State {
    registers: BTreeMap<u64, u64>,
}

#[handler("txn", reply = "txn")]
async fn txn(
    state: &Shared<State>,
    cx: &Context,
    txn: Vec<Operation>,
) -> Result<Vec<Operation>, Error> {
    let primary = &cx.node_ids()[0];
    if primary == cx.node_id() {
        state.with(|state| execute(state, txn))
    } else {
        cx.rpc(primary, Txn { txn }).await
    }
}

fn execute(state: &mut State, mut txn: Vec<Operation>) -> Result<Vec<Operation>, Error> {
    let mut registers = state.registers.clone();
    for (kind, key, value) in &mut txn {
        match (kind.as_str(), &value) {
            ("r", _) => *value = registers.get(key).copied(),
            ("w", Some(value)) => {
                registers.insert(*key, *value);
            }
            _ => {
                return Err(Error::malformed_request(format!(
                    "invalid operation {kind:?}"
                )));
            }
        }
    }
    state.registers = registers;
    Ok(txn)
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_test::workloads::TxnRwRegister;
    use glomer_test::{Test, faults};

    fn test(nodes: usize) -> Test {
        Test::new(TxnRwRegister::default())
            .nodes(nodes)
            .concurrency(2 * nodes)
            .rate(20.0)
            .time_limit(Duration::from_secs(20))
            .seeds(0..20)
    }

    #[test]
    fn challenge_6a_one_node() {
        test(1).run::<super::State>().assert_valid();
    }

    /// This goes beyond the challenge: nodes stand still for a while.
    #[test]
    fn beyond_the_challenge_three_nodes_with_pauses() {
        test(3)
            .nemesis(faults::Pause)
            // This allows stale reads, so nodes that do not replicate only get a warning.
            // `glomer challenge 6c` fails them.
            .consistency_models(["read-committed".parse().unwrap()])
            .run::<super::State>()
            .assert_valid();
    }
}

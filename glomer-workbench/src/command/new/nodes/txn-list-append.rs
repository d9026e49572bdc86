//! Transactions over lists, all executed by one node.
//!
//! The first node handles one message at a time, so transactions are serializable. The other nodes
//! forward to it, and fail while they cannot reach it.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use serde_json::{Value, json};

/// `["r", key, null]` or `["append", key, element]`. The reply to a read has the list instead of
/// null.
type Operation = (String, u64, Value);

#[derive(Debug, Default)]
struct State {
    lists: BTreeMap<u64, Vec<Value>>,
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
    let mut lists = state.lists.clone();
    for (kind, key, value) in &mut txn {
        match kind.as_str() {
            "r" => *value = json!(lists.get(key)),
            "append" => lists.entry(*key).or_default().push(value.clone()),
            _ => {
                return Err(Error::malformed_request(format!(
                    "unknown operation {kind:?}"
                )));
            }
        }
    }
    state.lists = lists;
    Ok(txn)
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_test::Test;
    use glomer_test::faults::Pause;
    use glomer_test::workloads::TxnListAppend;

    fn test(nodes: usize) -> Test {
        Test::new(TxnListAppend::default())
            .nodes(nodes)
            .concurrency(2 * nodes)
            .rate(20.0)
            .time_limit(Duration::from_secs(20))
            .nemesis(Pause)
            .seeds(0..20)
    }

    #[test]
    fn holds_on_one_node() {
        test(1).run::<super::State>().assert_valid();
    }

    #[test]
    fn holds_on_three_nodes() {
        test(3).run::<super::State>().assert_valid();
    }
}

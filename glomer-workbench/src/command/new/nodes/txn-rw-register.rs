//! Transactions over registers on one node.
//!
//! The node handles one message at a time, so transactions are serializable. Several nodes must
//! send their writes to each other. Those are challenges 6b and 6c.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;

/// `["r", key, null]` or `["w", key, value]`. The reply to a read has the value instead of null.
type Operation = (String, u64, Option<u64>);

#[derive(Debug, Default)]
struct State {
    registers: BTreeMap<u64, u64>,
}

#[handler("txn", reply = "txn")]
fn txn(state: &mut State, mut txn: Vec<Operation>) -> Result<Vec<Operation>, Error> {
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

    use glomer_test::Test;
    use glomer_test::faults::Pause;
    use glomer_test::workloads::TxnRwRegister;

    #[test]
    fn holds_under_faults() {
        Test::new(TxnRwRegister::default())
            .nodes(1)
            .concurrency(2)
            .rate(20.0)
            .time_limit(Duration::from_secs(20))
            .nemesis(Pause)
            .require_progress()
            .seeds(0..20)
            .run::<super::State>()
            .assert_valid();
    }
}

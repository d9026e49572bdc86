//! txn-list-append: strictly serializable transactions, replicated with [Raft](crate::raft).
//!
//! `challenges/README.md` has the commands that run it.
//!
//! A whole transaction is one entry of the log, so all nodes run all transactions in the same order.
//! A transaction that only reads needs no entry.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::raft::{Raft, StateMachine};

/// The time limit of a transaction. The clients of txn-list-append wait for 5 s.
const TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, Default, Parts)]
struct State {
    #[part]
    raft: Raft<Lists>,
}

/// The lists, by keys as JSON.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Lists(BTreeMap<String, Vec<Value>>);

/// A function, a key and a value: `["append", 1, 7]` or `["r", 1, null]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Operation(Function, Value, Value);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Function {
    #[serde(rename = "r")]
    Read,
    #[serde(rename = "append")]
    Append,
}

impl Lists {
    fn read(&self, key: &Value) -> Operation {
        let list = self.0.get(&key.to_string()).cloned();
        Operation(Function::Read, key.clone(), list.into())
    }
}

impl StateMachine for Lists {
    type Change = Vec<Operation>;
    /// The keys to read.
    type Query = Vec<Value>;
    type Answer = Vec<Operation>;

    fn apply(&mut self, txn: &Vec<Operation>) -> Vec<Operation> {
        let run = |operation: &Operation| match operation {
            Operation(Function::Read, key, _) => self.read(key),
            Operation(Function::Append, key, value) => {
                let list = self.0.entry(key.to_string()).or_default();
                list.push(value.clone());
                operation.clone()
            }
        };
        txn.iter().map(run).collect()
    }

    fn query(&self, keys: &Vec<Value>) -> Vec<Operation> {
        keys.iter().map(|key| self.read(key)).collect()
    }
}

#[handler("txn", reply = "txn")]
async fn txn(
    state: &Shared<State>,
    cx: &Context,
    txn: Vec<Operation>,
) -> Result<Vec<Operation>, Error> {
    let raft = state.as_part();
    if txn.iter().all(|operation| operation.0 == Function::Read) {
        let keys = txn.into_iter().map(|Operation(_, key, _)| key).collect();
        Raft::query(&raft, cx, keys, TIMEOUT).await
    } else {
        Raft::change(&raft, cx, txn, TIMEOUT).await
    }
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    crate::raft::run(|raft| State { raft })
}

#[cfg(test)]
mod tests;

//! lin-kv: a linearizable key-value store, replicated with [Raft](crate::raft).
//!
//! `challenges/README.md` has the commands that run it.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::raft::{Raft, StateMachine};

/// The time limit of a request. The clients of lin-kv wait for 1 s.
const TIMEOUT: Duration = Duration::from_millis(800);

#[derive(Debug, Default, Parts)]
struct State {
    #[part]
    raft: Raft<Store>,
}

/// The values, by keys as JSON.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Store(BTreeMap<String, Value>);

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Change {
    Write { key: Value, value: Value },
    Cas { key: Value, from: Value, to: Value },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Answer {
    Read(Value),
    Changed,
    NoSuchKey,
    /// The key has this value instead of the expected one.
    Different(Value),
}

impl StateMachine for Store {
    type Change = Change;
    /// The key to read.
    type Query = Value;
    type Answer = Answer;

    fn apply(&mut self, change: &Change) -> Answer {
        match change {
            Change::Write { key, value } => {
                self.0.insert(key.to_string(), value.clone());
                Answer::Changed
            }
            Change::Cas { key, from, to } => match self.0.get_mut(&key.to_string()) {
                Some(value) if value == from => {
                    *value = to.clone();
                    Answer::Changed
                }
                Some(value) => Answer::Different(value.clone()),
                None => Answer::NoSuchKey,
            },
        }
    }

    fn query(&self, key: &Value) -> Answer {
        match self.0.get(&key.to_string()) {
            Some(value) => Answer::Read(value.clone()),
            None => Answer::NoSuchKey,
        }
    }
}

#[handler("read", reply = "value")]
async fn read(state: &Shared<State>, cx: &Context, key: Value) -> Result<Value, Error> {
    match Raft::query(&state.as_part(), cx, key, TIMEOUT).await? {
        Answer::Read(value) => Ok(value),
        other => Err(refusal(other)),
    }
}

#[handler("write")]
async fn write(state: &Shared<State>, cx: &Context, key: Value, value: Value) -> Result<(), Error> {
    change(state, cx, Change::Write { key, value }).await
}

#[handler("cas")]
async fn cas(
    state: &Shared<State>,
    cx: &Context,
    key: Value,
    from: Value,
    to: Value,
) -> Result<(), Error> {
    change(state, cx, Change::Cas { key, from, to }).await
}

async fn change(state: &Shared<State>, cx: &Context, change: Change) -> Result<(), Error> {
    match Raft::change(&state.as_part(), cx, change, TIMEOUT).await? {
        Answer::Changed => Ok(()),
        other => Err(refusal(other)),
    }
}

fn refusal(answer: Answer) -> Error {
    match answer {
        Answer::NoSuchKey => Error::key_does_not_exist("there is no such key"),
        Answer::Different(value) => Error::precondition_failed(format!("the value is {value}")),
        other => Error::crash(format!("the leader answered {other:?}")),
    }
}

/// Runs the node on standard input and output.
pub fn run() -> std::process::ExitCode {
    crate::raft::run(|raft| State { raft })
}

#[cfg(test)]
mod tests;

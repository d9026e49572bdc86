//! Linearizable registers: each operation takes effect at one moment between request and reply.
//!
//! Start with the service `cx.lin_kv()`. Then replace it with a consensus protocol.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use glomer_runtime::prelude::*;
use serde_json::Value;

#[derive(Debug, Default)]
struct State {
    // Add what the node remembers.
}

/// Returns the value of a key, or `Error::key_does_not_exist`.
#[handler("read", reply = "value")]
async fn read(state: &Shared<State>, cx: &Context, key: Value) -> Result<Value, Error> {
    todo!("handle `read`")
}

/// Sets the value of a key.
#[handler("write")]
async fn write(state: &Shared<State>, cx: &Context, key: Value, value: Value) -> Result<(), Error> {
    todo!("handle `write`")
}

/// Replaces the value `from` with `to`. Returns `Error::precondition_failed` if the key has another
/// value, and `Error::key_does_not_exist` if it has none.
#[handler("cas")]
async fn cas(
    state: &Shared<State>,
    cx: &Context,
    key: Value,
    from: Value,
    to: Value,
) -> Result<(), Error> {
    todo!("handle `cas`")
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

//! A single node for `broadcast`, `echo` and `unique-ids` with the mistakes of `docs/reference/verdicts.md`.

use std::collections::BTreeSet;
use std::time::Duration;

use glomer_runtime::prelude::*;

/// The state of the node.
#[derive(Debug, Default)]
pub struct Scenario {
    /// The name of the row in the table.
    name: String,
    /// Whether this is one of the runs in which the node has its mistake, if it has it in some.
    is_unlucky: bool,
    messages: BTreeSet<u64>,
    ids: u64,
}

impl Scenario {
    /// Creates the node of this row.
    pub fn new(name: &str) -> Scenario {
        Scenario {
            name: name.to_owned(),
            ..Scenario::default()
        }
    }
}

#[handler("topology")]
fn topology(state: &mut Scenario, cx: &Context) {
    state.is_unlucky = cx.rng().chance(0.5);
}

/// Adds a value.
#[handler("broadcast")]
pub fn broadcast(state: &mut Scenario, message: u64) -> Result<(), Error> {
    if state.name == "refuses all requests" {
        return Err(Error::temporarily_unavailable("no leader"));
    }
    assert!(state.name != "panics once" || message != 3, "3 is too much");
    if state.name != "loses a value" || message != 3 {
        state.messages.insert(message);
    }
    Ok(())
}

#[handler("read", reply = "messages")]
fn read(state: &Scenario, cx: &Context) -> Result<BTreeSet<u64>, Error> {
    let busy = Err(Error::abort("busy"));
    match state.name.as_str() {
        "does not support reads" => Err(Error::not_supported("no reads")),
        "refuses all requests" => Err(Error::temporarily_unavailable("no leader")),
        "fails all reads" => busy,
        "fails all reads in some runs" if state.is_unlucky => busy,
        "fails the final reads" if cx.now() > Duration::from_secs(25) => busy,
        _ => Ok(state.messages.clone()),
    }
}

#[handler("echo", reply = "echo")]
async fn echo(state: &Shared<Scenario>, cx: &Context, echo: String) -> String {
    if state.with(|state| state.name == "replies late") {
        cx.sleep(Duration::from_secs(6)).await;
    }
    echo
}

#[handler("generate", reply = "id")]
fn generate(state: &mut Scenario, cx: &Context) -> Result<u64, Error> {
    if state.name == "stops after 5 s" && cx.now() > Duration::from_secs(5) {
        return Err(Error::abort("busy"));
    }
    state.ids += 1;
    Ok(state.ids)
}

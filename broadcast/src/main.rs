//! The broadcast node: challenges 3a to 3e of Gossip Glomers.

use glomer_runtime::prelude::*;
use glomer_spread::{Json, Spread};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default, Parts)]
pub(crate) struct State {
    #[part]
    messages: Spread<Json>,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) -> Result<(), Error> {
    state.messages.start_on_disk(cx)
}

#[handler("broadcast")]
fn broadcast(state: &mut State, cx: &Context, message: Json) -> Result<(), Error> {
    state.messages.try_insert(cx, message).map(drop)
}

#[handler("read", reply = "messages")]
fn read(state: &State) -> &BTreeSet<Json> {
    state.messages.as_set()
}

#[handler("topology")]
fn topology(topology: BTreeMap<String, Vec<String>>) {}

fn main() -> std::process::ExitCode {
    glomer_runtime::Stdio::new().disk_or_memory().run::<State>()
}

#[cfg(test)]
mod tests;

//! The node of `docs/how-to/from-rust.md`: it sends all its values to its neighbours, again and again.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    messages: BTreeSet<u64>,
    neighbours: Vec<String>,
}

#[handler("topology")]
fn topology(
    state: &mut State,
    cx: &Context,
    topology: BTreeMap<String, Vec<String>>,
) -> anyhow::Result<()> {
    let neighbours = topology.get(cx.node_id()).context("not in the topology")?;
    state.neighbours = neighbours.clone();
    Ok(())
}

#[handler("broadcast")]
fn broadcast(state: &mut State, message: u64) {
    state.messages.insert(message);
}

#[handler("read", reply = "messages")]
fn read(state: &State) -> &BTreeSet<u64> {
    &state.messages
}

#[handler("gossip")]
fn gossip(state: &mut State, seen: BTreeSet<u64>) {
    state.messages.extend(seen);
}

#[every("300ms")]
fn tick(state: &mut State, cx: &Context) {
    for neighbour in &state.neighbours {
        let seen = state.messages.clone();
        cx.send(neighbour, Gossip { seen });
    }
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

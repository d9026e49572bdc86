//! Chapter 3 of the tutorial: a broadcast node that resends values until peers confirm them.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    messages: BTreeSet<u64>,
    /// For each peer, the values that it has not confirmed.
    unconfirmed: BTreeMap<String, BTreeSet<u64>>,
}

#[handler("broadcast")]
fn broadcast(state: &mut State, cx: &Context, message: u64) {
    if state.messages.insert(message) {
        for peer in cx.peers() {
            let values = state.unconfirmed.entry(peer.to_owned()).or_default();
            values.insert(message);
        }
    }
}

#[every("100ms")]
fn resend(state: &mut State, cx: &Context) {
    for (peer, values) in &state.unconfirmed {
        if !values.is_empty() {
            let messages = values.clone();
            cx.send(peer, Offer { messages });
        }
    }
}

#[handler("offer")]
fn offer(state: &mut State, cx: &Context, messages: BTreeSet<u64>) {
    state.messages.extend(&messages);
    cx.send(cx.sender(), Confirm { messages });
}

#[handler("confirm")]
fn confirm(state: &mut State, cx: &Context, messages: BTreeSet<u64>) {
    if let Some(values) = state.unconfirmed.get_mut(cx.sender()) {
        values.retain(|value| !messages.contains(value));
    }
}

#[handler("read", reply = "messages")]
fn read(state: &State) -> BTreeSet<u64> {
    state.messages.clone()
}

#[handler("topology")]
fn topology(topology: BTreeMap<String, Vec<String>>) {}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use glomer_runtime::sim::secs;
    use glomer_test::faults::{Duplicate, Loss, Partition};
    use glomer_test::{Test, workloads};

    #[test]
    fn no_value_is_lost() {
        Test::new(workloads::Broadcast::default())
            .nodes(5)
            .rate(10.0)
            .time_limit(secs(20))
            .nemesis((Partition, Loss, Duplicate))
            .seeds(0..20)
            .run::<State>()
            .assert_valid();
    }
}

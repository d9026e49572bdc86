//! Broadcast: every value reaches every node.
//!
//! A node sends each new value to all other nodes at once. Ten times a second, it also sends all
//! its values to a random node, which replaces lost messages. This is correct, but needs many
//! messages. Challenge 3d sets a limit for them.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    messages: BTreeSet<u64>,
}

#[handler("broadcast")]
fn broadcast(state: &mut State, cx: &Context, message: u64) {
    if state.messages.insert(message) {
        for peer in cx.peers() {
            cx.send(peer, Broadcast { message });
        }
    }
}

#[handler("read", reply = "messages")]
fn read(state: &State) -> BTreeSet<u64> {
    state.messages.clone()
}

#[handler("topology")]
fn topology(topology: BTreeMap<String, Vec<String>>) {}

#[every("100ms")]
fn repair(state: &mut State, cx: &Context) {
    let peers: Vec<&str> = cx.peers().collect();
    if let Some(peer) = cx.rng().choose(&peers) {
        let messages = state.messages.clone();
        cx.send(peer, Merge { messages });
    }
}

#[handler("merge")]
fn merge(state: &mut State, messages: BTreeSet<u64>) {
    state.messages.extend(messages);
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_test::workloads::Broadcast;
    use glomer_test::{Test, faults};

    fn test(nodes: usize) -> Test {
        Test::new(Broadcast::default())
            .nodes(nodes)
            .rate(10.0)
            .time_limit(Duration::from_secs(20))
            .seeds(0..20)
    }

    #[test]
    fn challenge_3a_one_node() {
        test(1).run::<super::State>().assert_valid();
    }

    #[test]
    fn challenge_3b_five_nodes() {
        test(5).run::<super::State>().assert_valid();
    }

    #[test]
    fn challenge_3c_partitions() {
        test(5)
            .nemesis(faults::Partition)
            .run::<super::State>()
            .assert_valid();
    }

    /// This goes beyond the challenge: the network also loses, delays and duplicates messages.
    #[test]
    fn beyond_the_challenge_lossy_network() {
        test(5)
            .nemesis(faults::network())
            .run::<super::State>()
            .assert_valid();
    }
}

//! A grow-only counter (a CRDT).
//!
//! Each node has a count of the additions that it received, and sends all known counts to the
//! other nodes. The value of the counter is the sum of all counts.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    /// The sum of the additions at each node, by the name of the node.
    counts: BTreeMap<String, u64>,
}

#[handler("add")]
fn add(state: &mut State, cx: &Context, delta: u64) {
    *state.counts.entry(cx.node_id().to_owned()).or_default() += delta;
}

#[handler("read", reply = "value")]
fn read(state: &State) -> u64 {
    state.counts.values().sum()
}

#[every("500ms")]
fn gossip(state: &mut State, cx: &Context) {
    for peer in cx.peers() {
        let counts = state.counts.clone();
        cx.send(peer, Merge { counts });
    }
}

/// Merges the counts of another node. A count only grows, so the greater of two is newer.
#[handler("merge")]
fn merge(state: &mut State, counts: BTreeMap<String, u64>) {
    for (node, theirs) in counts {
        let ours = state.counts.entry(node).or_default();
        *ours = theirs.max(*ours);
    }
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_test::workloads::GCounter;
    use glomer_test::{Test, faults};

    fn test(nodes: usize) -> Test {
        Test::new(GCounter)
            .nodes(nodes)
            .rate(20.0)
            .time_limit(Duration::from_secs(20))
            .seeds(0..20)
    }

    #[test]
    fn challenge_4_partitions() {
        test(3)
            .nemesis(faults::Partition)
            .run::<super::State>()
            .assert_valid();
    }

    /// This goes beyond the challenge: the network also loses and duplicates messages, even those to a store.
    #[test]
    fn beyond_the_challenge_lossy_network() {
        test(3)
            .nemesis(faults::network())
            .run::<super::State>()
            .assert_valid();
    }
}

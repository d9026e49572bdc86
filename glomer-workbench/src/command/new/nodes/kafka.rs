//! Kafka-style logs on one node.
//!
//! Several nodes must agree on the offsets of messages, for example with the service `lin-kv`. That
//! is challenge 5b.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use serde_json::Value;

#[derive(Debug, Default)]
struct State {
    logs: BTreeMap<String, Vec<Value>>,
    committed: BTreeMap<String, usize>,
}

#[handler("send", reply = "offset")]
fn send(state: &mut State, key: String, msg: Value) -> usize {
    let log = state.logs.entry(key).or_default();
    log.push(msg);
    log.len() - 1
}

/// Returns up to 100 messages of each log, from the requested offsets.
#[handler("poll", reply = "msgs")]
fn poll(state: &State, offsets: BTreeMap<String, usize>) -> BTreeMap<String, Vec<(usize, Value)>> {
    let mut msgs = BTreeMap::new();
    for (key, from) in offsets {
        if let Some(log) = state.logs.get(&key) {
            let found = log.iter().cloned().enumerate().skip(from).take(100);
            msgs.insert(key, found.collect());
        }
    }
    msgs
}

#[handler("commit_offsets")]
fn commit_offsets(state: &mut State, offsets: BTreeMap<String, usize>) {
    for (key, offset) in offsets {
        let committed = state.committed.entry(key).or_default();
        *committed = offset.max(*committed);
    }
}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(state: &State, keys: Vec<String>) -> BTreeMap<String, usize> {
    let mut offsets = state.committed.clone();
    offsets.retain(|key, _| keys.contains(key));
    offsets
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_test::workloads::Kafka;
    use glomer_test::{Test, faults};

    fn test(nodes: usize) -> Test {
        Test::new(Kafka::default())
            .nodes(nodes)
            .concurrency(2 * nodes)
            .rate(20.0)
            .time_limit(Duration::from_secs(20))
            .seeds(0..20)
    }

    #[test]
    fn challenge_5a_one_node() {
        test(1).run::<super::State>().assert_valid();
    }

    /// This goes beyond the challenge: nodes stand still for a while.
    #[test]
    fn beyond_the_challenge_pauses() {
        test(1)
            .nemesis(faults::Pause)
            .run::<super::State>()
            .assert_valid();
    }
}

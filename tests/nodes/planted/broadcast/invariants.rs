//! What must hold for a broadcast after every turn.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::sim::Turn;
use glomer_test::Test;

use super::Gossip;

pub fn add(test: Test) -> Test {
    test.always(messages_stay)
}

/// A node never forgets a message that it had when its disk had all writes.
fn messages_stay(known: &mut BTreeMap<String, BTreeSet<u64>>, turn: &Turn<'_, Gossip>) {
    if turn.is_durable {
        let messages = &turn.state.messages;
        let known = known.entry(turn.node.to_owned()).or_default();
        assert!(known.is_subset(messages), "{} forgot a message", turn.node);
        known.clone_from(messages);
    }
}

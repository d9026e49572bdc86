//! What must hold in a cluster of a primary with backups after every turn.

use std::collections::BTreeMap;

use glomer_runtime::sim::Turn;
use glomer_test::Test;

use super::{Replica, Version, View};

pub fn add(test: Test) -> Test {
    test.always(a_view_has_one_primary)
        .always(members_have_all_acknowledged_operations)
}

fn a_view_has_one_primary(primaries: &mut BTreeMap<u64, String>, turn: &Turn<'_, Replica>) {
    if turn.state.leads_since.is_some() {
        let number = turn.state.view.number;
        let first = primaries.entry(number).or_insert(turn.node.to_owned());
        assert_eq!(first, turn.node, "view {number} has two primaries");
    }
}

#[derive(Default)]
struct Newest {
    view: View,
    acknowledged: Version,
}

/// Every member of the newest view can become the primary, so it needs all operations that clients
/// know about.
fn members_have_all_acknowledged_operations(newest: &mut Newest, turn: &Turn<'_, Replica>) {
    let replica = turn.state;
    if replica.view.number > newest.view.number {
        newest.view = replica.view.clone();
    }
    // The reply waits for the disk, so a crash before that takes the acknowledgement back.
    if turn.is_durable {
        newest.acknowledged = newest.acknowledged.max(replica.acknowledged);
    }
    turn.each_state(|node, replica| {
        assert!(
            !newest.view.members.contains(node) || replica.data.version >= newest.acknowledged,
            "the member {node} lacks an acknowledged operation"
        );
    });
}

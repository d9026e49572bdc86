//! What must hold for logs after every turn.

use glomer_runtime::sim::Turn;
use glomer_test::Test;

use super::Logs;

pub fn add(test: Test) -> Test {
    test.always(nodes_know_the_same_messages)
}

/// An offset of a log has the same message on all nodes.
fn nodes_know_the_same_messages(_: &mut (), turn: &Turn<'_, Logs>) {
    turn.each_state(|node, other| {
        for (key, messages) in &turn.state.known {
            let others = other.known.get(key).into_iter().flatten();
            let differs = messages
                .iter()
                .zip(others)
                .position(|(own, other)| own != other);
            assert_eq!(
                differs, None,
                "{} and {node} disagree about an offset of log {key}",
                turn.node
            );
        }
    });
}

//! What must hold for a counter of several parts after every turn.

use std::collections::BTreeMap;

use glomer_runtime::sim::Turn;
use glomer_test::Test;

use super::Tally;

pub fn add(test: Test) -> Test {
    test.always(nobody_knows_more_than_a_node_counted)
        .always(parts_grow)
}

type Parts = BTreeMap<String, u64>;

fn nobody_knows_more_than_a_node_counted(counted: &mut Parts, turn: &Turn<'_, Tally>) {
    let me = turn.node;
    let parts = &turn.state.parts;
    let own = parts.get(me).copied().unwrap_or_default();
    counted.insert(me.to_owned(), own);
    for (node, part) in parts {
        let own = counted.get(node).copied().unwrap_or_default();
        assert!(*part <= own, "{me} counts {part} for {node}, not {own}");
    }
}

/// `known` has the parts that the disk of each node had last.
fn parts_grow(known: &mut BTreeMap<String, Parts>, turn: &Turn<'_, Tally>) {
    if !turn.is_durable {
        return;
    }
    let known = known.entry(turn.node.to_owned()).or_default();
    for (node, before) in &*known {
        let part = turn.state.parts.get(node);
        let part = part.copied().unwrap_or_default();
        assert!(*before <= part, "{} lost a part of {node}", turn.node);
    }
    known.clone_from(&turn.state.parts);
}

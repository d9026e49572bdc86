//! What must hold for leases after every turn.

use std::collections::BTreeMap;

use glomer_runtime::sim::Turn;
use glomer_test::Test;

use super::Leases;

pub fn add(test: Test) -> Test {
    test.always(a_lock_has_one_holder)
}

fn a_lock_has_one_holder(_: &mut (), turn: &Turn<'_, Leases>) {
    let mut holders = BTreeMap::new();
    turn.each_state(|node, leases| {
        for lock in leases.held.keys() {
            let other = holders.insert(*lock, node.to_owned());
            assert_eq!(other, None, "{node} also holds lock {lock}");
        }
    });
}

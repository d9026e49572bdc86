//! The set as a part of a state.

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use glomer_spread::Spread;

#[derive(Default, Parts)]
struct State {
    #[part]
    values: Spread<u64>,
}

#[handler("add")]
fn add(state: &mut State, cx: &Context, value: u64) {
    state.values.insert(cx, value);
}

#[handler("read", reply = "values")]
fn read(state: &State) -> &BTreeSet<u64> {
    state.values.as_set()
}

#[test]
fn a_part_starts_by_itself_and_gets_its_values_back_after_a_restart() {
    let mut cluster = Cluster::<State>::new(3).start();
    cluster.call("n1", Add { value: 7 }).unwrap();
    for node in ["n2", "n1", "n0"] {
        // The others are silent by now, so the restarted node must announce itself.
        cluster.run_for(secs(30));
        cluster.restart(node);
        cluster.run_for(secs(5));
        assert_eq!(cluster.call(node, Read {}), Ok([7].into()), "{node}");
    }
}

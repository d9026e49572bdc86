//! Owners that panic, use the keys of Raft, or have it twice.

use challenges::raft::Raft;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, ms, secs};
use serde_json::{Value, json};

use super::support::{List, NODES, Read, State, added, builder, elect};

#[handler("arm")]
fn arm(state: &mut State) {
    state.panics_at = Some(3);
}

#[test]
fn acknowledged_values_survive_a_panic_of_the_owner() {
    let (mut cluster, leader, followers) = elect(builder().tolerate_panics());
    for node in followers {
        cluster.call(node, Arm {}).unwrap();
    }
    cluster.call(leader, added(1)).unwrap();
    // Both followers end at this entry, so it waits for their restart.
    let second = cluster.invoke(leader, added(2));
    cluster.run_for(ms(100));
    assert_eq!(cluster.result(second), None);
    followers.iter().for_each(|node| cluster.restart(node));
    cluster.wait(second).unwrap();
    cluster.call(leader, added(3)).unwrap();

    cluster.crash(leader);
    followers.iter().for_each(|node| cluster.restart(node));
    cluster.run_for(secs(5));
    let values = cluster.call(followers[0], Read { last: 9 }).unwrap();
    assert_eq!(values, [1, 2, 3]);
}

#[derive(Default, Parts)]
struct Clashing(#[part] Raft<List>);

#[handler("init")]
fn count_starts(_: &Clashing, cx: &Context) {
    cx.disk().put("run", &1);
}

#[test]
#[should_panic = "two places use the key `run` on the disk: the part `0` writes it at challenges/src/raft/"]
fn the_owner_cannot_overwrite_a_key_of_raft() {
    Cluster::<Clashing>::new(3).start();
}

#[derive(Default, Parts)]
struct Shards {
    #[part(prefix = "even")]
    even: Raft<List>,
    #[part(prefix = "odd")]
    odd: Raft<List>,
}

#[handler("init")]
fn use_own_key(_: &Shards, cx: &Context) {
    cx.disk().put("run", &1);
}

/// Adds a number to its shard, and returns the values of that shard.
#[handler("sort", reply = "values")]
async fn sort(state: &Shared<Shards>, cx: &Context, number: u64) -> Result<Vec<Value>, Error> {
    let shard = match number % 2 {
        0 => state.part(|state| &state.even, |state| &mut state.even),
        _ => state.part(|state| &state.odd, |state| &mut state.odd),
    };
    Raft::change(&shard, cx, json!(number), ms(800)).await?;
    Raft::query(&shard, cx, 9, ms(800)).await
}

#[test]
fn two_rafts_with_prefixes_keep_their_logs_apart() {
    let mut cluster = builder::<Shards>().start();
    cluster.run_for(secs(3));
    for number in 0..6 {
        cluster
            .call(NODES[number as usize % 3], Sort { number })
            .unwrap();
    }
    NODES.iter().for_each(|node| cluster.restart(node));
    cluster.run_for(secs(5));
    assert_eq!(
        cluster.call("n0", Sort { number: 6 }).unwrap(),
        [0, 2, 4, 6]
    );
    assert_eq!(
        cluster.call("n0", Sort { number: 7 }).unwrap(),
        [1, 3, 5, 7]
    );
    assert_eq!(cluster.log().count(), 0);
}

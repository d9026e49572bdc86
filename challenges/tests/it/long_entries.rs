//! Changes whose entries do not fit in a message.

use glomer_runtime::driver::Contents;
use glomer_runtime::sim::{check, ms, secs};
use serde_json::json;

use super::support::{NODES, Read, State, added, builder, elect};
use super::wire::{MAX_PAYLOAD, Wire};

#[test]
fn a_change_near_the_message_limit_blocks_no_later_one_while_a_node_is_down() {
    let mut wire = Wire::<State>::start(&NODES, vec![Contents::default(); 3]);
    wire.nodes.remove("n2");
    wire.run_for(secs(5));
    let leader = wire.nodes["n0"]
        .state(|state| state.raft.leader().unwrap())
        .unwrap();
    let len = MAX_PAYLOAD - 100;
    for value in ["x".repeat(len), "\"".repeat(len / 2), "short".to_owned()] {
        let reply = wire.call(&leader, json!({"type": "add", "value": value}));
        assert_eq!(reply["type"], "add_ok", "{reply}");
    }
}

#[test]
fn long_entries_survive_loss_duplicates_and_a_restart() {
    check(0..5, |seed| {
        let (mut cluster, leader, [behind, other]) = elect(builder().seed(seed));
        cluster.crash(behind);
        let values = [
            json!("é".repeat(300_000)),
            json!(1),
            json!("ü".repeat(200_000)),
        ];
        for value in &values {
            cluster.call(leader, added(value.clone())).unwrap();
        }
        cluster.set_loss(0.2);
        cluster.set_duplicate(0.5);
        for time in [ms(200), secs(10)] {
            cluster.restart(behind);
            cluster.run_for(time);
        }
        cluster.set_loss(0.0);
        cluster.crash(other);
        cluster.run_for(secs(5));
        assert!(cluster.call(behind, Read { last: 9 }).unwrap() == values);
        let log = |node| cluster.disk(node).entries("log", 0..u64::MAX);
        assert!(log(behind).eq(log(leader)));
    });
}

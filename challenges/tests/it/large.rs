//! Stores and logs that are larger than a message.

use glomer_runtime::sim::{Cluster, check, ms, secs};
use serde_json::json;

use super::support::{Read, State, added, builder, elect};

/// Adds more entries than a leader keeps, while a follower is down. `large` of them have 16 KB.
fn leave_behind(seed: u64, large: usize) -> (Cluster<State>, &'static str, [&'static str; 2]) {
    let (mut cluster, leader, followers) = elect(builder().seed(seed));
    cluster.crash(followers[0]);
    cluster.run_for(secs(2));
    let values = (0..2100).map(|number| "é\"".repeat(if number < large { 4000 } else { 1 }));
    let calls: Vec<_> = values
        .map(|value| cluster.invoke(leader, added(value)))
        .collect();
    for call in calls {
        cluster.wait(call).unwrap();
    }
    (cluster, leader, followers)
}

/// Asserts that the first follower has caught up, so that it completes a majority.
fn assert_caught_up(cluster: &mut Cluster<State>, leader: &str, [behind, other]: [&str; 2]) {
    cluster.crash(other);
    cluster.run_for(secs(4));
    cluster.call(behind, added(7)).unwrap();
    assert_eq!(cluster.call(leader, Read { last: 1 }), Ok(vec![json!(7)]));
    let snapshot = cluster.disk(behind).value("machine").unwrap();
    assert!(snapshot.matches(r#""é\""#).count() >= 2000);
}

fn catches_up_in_pieces(large: usize) {
    let (mut cluster, leader, followers) = leave_behind(0, large);
    let appends = cluster.traffic().by_type["append"];
    assert!(appends.messages as usize > large / 16, "{appends:?}");

    let before = cluster.traffic();
    cluster.run_for(secs(3));
    let idle = cluster.traffic().since(&before).servers;
    assert!(
        idle.bytes < 10_000,
        "data for a node that is down: {idle:?}"
    );

    cluster.restart(followers[0]);
    cluster.run_for(secs(3));
    let pieces = cluster.traffic().by_type["install"];
    assert!(
        pieces.messages > 1 && pieces.bytes / pieces.messages < 512 << 10,
        "{pieces:?}"
    );
    assert_caught_up(&mut cluster, leader, followers);
}

#[test]
fn snapshots_and_appends_travel_in_pieces_and_only_to_nodes_that_answer() {
    catches_up_in_pieces(200);
}

fn catches_up_on_a_bad_network(seed: u64) {
    let (mut cluster, leader, followers) = leave_behind(seed, 80);
    cluster.set_loss(0.2);
    cluster.set_duplicate(0.5);
    // The follower loses its first pieces.
    for time in [ms(270), secs(15)] {
        cluster.restart(followers[0]);
        cluster.run_for(time);
    }
    cluster.set_loss(0.0);
    assert_caught_up(&mut cluster, leader, followers);
}

#[test]
fn pieces_may_be_lost_or_duplicated() {
    check(0..2, catches_up_on_a_bad_network);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_follower_catches_up_with_a_store_beyond_the_line_limit() {
        catches_up_in_pieces(1100);
    }

    #[test]
    #[ignore = "slow"]
    fn pieces_may_be_lost_or_duplicated_with_many_seeds() {
        check(2..50, catches_up_on_a_bad_network);
    }
}

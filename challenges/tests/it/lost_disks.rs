//! Founding, second clusters, and clusters that have lost their votes.

use challenges::raft::{Founding, Raft};
use glomer_runtime::Error;
use glomer_runtime::driver::Contents;
use glomer_runtime::sim::{Builder, Cluster, Program, check, ms, secs};
use serde_json::json;

use super::support::{NODES, Read, State, added, builder, elect};
use super::wire::Wire;

fn wipe(cluster: &mut Cluster<State>, node: &str) {
    cluster.wipe(node);
    cluster.restart(node);
}

fn count_lines(cluster: &Cluster<State>, node: &str, text: &str) -> usize {
    cluster
        .log()
        .filter(|(_, name, record)| *name == node && record.text.contains(text))
        .count()
}

/// Asserts that the node gives this cause in a definite error, and once in its log.
#[track_caller]
fn assert_stopped(cluster: &mut Cluster<State>, node: &str, cause: &str) {
    let error = cluster.call(node, added(0)).unwrap_err();
    assert_eq!(error.code(), Error::TEMPORARILY_UNAVAILABLE, "{error}");
    assert!(error.text().contains(cause), "{node}: {error}");
    assert_eq!(count_lines(cluster, node, cause), 1, "{node}");
}

fn program(founding: Founding) -> Program {
    Program::with(move |_| State {
        raft: Raft::new(founding),
        panics_at: None,
    })
}

fn forbidding() -> Program {
    program(Founding::Forbidden)
}

/// Returns a cluster in which n0 and n1 may found without n2.
fn impatient(last: Founding) -> Builder<State> {
    builder()
        .program("n0", program(Founding::Majority))
        .program("n1", program(Founding::Majority))
        .program("n2", program(last))
}

/// n0 and n1 found a cluster without n2, and add 1. Then n1 loses its disk, and meets n2 while n0 is paused.
fn lose_a_founder(builder: Builder<State>) -> Cluster<State> {
    let mut cluster = builder.start();
    cluster.partition(["n2"], ["n0", "n1"]);
    // Forget the greetings of the start.
    NODES.iter().for_each(|node| cluster.wipe(node));
    cluster.run_for(ms(100));
    NODES.iter().for_each(|node| cluster.restart(node));
    cluster.run_for(secs(8));
    cluster.call("n0", added(1)).unwrap();
    cluster.pause("n0");
    cluster.wipe("n1");
    cluster.run_for(ms(100));
    cluster.heal();
    cluster.restart("n1");
    cluster
}

#[test]
fn by_default_a_majority_of_empty_disks_founds_no_second_cluster() {
    check(0..10, |seed| {
        let (mut cluster, leader, _) = elect(builder().seed(seed));
        cluster.call(leader, added(1)).unwrap();
        cluster.run_for(secs(1));
        cluster.crash("n0");
        cluster.wipe("n1");
        cluster.wipe("n2");
        cluster.run_for(ms(100));
        cluster.restart("n1");
        cluster.restart("n2");
        cluster.run_for(secs(30));
        for node in ["n1", "n2"] {
            assert_stopped(&mut cluster, node, "No answer from n0.");
        }
    });
}

#[test]
fn an_answer_to_a_lost_disk_founds_no_cluster() {
    // n2 is silent, apart from an old answer that knows no cluster.
    let mut wire = Wire::<State>::start(&NODES, vec![Contents::default(); 2]);
    let formation = json!({"roster": {"n0": 1, "n1": 2, "n2": 3}});
    for (dest, run) in [("n0", 1), ("n1", 2)] {
        let body = json!({"type": "greeted", "formation": formation, "greeter": run});
        let line = json!({"src": "n2", "dest": dest, "body": body}).to_string();
        wire.nodes
            .get_mut(dest)
            .unwrap()
            .handle(secs(8), line.as_bytes());
    }
    wire.run_for(secs(5));
    let reply = wire.call("n0", json!({"type": "add", "value": 1}));
    assert!(reply.to_string().contains("found no cluster"), "{reply}");
}

#[test]
fn each_founder_waits_the_full_time_and_the_survivor_keeps_the_data() {
    check(0..10, |seed| {
        let mut cluster = lose_a_founder(impatient(Founding::Majority).seed(seed));
        cluster.leap("n1", secs(10));
        cluster.run_for(ms(4800));
        cluster.resume("n0");
        cluster.run_for(secs(15));
        for node in NODES {
            assert_stopped(&mut cluster, node, "admission: n1, n2. Keep the disk of n0");
        }
        // The advice works.
        let mut alone = Wire::<State>::start(&["n0"], vec![cluster.disk("n0").clone()]);
        let reply = alone.call("n0", json!({"type": "read", "last": 9}));
        assert_eq!(reply["values"], json!([1]), "{reply}");
    });
}

#[test]
fn a_member_never_follows_a_second_cluster() {
    check(0..10, |seed| {
        let mut cluster = lose_a_founder(impatient(Founding::Majority).seed(seed));
        let disk = cluster.disk("n0").clone();
        cluster.run_for(secs(8));
        cluster.call("n1", added(2)).unwrap();
        cluster.resume("n0");
        cluster.call("n0", Read { last: 9 }).unwrap_err();
        cluster.restart("n0");
        cluster.run_for(secs(15));
        assert_stopped(&mut cluster, "n0", "In another cluster: n1, n2.");
        assert_eq!(count_lines(&cluster, "n1", "Raft ignores n0"), 1);
        // As a leader, n0 may have proposed members, but it has no entry of the other cluster.
        let log = cluster.disk("n0").entries("log", 0..u64::MAX);
        let orders = log.filter(|(_, entry)| entry.contains("Order"));
        assert!(orders.eq(disk.entries("log", 2..3)));
        assert_eq!(cluster.call("n2", Read { last: 9 }).unwrap(), [2]);
    });
}

#[test]
fn a_node_that_must_not_found_prevents_a_second_cluster() {
    check(0..5, |seed| {
        let mut cluster = lose_a_founder(impatient(Founding::Forbidden).seed(seed));
        cluster.run_for(secs(30));
        for node in ["n1", "n2"] {
            assert_stopped(&mut cluster, node, "from n0. Founding is forbidden on n2.");
        }
    });
    let mut alone = Cluster::new(1).program("n0", forbidding()).start();
    alone.run_for(secs(10));
    assert_stopped(&mut alone, "n0", "Founding is forbidden on n0.");
}

#[test]
fn a_node_that_must_not_found_joins_and_votes() {
    let mut cluster = impatient(Founding::Forbidden).start();
    cluster.run_for(secs(8));
    wipe(&mut cluster, "n2");
    cluster.run_for(secs(5));
    cluster.crash("n0");
    cluster.run_for(secs(5));
    cluster.call("n2", added(1)).unwrap();
}

#[test]
fn a_cluster_forms_although_its_nodes_have_met_different_disks_of_one_node() {
    check(0..10, |seed| {
        let mut cluster = builder::<State>().seed(seed).start();
        NODES.iter().for_each(|node| cluster.wipe(node));
        for witness in ["n0", "n1"] {
            cluster.run_for(ms(100));
            cluster.restart(witness);
            cluster.restart("n2");
            cluster.run_for(secs(1));
            cluster.crash(witness);
            cluster.wipe("n2");
        }
        NODES.iter().for_each(|node| cluster.restart(node));
        cluster.run_for(secs(9));
        cluster.crash("n0");
        cluster.run_for(secs(5));
        cluster.call("n2", added(1)).unwrap();
    });
}

#[test]
fn all_nodes_name_the_votes_of_two_lost_disks() {
    check(0..10, |seed| {
        let (mut cluster, leader, _) = elect(builder().seed(seed));
        cluster.call("n2", added(1)).unwrap();
        cluster.run_for(secs(1));
        let intact = cluster.disk("n0").clone();
        wipe(&mut cluster, "n0");
        wipe(&mut cluster, "n1");
        cluster.run_for(secs(15));
        for node in NODES {
            assert_stopped(&mut cluster, node, "admission: n0, n1. Keep the disk of n2");
        }
        // The advice to reattach a disk works, unless the survivor has begun to replace that disk.
        let disks = vec![
            intact,
            cluster.disk("n1").clone(),
            cluster.disk("n2").clone(),
        ];
        let reply =
            Wire::<State>::start(&NODES, disks).call("n0", json!({"type": "read", "last": 9}));
        if leader == "n2" {
            assert!(reply.to_string().contains("Keep the disk of n2"), "{reply}");
        } else {
            assert_eq!(reply["values"], json!([1]), "{reply}");
        }
    });
}

/// Returns the disks of a cluster that has added 1.
fn disks_with_data() -> Vec<Contents> {
    let (mut cluster, leader, _) = elect(builder().seed(0));
    cluster.call(leader, added(1)).unwrap();
    cluster.run_for(secs(1));
    NODES.map(|node| cluster.disk(node).clone()).into()
}

#[test]
fn a_member_that_ran_alone_does_not_rejoin() {
    let mut disks = disks_with_data();
    let mut alone = Wire::<State>::start(&["n0"], vec![disks[0].clone()]);
    let reply = alone.call("n0", json!({"type": "add", "value": 2}));
    assert_eq!(reply["type"], "add_ok", "{reply}");
    disks[0] = alone.nodes["n0"].disk(Contents::clone).unwrap();
    let mut wire = Wire::<State>::start(&NODES, disks);
    let read = json!({"type": "read", "last": 9});
    assert_eq!(wire.call("n1", read.clone())["values"], json!([1]));
    let reply = wire.call("n0", read).to_string();
    let cause = "cluster: n1, n2. They are a majority, so this node may have the wrong disk.";
    assert!(reply.contains(cause), "{reply}");
}

#[test]
fn a_node_gets_no_entries_before_it_has_answered_with_the_identity() {
    let mut disks = disks_with_data();
    disks.pop();
    let wire = Wire::<State>::start(&NODES, disks);
    let bodies = wire.undelivered.iter().map(|message| &message["body"]);
    let appends = Vec::from_iter(bodies.filter(|body| body["type"] == "append"));
    assert!(!appends.is_empty());
    for append in appends {
        assert_eq!(append["entries"], json!([]));
    }
}

#[test]
fn all_nodes_name_the_owners_of_swapped_disks() {
    let mut disks = disks_with_data();
    disks.swap(0, 1);
    let mut wire = Wire::<State>::start(&NODES, disks);
    for node in NODES {
        let reply = wire.call(node, json!({"type": "read", "last": 9}));
        let cause = "needs. n0 has the disk of n1, n1 has the disk of n0.";
        assert!(reply.to_string().contains(cause), "{reply}");
    }
}

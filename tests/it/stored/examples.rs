//! Examples with a disk read their values from a stored disk. Building them takes minutes.

use serde_json::json;

use super::support::{StoredDisks, done, until_stored, with};

const CLUSTER: [&str; 3] = ["n0", "n1", "n2"];

#[test]
fn lin_kv() {
    with(
        "lin_kv",
        ("challenges", "lin_kv"),
        &[],
        |stored_disks| {
            let mut wire = stored_disks.start(&CLUSTER, &CLUSTER);
            for (key, id) in CLUSTER.iter().enumerate() {
                let write = json!({"type": "write", "key": key, "value": [key, "was written"]});
                while wire.call(id, write.clone())["type"] != "write_ok" {}
            }
            let cas = json!({"type": "cas", "key": 1, "from": [1, "was written"], "to": "changed"});
            done(&mut wire, "n2", cas);
            let read = json!({"type": "read", "key": 1});
            until_stored(&mut wire, stored_disks.disks, &CLUSTER, &["changed"], &read);
            wire.finish();
        },
        |stored_disks| {
            let mut wire = stored_disks.start(&CLUSTER, &CLUSTER);
            for id in CLUSTER {
                let values = [
                    json!([0, "was written"]),
                    json!("changed"),
                    json!([2, "was written"]),
                ];
                for (key, value) in values.iter().enumerate() {
                    let read = json!({"type": "read", "key": key});
                    let answer = loop {
                        let answer = wire.call(id, read.clone());
                        // Retry until the nodes have elected a leader.
                        if answer["type"] != "error" || answer["code"] == 20 {
                            break answer;
                        }
                    };
                    assert_eq!(answer["value"], *value, "{id}: {answer}");
                }
            }
            wire.finish();
        },
    );
}

/// Sends messages under two keys, commits offsets, and waits until every disk contains them.
fn fill_logs(stored_disks: &StoredDisks<'_>, cluster: &[&str]) {
    let mut wire = stored_disks.start(cluster, cluster);
    let mut texts = Vec::new();
    for (number, id) in (0..6).zip(cluster.iter().cycle()) {
        let key = ["a", "b"][number % 2];
        let msg = format!("message {number}");
        let send = json!({"type": "send", "key": key, "msg": msg});
        assert_eq!(wire.call(id, send)["offset"], number / 2);
        texts.push(msg);
    }
    for id in cluster {
        let commit = json!({"type": "commit_offsets", "offsets": {"a": 2, "b": 1}});
        done(&mut wire, id, commit);
    }
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    let poll = json!({"type": "poll", "offsets": {"a": 0}});
    until_stored(&mut wire, stored_disks.disks, cluster, &texts, &poll);
    wire.finish();
}

fn check_logs(stored_disks: &StoredDisks<'_>, cluster: &[&str]) {
    for id in cluster {
        let mut wire = stored_disks.start(cluster, &[id]);
        let poll = json!({"type": "poll", "offsets": {"a": 0, "b": 1}});
        assert_eq!(
            wire.call(id, poll)["msgs"],
            json!({
                "a": [[0, "message 0"], [1, "message 2"], [2, "message 4"]],
                "b": [[1, "message 3"], [2, "message 5"]],
            }),
            "{id}"
        );
        let list = json!({"type": "list_committed_offsets", "keys": ["a", "b"]});
        assert_eq!(
            wire.call(id, list)["offsets"],
            json!({"a": 2, "b": 1}),
            "{id}"
        );
        wire.finish();
    }
}

#[test]
fn kafka_single() {
    with(
        "kafka_single",
        ("challenges", "kafka_single"),
        &[],
        |stored_disks| fill_logs(stored_disks, &["n0"]),
        |stored_disks| check_logs(stored_disks, &["n0"]),
    );
}

#[test]
fn kafka_efficient() {
    let cluster = ["n0", "n1"];
    with(
        "kafka_efficient",
        ("challenges", "kafka_efficient"),
        &[],
        |stored_disks| fill_logs(stored_disks, &cluster),
        |stored_disks| check_logs(stored_disks, &cluster),
    );
}

mod slow {
    mod nats {
        use super::super::*;

        #[test]
        #[ignore = "slow"]
        fn tally() {
            with(
                "tally",
                ("glomer-nats", "tally"),
                &[],
                |stored_disks| {
                    let mut wire = stored_disks.start(&["n0"], &["n0"]);
                    for _ in 0..3 {
                        done(&mut wire, "n0", json!({"type": "add"}));
                    }
                    wire.finish();
                },
                |stored_disks| {
                    let mut wire = stored_disks.start(&["n0"], &["n0"]);
                    assert_eq!(wire.call("n0", json!({"type": "read"}))["value"], 3);
                    wire.finish();
                },
            );
        }
    }
}

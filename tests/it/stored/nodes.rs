//! Every node of this repository with a disk reads its values from a stored disk. `examples.rs`
//! tests the examples.

use serde_json::json;

use super::support::{done, until_stored, with};

const CLUSTER: [&str; 3] = ["n0", "n1", "n2"];

#[test]
fn broadcast() {
    let read = json!({"type": "read"});
    let values = [1001, 1002, 1003, 1004, 1005, 1006];
    with(
        "broadcast",
        ("", "broadcast-node"),
        &[],
        |stored_disks| {
            let mut wire = stored_disks.start(&CLUSTER, &CLUSTER);
            for (value, id) in values.iter().zip(CLUSTER.iter().cycle()) {
                done(
                    &mut wire,
                    id,
                    json!({"type": "broadcast", "message": value}),
                );
            }
            let texts = values.map(|value| value.to_string());
            let texts = texts.each_ref().map(String::as_str);
            until_stored(&mut wire, stored_disks.disks, &CLUSTER, &texts, &read);
            wire.finish();
        },
        |stored_disks| {
            for id in CLUSTER {
                let mut wire = stored_disks.start(&CLUSTER, &[id]);
                assert_eq!(
                    wire.call(id, read.clone())["messages"],
                    json!(values),
                    "{id}"
                );
                wire.finish();
            }
        },
    );
}

/// The server of the example `locks`, which the program `planted` contains.
#[test]
fn locks() {
    let acquire = json!({"type": "acquire", "lock": 7});
    with(
        "locks",
        ("", "planted"),
        &["lock-has-two-holders", "mended"],
        |stored_disks| {
            let mut wire = stored_disks.start(&CLUSTER, &CLUSTER);
            let token = wire.call("n2", acquire.clone())["token"].clone();
            assert_eq!(token, 5);
            let write = json!({"type": "write", "lock": 7, "token": token, "value": 42});
            assert_eq!(wire.call("n2", write.clone())["accepted"], true);
            until_stored(&mut wire, stored_disks.disks, &CLUSTER, &["42"], &write);
            wire.finish();
        },
        |stored_disks| {
            let mut wire = stored_disks.start(&CLUSTER, &CLUSTER);
            // Every node rejects a write with a smaller token than it has promised.
            let write = json!({"type": "write", "lock": 7, "token": 4, "value": 1});
            for id in CLUSTER {
                assert_eq!(wire.call(id, write.clone())["accepted"], false, "{id}");
            }
            wire.finish();
        },
    );
}

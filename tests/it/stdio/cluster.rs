//! Five broadcast processes, connected over pipes, converge.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use glomer_test_support::{Process, Wire};
use serde_json::json;

#[test]
fn five_processes_converge_on_every_value() {
    let ids = ["n0", "n1", "n2", "n3", "n4"];
    let mut wire = Wire::start(&ids, &ids, |_| {
        Process::start(env!("CARGO_BIN_EXE_broadcast-node"), &[])
    });
    let topology: BTreeMap<_, _> = ids.iter().map(|id| (id, [ids[0]])).collect();
    for id in ids {
        let body = json!({"type": "topology", "topology": topology});
        assert_eq!(wire.call(id, body)["type"], "topology_ok");
    }
    let values: BTreeSet<u64> = (0..50).collect();
    for value in &values {
        let id = ids[usize::try_from(*value).unwrap() % 5];
        let body = json!({"type": "broadcast", "message": value});
        assert_eq!(wire.call(id, body)["type"], "broadcast_ok");
    }
    for id in ids {
        let started = Instant::now();
        loop {
            let body = wire.call(id, json!({"type": "read"}));
            let read: BTreeSet<u64> = serde_json::from_value(body["messages"].clone()).unwrap();
            assert!(read.is_subset(&values));
            if read == values {
                break;
            }
            assert!(
                started.elapsed() < Duration::from_secs(30),
                "{id} has only {read:?}"
            );
        }
    }
}

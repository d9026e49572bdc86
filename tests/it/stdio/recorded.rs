//! Replays a recorded run of Maelstrom against the broadcast node.
//!
//! `recordings/nX.in.jsonl` contains every line that Maelstrom 0.2.4 wrote to node X in a run of
//! challenge 3b, with another implementation on all five nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::BufRead;
use std::path::Path;
use std::thread;

use glomer_test_support::Process;
use serde_json::Value;

#[test]
fn a_node_answers_every_request_of_a_recorded_run() {
    let mut reads = 0;
    for node_id in ["n0", "n1", "n2", "n3", "n4"] {
        let file = format!("it/stdio/recordings/{node_id}.in.jsonl");
        let input = fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(file)).unwrap();

        // The correct replies, by client and `msg_id`.
        let mut expected = BTreeMap::new();
        let mut values = BTreeSet::new();
        for line in input.lines() {
            let message: Value = serde_json::from_str(&line.unwrap()).unwrap();
            let src = message["src"].as_str().unwrap();
            let body = &message["body"];
            let kind = body["type"].as_str().unwrap();
            if kind == "broadcast" {
                values.insert(body["message"].as_u64().unwrap());
            }
            if src.starts_with('c') {
                let id = body["msg_id"].as_u64().unwrap();
                let read = (kind == "read").then(|| values.clone());
                let answer = (format!("{kind}_ok"), read);
                assert!(expected.insert((src.to_string(), id), answer).is_none());
            }
        }
        assert!(
            expected.len() > 30,
            "the recording of {node_id} has too few requests"
        );

        let mut node = Process::start(env!("CARGO_BIN_EXE_broadcast-node"), &[]);
        let mut stdin = node.take_stdin();
        let writer = thread::spawn(move || std::io::Write::write_all(&mut stdin, &input));
        let (status, answers, stderr) = node.finish();
        writer.join().unwrap().unwrap();
        assert!(status.success());
        assert_eq!(stderr, "");

        for answer in answers {
            assert_eq!(answer["src"], node_id);
            let dest = answer["dest"].as_str().unwrap();
            let body = &answer["body"];
            if !dest.starts_with('c') {
                continue;
            }
            let id = body["in_reply_to"].as_u64().unwrap();
            let (kind, read) = expected
                .remove(&(dest.to_string(), id))
                .unwrap_or_else(|| panic!("{answer} is not the reply to an open request"));
            assert_eq!(body["type"], kind);
            if let Some(values) = read {
                reads += 1;
                let got = body["messages"].as_array().unwrap();
                let set: BTreeSet<_> = got.iter().map(|value| value.as_u64().unwrap()).collect();
                assert_eq!(set.len(), got.len(), "a value appears twice");
                assert_eq!(set, values, "{node_id}, request {id} of {dest}");
            }
        }
        assert!(expected.is_empty(), "{node_id} did not answer {expected:?}");
    }
    assert_eq!(reads, 98, "Maelstrom counted 98 reads");
}

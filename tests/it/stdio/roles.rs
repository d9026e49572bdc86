//! One binary whose role follows from `init`.

use std::process::Command;

use glomer_test_support::{Process, Sandbox, stderr};
use serde_json::{Value, json};

use crate::{GLOMER, bin};

/// Starts the node n1 as Maelstrom does, without any variable. Returns it with its reply to `init`.
fn start(node_ids: &[&str]) -> (Process, Value) {
    let mut node = Process::start(bin("roles"), &[]);
    node.send(json!({"type": "read", "msg_id": 1, "key": 1}));
    assert_eq!(node.receive_type("error")["code"], 11);
    node.send(json!({"type": "init", "msg_id": 2, "node_id": "n1", "node_ids": node_ids}));
    let reply = node.receive()["body"].take();
    (node, reply)
}

#[test]
fn the_index_in_init_chooses_the_role() {
    let (mut storage, reply) = start(&["n1", "n2"]);
    assert_eq!(reply["type"], "init_ok");
    storage.send(json!({"type": "read", "msg_id": 3, "key": 1}));
    let error = storage.receive_type("error");
    assert_eq!(error["code"], 10);
    assert!(
        error["text"].as_str().unwrap().contains("`--client-nodes`"),
        "{error}"
    );

    let (mut front, _) = start(&["n2", "n1"]);
    front.send(json!({"type": "read", "msg_id": 3, "key": 1}));
    assert_eq!(front.receive_type("swap")["key"], 1);
    // The handlers of other roles are no cause for a warning.
    let (status, _, stderr) = front.finish();
    assert_eq!((status.code(), &*stderr), (Some(0), ""));
}

#[test]
fn a_node_without_a_program_says_why() {
    for (node_ids, problem) in [
        (&["n2"][..], "`node_ids` lacks n1"),
        (
            &["a", "b", "c", "n1"],
            "no `#[handler]` uses the state type `alloc::string::String`",
        ),
    ] {
        let (node, reply) = start(node_ids);
        assert!(reply["text"].as_str().unwrap().contains(problem), "{reply}");
        assert!(node.finish().2.contains(problem));
    }
    let output = Command::new(bin("roles")).arg("as-state").output().unwrap();
    let stderr = stderr(&output);
    assert_eq!(output.status.code(), Some(1));
    assert!(
        stderr.contains("call `run_programs(|index| …)`"),
        "{stderr}"
    );
}

#[test]
fn a_node_without_clients_is_not_stuck() {
    let sandbox = Sandbox::new(GLOMER);
    let test = |further: &str| {
        let options = "test -w lin-kv --node-count 3 --time-limit 5 --rate 40 --clock virtual --seed 1 --require-progress --no-shrink";
        let words = options.split(' ').chain(further.split_whitespace());
        sandbox.glomer(&words.chain(["--bin", bin("roles")]).collect::<Vec<_>>())
    };
    let (code, text) = test("");
    assert!(
        code == Some(1) && text.contains("Why: n0 rejected `"),
        "{text}"
    );
    let (code, text) = test("--client-nodes n1,n9");
    assert!(
        code != Some(0) && text.contains("the client node `n9` does not exist"),
        "{text}"
    );

    let (code, text) =
        test("--client-nodes n1,n2 --concurrency 2n --nemesis pause --nemesis-interval 0.5");
    assert!(
        code == Some(0) && text.contains("Everything looks good"),
        "{text}"
    );
    let schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();
    assert_eq!(schedule["concurrency"], 4);
    assert!(schedule["faults"].to_string().contains("n0"), "{schedule}");
    for again in [
        &["explain", "store/latest"][..],
        &[
            "test",
            "--schedule",
            "store/latest/schedule.json",
            "--bin",
            bin("roles"),
        ],
    ] {
        let (code, text) = sandbox.glomer(again);
        assert!(code == Some(0) && !text.contains("stuck"), "{text}");
    }
}

//! What a program in any language finds around it in virtual time: services, peers and its directory.

use glomer_test_support::Sandbox;

use crate::GLOMER;

/// An echo node that runs `INIT` before it replies to `init`.
const NODE: &str = r#"#!/usr/bin/env python3
import json, os, sys, time

def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)

for line in sys.stdin:
    request = json.loads(line)
    body, me = request["body"], request["dest"]
    if body["type"] == "init":
        INIT
        send(request["src"], type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "echo":
        send(request["src"], type="echo_ok", in_reply_to=body["msg_id"], echo=body["echo"])
"#;

/// Tests two such nodes, and returns the exit code and the output.
fn test(sandbox: &Sandbox, init: &str, options: &str) -> (Option<i32>, String) {
    sandbox.executable("node.py", &NODE.replace("INIT", init));
    let command =
        "test -w echo --node-count 2 --time-limit 2 --clock virtual --seed 1 --bin ./node.py";
    let words: Vec<&str> = command
        .split(' ')
        .chain(options.split_whitespace())
        .collect();
    sandbox.glomer(&words)
}

#[test]
fn init_may_use_services_peers_and_time() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    for init in [
        r#"send("seq-kv", type="write", key=me, value=0, msg_id=1); sys.stdin.readline()"#,
        r#"send([it for it in body["node_ids"] if it != me][0], type="hello"); sys.stdin.readline()"#,
        r#"send(me, type="hello"); sys.stdin.readline(); time.sleep(1)"#,
    ] {
        let (code, printed) = test(&Sandbox::new(GLOMER), init, "");
        assert_eq!(code, Some(0), "{init}: {printed}");
    }
}

#[test]
fn each_run_has_an_empty_directory_that_survives_kills() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    let init = r#"print(os.path.exists(me), file=sys.stderr); open(me, "w").close()"#;
    for _ in 0..2 {
        let (code, printed) = test(&sandbox, init, "--nemesis kill --nemesis-interval 0.2");
        assert_eq!(code, Some(0), "{printed}");
        let log = sandbox.kept("node-logs/n0.log");
        let restarts = log.strip_prefix("False\n").expect(&log);
        assert!(
            restarts.contains("True") && !restarts.contains("False"),
            "{log}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_node_that_writes_without_end_in_a_turn_is_ended() {
        let sandbox = Sandbox::new(GLOMER);
        let endless =
            "    while held: sys.stdout.write('x\\n' * 1000000)\n    send(\"clock\", done)";
        let node = sandbox.node(&[("    send(\"clock\", done)", endless)]);
        let output = sandbox.test(&node, "--seed 1");
        assert_eq!(output.status.code(), Some(1));
    }
}

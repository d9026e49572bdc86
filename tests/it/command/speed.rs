//! A run that is slower than real time says where its work goes.
//!
//! These nodes block for some seconds, so their runs are slow on any machine.

use std::env;

use glomer_runtime::sim::{Latency, ms};
use glomer_test::Test;
use glomer_test::workloads::Echo;
use glomer_test_support::{Sandbox, with_clock_protocol};

use crate::GLOMER;

/// Blocks for each request if its argument says so, and asks a store for a missing key.
const BLOCKS: &str = r#"
import time
requests = 0
for message in map(json.loads, sys.stdin):
    body, me = message["body"], message["dest"]
    if body["type"] == "echo":
        requests += 1
        time.sleep(3.1 * (requests == 5 and "blocks" in sys.argv))
        for number in range(3):
            read = {"type": "read", "key": "k", "msg_id": 3 * requests + number}
            print(json.dumps({"src": me, "dest": "lin-kv", "body": read}))
    if body["type"] != "error":
        body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
        print(json.dumps({"src": me, "dest": message["src"], "body": body}), flush=True)
"#;

#[test]
fn the_command_names_the_most_frequent_message_and_keeps_the_results() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&with_clock_protocol(BLOCKS));
    let test = "test -w echo --bin node.py --clock virtual --node-count 1 --rate 20 --time-limit 1 --seed 1";
    sandbox.glomer(test);
    let results = sandbox.results();

    let (code, text) = sandbox.glomer(&format!("{test} -- blocks"));
    assert_eq!(code, Some(0), "{text}");
    assert_eq!(text.matches("slower than real time").count(), 1, "{text}");
    let message = "`read` from n0 to lin-kv (error 20: key does not exist)";
    assert!(text.contains(message), "{text}");
    assert_eq!(sandbox.results(), results);
}

/// Wants a turn each millisecond, and interrupts the command after the first 5,000.
const WAKES: &str = r#"#!/usr/bin/env -S python3 -S -E
import json, os, sys
for count, turn in enumerate(map(json.loads, sys.stdin)):
    def reply(message, **body):
        body.update(type=message["body"]["type"] + "_ok", in_reply_to=message["body"]["msg_id"])
        print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
    for _ in range(turn["body"]["messages"]):
        message = json.loads(sys.stdin.readline())
        reply(message, echo=message["body"].get("echo"))
    if count == 5000:
        os.kill(os.getppid(), 2)
    reply(turn, next=turn["body"]["now"] + 1_000_000)
"#;

#[test]
fn an_interrupted_run_names_the_node_that_wakes_up_for_nothing() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(WAKES);
    let test = "test -w echo --bin node.py --clock virtual --node-count 1 --rate 1 --time-limit 60 --seed 1";
    let (code, text) = sandbox.glomer(test);
    assert_eq!(code, Some(255), "{text}");
    assert!(text.contains(" of them, n0 woke up, "), "{text}");
}

mod blocking {
    use std::thread;
    use std::time::Duration;

    use glomer_runtime::prelude::*;

    /// The number of requests.
    #[derive(Debug, Default)]
    pub(super) struct State(u32);

    #[handler("echo", reply = "echo")]
    fn echo(state: &mut State, echo: String) -> String {
        state.0 += 1;
        if state.0 == 5 {
            thread::sleep(Duration::from_millis(3_100));
        }
        echo
    }
}

#[test]
fn a_test_prints_past_the_captured_output() {
    const CHILD: &str = "GLOMER_SLOW_CHILD";
    if env::var_os(CHILD).is_some() {
        let test = Test::new(Echo).nodes(1).rate(20.0).time_limit(ms(1_000));
        let test = test.latency(Latency::constant(ms(0))).seeds([4]);
        return test.run::<blocking::State>().assert_valid();
    }

    let output = glomer_test_support::again()
        .env(CHILD, "1")
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{output:?}");
    assert!(text.contains("seed 4: The run is slower than"), "{text}");
    assert!(text.contains("`echo` from clients to n0"), "{text}");
}

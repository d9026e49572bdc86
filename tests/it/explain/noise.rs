//! Harmless activity of a node does not change *Why*.

use glomer_test_support::{Sandbox, has_tracer};

use crate::GLOMER;
use crate::output::without_numbers;

/// A node with the bug that its first argument names, and the kinds of noise that the others name.
const NODE: &str = r#"#!/usr/bin/env -S python3 -S -E
import json, os, select, sys, threading, time

bug, noise = sys.argv[1], sys.argv[2:]
me, peers, count, callbacks, next_beat, values = None, [], 0, {}, None, set()

def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)

def call(dest, then, **body):
    global count
    count += 1
    callbacks[count] = then
    send(dest, msg_id=count, **body)

def start():
    global next_beat
    if "heartbeat" in noise:
        next_beat = time.monotonic() + 0.7
    if "write" in noise:
        call("lin-kv", id, type="write", key="started", value=me)
    if "thread" in noise:
        thread = threading.Thread(target=lambda: 1 / 0)
        thread.start()
        thread.join()

def handle(source, body):
    global me, peers, count
    kind = body["type"]
    reply = lambda **fields: send(source, **{"type": kind + "_ok", "in_reply_to": body["msg_id"], **fields})
    if "log" in noise:
        print("got", kind, file=sys.stderr, flush=True)
    if "in_reply_to" in body:
        callbacks.pop(body["in_reply_to"])(body)
    elif kind == "init":
        me = body["node_id"]
        peers = [node for node in body["node_ids"] if node != me]
        reply()
        start()
    elif kind == "alive":
        reply(status="fine")
    elif kind == "generate":
        reply(id=7)
    elif kind == "broadcast":
        values.add(body["message"])
        for peer in peers:
            send(peer, type="tell", message=body["message"])
        reply()
    elif kind == "tell":
        values.add(body["message"])
    elif kind == "add" and bug == "refuses":
        reply(type="error", code=20, text="no such counter")
    elif kind == "add" and bug == "replaces":
        call("lin-kv", lambda _: reply(), type="write", key="sum", value=body["delta"])
    elif kind == "read" and bug == "sends-once":
        reply(messages=sorted(values))
    elif kind == "read" and bug != "ignores":
        call("lin-kv", lambda found: reply(value=found.get("value", 0)), type="read", key="sum")
    elif kind != "read":
        reply()

rest = b""
while True:
    wait = next_beat and max(0, next_beat - time.monotonic())
    if select.select([0], [], [], wait)[0]:
        *lines, rest = (rest + (os.read(0, 1 << 16) or sys.exit())).split(b"\n")
        for message in map(json.loads, lines):
            handle(message["src"], message["body"])
    else:
        next_beat += 0.7
        for peer in peers:
            call(peer, id, type="alive")
"#;

const BUGS: [(&str, &str); 5] = [
    ("repeats-ids", "-w unique-ids"),
    (
        "sends-once",
        "-w broadcast --nemesis partition --nemesis-interval 1",
    ),
    ("replaces", "-w g-counter"),
    ("refuses", "-w g-counter --require-progress"),
    ("ignores", "-w g-counter --require-progress"),
];
const NOISE: &str = "heartbeat write log thread";

/// Returns the lines of *Why* without their numbers.
fn why(sandbox: &Sandbox, options: &str, arguments: &str) -> String {
    // Without a turn latency, the noise cannot change which of two clients is served first.
    let common =
        "--node-count 2 --concurrency 2 --time-limit 2 --rate 5 --clock virtual --turn-latency 0";
    let (code, text) = sandbox.glomer(&format!(
        "test {common} {options} --bin node.py -- {arguments}"
    ));
    assert_eq!(code, Some(1), "{text}");

    let mut lines = text.lines().skip_while(|line| !line.starts_with("Why: "));
    let headline = lines.next().expect(&text);
    // The log of the failing turn is evidence, so it appears with its noise.
    let details = lines.take_while(|line| line.starts_with(' ') && !line.ends_with(" logged:"));
    without_numbers(details.fold(headline.to_owned(), |why, line| why + "\n" + line))
}

#[test]
fn why_is_the_same_with_harmless_noise() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(NODE);
    let mut explained = Vec::new();
    for (bug, options) in BUGS {
        for seed in 1..=2 {
            let options = format!("{options} --seed {seed}");
            let quiet = why(&sandbox, &options, bug);
            let noisy = why(&sandbox, &options, &format!("{bug} {NOISE}"));
            assert_eq!(quiet, noisy, "{bug}, seed {seed}");
            explained.extend((seed == 1).then(|| format!("{bug}\n{quiet}")));
        }
    }
    insta::assert_snapshot!(explained.join("\n\n"));
}

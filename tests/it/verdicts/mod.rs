//! Which runs are valid, invalid or inconclusive.

mod caveats;
mod error_fields;
mod exit_codes;
mod names;
mod probes;
mod shortcuts;
mod table;
mod timeouts;
mod untested;

use glomer_test_support::{Sandbox, in_one_line, with_clock_protocol};

use crate::GLOMER;

/// A node that keeps everything to itself. `MISTAKE` stands for a line of Python.
const NODE: &str = r#"
import json
import sys

total, store = 0, {}
for line in sys.stdin:
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    kind = body["type"]
    reply = {"type": kind + "_ok", "in_reply_to": body["msg_id"]}
    if kind != "init":
        MISTAKE
    if reply["type"] == "add_ok":
        total += body["delta"]
    elif kind == "read":
        reply["value"] = total
    elif kind == "echo":
        reply["echo"] = body["echo"]
    print(json.dumps({"src": me, "dest": message["src"], "body": reply}), flush=True)
"#;

pub(crate) fn node(mistake: &str) -> String {
    with_clock_protocol(&NODE.replace("MISTAKE", mistake))
}

/// Runs `glomer test`, which must end with this code and print this text. `explain` must agree.
#[track_caller]
fn assert_ends(mistake: &str, options: &str, code: i32, part: &str) {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.py", &node(mistake));
    let test: String =
        format!("test --bin ./node.py --clock virtual --seed 1 --no-shrink {options}");
    for command in [&*test, "explain store/latest"] {
        let (ended, text) = sandbox.glomer(command);
        let words: String = in_one_line(&text);
        assert_eq!(ended, Some(code), "{command}\n{text}");
        assert!(words.contains(part), "{command}\n{text}");
    }
}

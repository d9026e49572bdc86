//! In real time, the machine's delays do not count as those of the nodes.

use glomer_tests::sandbox::Sandbox;

use crate::crashes::{glomer, sandbox};

/// Returns an echo node that runs this Python statement before each reply.
pub(crate) fn echo_node(statement: &str) -> Sandbox {
    sandbox(&format!(
        "#!/usr/bin/env -S python3 -S -E
import json, os, signal, sys, time
for count, request in enumerate(map(json.loads, sys.stdin)):
    {statement}
    body = request['body']
    body.update(type=body['type'] + '_ok', in_reply_to=body.pop('msg_id'))
    print(json.dumps(dict(src=request['dest'], dest=request['src'], body=body)), flush=True)
"
    ))
}

pub(crate) const ECHO: &str = "-w echo --node-count 1 --time-limit 0.2 --rate 50 --seed 1";

#[test]
#[ignore = "slow: .ci/full searches"]
fn slow_a_suspended_command_says_that_it_was_late() {
    let sandbox = echo_node(
        "if count == 1: os.kill(os.getppid(), signal.SIGSTOP); time.sleep(2); os.kill(os.getppid(), signal.SIGCONT)",
    );
    let (code, text) = glomer(&sandbox, ECHO, "");
    let warning = "Glomer itself was up to";
    assert!(code == Some(0) && text.contains(warning), "{text}");
    assert!(sandbox.results()["warnings"].to_string().contains(warning));
}

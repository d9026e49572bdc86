//! In real time, the machine's delays do not count as those of the nodes.

use std::fs;
use std::process::Command;

use glomer_test_support::{Sandbox, skip, tool};

use crate::GLOMER;
use crate::disks::crashes::{glomer, sandbox};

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

pub(crate) const ECHO: &str = "-w echo --node-count 1 --time-limit 1 --rate 10 --seed 1";

#[test]
fn a_node_skips_its_syncs_only_on_the_disk_of_a_test() {
    if !cfg!(target_os = "linux") {
        return skip("needs LD_PRELOAD");
    }
    let Some(compiler) = tool("cc") else { return };
    let sandbox = Sandbox::new(GLOMER);
    let folder = sandbox.dir();
    let spy = r#"#include <stdio.h>
int fdatasync(int file) { fputs("synced\n", stderr); return 0; }"#;
    fs::write(folder.join("spy.c"), spy).unwrap();
    let mut compile = Command::new(compiler);
    compile.args(["-shared", "-fPIC", "-o", "spy.so", "spy.c"]);
    assert!(compile.current_dir(folder).status().unwrap().success());

    for (set_up, syncs) in [
        ("", false),
        ("unset GLOMER_UNSYNCED_DISK", true),
        ("GLOMER_DISK=$GLOMER_DISK/other", true),
    ] {
        sandbox.script(&format!(
            "#!/bin/sh\n{set_up}\nLD_PRELOAD='{}/spy.so' exec '{}'",
            folder.display(),
            env!("CARGO_BIN_EXE_broadcast-node")
        ));
        let options =
            "-w broadcast --node-count 1 --time-limit 1 --rate 10 --recovery-time 0 --seed 1";
        let (_, text) = glomer(&sandbox, options, "");
        assert!(sandbox.kept("history.edn").contains(":broadcast"), "{text}");
        let log = sandbox.kept("node-logs/n0.log");
        assert_eq!(log.contains("synced"), syncs, "{set_up}: {text}");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_suspended_command_says_that_it_was_late() {
        let sandbox = echo_node(
            "if count == 1: os.kill(os.getppid(), signal.SIGSTOP); time.sleep(2); os.kill(os.getppid(), signal.SIGCONT)",
        );
        let (code, text) = glomer(&sandbox, ECHO, "");
        let warning = "Glomer itself was up to";
        assert!(code == Some(0) && text.contains(warning), "{text}");
        assert!(sandbox.results()["warnings"].to_string().contains(warning));
    }
}

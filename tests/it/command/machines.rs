//! The command on other machines: with many cores, few open files, or without `ptrace`.

use std::io::Read;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;
use std::{env, fs};

use glomer_test_support::{Sandbox, deny_tracer, has_tracer, stderr, tool};

use crate::{GLOMER, bin};

/// Runs a command after `ulimit` with these arguments.
fn with_open_files(limit: &str, command: &Command) -> Output {
    Command::new("sh")
        .args(["-c", &format!(r#"ulimit {limit} && exec "$0" "$@""#)])
        .arg(command.get_program())
        .args(command.get_args())
        .current_dir(command.get_current_dir().unwrap())
        .output()
        .unwrap()
}

#[test]
fn a_search_with_many_jobs_stays_within_the_limit_of_open_files() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--node-count 12 --time-limit 1 --rate 5 --latency 10 --probes false --seed 1 --runs 16 --jobs 16";
    let search = sandbox.test_command(Path::new(bin("flood")), options);
    // The command can raise the first limit, but not the second.
    for (limit, is_hard) in [("-Sn 256", false), ("-n 256", true)] {
        let output = with_open_files(limit, &search);
        let printed = stderr(&output);
        assert!(printed.contains("16 runs: 16 valid"), "{printed}");
        if is_hard {
            let warning = "permits only 256 open files";
            assert_eq!(printed.matches(warning).count(), 1, "{printed}");
        }
    }
}

/// A correct node with 40 threads that each wait for a pipe. It needs 83 open files.
const WAITS_FOR_PIPES: &str = r#"#!/usr/bin/env python3
import json, os, sys, threading
for _ in range(40):
    threading.Thread(target=os.read, args=(os.pipe()[0], 1), daemon=True).start()
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    body = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "messages": []}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
"#;

#[test]
fn a_tracer_without_enough_open_files_blames_no_node() {
    if !has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    let test = sandbox.test_command(
        &sandbox.executable("node", WAITS_FOR_PIPES),
        "--time-limit 1 --seed 1",
    );
    let output = with_open_files("-n 100", &test);
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(255), "{printed}");
    assert!(printed.contains("error: cannot keep n"), "{printed}");
    assert!(printed.contains("with ulimit -n"), "{printed}");
}

/// A node that outlives its input, with two children. On Linux, the second one leaves the process
/// group. All hold a named pipe open as long as they live.
const PARENT: &str = r#"#!/bin/sh
exec 3>"$1"
sleep 600 &
$(command -v setsid) sh -c 'echo >&3; exec sleep 600' &
exec sleep 600
"#;

#[test]
fn nodes_and_their_children_end_with_a_killed_command() {
    let sandbox = Sandbox::new(GLOMER);
    let alive = sandbox.path("alive");
    assert!(
        Command::new("mkfifo")
            .arg(&alive)
            .status()
            .unwrap()
            .success()
    );
    let mut run = sandbox
        .command("test -w echo --node-count 1 --bin")
        .args([&sandbox.executable("node", PARENT), Path::new("--"), &alive])
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let (ended, has_ended) = mpsc::channel();
    thread::spawn(move || {
        let mut nodes = fs::File::open(alive).unwrap();
        nodes.read_exact(&mut [0]).unwrap();
        run.kill().unwrap();
        run.wait().unwrap();
        ended.send(nodes.read_to_end(&mut Vec::new()).unwrap())
    });
    assert_eq!(has_ended.recv_timeout(Duration::from_secs(120)), Ok(0));
}

/// Runs a short test of a node where `glomer-clock` is not available, as on macOS or in Docker.
fn without_tracer(sandbox: &Sandbox, node: &str) -> Output {
    without_tracer_with(sandbox, node, "")
}

fn without_tracer_with(sandbox: &Sandbox, node: &str, options: &str) -> Output {
    let mut test = sandbox.test_command(
        &sandbox.executable("node", node),
        &format!("--node-count 1 --time-limit 1 --seed 1 {options}"),
    );
    // The filter applies to one thread and to the processes that it starts.
    let run = thread::spawn(move || {
        deny_tracer();
        test.output().unwrap()
    });
    run.join().unwrap()
}

#[test]
fn without_a_tracer_a_power_loss_is_refused() {
    let node = format!("#!/bin/sh\nexec '{}'\n", bin("flood"));
    let output = without_tracer_with(&Sandbox::new(GLOMER), &node, "--nemesis power-loss");
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(255), "{printed}");
    assert!(
        printed.contains("the fault `power-loss` needs the tracer"),
        "{printed}"
    );
}

#[test]
fn a_node_that_starts_slowly_needs_no_tracer() {
    // `cat` empties the pipe at once, so the node seems to have read its turn, as always on macOS.
    let node = format!("#!/bin/sh\ncat | {{ sleep 1; exec '{}'; }}\n", bin("flood"));
    let output = without_tracer(&Sandbox::new(GLOMER), &node);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
}

#[test]
fn without_a_tracer_a_node_that_fails_at_its_start_shows_its_output() {
    let node = "#!/bin/sh\necho 'panicked: no config' >&2\nexit 101\n";
    let printed = stderr(&without_tracer(&Sandbox::new(GLOMER), node));
    assert!(
        printed.contains("n0 ended at its start: exit code 101"),
        "{printed}"
    );
    assert!(printed.contains("panicked: no config"), "{printed}");
    assert!(!printed.contains("virtual time"), "{printed}");
}

#[test]
fn without_a_tracer_a_node_without_the_clock_protocol_is_refused() {
    let reply = r#"{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}"#;
    // Libraries ignore a message of an unknown type, or end.
    for unknown in [":", "exit 1"] {
        let node = format!(
            "#!/bin/sh\nwhile read -r line; do\n\
             case $line in *init*) echo '{reply}' ;; *) {unknown} ;; esac\ndone\n"
        );
        let output = without_tracer(&Sandbox::new(GLOMER), &node);
        let printed = stderr(&output);
        assert_eq!(output.status.code(), Some(255), "{printed}");
        assert!(printed.contains("(--clock real)"), "{printed}");
    }
}

#[test]
fn a_skip_is_visible_and_a_missing_tool_fails_in_ci() {
    const NAME: &str = "command::machines::a_skip_is_visible_and_a_missing_tool_fails_in_ci";
    if let Ok(name) = env::var("MISSING_TOOL") {
        deny_tracer();
        return assert!(!has_tracer() && tool(&name).is_none());
    }
    for is_ci in [false, true] {
        let output = glomer_test_support::again()
            .env("MISSING_TOOL", "no-such-tool")
            .env("FORBID_SKIPS", is_ci.to_string())
            .output()
            .unwrap();
        let skips = |reason| stderr(&output).contains(&format!("SKIPPED {NAME}: {reason}"));
        assert!(skips("the tracer needs"), "{output:?}");
        assert_eq!(skips("no-such-tool is not on the PATH"), !is_ci);
        assert_eq!(output.status.success(), !is_ci, "{output:?}");
    }
}

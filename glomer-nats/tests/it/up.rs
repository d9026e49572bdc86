//! Tests `glomer-nats up`.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpStream;
use std::path::{Path, PathBuf};

use crate::support::{Output, Running, Server, example, glomer_nats, until};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use crate::cluster::{PLAIN, carriers};

/// Returns the URL of the server that `up` started.
fn server_url(up: &Running) -> String {
    let printed = up.prints("Press Ctrl-C to end all of them");
    let url = printed.split("--server ").nth(1).unwrap();
    url.split_whitespace().next().unwrap().to_owned()
}

#[test]
fn up_starts_and_ends_server_services_and_nodes() {
    // Skip the test without a nats-server.
    if Server::start().is_none() {
        return;
    }
    let mut up = Running::start(&[&["up", "--nodes", "2", "--"], &PLAIN[..]].concat());
    let url = server_url(&up);
    let call = |node: &str, body: &str| Output::run(&["call", node, body, "--server", &url]);
    let output = call("n2", r#"{"type": "echo", "echo": 5}"#);
    assert_eq!(output.code, 0, "{output:?}");
    let output = call("n2", r#"{"type": "disk"}"#);
    assert!(output.stdout.contains("disk_ok"), "{output:?}");
    let output = call("lin-kv", r#"{"type": "write", "key": 1, "value": 2}"#);
    assert_eq!(output.code, 0, "{output:?}");
    assert!(output.stdout.contains("write_ok"), "{output:?}");

    up.signal(Signal::SIGINT);
    assert_eq!(up.ends(), Some(0));
    for node in ["n1", "n2"] {
        up.prints(&format!("{node}: the input has ended"));
    }
    let output = call("n2", r#"{"type": "read"}"#);
    assert!(
        output.stderr.contains("no connection to a NATS server"),
        "{output:?}"
    );
}

#[test]
fn concurrent_calls_of_up_have_their_own_servers() {
    if Server::start().is_none() {
        return;
    }
    let start = |_| Running::start(&[&["up", "--nodes", "1", "--"], &PLAIN[..]].concat());
    let ups: Vec<Running> = (0..3).map(start).collect();
    let servers: BTreeSet<String> = ups.iter().map(server_url).collect();
    assert_eq!(servers.len(), ups.len(), "{servers:?}");
    for mut up in ups {
        up.signal(Signal::SIGINT);
        assert_eq!(up.ends(), Some(0));
    }
}

/// Returns the content of a folder for temporary files.
fn content(folder: &TempDir) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap();
    entries.map(|entry| entry.unwrap().path()).collect()
}

#[test]
fn a_killed_up_leaves_no_process_and_the_next_one_removes_its_folder() {
    if Server::start().is_none() {
        return;
    }
    let temporary = TempDir::new().unwrap();
    let start = |program: &[&str]| {
        // Under `nohup`, the command would inherit that SIGHUP is ignored.
        let python = "import os, signal as s, sys; s.signal(s.SIGHUP, s.SIG_DFL); \
                      os.execv(sys.argv[1], sys.argv[1:])";
        let mut command = std::process::Command::new("python3");
        command.args(["-c", python, env!("CARGO_BIN_EXE_glomer-nats")]);
        command.args(["up", "--nodes", "1", "--"]).args(program);
        command.env("TMPDIR", temporary.path());
        Running::spawn(command)
    };
    // The program continues after the end of its input.
    let script = format!(
        "echo process $$. >&2; {} '{}'; sleep 1000",
        PLAIN[0], PLAIN[1]
    );
    let mut killed = start(&["sh", "-c", &script]);
    let url = server_url(&killed);
    let printed = killed.prints("n1: process ");
    let process = printed.split("n1: process ").nth(1).unwrap();
    let process = Path::new("/proc").join(process.split('.').next().unwrap());
    killed.signal(Signal::SIGKILL);
    assert_eq!(killed.ends(), None);
    let address = url.trim_start_matches("nats://");
    until("ended", || TcpStream::connect(address).is_err());
    // A process that has ended has no command line, even if no process has waited for it.
    until("ended", || {
        fs::read(process.join("cmdline")).map_or(true, |command| command.is_empty())
    });
    let left = content(&temporary);
    assert_eq!(left.len(), 1, "{left:?}");

    let mut next = start(&PLAIN);
    server_url(&next);
    let folders = content(&temporary);
    assert!(folders.len() == 1 && folders != left, "{folders:?}");
    // Closing the terminal sends SIGHUP.
    next.signal(Signal::SIGHUP);
    assert_eq!(next.ends(), Some(0));
    assert_eq!(content(&temporary), Vec::<PathBuf>::new());
}

#[test]
fn up_ends_if_a_node_does_not_start() {
    if Server::start().is_none() {
        return;
    }
    let mut up = Running::start(&["up", "--restarts", "0", "--", "false"]);
    assert_eq!(up.ends(), Some(1));
    up.prints("1 times in a row, and is not started again");
}

#[test]
fn a_missing_or_failing_server_program_is_an_error_with_its_name() {
    for (program, printed) in [
        ("no-such-server", "no-such-server not found: install it"),
        ("false", "false does not start"),
    ] {
        let mut command = glomer_nats(&["up", "--", "false"]);
        command.env("NATS_SERVER", program);
        let mut up = Running::spawn(command);
        assert_eq!(up.ends(), Some(1));
        up.prints(printed);
    }
}

/// Returns the arguments of the lines in the manual that run this command.
fn commands_of_the_manual() -> Vec<Vec<String>> {
    let page = include_str!("../../../docs/how-to/run-over-nats.md");
    let runs = page.lines().filter_map(|line| {
        let (_, args) = line.split_once("cargo run --release -p glomer-nats -- ")?;
        Some(shlex::split(args).unwrap())
    });
    runs.collect()
}

#[test]
fn the_commands_of_the_manual_work() {
    if Server::start().is_none() {
        return;
    }
    let node = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/nodes/broadcast.py");
    let commands = commands_of_the_manual();
    let words: Vec<Vec<&str>> = commands
        .iter()
        .map(|words| words.iter().map(String::as_str).collect())
        .collect();
    let [up, test, tell, read] = &words[..] else {
        panic!("{commands:?}");
    };
    // Use another node, which also repeats its messages.
    let (program, up) = up.split_last().unwrap();
    assert_eq!(*program, "target/release/broadcast");
    let mut up = Running::start(&[up, &["python3", node]].concat());
    let printed = up.prints("Press Ctrl-C to end all of them");
    // The printed commands must run the same program.
    let me = env!("CARGO_BIN_EXE_glomer-nats");
    let mut commands = printed.lines().filter_map(shlex::split);
    let is_call = |words: Vec<String>| words.iter().take(3).eq(&[me, "call", "n1"]);
    assert!(commands.any(is_call), "{printed}");
    // Another program may use the default port.
    let url = server_url(&up);
    let server = ["--server", &url];

    // Use a shorter time limit than the page.
    let limit = test.iter().position(|word| *word == "--time-limit");
    let mut test = test.clone();
    test[limit.unwrap() + 1] = "2";
    let store = TempDir::new().unwrap();
    let shorter = ["--recovery-time", "1", "--nemesis-interval", "1"];
    let kept = ["--store", store.path().to_str().unwrap()];
    let test: Vec<&str> = [&test, &server[..], &shorter, &kept].concat();
    let output = Output::run(&test);
    assert_eq!(output.code, 0, "{output:?}");
    assert!(!output.stderr.contains("earlier runs"), "{output:?}");

    let has_taken_it = || {
        let output = Output::run(&[tell, &server[..]].concat());
        output.stdout.contains("broadcast_ok")
    };
    until("broadcast", has_taken_it);
    let has_it = || {
        let output = Output::run(&[read, &server[..]].concat());
        output.stdout.contains("read_ok") && output.stdout.contains("7000")
    };
    until("delivered", has_it);

    // These nodes do not use their disks.
    let output = Output::run(&test);
    assert_eq!(output.code, 0, "{output:?}");
    // The server ends with the command, unless the command is killed.
    up.signal(Signal::SIGINT);
    assert_eq!(up.ends(), Some(0));
}

#[test]
fn up_ends_by_a_signal_without_its_server() {
    let Some(mut server) = Server::start() else {
        return;
    };
    let mut up = Running::start(&[&["up", "--server", &server.url(), "--"], &PLAIN[..]].concat());
    up.prints("Press Ctrl-C");
    server.kill();
    up.signal(Signal::SIGTERM);
    assert_eq!(up.ends(), Some(0));
}

#[test]
fn up_ends_with_its_own_server() {
    if Server::program().is_none() {
        return;
    }
    let temporary = TempDir::new().unwrap();
    let mut command = glomer_nats(&["up", "--nodes", "1", "--"]);
    command.args(PLAIN).env("TMPDIR", temporary.path());
    let mut up = Running::spawn(command);
    up.prints("Press Ctrl-C");
    // Each line of the server's log begins with the number of its process in brackets.
    let log: String = fs::read_to_string(content(&temporary)[0].join("nats-server.log")).unwrap();
    let last: &str = log.lines().last().unwrap();
    let process: i32 = last[1..last.find(']').unwrap()].parse().unwrap();
    kill(Pid::from_raw(process), Signal::SIGKILL).unwrap();
    assert_eq!(up.ends(), Some(1));
    up.prints("so the nodes end, too");
}

#[test]
fn each_node_starts_in_its_own_disk_folder() {
    if Server::program().is_none() {
        return;
    }
    // The program and the disk have relative paths.
    let dir = TempDir::new().unwrap();
    let wrapper = format!("#!/bin/sh\nexec python3 '{}'\n", PLAIN[1]);
    glomer_test_support::write_executable(dir.path().join("node"), wrapper);
    let mut command = glomer_nats(&["up", "--nodes", "2", "--", "./node"]);
    command.current_dir(&dir).env("GLOMER_DISK", "kept");
    let up = Running::spawn(command);

    for node in ["n1", "n2"] {
        let call = Output::run(&[
            "call",
            node,
            r#"{"type": "note"}"#,
            "--server",
            &server_url(&up),
        ]);
        assert_eq!(call.code, 0, "{call:?}");
        let notes = dir.path().join(format!("kept/{node}.disk/notes"));
        assert_eq!(fs::read_to_string(notes).unwrap(), node);
    }
}

#[test]
fn up_keeps_the_data_of_nodes_and_services_below_glomer_disk() {
    if Server::program().is_none() {
        return;
    }
    let disk = TempDir::new().unwrap();
    let start_nodes = |nodes: &str| {
        let mut command = glomer_nats(&["up", "--nodes", nodes, "--"]);
        command.arg(example("broadcast-node"));
        command.env("GLOMER_DISK", disk.path().join("new"));
        Running::spawn(command)
    };
    let start = || start_nodes("2");
    let call = |up: &Running, node: &str, body: &str| {
        Output::run(&["call", node, body, "--server", &server_url(up)]).stdout
    };
    let mut first = start();
    call(&first, "n2", r#"{"type": "broadcast", "message": 7000}"#);
    call(
        &first,
        "lin-kv",
        r#"{"type": "write", "key": 1, "value": 7001}"#,
    );

    let mut beside = start();
    assert_eq!(beside.ends(), Some(1));
    beside.prints("another process uses GLOMER_DISK=");
    #[cfg(feature = "test")]
    {
        let test = [
            "test",
            "-w",
            "echo",
            "--fresh",
            "--server",
            &server_url(&first),
        ];
        assert_eq!(Output::run(&test).code, 255);
    }
    first.signal(Signal::SIGTERM);
    assert_eq!(first.ends(), Some(0));

    let mut fewer = start_nodes("1");
    assert_eq!(fewer.ends(), Some(1));
    fewer.prints("add --nodes 2");

    let mut second = start();
    assert!(call(&second, "n2", r#"{"type": "read"}"#).contains("7000"));
    assert!(call(&second, "lin-kv", r#"{"type": "read", "key": 1}"#).contains("7001"));
    second.signal(Signal::SIGTERM);
    assert_eq!(second.ends(), Some(0));

    fs::remove_dir_all(disk.path().join("new/jetstream")).unwrap();
    let mut without_streams = start();
    assert_eq!(without_streams.ends(), Some(1));
    without_streams.prints("--create-streams");
}

#[test]
fn up_creates_no_stream_for_a_cluster_that_already_runs() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(&server, &["n1"], &PLAIN);
    let target = ["--server", &server.url(), "--cluster", "test"];
    let output = Output::run(&[&["up"], &target[..], &["--"], &PLAIN].concat());
    assert_eq!(output.code, 1, "{output:?}");
    let mut services = Running::start(&[&["services"], &target[..]].concat());
    services.prints("does not exist");
    assert_eq!(services.ends(), Some(1));
}

#[test]
fn a_printed_command_keeps_an_ipv6_address_and_deletes_nothing() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url().replace("127.0.0.1", "[::ffff:127.0.0.1]");
    let up =
        Running::start(&[&["up", "--nodes", "1", "--server", &url, "--"], &PLAIN[..]].concat());
    let printed = up.prints("Press Ctrl-C");
    assert!(!printed.contains("--fresh"), "{printed}");
    let call = printed.lines().find(|line| line.contains(" call n1 "));
    let call = shlex::split(call.unwrap()).unwrap();
    let output = Output::run(&Vec::from_iter(call[1..].iter().map(String::as_str)));
    assert!(output.stdout.contains("read_ok"), "{output:?}");
}

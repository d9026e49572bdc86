//! The stdio driver: a real process over real pipes.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::{Command, Stdio};
use std::thread;

use glomer_test_support::Process;
use serde_json::json;

use crate::bin;

fn probe(environment: &[(&str, &str)]) -> Process {
    Process::start(bin("probe"), environment)
}

#[test]
fn a_node_replies_while_its_input_is_idle() {
    let mut node = probe(&[]);
    node.init();
    assert_eq!(node.receive_type("init_ok")["in_reply_to"], 0);
    for id in 1..100 {
        node.send(json!({"type": "echo", "echo": "a", "msg_id": id}));
        assert_eq!(node.receive_type("echo_ok")["in_reply_to"], id);
    }
    let (status, _, stderr) = node.finish();
    assert!(status.success());
    assert_eq!(stderr, "", "a node without errors logs nothing");
}

#[test]
fn timers_fire_without_input() {
    let mut node = probe(&[]);
    node.init();
    for beats in 1..=3 {
        assert_eq!(node.receive_type("beat")["beats"], beats);
    }
    node.send(json!({"type": "nap", "ms": 3, "msg_id": 1}));
    assert_eq!(node.receive_type("nap_ok")["in_reply_to"], 1);
}

#[test]
fn a_node_answers_all_requests_before_it_ends() {
    let mut node = probe(&[]);
    let mut input = Vec::new();
    for id in 0..50_000 {
        let body = match id {
            0 => json!({"type": "init", "msg_id": 0, "node_id": "n1", "node_ids": ["n1"]}),
            _ => json!({"type": "echo", "echo": "x".repeat(id % 300), "msg_id": id}),
        };
        writeln!(
            input,
            "{}",
            json!({"src": "c1", "dest": "n1", "body": body})
        )
        .unwrap();
    }
    // The last request has no line feed.
    input.pop();
    // The test reads the output later: the pipe fills up, and the node blocks.
    let mut stdin = node.take_stdin();
    let writer = thread::spawn(move || stdin.write_all(&input).unwrap());
    let (status, messages, _) = {
        let mut answered = vec![0; 50_000];
        let mut line = String::new();
        while node.stdout.read_line(&mut line).unwrap() > 0 {
            let message: serde_json::Value = serde_json::from_str(&line).unwrap();
            if let Some(id) = message["body"]["in_reply_to"].as_u64() {
                answered[usize::try_from(id).unwrap()] += 1;
            }
            line.clear();
        }
        assert!(answered.iter().all(|count| *count == 1));
        node.finish()
    };
    writer.join().unwrap();
    assert!(status.success());
    assert!(messages.is_empty());
}

#[test]
fn waiting_requests_get_an_error_at_the_end_of_input() {
    let mut node = probe(&[]);
    node.init();
    node.send(json!({"type": "ask", "peer": "n2", "msg_id": 5}));
    node.send(json!({"type": "nap", "ms": 3_600_000, "msg_id": 6}));
    let (status, messages, _) = node.finish();
    assert!(status.success());
    for id in [5, 6] {
        let answers: Vec<_> = messages
            .iter()
            .filter(|message| message["body"]["in_reply_to"] == id)
            .collect();
        assert_eq!(answers.len(), 1);
        assert_eq!(answers[0]["body"]["code"], 0);
    }
}

#[test]
fn a_node_ends_without_an_error_when_its_output_is_closed() {
    let mut node = probe(&[]);
    node.init();
    node.receive_type("init_ok");
    let (status, stderr) = node.hang_up(json!({"type": "echo", "echo": "a", "msg_id": 1}));
    assert!(status.success());
    assert_eq!(stderr, "");
}

#[test]
fn a_handlers_println_goes_to_stderr() {
    let mut node = probe(&[]);
    node.init();
    node.send(json!({"type": "print", "text": "not a message", "msg_id": 1}));
    assert_eq!(node.receive_type("print_ok")["in_reply_to"], 1);
    let (_, _, stderr) = node.finish();
    assert_eq!(stderr, "not a message\n");
}

#[test]
fn a_node_logs_the_location_of_a_panic_and_continues() {
    let mut node = probe(&[]);
    node.init();
    node.send(json!({"type": "panic", "msg_id": 1}));
    assert_eq!(node.receive_type("error")["code"], 13);
    node.send(json!({"type": "echo", "echo": "alive", "msg_id": 2}));
    assert_eq!(node.receive_type("echo_ok")["echo"], "alive");
    let (_, _, stderr) = node.finish();
    assert!(stderr.contains("handler `panic` at "), "{stderr}");
    assert_eq!(stderr.matches("probe.rs:").count(), 2, "{stderr}");
    assert!(stderr.contains("as asked"), "{stderr}");
}

#[test]
fn a_panic_is_logged_after_the_program_has_replaced_the_panic_hook() {
    let mut node = probe(&[]);
    node.init();
    node.send(json!({"type": "hook", "msg_id": 1}));
    node.send(json!({"type": "panic", "msg_id": 2}));
    assert_eq!(node.receive_type("error")["code"], 13);
    let (_, _, stderr) = node.finish();
    assert!(stderr.contains("handler `panic` at "), "{stderr}");
    assert!(stderr.ends_with("panicked: as asked\n"), "{stderr}");
}

#[test]
fn a_panic_that_ends_the_process_is_written_to_stderr() {
    let mut node = probe(&[]);
    node.init();
    node.send(json!({"type": "panic_twice", "msg_id": 1}));
    let (status, _, stderr) = node.finish();
    assert!(!status.success());
    for part in ["in the handler", "in the destructor", "the node ends"] {
        assert!(stderr.contains(part), "{part}: {stderr}");
    }
}

#[test]
fn a_malformed_line_is_logged_with_its_number() {
    let mut node = probe(&[]);
    node.init();
    node.write(b"\n{\"no\": \"message\"}\n\xff\xfe\n");
    node.send(json!({"type": "echo", "echo": "alive", "msg_id": 2}));
    assert_eq!(node.receive_type("echo_ok")["echo"], "alive");
    let (status, _, stderr) = node.finish();
    assert!(status.success());
    assert!(
        stderr.contains("line 3 ignored: missing field `src`"),
        "{stderr}"
    );
    assert!(stderr.contains("line 4 ignored: not UTF-8"), "{stderr}");
    assert_eq!(stderr.lines().count(), 2);
}

#[test]
fn the_log_level_comes_from_the_environment() {
    for (level, lines) in [("off", 0), ("warn", 1), ("info", 2), ("debug", 3)] {
        let mut node = probe(&[("GLOMER_LOG", level)]);
        node.init();
        node.write(b"garbage\n");
        node.send(json!({"type": "echo_ok", "in_reply_to": 77}));
        let (_, _, stderr) = node.finish();
        assert_eq!(stderr.lines().count(), lines, "{level}: {stderr}");
    }
    let (status, _, stderr) = probe(&[("GLOMER_LOG", "loud")]).finish();
    assert!(!status.success());
    assert_eq!(
        stderr,
        "glomer error: GLOMER_LOG: `loud` is not a log level; use off, error, warn, info or debug\n"
    );
}

#[test]
fn a_node_with_two_handlers_for_one_type_does_not_start() {
    let node = Process::start(bin("ambiguous"), &[]);
    let (status, _, stderr) = node.finish();
    assert_eq!(status.code(), Some(1));
    assert!(stderr.contains("handle `echo`"), "{stderr}");
    assert_eq!(stderr.matches("ambiguous.rs:").count(), 2, "{stderr}");
}

#[test]
fn functions_without_a_state_run_in_every_node() {
    for (environment, state, alone) in [
        (&[][..], "own", "error"),
        (&[("STATELESS", "1")], "any", "alone_ok"),
    ] {
        let mut node = Process::start(env!("CARGO_BIN_EXE_stateless"), environment);
        node.init();
        node.send(json!({"type": "await_tick", "msg_id": 2}));
        node.receive_type("await_tick_ok");
        node.send(json!({"type": "who", "msg_id": 3}));
        assert_eq!(node.receive_type("who_ok")["state"], state);
        node.send(json!({"type": "alone", "msg_id": 4}));
        node.receive_type(alone);

        let (status, _, stderr) = node.finish();
        assert!(
            status.success() && stderr.contains("initialized"),
            "{stderr}"
        );
        assert!(!stderr.contains("`tick`"), "{stderr}");
    }
}

#[test]
fn a_node_without_handlers_does_not_start() {
    let (status, output, stderr) = Process::start(bin("nobody"), &[]).finish();
    assert_eq!(status.code(), Some(1));
    assert!(output.is_empty(), "{output:?}");
    for part in [
        "no `#[handler]` uses the state type `u8`",
        ">()` in `main`",
        "`echo` at challenges/src/echo.rs:",
    ] {
        assert!(stderr.contains(part), "{stderr}");
    }
}

#[test]
fn a_thread_wakes_a_future_without_input() {
    let mut node = turns();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    for id in 1..20 {
        node.send(json!({"type": "read_elsewhere", "port": port, "msg_id": id}));
        // The node waits for its thread, and the thread for this connection.
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(b"from elsewhere").unwrap();
        drop(stream);
        let answer = node.receive_type("read_elsewhere_ok");
        assert_eq!(answer["text"], "from elsewhere");
    }
}

#[test]
fn timers_without_delay_do_not_block_messages() {
    let mut node = turns();
    for kind in ["again", "hasty", "drowsy"] {
        node.send(json!({ "type": kind }));
    }
    for id in 1..100 {
        node.send(json!({"type": "echo", "echo": "alive", "msg_id": id}));
        assert_eq!(node.receive_type("echo_ok")["in_reply_to"], id);
    }
    let (status, ..) = node.finish();
    assert!(status.success());
}

/// Starts a node without timers and initializes it.
fn turns() -> Process {
    let mut node = Process::start(bin("turns"), &[]);
    node.init();
    node.receive_type("init_ok");
    node
}

/// Makes a node log so many malformed lines and a panic, and checks that it still replies.
fn logs_lines(lines: usize, mut node: Process) -> Process {
    node.init();
    for _ in 0..lines {
        node.write(b"garbage\n");
    }
    node.send(json!({"type": "panic", "msg_id": 1}));
    assert_eq!(node.receive_type("error")["code"], 13);
    node.send(json!({"type": "echo", "echo": "alive", "msg_id": 2}));
    assert_eq!(node.receive_type("echo_ok")["echo"], "alive");
    node
}

#[test]
fn a_node_continues_with_a_broken_stderr() {
    let (reader, closed) = io::pipe().unwrap();
    drop(reader);
    let mut broken = vec![Stdio::from(closed)];
    if let Ok(full) = File::options().write(true).open("/dev/full") {
        broken.push(full.into());
    } else {
        glomer_test_support::skip("its second case needs /dev/full");
    }
    for stderr in broken {
        let node = Process::start_with(bin("probe"), &[], stderr);
        let mut node = logs_lines(10, node);
        // `println!` panics in this handler: the runtime protects only its own log.
        node.send(json!({"type": "print", "text": "nowhere", "msg_id": 3}));
        assert_eq!(node.receive_type("error")["code"], 13);
        let (status, ..) = node.finish();
        assert!(status.success());
    }
}

#[test]
fn a_full_stderr_loses_no_error_and_counts_the_other_lines() {
    const LINES: usize = 400;
    let mut node = probe(&[]);
    node.init();
    let text = "x".repeat(64 << 10);
    for _ in 0..LINES {
        node.send(json!({"type": "log", "text": text}));
    }
    node.send(json!({"type": "panic", "msg_id": 1}));
    assert_eq!(node.receive_type("error")["code"], 13);

    let mut written = 0;
    let mut panics = 0;
    let mut lost = 0;
    for line in BufReader::new(node.take_stderr()).lines() {
        let line = line.unwrap();
        if line.ends_with("could not be written to standard error") {
            lost = line.split(' ').nth(2).unwrap().parse().unwrap();
            break;
        }
        written += usize::from(line == text);
        panics += usize::from(line.contains("as asked"));
    }
    assert_eq!((written + lost, panics), (LINES, 1));
    assert!(
        written > 250 && lost > 100,
        "{written} written, {lost} lost"
    );
    let (status, ..) = node.finish();
    assert!(status.success());
}

#[test]
fn a_node_ends_with_a_full_stderr() {
    let node = logs_lines(20_000, probe(&[]));
    let (status, ..) = node.finish();
    assert!(status.success());
}

#[test]
fn non_blocking_pipes_lose_no_messages() {
    const REQUESTS: usize = 3_000;
    let (stdin, mut input) = io::pipe().unwrap();
    let (output, stdout) = io::pipe().unwrap();
    rustix::io::ioctl_fionbio(&stdin, true).unwrap();
    rustix::io::ioctl_fionbio(&stdout, true).unwrap();
    let mut child = Command::new(bin("turns"))
        .stdin(stdin)
        .stdout(stdout)
        .spawn()
        .unwrap();
    let writer = thread::spawn(move || {
        let init = json!({"type": "init", "msg_id": 0, "node_id": "n1", "node_ids": ["n1"]});
        for id in 0..REQUESTS {
            // Some lines are far longer than the buffer of a pipe.
            let length = if id % 1000 == 500 { 1 << 20 } else { id % 300 };
            let echo = json!({"type": "echo", "echo": "x".repeat(length), "msg_id": id});
            let body = if id == 0 { &init } else { &echo };
            let line = json!({"src": "c1", "dest": "n1", "body": body}).to_string() + "\n";
            input.write_all(line.as_bytes()).unwrap();
        }
    });
    let mut answers = String::new();
    BufReader::new(output).read_to_string(&mut answers).unwrap();
    writer.join().unwrap();
    assert!(child.wait().unwrap().success());
    let ids = answers.lines().map(|line| {
        let message: serde_json::Value = serde_json::from_str(line).unwrap();
        message["body"]["in_reply_to"].as_u64().unwrap()
    });
    assert!(
        ids.eq(0..REQUESTS as u64),
        "one reply to each request, in order"
    );
}

//! A run is not completed after a crash, or after a loss that no fault asked for.

use std::fs;
use std::time::Duration;

use crate::support::{Link, Running, Server, delayed, glomer_nats, until};
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::cluster::{PLAIN, TestClient, carrier, carriers, scripted};
use crate::limits::configured;
use crate::second_test::test;

/// A test that outlasts each timeout of these tests, unless something ends it.
struct LongTest {
    command: Running,
    folder: TempDir,
}

impl LongTest {
    fn start(server: &Server) -> LongTest {
        LongTest::with(server, "--time-limit 600")
    }

    fn with(server: &Server, options: &str) -> LongTest {
        LongTest::at(&server.url(), options)
    }

    fn at(url: &str, options: &str) -> LongTest {
        let folder = TempDir::new().unwrap();
        let mut command = glomer_nats(&["test", "--server", url, "--cluster", "test"]);
        command
            .args(["-w", "echo", "--rate", "30"])
            .args(options.split(' '))
            .current_dir(&folder);
        LongTest {
            command: Running::spawn(command),
            folder,
        }
    }

    /// Asserts that the run is not completed and blames no node. Returns its results.
    fn ends_with(mut self, said: &str) -> Value {
        assert_eq!(self.command.ends(), Some(255));
        self.command.prints(said);
        let results = fs::read(self.folder.path().join("store/latest/results.json")).unwrap();
        let results: Value = serde_json::from_slice(&results).unwrap();
        assert_eq!(results["valid?"], "unknown", "{results}");
        results
    }
}

#[test]
fn a_drop_names_its_limit_and_keeps_the_journal() {
    for (script, said) in [
        ("send(me, type='x' * 1_100_000)", "raise `max_payload`"),
        ("body['echo'] = 'x' * 1_100_000", "raise `max_payload`"),
        ("send(me, type='x' * 17_000_000)", "limit of 16 MiB"),
        (
            "[send(me, type='x', data='x' * 400_000) for _ in range(90)]; signal.pause()",
            "limit of 32 MiB",
        ),
    ] {
        let Some(server) = Server::start() else {
            return;
        };
        let _nodes = carriers(
            &server,
            &["n1"],
            &scripted("send(me, type='hello')", script),
        );
        let results: Value = LongTest::start(&server).ends_with(said);
        assert!(
            results["net"]["servers"]["send-count"].as_u64() > Some(0),
            "{results}"
        );
    }
}

#[test]
fn a_message_just_below_the_limit_keeps_the_journal() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(
        &server,
        &["n1"],
        &scripted("", "send(me, type='x', data='x' * (2**20 - 130))"),
    );
    let output = test(&server, "-w echo");
    assert!(
        output.code == 0 && !output.stderr.contains("incomplete"),
        "{output:?}"
    );
}

#[test]
fn a_message_without_permission_ends_the_run() {
    let config = r#"no_auth_user: ann
        authorization { users: [{user: ann, password: ann, permissions: {publish: {deny: "*.*.*.lin-kv"}}}] }"#;
    let Some((server, _file)) = configured(config) else {
        return;
    };
    let _nodes = carriers(
        &server,
        &["n1"],
        &scripted("", "send('lin-kv', type='read')"),
    );
    LongTest::start(&server).ends_with("change the permissions");
}

#[test]
fn a_node_receives_messages_before_it_replies_to_init() {
    let Some(server) = Server::start() else {
        return;
    };
    let program = scripted(
        "print('began', file=sys.stderr); send('n2', type='hello') if me == 'n1' else input()",
        "",
    );
    let nodes = ["n1", "n2"].map(|id| carrier(&server, id, "n1,n2", &[], &program));
    for node in &nodes {
        node.prints("began");
    }
    let output = test(&server, "-w echo");
    assert_eq!(output.code, 0, "{output:?}");
}

#[test]
fn a_crash_ends_the_run_as_under_glomer_test() {
    for (script, restarts, status) in [
        ("sys.exit(3)", "10", "exit code 3"),
        ("sys.exit(0)", "0", "exit code 0"),
        ("os.kill(os.getpid(), 14)", "10", "signal SIGALRM"),
    ] {
        let Some(server) = Server::start() else {
            return;
        };
        let node = carrier(
            &server,
            "n1",
            "n1",
            &["--restarts", restarts],
            &scripted("", script),
        );
        node.prints("n1 is ready");
        let results = LongTest::start(&server).ends_with(&format!("n1 ended by itself: {status}"));
        assert!(results.to_string().contains("node-crashed"), "{results}");
    }
}

#[test]
fn a_kill_from_outside_is_only_a_caveat() {
    let Some(server) = Server::start() else {
        return;
    };
    let folder = TempDir::new().unwrap();
    let once = format!(
        "if os.path.exists({0:?}): os.rmdir({0:?}); os.kill(os.getpid(), 9)",
        folder.path()
    );
    let _nodes = carriers(&server, &["n1"], &scripted("", &once));
    let output = test(&server, "-w echo");
    assert_ne!(output.code, 255, "{output:?}");
    assert!(
        format!("{output:?}").contains("n1 ended by itself 1 time"),
        "{output:?}"
    );
    assert!(!output.stdout.contains("looks good"), "{output:?}");
}

/// Starts a server, a node and a test, and waits until clients send requests.
fn under_load() -> Option<(Server, Running, LongTest)> {
    let server = Server::start()?;
    let node = carriers(
        &server,
        &["n1"],
        &[&PLAIN[..], &["stderr", "busy"]].concat(),
    )
    .remove(0);
    let test = LongTest::start(&server);
    node.prints("n1: busy");
    Some((server, node, test))
}

#[test]
fn a_test_ends_when_its_server_ends_or_falls_silent() {
    for lose in [Server::kill, |server: &mut Server| server.pause()] {
        let Some((mut server, _node, test)) = under_load() else {
            return;
        };
        lose(&mut server);
        test.ends_with("the test lost its connection to NATS");
    }
}

#[test]
fn a_signal_ends_a_test_whose_server_is_silent() {
    let Some((server, _node, test)) = under_load() else {
        return;
    };
    server.pause();
    test.command.signal(Signal::SIGTERM);
    test.ends_with("the run was interrupted");
}

#[test]
fn a_carrier_that_ends_is_named() {
    let Some((_server, node, test)) = under_load() else {
        return;
    };
    node.signal(Signal::SIGTERM);
    let results: Value = test.ends_with("the carrier of n1 does not reply (no responders)");
    assert!(
        results.to_string().contains("cluster-unreachable"),
        "{results}"
    );
}

#[test]
fn a_lost_connection_fails_neither_a_run_that_survives_it_nor_a_node() {
    // The server closes the connection after a subject that is too long.
    let disconnect = "send(message['src'], type='echo_ok', echo=ECHO, in_reply_to=body['msg_id']); send('c:' + 'x' * 5_000, type='x')";
    for (echo, code) in [("body['echo']", 0), ("'wrong'", 255)] {
        let Some(server) = Server::start() else {
            return;
        };
        let _nodes = carriers(
            &server,
            &["n1"],
            &scripted("", &disconnect.replace("ECHO", echo)),
        );
        let mut test = LongTest::with(&server, "--time-limit 2");
        assert_eq!(test.command.ends(), Some(code));
        test.command.prints("when it lost its connection to NATS");
    }
}

#[test]
fn a_node_is_not_blamed_for_the_refusals_of_its_carrier() {
    let Some(server) = Server::start() else {
        return;
    };
    let folder = TempDir::new().unwrap();
    let once = format!(
        "if os.path.exists({0:?}): os.rmdir({0:?}); os.kill(os.getpid(), 15)",
        folder.path()
    );
    let _nodes = carriers(&server, &["n1"], &scripted("", &once));
    let output = test(&server, "-w echo --rate 300 --concurrency 100");
    assert_eq!(output.code, 0, "{output:?}");
}

#[test]
fn an_echo_node_is_blamed_for_a_request_that_it_drops_itself() {
    let Some(server) = Server::start() else {
        return;
    };
    let script = "body['msg_id'] = 0";
    let _nodes = carriers(&server, &["n1"], &scripted("", script));
    let output = test(&server, "-w echo --rate 30 --no-shrink");
    assert!(
        output.code == 1 && output.stdout.contains("never got a reply"),
        "{output:?}"
    );
}

#[test]
fn the_closing_line_names_an_outage_and_not_the_request_that_it_lost() {
    let Some(mut server) = Server::start() else {
        return;
    };
    // The server ends while this request waits for its reply.
    let script = "print('busy', file=sys.stderr); body['msg_id'] = 0";
    let node = carriers(&server, &["n1"], &scripted("", script)).remove(0);
    let mut test = LongTest::with(&server, "--time-limit 8");
    node.prints("n1: busy");
    server.kill();
    server.serve();
    assert_eq!(test.command.ends(), Some(0));
    let printed = test.command.prints("Valid, but ");
    let closing = printed.lines().rfind(|line| line.contains("Valid, but "));
    assert!(closing.unwrap().contains("NATS"), "{printed}");
    assert!(!printed.contains("without a fault"), "{printed}");
}

#[test]
fn a_schedule_of_other_nodes_is_refused() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(&server, &["n1", "n2"], &scripted("", ""));
    let file = tempfile::NamedTempFile::new().unwrap();
    let schedule = r#"{"workload": "echo", "seed": 1, "nodes": ["n1"], "concurrency": 1, "time-limit": 1,
        "operations": [], "faults": []}"#;
    fs::write(&file, schedule).unwrap();
    let output = test(&server, &format!("--schedule {}", file.path().display()));
    assert!(
        output.code == 255 && output.stderr.contains("has n1,n2"),
        "{output:?}"
    );
}

#[test]
fn a_node_is_not_blamed_for_a_service_that_does_not_answer() {
    for (options, code) in [
        ("--time-limit 1", 0),
        ("--time-limit 1 --availability total", 255),
    ] {
        let Some(server) = Server::start() else {
            return;
        };
        // The client gets no reply, as if the node waited for the service.
        let script = "send('lin-kv', type='read', key=1, msg_id=1); body['msg_id'] = 0";
        let _nodes = carriers(&server, &["n1"], &scripted("", script));
        let mut test = LongTest::with(&server, options);
        assert_eq!(test.command.ends(), Some(code));
        test.command
            .prints("service lin-kv did not answer a request of n1");
    }
}

#[test]
fn a_node_must_start_within_the_given_timeout() {
    let Some(server) = Server::start() else {
        return;
    };
    let program = scripted("print('began', file=sys.stderr); signal.pause()", "");
    let node = carrier(&server, "n1", "n1", &[], &program);
    node.prints("began");
    LongTest::with(&server, "--init-timeout 12").ends_with("within 12");
}

#[test]
fn a_test_keeps_a_bounded_part_of_the_journals() {
    let Some(server) = Server::start() else {
        return;
    };
    // The carrier keeps all 30 MB, which are more than the share of one of four nodes.
    let script = "me == 'n1' and [send('lin-kv', type='x', data='x' * 500) for _ in range(45_000)]";
    let _nodes = carriers(&server, &["n1", "n2", "n3", "n4"], &scripted(script, ""));
    let output = test(&server, "-w echo --init-timeout 60");
    assert!(
        output.code == 0 && output.stderr.contains("the journal of n1 is incomplete"),
        "{output:?}"
    );
}

#[test]
fn a_request_that_a_service_loses_just_before_the_end_is_noticed() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(
        &server,
        &["n1"],
        &scripted("", "send('lin-kv', type='read', key=1, msg_id=1)"),
    );
    let output = test(&server, "-w echo --probes false");
    assert!(
        format!("{output:?}").contains("lin-kv did not answer"),
        "{output:?}"
    );
}

#[test]
fn a_stalled_server_is_named() {
    let Some((server, _node, test)) = under_load() else {
        return;
    };
    server.pause();
    test.ends_with("the server did not reply to the test for 2 s");
}

#[test]
fn a_test_with_kills_warns_of_a_node_without_a_disk() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(&server, &["n1"], &scripted("", ""));
    let output = test(&server, "-w echo --nemesis kill --nemesis-interval 0.5");
    assert!(
        format!("{output:?}").contains("n1 has no disk"),
        "{output:?}"
    );
}

/// Waits until the clients of this server reach n1, or until they do not.
fn wait_for_route(server: &Server, is_up: bool) {
    let client = TestClient::new(server);
    let echo = json!({"type": "echo", "echo": 1, "msg_id": 1});
    until("the route", || {
        client.try_call("n1", &echo).is_some() == is_up
    });
}

#[test]
fn a_node_is_not_blamed_for_a_message_that_nats_loses_between_nodes() {
    let config = tempfile::NamedTempFile::new().unwrap();
    let Some(mut servers) = Server::cluster_with(2, &["-c", config.path().to_str().unwrap()])
    else {
        return;
    };
    // Only the server of n1 loses messages to n2, so the test reaches both nodes.
    servers[1].kill();
    fs::write(&config, r#"mappings { "glomer.test.node.n2": nowhere }"#).unwrap();
    servers[1].serve();

    for (script, code) in [("pass", 0), ("body['echo'] = 'wrong'", 255)] {
        let program = scripted("me == 'n1' and send('n2', type='hello')", script);
        let nodes = [("n1", 1), ("n2", 0)]
            .map(|(id, server)| carrier(&servers[server], id, "n1,n2", &[], &program));
        for node in &nodes {
            node.prints("is ready");
        }
        wait_for_route(&servers[0], true);
        let mut test = LongTest::with(&servers[0], "--time-limit 2 --no-shrink");
        assert_eq!(test.command.ends(), Some(code));
        test.command.prints("NATS lost a message from n1 to n2");
    }
}

#[test]
fn messages_that_a_fault_drops_or_delays_are_no_outage() {
    let Some(server) = Server::start() else {
        return;
    };
    let send = "[send(node, type='x') for node in ['n1', 'n2'] * 50]";
    let _nodes = carriers(&server, &["n1", "n2"], &scripted(send, send));
    let options =
        "-w echo --probes false --latency 200 --nemesis loss,duplicate --nemesis-interval 0.2";
    let output = test(&server, options);
    assert!(
        output.code == 0 && !format!("{output:?}").contains("NATS lost"),
        "{output:?}"
    );
}

/// Starts n1 on the second server and a test on the first, and waits until clients send requests.
fn across_servers(servers: &[Server], options: &str) -> (Running, LongTest) {
    let program = scripted("", "print('busy', file=sys.stderr)");
    let more = ["--server-timeout", "3000"];
    let node = carrier(&servers[1], "n1", "n1", &more, &program);
    node.prints("n1 is ready");
    wait_for_route(&servers[0], true);
    let test = LongTest::with(&servers[0], options);
    node.prints("n1: busy");
    (node, test)
}

#[test]
fn a_short_outage_of_a_route_neither_ends_a_run_nor_counts_against_a_node() {
    for (options, code) in [
        ("--time-limit 8 --nemesis pause --nemesis-interval 0.1", 0),
        ("--time-limit 8 --availability total", 255),
    ] {
        let Some((servers, links)) = Server::cluster_with_links(2) else {
            return;
        };
        let (_node, mut test) = across_servers(&servers, options);
        links.iter().for_each(Link::cut);
        wait_for_route(&servers[0], false);
        links.iter().for_each(Link::restore);
        assert_eq!(test.command.ends(), Some(code));
        test.command.prints("did not reply to the test for a while");
    }
}

#[test]
fn a_run_outlasts_a_pause_of_the_server_of_a_carrier() {
    // The carrier learns of no other server.
    let Some(servers) = Server::cluster_with(2, &["--no_advertise"]) else {
        return;
    };
    let (node, mut test) = across_servers(&servers, "--time-limit 15");
    servers[1].pause();
    // This takes the 3 s of --server-timeout, and the 5 s of an attempt.
    node.prints("cannot reconnect");
    servers[1].resume();
    assert_eq!(test.command.ends(), Some(0));
    test.command.prints("when it lost its connection to NATS");
}

#[test]
fn a_node_is_not_blamed_after_its_carrier_was_replaced() {
    let Some(server) = Server::start() else {
        return;
    };
    // All echoes are wrong, so the only client has got two such replies when the node is busy.
    let wrong = "send = lambda dest, right=send, **body: right(dest, **{**body, 'echo': 'wrong'})";
    let program = scripted(wrong, "print('busy', file=sys.stderr)");
    let first = carriers(&server, &["n1"], &program).remove(0);
    let test = LongTest::with(&server, "--time-limit 4 --no-shrink");
    first.prints("n1: busy");
    // The test does not run while the node has no carrier, so only the missing journal shows the restart.
    test.command.signal(Signal::SIGSTOP);
    drop(first);
    let _second = carriers(&server, &["n1"], &program);
    test.command.signal(Signal::SIGCONT);
    test.ends_with("the carrier of n1 restarted");
}

#[test]
fn a_distant_test_ends_although_its_nodes_keep_sending() {
    let Some(server) = Server::start() else {
        return;
    };
    // The interval is far below the test's round trip.
    let gossip = "signal.signal(signal.SIGALRM, lambda *_: os.write(1, b'{\"src\": \"n1\", \"dest\": \"n1\", \"body\": {\"type\": \"x\"}}\\n')); \
        signal.setitimer(signal.ITIMER_REAL, 0.02, 0.02)";
    let program = scripted(gossip, "");
    let _nodes = carriers(&server, &["n1"], &program);
    let url = delayed(&server.url(), Duration::from_millis(100));
    let mut test = LongTest::at(&url, "--time-limit 1 --probes false");
    assert_eq!(test.command.ends(), Some(0));
}

//! Tests `glomer-nats test` on a live cluster.

use std::fs;

use crate::support::{Output, Running, Server, example, solution, until};
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::cluster::{PLAIN, TestClient, carrier, carriers};

const NODES: [&str; 3] = ["n1", "n2", "n3"];

fn start(server: &Server, arguments: &[&str]) -> Vec<Running> {
    let node = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/nodes/broadcast.py");
    carriers(server, &NODES, &[&["python3", node], arguments].concat())
}

/// Runs a workload. Returns the output, the stored files and the results.
fn tested(server: &Server, workload: &str, more: &[&str]) -> (Output, TempDir, Value) {
    let store = TempDir::new().unwrap();
    let dir = store.path().to_str().unwrap();
    let url = server.url();
    let target = [
        "test",
        "--server",
        &url,
        "--cluster",
        "test",
        "--store",
        dir,
    ];
    let workload = [
        "-w",
        workload,
        "--rate",
        "20",
        "--time-limit",
        "3",
        "--seed",
        "1",
    ];
    let mut times = vec!["--recovery-time", "1"];
    if more.iter().any(|word| word.starts_with("--nemesis")) {
        times.extend(["--nemesis-interval", "1"]);
    }
    let output = Output::run(&[&target[..], &workload, &times, more].concat());
    let results = store.path().join("latest/results.json");
    let results = fs::read(results).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    (output, store, serde_json::from_slice(&results).unwrap())
}

/// The options for repeated partitions.
const PARTITION: [&str; 2] = ["--nemesis", "partition"];

#[test]
fn a_node_that_repeats_its_messages_survives_a_partition() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = start(&server, &[]);
    let client = TestClient::new(&server);
    // The run deletes the values of earlier runs.
    client.call("n1", &json!({"type": "broadcast", "message": 1_000_000}));
    let (output, store, results) = tested(&server, "broadcast", &PARTITION);
    assert_eq!(output.code, 0, "{output:?}");
    assert_eq!(results["valid?"], true);
    // The results and the page contain the messages in the carriers' journals.
    let servers = &results["net"]["servers"];
    assert!(servers["recv-count"].as_u64().unwrap() > 0, "{results}");
    let page = fs::read_to_string(store.path().join("latest/index.html")).unwrap();
    assert!(page.contains("learn_ok"));
    // The run has ended all faults and journals.
    let read = client.call("n2", &json!({"type": "read"}));
    let messages = read["messages"].as_array().unwrap();
    assert!(!messages.is_empty() && !messages.contains(&json!(1_000_000)));
    client.call("n1", &json!({"type": "broadcast", "message": 1_000_001}));
    client.call("n1", &json!({"type": "read"}));
    until("delivered", || {
        let read = client.call("n3", &json!({"type": "read"}));
        read.to_string().contains("1000001")
    });
}

#[test]
fn a_node_that_sends_once_loses_values_to_a_partition() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = start(&server, &["once"]);
    let (output, _store, results) = tested(&server, "broadcast", &PARTITION);
    assert_eq!(output.code, 1, "{output:?}");
    assert_eq!(results["valid?"], false);
    // Whether Maelstrom counts the value as lost depends on the order of the final reads.
    let what: &str = results["why"][0]["what"].as_str().unwrap();
    assert!(what.ends_with("is lost"), "{results}");
    assert!(output.stdout.contains("is lost."), "{output:?}");
    assert!(output.stdout.contains("the partition from"), "{output:?}");
}

#[test]
fn a_node_that_stores_its_values_in_seq_kv_survives_kills() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let services = Running::start(&[
        "services",
        "--create-streams",
        "--server",
        &url,
        "--cluster",
        "test",
    ]);
    services.prints("the services of the cluster test run");
    let node = solution("g_counter");
    let _nodes = carriers(&server, &NODES, &[node.to_str().unwrap()]);
    // The run deletes the values of earlier runs.
    let client = TestClient::new(&server);
    client.call("lin-kv", &json!({"type": "write", "key": "x", "value": 1}));
    let more = ["--nemesis", "kill,partition", "--fresh"];
    let (output, store, results) = tested(&server, "g-counter", &more);
    assert_eq!(output.code, 0, "{output:?}");
    assert_eq!(results["valid?"], true);
    let page = fs::read_to_string(store.path().join("latest/index.html")).unwrap();
    assert!(page.contains("seq-kv"));
    let read = client.call("lin-kv", &json!({"type": "read", "key": "x"}));
    assert_eq!(read["code"], 20);
    // A run without `--fresh` is refused, because of the values of this one.
    let output = crate::second_test::test(&server, "-w g-counter");
    assert_eq!(output.code, 255, "{output:?}");
    assert!(
        output.stderr.contains("glomer-test-seq-kv. Add --fresh"),
        "{output:?}"
    );
}

#[test]
fn errors_and_malformed_lines_have_the_verdict_of_glomer_test() {
    for (file, line, code, said) in [
        (
            "stderr",
            "glomer error: `echo` at a.py:9: KeyError",
            1,
            "Why: n1 reported",
        ),
        ("stderr", "debug: got an echo", 0, "Everything looks good!"),
        ("stdout", "debug: got an echo", 1, "that is not JSON"),
        (
            "stdout",
            r#"{"src":"n1","dest":"n9","body":{}}"#,
            1,
            "not on the network",
        ),
        (
            "stdout",
            r#"{"src":"n1","dest":"lin-kv","body":7}"#,
            1,
            "not a message",
        ),
    ] {
        let Some(server) = Server::start() else {
            return;
        };
        let _nodes = carriers(&server, &["n1"], &[&PLAIN[..], &[file, line]].concat());
        // Output before the test does not count.
        let client = TestClient::new(&server);
        client.call("n1", &json!({"type": "print", "text": "earlier"}));
        client.call(
            "n1",
            &json!({"type": "log", "text": "glomer error: earlier"}),
        );
        let output = crate::second_test::test(&server, "-w echo");
        assert_eq!(output.code, code, "{output:?}");
        assert!(output.stdout.contains(said), "{output:?}");
    }
}

#[test]
fn a_node_that_is_killed_in_a_pause_is_not_paused_again() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut nodes = carriers(&server, &NODES, &PLAIN);
    let more = "--nemesis pause,kill --nemesis-timing shared --nemesis-interval 0.5 --time-limit 8 --seed 2";
    let (output, store, _) = tested(&server, "broadcast", &Vec::from_iter(more.split(' ')));
    let history: String = fs::read_to_string(store.path().join("latest/history.edn")).unwrap();
    for (name, node) in NODES.iter().zip(&mut nodes) {
        node.signal(Signal::SIGINT);
        node.ends();
        let log: String = node.prints("as requested");
        let pauses: usize = log.matches(&format!("Pause {name},")).count();
        let recorded: usize = history.matches(&format!("\"{name}\" :paused")).count();
        assert_eq!(pauses, recorded, "{output:?}\n{log}");
    }
}

#[test]
fn faults_of_a_killed_test_expire() {
    let Some(server) = Server::start() else {
        return;
    };
    let nodes = start(&server, &[]);
    let url = server.url();
    let store = TempDir::new().unwrap();
    let target = ["--server", &url, "--cluster", "test", "--store"];
    let target = [&target[..], &[store.path().to_str().unwrap()]].concat();
    let faults = ["--nemesis", "partition", "--nemesis-interval", "1"];
    let test = ["test", "-w", "broadcast", "--time-limit", "600"];
    let mut test = Running::start(&[&test[..], &target, &faults].concat());
    nodes[0].prints("links of n1 are broken");
    test.signal(Signal::SIGKILL);
    assert_eq!(test.ends(), None);
    nodes[0].prints("the faults of the links of n1 have expired");
}

#[test]
fn a_cluster_without_nodes_is_an_error_with_its_name() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let output = Output::run(&[
        "test",
        "-w",
        "broadcast",
        "--server",
        &url,
        "--cluster",
        "none",
    ]);
    assert_eq!(output.code, 255, "{output:?}");
    let named = "no node of the cluster none runs";
    assert!(output.stderr.contains(named), "{output:?}");
}

#[test]
fn options_for_local_nodes_are_rejected() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let server: String = silent.local_addr().unwrap().to_string();
    for more in [
        ["--clock", "virtual"],
        ["--bin", "node"],
        ["--rate", "x"],
        ["--always", "/bin/true"],
        ["--links", "tcp"],
        ["--jobs", "2"],
    ] {
        let output = Output::run(&[&["test", "--server", &server][..], &more].concat());
        assert_eq!(output.code, 255, "{output:?}");
        assert!(output.stderr.contains(more[0]), "{output:?}");
        assert!(!output.stderr.contains("add --clock"), "{output:?}");
    }
}

#[test]
fn a_test_leaves_a_node_with_default_options_alone() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let options = format!("node --server {url} --cluster test --id n1 --nodes n1 --");
    let node = Running::start(&Vec::from_iter(options.split(' ').chain(PLAIN)));
    node.prints("n1 is ready");
    let client = TestClient::new(&server);
    client.call("n1", &json!({"type": "add"}));
    let output = crate::second_test::test(&server, "-w echo --fresh");
    assert_eq!(output.code, 255, "{output:?}");
    assert!(output.stderr.contains("with --faults"), "{output:?}");
    assert_eq!(client.call("n1", &json!({"type": "read"}))["value"], 1);
}

#[test]
fn failovers_and_the_power_loss_reach_a_live_cluster() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = start(&server, &[]);
    let (output, store, _) = tested(&server, "broadcast", &["--require-failover"]);
    assert_eq!(output.code, 0, "{output:?}");
    let read =
        |store: &TempDir, file| fs::read_to_string(store.path().join("latest").join(file)).unwrap();
    let summary: Value = serde_json::from_str(&read(&store, "run.json")).unwrap();
    assert_eq!(summary["findings"]["epilogue"]["failovers"], 6);

    // These nodes have no disk.
    let schedule = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../tests/stored/version-5/schedule.json"
    );
    let mut schedule: Value = serde_json::from_slice(&fs::read(schedule).unwrap()).unwrap();
    schedule["nodes"] = json!(NODES);
    schedule["concurrency"] = json!(3);
    let file = store.path().join("power-loss.json");
    fs::write(&file, schedule.to_string()).unwrap();
    let (output, _store, results) = tested(
        &server,
        "broadcast",
        &["--schedule", file.to_str().unwrap()],
    );
    assert_eq!(output.code, 1, "{output:?}");
    assert!(
        results["why"].to_string().contains("all nodes were killed"),
        "{results}"
    );
}

#[test]
fn a_node_that_sends_once_loses_values_to_a_failover() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = start(&server, &["once"]);
    let (output, _store, results) = tested(&server, "broadcast", &["--require-failover"]);
    assert_eq!(output.code, 1, "{output:?}");
    assert!(
        results["why"].to_string().contains("the failover"),
        "{results}"
    );
}

mod slow {
    use super::*;

    /// Runs the nodes of the challenges.
    #[test]
    #[ignore = "slow"]
    fn the_challenges_are_valid_over_nats() {
        let available = [
            "--consistency-models",
            "read-committed",
            "--availability",
            "total",
        ];
        // With other seeds, three kinds of faults may leave the nodes without a majority during the
        // whole run. This also happens in virtual time.
        let raft = ["--concurrency", "4n", "--seed", "6"];
        let workloads = [
            ("echo", "echo", "partition", &[][..]),
            ("broadcast", "broadcast-node", "partition,kill", &[]),
            ("unique-ids", "unique_ids", "partition", &[][..]),
            ("g-set", "g_set", "partition", &[][..]),
            ("g-counter", "g_counter", "partition,kill", &[][..]),
            ("pn-counter", "pn_counter", "partition", &[][..]),
            ("kafka", "kafka", "partition,pause", &[][..]),
            ("kafka", "kafka_efficient", "partition,pause", &[][..]),
            (
                "txn-rw-register",
                "txn_rw_register",
                "partition",
                &available,
            ),
            ("lin-kv", "lin_kv", "partition,kill,pause", &raft),
        ];
        for (workload, name, faults, options) in workloads {
            let Some(server) = Server::start() else {
                return;
            };
            let url = server.url();
            let services = Running::start(&[
                "services",
                "--create-streams",
                "--server",
                &url,
                "--cluster",
                "test",
            ]);
            services.prints("the services of the cluster test run");
            let node = if workload == "broadcast" {
                example(name)
            } else {
                solution(name)
            };
            // Each node gets a disk of its own.
            let disks = TempDir::new().unwrap();
            let start = |id: &&str| {
                let disk = format!("GLOMER_DISK={}", disks.path().join(id).display());
                let program = ["env", &disk, node.to_str().unwrap()];
                carrier(&server, id, &NODES.join(","), &[], &program)
            };
            let nodes: Vec<Running> = NODES.iter().map(start).collect();
            for (node, id) in nodes.iter().zip(NODES) {
                node.prints(&format!("{id} is ready"));
            }
            let mut more = vec!["--nemesis", faults, "--time-limit", "10"];
            more.extend(options);
            let (output, _store, results) = tested(&server, workload, &more);
            println!("{name}: {} {}", results["valid?"], results["stats"]);
            assert_eq!(output.code, 0, "{name}: {output:?}");
        }
    }
}

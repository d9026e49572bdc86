//! A test starts from empty nodes, or is refused before it touches any.

use crate::support::{Output, Running, Server, example, glomer_nats, until};
use nix::sys::signal::Signal;
use serde_json::json;
use tempfile::TempDir;

use crate::cluster::{PLAIN, TestClient, carriers, scripted};

/// Runs a short test with these options.
pub(crate) fn test(server: &Server, options: &str) -> Output {
    let store = TempDir::new().unwrap();
    let url = server.url();
    let words =
        format!("test --server {url} --cluster test --time-limit 1 --rate 30 {options} --store");
    let output = Output::run(&Vec::from_iter(
        words.split(' ').chain(store.path().to_str()),
    ));
    // A refused test stores nothing.
    assert_eq!(
        store.path().join("latest").exists(),
        output.code != 255,
        "{output:?}"
    );
    output
}

fn assert_refused(output: &Output, said: &str) {
    assert_eq!(output.code, 255, "{output:?}");
    assert!(output.stderr.contains(said), "{output:?}");
}

#[test]
fn later_runs_and_fresh_empty_the_disks_of_up() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let node = example("broadcast-node");
    let mut up = Running::start(&[
        "up",
        "--server",
        &url,
        "--cluster",
        "test",
        "--",
        node.to_str().unwrap(),
    ]);
    up.prints("Press Ctrl-C");
    let output = test(&server, "-w broadcast --recovery-time 3 --runs 2");
    assert_eq!(output.code, 0, "{output:?}");
    assert_refused(
        &test(&server, "-w broadcast"),
        "the disk of n3. Add --fresh",
    );
    let output = test(&server, "-w broadcast --recovery-time 3 --fresh");
    assert_eq!(output.code, 0, "{output:?}");
    up.signal(Signal::SIGINT);
    assert_eq!(up.ends(), Some(0));
}

#[test]
fn no_test_deletes_a_folder_of_the_user() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let disk = TempDir::new().unwrap();
    let file = disk.path().join("data");
    std::fs::write(&file, "7").unwrap();
    let mut command = glomer_nats(&["node", "--server", &url, "--cluster", "test"]);
    command
        .args(["--id", "n1", "--nodes", "n1", "--faults", "--"])
        .args(PLAIN)
        .env("GLOMER_DISK", disk.path());
    let node = Running::spawn(command);
    node.prints("n1 is ready");
    let client = TestClient::new(&server);
    let process = || client.call("n1", &json!({"type": "pid"}))["pid"].take();
    let before = process();
    assert_refused(&test(&server, "-w echo --fresh"), "GLOMER_DISK");
    assert_eq!(process(), before);
    std::fs::remove_file(file).unwrap();
    let output = test(&server, "-w echo");
    assert_eq!(output.code, 0, "{output:?}");
}

#[test]
fn a_test_is_refused_while_another_one_runs() {
    let Some(server) = Server::start() else {
        return;
    };
    let nodes = carriers(&server, &["n1", "n2"], &PLAIN);
    let url = server.url();
    let store = TempDir::new().unwrap();
    let mut command = glomer_nats(&["test", "--server", &url, "--cluster", "test"]);
    command
        .args(["-w", "echo", "--time-limit", "600"])
        .current_dir(&store);
    let mut first = Running::spawn(command);
    nodes[0].prints("Start n1");
    let said = format!("another test uses n1: process {}", first.id());
    // A refused test does not end the reservation.
    for _ in 0..2 {
        assert_refused(&test(&server, "-w echo --fresh"), &said);
    }
    first.signal(Signal::SIGINT);
    first.ends();
    assert_eq!(nodes[0].prints("").matches("Kill n1").count(), 1);
    let output = test(&server, "-w echo");
    assert_eq!(output.code, 0, "{output:?}");
}

/// Starts `up` with a node that writes to lin-kv at its start, and waits for the write.
fn up_with_a_write(server: &Server) -> Running {
    let mut command = glomer_nats(&[
        "up",
        "--server",
        &server.url(),
        "--cluster",
        "test",
        "--nodes",
        "1",
        "--",
    ]);
    let at_init = "send(message['src'], type='init_ok', in_reply_to=1); \
        send('lin-kv', type='write', key=1, value=0, msg_id=1)";
    command.args(scripted(at_init, ""));
    let up = Running::spawn(command);
    up.prints("n1: received write_ok");
    up
}

#[test]
fn a_test_deletes_without_fresh_only_what_new_nodes_wrote() {
    let Some(server) = Server::start() else {
        return;
    };
    let mut up = up_with_a_write(&server);
    let output = test(&server, "-w echo");
    assert_eq!(output.code, 0, "{output:?}");
    up.signal(Signal::SIGINT);
    up.ends();
    let _next = up_with_a_write(&server);
    assert_refused(&test(&server, "-w echo"), "lin-kv. Add --fresh");

    let server = Server::start().unwrap();
    let _up = up_with_a_write(&server);
    TestClient::new(&server).call("lin-kv", &json!({"type": "write", "key": 2, "value": 1}));
    assert_refused(&test(&server, "-w echo"), "lin-kv. Add --fresh");
}

#[test]
fn a_printed_command_deletes_data_only_if_the_given_one_did() {
    let Some(server) = Server::start() else {
        return;
    };
    let up = up_with_a_write(&server);
    let store = TempDir::new().unwrap();
    let run = |printed: &str| {
        let line: &str = printed
            .lines()
            .find(|line| line.contains(" test -w "))
            .expect(printed);
        let words: Vec<String> = shlex::split(line).unwrap();
        let mut words: Vec<&str> = words[1..].iter().map(String::as_str).collect();
        words.extend([
            "-w",
            "echo",
            "--time-limit",
            "1",
            "--store",
            store.path().to_str().unwrap(),
        ]);
        Output::run(&words)
    };
    assert_refused(&run(&test(&server, "-w echo").stderr), "Add --fresh");
    assert_refused(&run(&up.prints("Press Ctrl-C")), "Add --fresh");
    let output = run(&test(&server, "-w echo --fresh").stderr);
    assert_eq!(output.code, 0, "{output:?}");
}

#[test]
fn a_printed_command_names_the_cluster_of_the_environment() {
    let Some(server) = Server::start() else {
        return;
    };
    let _nodes = carriers(&server, &["n1"], &PLAIN);
    let folder = TempDir::new().unwrap();
    let mut command = glomer_nats(&["test", "-w", "echo", "--time-limit", "1", "--fresh"]);
    command.env("NATS_URL", server.url()).current_dir(&folder);
    let output = command.env("GLOMER_CLUSTER", "test").output().unwrap();
    let printed = String::from_utf8(output.stderr).unwrap();
    let target = format!("--server {} --cluster test", server.url());
    assert!(printed.contains(&target), "{printed}");
}

#[test]
fn later_runs_leave_the_folder_of_the_user_alone() {
    let Some(server) = Server::start() else {
        return;
    };
    let disk = TempDir::new().unwrap();
    let mut command = glomer_nats(&["node", "--server", &server.url(), "--cluster", "test"]);
    // The node crashes if the file exists.
    let program = scripted(
        "disk = os.environ['GLOMER_DISK']; print('has', os.listdir(disk), file=sys.stderr)",
        "open(disk + '/data', 'x')",
    );
    command
        .args(["--id", "n1", "--nodes", "n1", "--faults", "--"])
        .args(program)
        .env("GLOMER_DISK", disk.path());
    let node = Running::spawn(command);
    node.prints("n1 is ready");
    let output = test(&server, "-w echo --runs 3");
    assert!(
        output.code == 0 && output.stderr.contains("Before the next test"),
        "{output:?}"
    );
    node.prints("n1: has ['data']");
}

#[test]
fn after_a_killed_test_no_client_is_served_from_a_temporary_disk() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let disk = TempDir::new().unwrap();
    let store = TempDir::new().unwrap();
    let mut command = glomer_nats(&["node", "--server", &url, "--cluster", "test"]);
    let program = scripted(
        "disk = os.environ['GLOMER_DISK']; print('has', os.listdir(disk), file=sys.stderr)",
        "open(disk + '/data', 'w'); print('temporary:', 'glomer-run' in disk, file=sys.stderr)",
    );
    command
        .args(["--id", "n1", "--nodes", "n1", "--faults", "--"])
        .args(program)
        .env("GLOMER_DISK", disk.path());
    let node = Running::spawn(command);
    node.prints("n1 is ready");
    let mut command = glomer_nats(&["test", "--server", &url, "--cluster", "test"]);
    command
        .args("-w echo --time-limit 1 --rate 30 --runs 1000".split(' '))
        .current_dir(&store);
    let mut test = Running::spawn(command);
    node.prints("n1: temporary: True");
    test.signal(Signal::SIGKILL);
    test.ends();

    let client = TestClient::new(&server);
    let echo = json!({"type": "echo", "msg_id": 7, "echo": 1});
    for reply in [client.call("n1", &echo), client.call_as_node("n1", &echo)] {
        assert_eq!([&reply["code"], &reply["in_reply_to"]], [11, 7], "{reply}");
        assert!(reply.to_string().contains("serves only"), "{reply}");
    }
    node.prints("n1: has ['data']");
    until("the node serves clients again", || {
        client.call("n1", &echo)["type"] == "echo_ok"
    });
}

//! `glomer test --clock virtual`: real processes in virtual time. `tests/searches` tests many runs.

use std::fs;
use std::io::Read;
use std::os::unix::net::{UnixListener, UnixStream};
use std::process::{Child, Command, Output, Stdio};

use glomer_test_support::{Sandbox, stderr, stdout};
use glomer_tests::{FAULTS, LOGS_RESTARTS};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::{GLOMER, bin};

#[test]
fn a_python_node_gives_the_same_files_for_the_same_seed() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[(
        "def handle(",
        "print('starts', file=sys.stderr)\n\n\ndef handle(",
    )]);
    let mut kept = Vec::new();
    for _ in 0..2 {
        let output = sandbox.test(&node, &format!("--seed 7 --rate 20 {FAULTS}"));
        assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
        let files = [
            "history.edn",
            "results.edn",
            "index.html",
            "node-logs/n1.log",
        ];
        kept.push(files.map(|file| sandbox.kept(file)));
    }
    assert_eq!(kept[0], kept[1]);
    assert_eq!(kept[0][3], "starts\n");
    let results = sandbox.results();
    assert_eq!(results["clock"]["time"], "virtual");
    assert_eq!(results["clock"]["turn-latency-ms"][1], 2.0);
    assert_eq!(results["lateness"], Value::Null);
    assert!(results["net"]["servers"]["msg-count"].as_u64() > Some(50));
    let output = sandbox.test(&node, &format!("--seed 8 --rate 20 {FAULTS}"));
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert_ne!(kept[0][0], sandbox.kept("history.edn"));
}

#[test]
fn a_program_without_the_clock_protocol_gets_an_explanation() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let sandbox = Sandbox::new(GLOMER);
    for (change, expected) in [
        (
            r#"print('{"src":"n0","dest":"clock","body":{"type":"error","in_reply_to":1,"code":10}}', flush=True)"#,
            r#"replied to the first turn with {"src":"n0","dest":"clock","body":{"type":"error""#,
        ),
        // Echoes its input, like `cat`.
        (
            "print(line, end='', flush=True)\n    continue",
            r#"replied to the first turn with {"id":0,"src":"clock","dest":"n"#,
        ),
    ] {
        let node = sandbox.node(&[("    turn = json", &format!("    {change}\n    turn = json"))]);
        let output = sandbox.test(&node, "--runs 9 --jobs 1");
        assert_eq!(output.status.code(), Some(255));
        let printed = stderr(&output);
        assert!(
            printed.contains("does not support virtual time"),
            "{printed}"
        );
        assert!(printed.contains(expected), "{printed}");
        assert!(printed.contains("without the virtual clock"), "{printed}");
        assert!(
            printed.contains("1 run: "),
            "the search did not stop at the first run: {printed}"
        );
        assert!(!printed.contains("outside of its turn"), "{printed}");
    }
}

#[test]
fn a_program_that_ends_at_its_start_is_not_blamed_on_virtual_time() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[("import json", "import no_such_module, json")]);
    let output = sandbox.test(&node, "--runs 9 --jobs 1");
    assert_eq!(output.status.code(), Some(255));
    let printed = stderr(&output);
    for part in [
        "n0 ended at its start: exit code 1",
        "No module named 'no_such_module'",
        "1 run: ",
    ] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    assert!(!printed.contains("virtual"), "{printed}");
}

#[test]
fn a_hanging_node_is_reported_by_name() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[(
        "    send(\"clock\", done)",
        "    if me == 'n1' and held:\n        sys.stdin.read()\n    send(\"clock\", done)",
    )]);
    let output = sandbox.test(&node, "--seed 1");
    assert_eq!(output.status.code(), Some(255));
    let printed = stderr(&output);
    assert!(
        printed.contains("n1 did not complete a turn within 10s"),
        "{printed}"
    );
}

#[test]
fn a_nondeterministic_failure_is_reported_with_its_first_difference() {
    let sandbox = Sandbox::new(GLOMER);
    let lose = (
        "held.add(body[\"message\"])",
        "body[\"message\"] % 5 or held.add(body[\"message\"])",
    );
    let output = sandbox.test(&sandbox.node(&[lose]), "--seed 1 --time-limit 5");
    assert_eq!(output.status.code(), Some(1));
    let results = sandbox.results();
    let printed = stderr(&output);
    assert_eq!(results["clock"]["unrepeatable"], Value::Null, "{results}");
    assert!(!printed.contains("not deterministic"), "{printed}");

    let drawn = ("random.Random(clock[\"seed\"])", "random.Random()");
    let output = sandbox.test(&sandbox.node(&[lose, drawn]), "--seed 1 --time-limit 5");
    assert_eq!(output.status.code(), Some(1));
    let results = sandbox.results();
    let printed = stderr(&output);
    let why = results["clock"]["unrepeatable"].as_str().unwrap();
    assert!(why.contains("iteration over hash tables"), "{why}");
    assert!(
        why.contains("The first difference is network event"),
        "{why}"
    );
    assert!(why.contains("\"type\": \"gossip\""), "{why}");
    assert!(printed.contains(why), "{printed}");
}

#[test]
fn a_line_outside_of_a_turn_marks_the_run() {
    let sandbox = Sandbox::new(GLOMER);
    let late = "    sys.stdout.flush()\n    if 3e9 < turn['body']['now'] < 4e9:\n        \
                send('n0', {'type': 'gossip', 'messages': []})\n        sys.stdout.flush()";
    let node = sandbox.node(&[("    sys.stdout.flush()", late)]);
    let output = sandbox.test(&node, "--seed 1 --time-limit 5");
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    let results = sandbox.results();
    let why = results["clock"]["unrepeatable"].as_str().unwrap();
    assert!(
        why.contains("wrote outside of its turn: {\"src\": \"n"),
        "{why}"
    );
    // The terminal says so, too, although the runs are valid.
    let search = sandbox.test(&node, "--seed 1 --time-limit 5 --runs 2");
    let node = node.to_str().unwrap();
    let challenge = [
        "challenge",
        "3a",
        "--traced",
        "false",
        "--seed",
        "1",
        "--bin",
        node,
    ];
    let (code, challenge) = sandbox.glomer(&challenge);
    assert_eq!(code, Some(0), "{challenge}");
    for printed in [stderr(&output), stderr(&search), challenge] {
        assert!(printed.contains("wrote outside of its turn"), "{printed}");
    }
}

#[test]
fn text_after_the_end_of_a_turn_is_ignored() {
    let sandbox = Sandbox::new(GLOMER);
    let dumps = r#"print(json.dumps({"src": me, "dest": dest, "body": body}))"#;
    let node = sandbox.node(&[(dumps, &dumps.replace("}))", "}), 'sent')"))]);
    let output = sandbox.test(&node, "--seed 1 --time-limit 3");
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    assert!(printed.contains("text after its message"), "{printed}");
}

#[test]
fn recording_states_does_not_change_a_run() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "-w broadcast --node-count 5 --time-limit 10 --rate 2 --latency 50 \
                   --nemesis partition --nemesis-interval 3 --concurrency 5 --delivery on-time --clock virtual --seed 2";
    let test = |more: &str| {
        let output = sandbox.output_with(&format!("test {options} {more} --bin"), bin("flood"));
        assert_eq!(output.status.code(), Some(1), "{}", stderr(&output));
        let kept = ["history.edn", "results.json"].map(|file| sandbox.kept(file));
        let has_states = |folder: &str| {
            let logs = format!("store/latest/{folder}node-logs");
            let mut logs = fs::read_dir(sandbox.dir().join(logs)).unwrap();
            logs.any(|file| {
                file.unwrap()
                    .path()
                    .to_string_lossy()
                    .ends_with(".states.js")
            })
        };
        (kept, ["", "smallest/"].map(has_states))
    };
    let (kept, has_states) = test("");
    assert_eq!(has_states, [true, true]);
    let states = sandbox.kept("node-logs/n0.states.js");
    assert!(states.starts_with(r#"states("n0",[["#), "{states}");
    // After the first value, the file contains only the changes of the state.
    assert!(
        states.contains(r#",0,0,"Flood { messages: {} }"],["#),
        "{states}"
    );
    assert_eq!(states.matches("Flood").count(), 1, "{states}");
    assert!(states.contains(r#",", 7"],["#), "{states}");

    // A search records states only when it repeats its first failure.
    let searched = test("--runs 2 --until-failure --jobs 1");
    assert_eq!(searched, (kept, [true, true]));
}

#[test]
fn a_disk_survives_kills_but_not_wipes_and_a_valid_run_deletes_it() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&LOGS_RESTARTS);
    for (nemesis, again) in [("kill", true), ("wipe", false)] {
        let options = "--time-limit 3 --rate 1 --seed 1 --nemesis-interval 0.3 --nemesis";
        sandbox.test(&node, &format!("{options} {nemesis}"));
        let logs: String = ["n0", "n1", "n2"]
            .map(|node| sandbox.kept(&format!("node-logs/{node}.log")))
            .concat();
        let [new, found] = ["new\n", "again\n"].map(|line| logs.matches(line).count());
        if again {
            assert!(new == 3 && found > 0, "{logs}");
        } else {
            assert!(new > 3 && found == 0, "{logs}");
        }
    }
    sandbox.test(&node, "--time-limit 2 --rate 5 --seed 1");
    assert_eq!(sandbox.results()["valid?"], true);
    assert!(sandbox.path("store/latest/node-logs/n0.log").exists());
    assert!(!sandbox.path("store/latest/node-logs/n0.disk").exists());
}

#[test]
fn a_schedule_keeps_the_delay_of_nodes_with_which_it_was_recorded() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[]);
    let delay = || {
        let results = sandbox.results();
        results["clock"]["turn-latency-ms"][1].as_f64().unwrap()
    };
    // The seeds draw 2, 5 or 10 ms.
    let drawn = (1..30).find_map(|seed| {
        sandbox.test(&node, &format!("--seed {seed} --time-limit 2"));
        Some(delay()).filter(|delay| *delay > 2.0)
    });
    let drawn = drawn.unwrap();
    let schedule = sandbox.kept("schedule.json");
    let mut older: serde_json::Value = serde_json::from_str(&schedule).unwrap();
    older.as_object_mut().unwrap().remove("settings");
    older["version"] = 12.into();
    older["arguments"] = ["test", "--clock", "virtual", "--bin", "node"].into();
    let older = older.to_string();
    for (text, expected) in [(schedule, drawn), (older, 2.0)] {
        sandbox.write("replayed.json", text);
        sandbox.test(&node, "--schedule replayed.json");
        assert_eq!(delay(), expected);
    }
}

#[test]
fn printing_the_path_of_the_disk_keeps_a_run_deterministic() {
    let sandbox = Sandbox::new(GLOMER);
    let changes = [
        ("import json", "import json\nimport os"),
        (
            "held.add(body[\"message\"])",
            "print(os.environ[\"GLOMER_DISK\"], file=sys.stderr)",
        ),
    ];
    let output = sandbox.test(&sandbox.node(&changes), "--seed 1 --time-limit 5");
    assert_eq!(output.status.code(), Some(1));
    assert!(sandbox.kept("node-logs/n1.log").contains("n1.disk"));
    let results = sandbox.results();
    assert_eq!(results["clock"]["unrepeatable"], Value::Null, "{results}");
}

#[test]
fn a_node_that_dies_after_the_final_reads_does_not_excuse_lost_values() {
    let sandbox = Sandbox::new(GLOMER);
    // The last read comes after 3 s of operations and 10 s of recovery.
    let changes = [
        ("held.add(body[\"message\"])", "pass"),
        (
            "    sys.stdout.flush()",
            "    sys.stdout.flush()\n    if now > 12_900_000_000 and clock[\"messages\"]: sys.exit(1)",
        ),
    ];
    let options = "--node-count 1 --seed 1 --time-limit 3";
    let output = sandbox.test(&sandbox.node(&changes), options);
    let results = sandbox.results();
    assert_eq!(results["workload"]["valid?"], false, "{}", stderr(&output));
}

/// Shows when nodes start and end. Each node opens a connection when it starts and another one at
/// its first broadcast, and holds both while it lives.
struct Watched {
    listener: UnixListener,
    nodes: Vec<UnixStream>,
}

impl Watched {
    fn new(sandbox: &Sandbox) -> Watched {
        let listener = UnixListener::bind(sandbox.path("alive")).unwrap();
        let nodes = Vec::new();
        Watched { listener, nodes }
    }

    /// Returns the changes that make a node connect. `then` is Python code that each broadcast
    /// runs.
    fn changes(sandbox: &Sandbox, then: &str) -> [(&'static str, String); 2] {
        let path = sandbox.path("alive");
        let connect = format!(
            "import socket\n\n\ndef connect():\n    alive = socket.socket(socket.AF_UNIX)\n    \
             alive.connect({path:?})\n    return alive\n\n\nstarted, received = connect(), []\n"
        );
        let on_broadcast =
            format!("received.append(0 if received else connect())\n        {then}held.add(");
        [
            ("\n\ndef handle(", format!("{connect}\n\ndef handle(")),
            ("held.add(", on_broadcast),
        ]
    }

    /// Waits for `count` connections.
    fn connect(&mut self, count: usize) {
        let accepted = (0..count).map(|_| self.listener.accept().unwrap().0);
        self.nodes.extend(accepted);
    }

    /// Returns whether all nodes have ended.
    fn have_ended(mut self) -> bool {
        self.listener.set_nonblocking(true).unwrap();
        while let Ok((node, _)) = self.listener.accept() {
            self.nodes.push(node);
        }
        self.nodes.iter_mut().all(|node| {
            node.set_nonblocking(true).unwrap();
            // This reaches the end only if the node has ended.
            node.read_to_end(&mut Vec::new()).is_ok()
        })
    }
}

/// Interrupts a run as Ctrl-C does, and returns its output.
fn interrupt(run: Child) -> Output {
    let pid = Pid::from_raw(run.id() as i32).unwrap();
    kill_process(pid, Signal::INT).unwrap();
    run.wait_with_output().unwrap()
}

fn spawn(command: &mut Command) -> Child {
    let command = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command.spawn().unwrap()
}

#[test]
fn an_interrupted_run_is_stored_and_its_nodes_end() {
    // In the second pass, the nodes hang in a turn.
    for then in ["", "sys.stdin.read()\n        "] {
        let sandbox = Sandbox::new(GLOMER);
        let mut nodes = Watched::new(&sandbox);
        let changes = Watched::changes(&sandbox, then);
        let node = sandbox.node(&changes.each_ref().map(|(from, to)| (*from, to.as_str())));
        let run = spawn(&mut sandbox.test_command(&node, "--rate 20 --time-limit 1000000"));
        nodes.connect(4);
        let output = interrupt(run);
        assert!(nodes.have_ended());
        let printed = stderr(&output);
        assert_eq!(output.status.code(), Some(255), "{printed}");
        assert!(printed.contains("the run was interrupted"), "{printed}");
        let results = sandbox.results();
        assert_eq!(results["problem"]["type"], "interrupted");
        assert_eq!(results["valid?"], "unknown");
        assert_eq!(results["clock"]["time"], "virtual");
        assert!(sandbox.kept("history.edn").contains(":f :broadcast"));
        assert!(stdout(&output).ends_with("The run could not be completed.\n"));
    }
}

#[test]
fn an_interrupted_search_reports_its_findings_and_all_nodes_end() {
    let sandbox = Sandbox::new(GLOMER);
    let mut nodes = Watched::new(&sandbox);
    // A node loses the first value it receives.
    let lose = "if not received[1:]: held.add(-1)\n        else: ";
    let changes = Watched::changes(&sandbox, lose);
    let node = sandbox.node(&changes.each_ref().map(|(from, to)| (*from, to.as_str())));
    let temporary = tempfile::tempdir().unwrap();
    let options = "--rate 20 --time-limit 2 --runs 60 --jobs 2 --seed 1";
    let run = spawn(
        sandbox
            .test_command(&node, options)
            .env("TMPDIR", temporary.path()),
    );
    let temporary_files = || std::fs::read_dir(temporary.path()).unwrap().count();
    // Each seed fails and runs twice. At least six of eight runs have ended, and at most two seeds
    // wait for their second run.
    nodes.connect(8 * 6);
    assert!(temporary_files() > 0);
    let output = interrupt(run);
    assert!(nodes.have_ended());
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(1), "{printed}");
    assert!(printed.contains("The search was interrupted"), "{printed}");
    let found = sandbox.stored_runs();
    assert!((2..60).contains(&found), "{printed}");
    let tally = format!("{found} runs: 0 valid, {found} invalid, 0 unknown, 0 not completed");
    assert!(printed.contains(&tally), "{printed}");
    let table = printed.split("smallest seed").nth(1).expect("a table");
    assert!(table.contains(" is lost"), "{printed}");
    assert_eq!(stdout(&output), "Analysis invalid!\n");
    assert_eq!(temporary_files(), 0);
}

#[test]
fn values_missing_after_an_aborted_run_may_be_in_flight() {
    let sandbox = Sandbox::new(GLOMER);
    // Nodes do not gossip, and a node ends once it has eight values.
    let changes = [
        ("if peers:", "if False:"),
        (
            "held.add(body[\"message\"])",
            "held.add(body[\"message\"])\n        if len(held) == 8: sys.exit(1)",
        ),
    ];
    let node = sandbox.node(&changes);
    let output = sandbox.test(&node, "--rate 20 --time-limit 20 --seed 1");
    assert_eq!(output.status.code(), Some(255), "{}", stderr(&output));
    let results = sandbox.results();
    assert!(results["workload"]["lost-count"].as_u64() > Some(5));
    assert_eq!(results["workload"]["valid?"], "unknown");
    assert_eq!(results["valid?"], "unknown");
    let warnings = results["warnings"].to_string();
    assert!(
        warnings.contains("does not show whether they lose values"),
        "{warnings}"
    );
}

#[test]
fn options_for_virtual_time_are_refused_in_real_time() {
    let sandbox = Sandbox::new(GLOMER);
    for option in ["--turn-latency 5", "--jobs 2", "--nemesis skew"] {
        let output = sandbox
            .command(&["test", "-w", "echo", "--bin", bin("probe")])
            .args(option.split(' '))
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(255));
        let printed = stderr(&output);
        assert!(printed.contains("virtual time"), "{printed}");
    }
}

#[test]
fn a_stored_run_is_explained_without_the_files_that_its_options_name() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[]);
    let names = sandbox.path("names");
    fs::write(&names, "east\nwest\n").unwrap();
    let options = "test -w broadcast --clock virtual --time-limit 5 --seed 1 --nodes-file names --bin ./node.py";
    let (code, printed) = sandbox.glomer(options);
    assert_eq!(code, Some(0), "{printed}");
    fs::remove_file(names).unwrap();
    fs::remove_file(node).unwrap();
    let (code, printed) = sandbox.glomer(&["explain"]);
    assert_eq!(code, Some(0), "{printed}");
}

#[test]
fn without_a_workload_the_command_says_which_one_the_node_speaks() {
    let sandbox = Sandbox::new(GLOMER);
    let advice = "The workload was lin-kv, the default, but the node seems to speak broadcast. Add -w broadcast";
    for (more, is_advised) in [("", true), ("--runs 2", true), ("-w lin-kv", false)] {
        let options =
            format!("test --clock virtual --time-limit 3 --seed 1 --no-shrink {more} --bin");
        let args: Vec<&str> = options.split_whitespace().chain([bin("flood")]).collect();
        let (code, printed) = sandbox.glomer(&args);
        assert_eq!(code, Some(1), "{printed}");
        assert_eq!(printed.contains(advice), is_advised, "{printed}");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn endless_turns_without_delay_are_reported_with_their_nodes() {
        let sandbox = Sandbox::new(GLOMER);
        let node = sandbox.node(&[(
            r#""next": next_gossip"#,
            r#""next": next_gossip if me == "n0" else now"#,
        )]);
        let output = sandbox.test(&node, "--seed 1");
        assert_eq!(output.status.code(), Some(255));
        let printed = stderr(&output);
        assert!(
            printed.contains("a task or a timer of n1, n2 runs without end"),
            "{printed}"
        );
        assert_eq!(sandbox.results()["problem"]["type"], "time-stands-still");
    }

    #[cfg(target_os = "linux")]
    #[test]
    #[ignore = "slow"]
    fn a_blocking_handler_is_reported_although_the_run_is_valid() {
        let sandbox = Sandbox::new(GLOMER);
        let options = "test -w echo --node-count 1 --clock virtual --time-limit 10 --rate 10 --bin";
        let output = sandbox
            .command(options)
            .args([bin("turns"), "--", "blocking"])
            .output()
            .unwrap();
        let printed = stderr(&output);
        assert_eq!(output.status.code(), Some(0), "{printed}");
        assert!(printed.contains("on n0 blocks its thread"), "{printed}");
    }
}

/// Starts a search without a limit, and waits until it has completed some runs.
fn start_endless_search(sandbox: &Sandbox, temporary: &std::path::Path) -> (Child, Watched) {
    let mut nodes = Watched::new(sandbox);
    let changes = Watched::changes(sandbox, "");
    let node = sandbox.node(&changes.each_ref().map(|(from, to)| (*from, to.as_str())));
    let options = "--rate 20 --time-limit 2 --until-failure --jobs 2 --seed 1";
    let search = spawn(
        sandbox
            .test_command(&node, options)
            .env("TMPDIR", temporary),
    );
    nodes.connect(8 * 6);
    (search, nodes)
}

#[test]
fn an_interrupt_ends_a_search_without_a_limit_with_its_verdict() {
    let sandbox = Sandbox::new(GLOMER);
    let (search, _nodes) = start_endless_search(&sandbox, sandbox.dir());
    let output = interrupt(search);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
}

#[test]
fn the_temporary_folders_go_with_a_killed_command() {
    let sandbox = Sandbox::new(GLOMER);
    let temporary = tempfile::tempdir().unwrap();
    let (mut search, _nodes) = start_endless_search(&sandbox, temporary.path());
    let folders = || std::fs::read_dir(temporary.path()).unwrap().count();
    assert!(folders() > 0);
    search.kill().unwrap();
    search.wait().unwrap();

    // The shell that removes them is no child of this test.
    let began = std::time::Instant::now();
    while folders() > 0 {
        assert!(began.elapsed().as_secs() < 120, "the folders remain");
        std::thread::yield_now();
    }
}

#[test]
fn a_search_time_ends_a_search() {
    let sandbox = Sandbox::new(GLOMER);
    for (options, runs) in [
        ("--search-time 1ns", "1 run"),
        ("--search-time 2h --runs 3", "3 runs"),
    ] {
        let output = sandbox.test(
            &sandbox.node(&[]),
            &format!("--rate 20 --time-limit 2 --seed 1 {options}"),
        );
        let printed = stderr(&output);
        assert!(
            output.status.success() && printed.contains(&format!("{runs}: ")),
            "{printed}"
        );
    }
}

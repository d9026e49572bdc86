//! The trail of a write leads to the function that lost it.

use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::{Test, Tests, workloads};
use glomer_test_support::Sandbox;
use glomer_tests::mirror::Mirror;
use serde_json::{Value, json};

use super::{Failure, assert_in_order, panic_of, replay};
use crate::{GLOMER, bin};

const TRIMMED: [&str; 5] = [
    "n0 changed write",
    "n1+n2 changed replicate",
    "n0 acknowledged write",
    "n1 changed trim",
    "n1 replied read",
];

fn op(thread: usize, at: f64, f: &str, value: &str) -> Value {
    json!({"thread": thread, "at": at, "f": f, "value": value})
}

fn kill(node: &str, at: f64) -> Value {
    json!({"fault": "kill", "value": ":one", "begin": at, "end": at + 0.1, "effects": [{"kill": node}]})
}

fn scheduled(test: Test, workload: &str, operations: &[Value], faults: &[Value]) -> Test {
    let test = test
        .latency(Latency::constant(ms(10)))
        .probes(false)
        .recovery_time(secs(1));
    replay(test, workload, json!(operations), json!(faults))
}

/// Returns a test in which n1 reads what n0 wrote. The value is also another key, and that key's value.
fn write_and_read(faults: &[Value]) -> Test {
    let operations = [
        op(0, 0.1, "write", "[1 1]"),
        op(0, 1.0, "write", "[0 1]"),
        op(1, 4.0, "read", "[0 nil]"),
        op(0, 4.5, "read", "[1 nil]"),
    ];
    scheduled(
        Test::new(workloads::LinKv::default()),
        "lin-kv",
        &operations,
        faults,
    )
}

fn run(test: Test, habits: &'static str) -> Tests {
    test.run_programs(|_| Program::with(move |_| Mirror::with(habits)))
}

fn failure(test: Test, habits: &'static str) -> Failure {
    Failure(panic_of(|| run(test, habits).assert_valid()))
}

fn first_trail(summary: &str) -> Value {
    serde_json::from_str::<Value>(summary).unwrap()["trails"][0].clone()
}

fn trail(failure: &Failure) -> Value {
    first_trail(&fs::read_to_string(failure.folder().join("run.json")).unwrap())
}

/// Returns the nodes, the event and the function of each row.
#[track_caller]
fn rows(trail: &Value) -> Vec<String> {
    let rows = trail["rows"]
        .as_array()
        .expect("the run has a trail")
        .iter()
        .map(|row| {
            let turns = [&row["turn"]]
                .into_iter()
                .chain(row["others"].as_array().unwrap());
            let mut nodes = Vec::from_iter(turns.map(|turn| turn["node"].as_str().unwrap()));
            nodes.sort_unstable();
            let function = row["function"]["name"].as_str().unwrap_or("-");
            format!(
                "{} {} {function}",
                nodes.join("+"),
                row["event"]["type"].as_str().unwrap()
            )
        });
    rows.collect()
}

#[test]
fn a_trail_names_the_handler_that_removed_the_value() {
    let failure = failure(write_and_read(&[]), "trims");
    let trail = trail(&failure);
    assert_eq!(rows(&trail), TRIMMED);
    assert_eq!([&trail["key"], &trail["value"]], ["0", "1"]);
    assert_eq!(
        trail["rows"][2]["event"]["in_memory"],
        json!(["n0", "n1", "n2"])
    );

    let source = include_str!("../../../nodes/mirror.rs");
    let line = 1 + source
        .lines()
        .position(|line| line == "#[handler(\"trim\")]")
        .unwrap();
    let location = format!("tests/nodes/mirror.rs:{line}");
    let row = format!("n1 removed it from `log`, but not from disk trim from n0 {location}");
    failure.assert_shows(&[" trim ", "± n1 removed 1 from `log`"], &[&row]);
    let carriers = format!("\"carriers\":{}", trail["messages"]);
    assert_eq!(trail["messages"].as_array().unwrap().len(), 3);
    assert!(failure.page().contains(&carriers));
    assert_in_order(
        &failure.page(),
        &["class=\"trail\"", "#moment-", "n1 removed it", &location],
    );
}

#[test]
fn each_change_within_a_turn_belongs_to_its_own_message() {
    // n1 gets `replicate` and `trim` at the same moment.
    let failure = failure(
        write_and_read(&[]).turn_latency(ms(0)),
        "retracts,skips-disk",
    );
    let rows = rows(&trail(&failure));
    assert!(rows.contains(&"n1 changed trim".to_owned()), "{rows:?}");
    assert!(!rows.iter().any(|row| row.contains("received")), "{rows:?}");
    assert_in_order(
        &failure.explained(),
        &["put 1 into", "trim delivered", "± n1 removed 1"],
    );
}

#[test]
fn a_reply_is_not_confused_with_those_of_the_operations_around_it() {
    // The client begins each operation at the moment at which the one before it ends.
    let operations = [
        op(0, 0.5, "write", "[1 1]"),
        op(0, 0.5, "write", "[0 1]"),
        op(0, 0.5, "read", "[1 nil]"),
        op(1, 4.0, "read", "[0 nil]"),
    ];
    for turn_latency in [ms(0), ms(2)] {
        let test = Test::new(workloads::LinKv::default()).turn_latency(turn_latency);
        let trail = trail(&failure(
            scheduled(test, "lin-kv", &operations, &[]),
            "trims",
        ));
        assert_eq!(rows(&trail), TRIMMED, "{turn_latency:?}");
        let holders = &trail["rows"][2]["event"]["in_memory"];
        assert_eq!(*holders, json!(["n0", "n1", "n2"]));
    }
}

#[test]
fn a_process_has_the_trail_of_a_test_even_with_a_large_state() {
    for habits in ["trims", "trims,large"] {
        let failure = failure(write_and_read(&[]), habits);
        assert_eq!(rows(&trail(&failure)), TRIMMED, "{habits}");

        let sandbox = Sandbox::new(GLOMER);
        let schedule = failure.folder().join("schedule.json");
        let words = "test -w lin-kv --clock virtual --no-shrink --schedule".split(' ');
        let rest = [
            schedule.to_str().unwrap(),
            "--bin",
            bin("mirror"),
            "--",
            habits,
        ];
        let (_, text) = sandbox.glomer(&Vec::from_iter(words.chain(rest)));
        assert_in_order(&text, &["Why: ", "trim from n0"]);
        assert_eq!(
            rows(&first_trail(&sandbox.kept("run.json"))),
            TRIMMED,
            "{habits}"
        );
    }
}

#[test]
fn only_a_restart_that_lost_the_value_is_named() {
    let faults = [kill("n1", 1.5)];
    let lost = trail(&failure(write_and_read(&faults), "skips-disk"));
    assert_eq!(lost["rows"][2]["event"]["on_disk"], json!(["n0"]));
    assert_eq!(rows(&lost)[3], "n1 restarted init");

    let harmless = failure(write_and_read(&faults), "trims");
    assert_eq!(rows(&trail(&harmless)), TRIMMED);
    let (_, why) = harmless.0.rsplit_once("Why: ").unwrap();
    assert!(!why.contains("killed"), "{why}");
}

#[test]
fn only_the_trail_says_which_of_several_kills_lost_the_value() {
    let faults = [kill("n1", 1.5), kill("n1", 3.0)];
    let test = scheduled(
        Test::new(workloads::GSet::default()),
        "g-set",
        &[op(0, 1.0, "add", "7")],
        &faults,
    );
    failure(test, "skips-disk").assert_shows(
        &[],
        &[
            "was killed 2 times, last at 3.000 s.",
            "n1 restarted without it",
        ],
    );
}

#[test]
fn a_handler_that_does_not_keep_the_value_has_a_row() {
    let trail = trail(&failure(write_and_read(&[]), "ignores"));
    assert_eq!(rows(&trail)[1], "n1+n2 received replicate");
    assert_eq!(trail["rows"][2]["event"]["in_memory"], json!(["n0"]));
}

#[test]
fn a_cas_behaves_as_without_markers() {
    let operations = [
        op(0, 0.1, "write", "[0 1]"),
        op(0, 1.0, "cas", "[0 [1 2]]"),
        op(1, 4.0, "read", "[0 nil]"),
    ];
    let test = scheduled(
        Test::new(workloads::LinKv::default()),
        "lin-kv",
        &operations,
        &[],
    );
    let trail = trail(&failure(test, "trims"));
    assert_eq!(trail["value"], "2");
    assert_eq!(rows(&trail)[3..], TRIMMED[3..]);
}

#[test]
fn the_value_that_a_cas_expects_does_not_pose_as_the_write() {
    // n1 never has the write. It logs the `cas`, and refuses it.
    let operations = [op(0, 1.0, "write", "[0 3]"), op(1, 2.5, "cas", "[0 [3 4]]")];
    let test = scheduled(
        Test::new(workloads::LinKv::default()),
        "lin-kv",
        &operations,
        &[],
    );
    let refused = trail(&failure(test, "ignores,logs-cas"));
    let changes = Vec::from_iter(
        rows(&refused)
            .into_iter()
            .filter(|row| row.contains("changed")),
    );
    assert_eq!(changes, ["n0 changed write"]);
}

#[test]
fn the_copies_of_another_request_have_its_label() {
    let operations = [
        op(0, 0.5, "write", "[0 3]"),
        op(3, 0.6, "write", "[0 3]"),
        op(1, 4.0, "read", "[0 nil]"),
    ];
    let test = scheduled(
        Test::new(workloads::LinKv::default()),
        "lin-kv",
        &operations,
        &[],
    );
    let trail = trail(&failure(test, "ignores"));
    let labelled = trail["rows"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|row| !row["lookalike"].is_null());
    let labelled =
        Vec::from_iter(labelled.map(|row| [&row["lookalike"], &row["turn"]["message"]["kind"]]));
    assert_eq!(json!(labelled), json!([[1, "write"]]), "{trail}");
}

#[test]
fn a_trail_follows_the_key_of_the_anomaly() {
    let txn = [op(
        0,
        1.0,
        "txn",
        "[[:append 9 1] [:r 9 nil] [:append 8 1]]",
    )];
    let test = Test::new(workloads::TxnListAppend::default());
    let trail = trail(&failure(
        scheduled(test, "txn-list-append", &txn, &[]),
        "reads-nothing",
    ));
    assert_eq!(trail["key"], "9");
}

#[test]
fn a_row_is_not_merged_across_another_message_of_its_node() {
    // n2 answers a read of another key after n1 has got the write, and before it gets the write itself.
    let operations = [
        op(0, 1.0, "write", "[0 1]"),
        op(2, 1.03, "read", "[1 nil]"),
        op(1, 4.0, "read", "[0 nil]"),
    ];
    let late =
        json!({"fault": "message", "value": "\"delay:n0:n2:1:0.05\"", "begin": 0, "effects": []});
    let merged = |operations: &[Value]| {
        let test = Test::new(workloads::LinKv::default());
        let trail = trail(&failure(
            scheduled(test, "lin-kv", operations, std::slice::from_ref(&late)),
            "trims",
        ));
        rows(&trail).contains(&TRIMMED[1].to_owned())
    };
    assert!(!merged(&operations));
    assert!(merged(&[operations[0].clone(), operations[2].clone()]));
}

#[test]
fn a_long_trail_keeps_the_rows_after_the_last_good_read() {
    let times = (1..=11).chain(14..=16).map(|n| 0.3 * f64::from(n));
    let schedule = json!({
        "workload": "g-set", "seed": 1, "nodes": ["n0"], "concurrency": 1, "time-limit": 5,
        "operations": [op(0, 0.1, "add", "7"), op(0, 3.9, "read", "nil")],
        "faults": Vec::from_iter(times.map(|at| kill("n0", at))),
    });
    let test = Test::new(workloads::GSet::default())
        .probes(false)
        .recovery_time(secs(1))
        .shrink(secs(0));
    let test = test.schedule(Schedule::from_json(&schedule.to_string()).unwrap());
    let trail = trail(&failure(test, "caches,expires"));
    let rows = trail["rows"].as_array().unwrap().iter();
    let late = rows.filter(|row| {
        row["turn"]["time"].as_f64() > Some(4e9) && row["event"]["type"] == "restarted"
    });
    assert!(trail["left_out"].as_u64() > Some(0), "{trail}");
    assert_eq!(late.count(), 3, "{trail}");
}

#[test]
fn the_page_opens_at_the_row_that_lost_the_value() {
    for (habits, faults, row) in [
        ("trims", vec![], "n1 removed it"),
        ("skips-disk", vec![kill("n1", 1.5)], "n1 restarted"),
    ] {
        let page = failure(write_and_read(&faults), habits).page();
        let (before, _) = page.split_once(row).unwrap();
        let (_, link) = before.rsplit_once("#moment-").unwrap();
        let (step, _) = link.split_once('"').unwrap();
        assert!(link.len() < 80, "{row} has no link");
        assert!(page.contains(&format!("\"opening\":{step},")), "{row}");
    }
}

#[test]
fn sets_transactions_and_logs_have_trails() {
    let add = [op(0, 1.0, "add", "7")];
    let append = [
        op(0, 1.0, "txn", "[[:append 3 1] [:append 7 7]]"),
        op(1, 4.0, "txn", "[[:r 3 nil] [:r 7 nil]]"),
    ];
    let send = [
        op(0, 1.0, "send", "[[:send \"7\" 7]]"),
        op(1, 4.0, "send", "[[:send \"7\" 8]]"),
    ];
    for test in [
        scheduled(Test::new(workloads::GSet::default()), "g-set", &add, &[]),
        scheduled(
            Test::new(workloads::TxnListAppend::default()),
            "txn-list-append",
            &append,
            &[],
        ),
        scheduled(Test::new(workloads::Kafka::default()), "kafka", &send, &[]),
    ] {
        let trail = trail(&failure(test, "trims"));
        assert_eq!(trail["value"], "7");
        assert_eq!(rows(&trail)[3], "n1 changed trim");
    }
}

#[test]
fn a_long_trail_keeps_its_loss() {
    let operations = [op(0, 1.0, "write", "[0 1]"), op(1, 4.9, "read", "[0 nil]")];
    // Each restart of n0 empties its cache, and its next tick fills the cache again.
    let faults = Vec::from_iter(
        (0..12)
            .map(|n| kill("n0", 1.3 + 0.2 * f64::from(n)))
            .chain([kill("n1", 4.0)]),
    );
    let test = scheduled(
        Test::new(workloads::LinKv::default()),
        "lin-kv",
        &operations,
        &faults,
    );
    let trail = trail(&failure(test, "skips-disk,caches"));
    assert!(trail["left_out"].as_u64() > Some(10), "{trail}");
    assert_eq!(rows(&trail)[10..], ["n1 restarted init", "n1 replied read"]);
}

#[test]
fn a_truncated_state_has_not_lost_the_value() {
    let trail = trail(&failure(write_and_read(&[]), "trims,huge"));
    assert_eq!(trail["sight"], "truncated");
    assert_eq!(rows(&trail), [&TRIMMED[..3], &TRIMMED[4..]].concat());
}

#[test]
fn a_node_that_refuses_markers_fails_without_a_trail() {
    let failure = failure(write_and_read(&[]), "trims,bytes");
    failure.assert_shows(
        &[],
        &["n1 said that key 0 does not exist, after a write to it had succeeded."],
    );
    assert_eq!(trail(&failure), Value::Null);
}

#[test]
fn a_trail_takes_one_replay_or_two_and_a_passing_run_none() {
    let runs = |habits: &'static str| {
        let count = AtomicUsize::new(0);
        let tests = write_and_read(&[]).run_programs(|node| {
            count.fetch_add(usize::from(node == 0), Ordering::Relaxed);
            Program::with(move |_| Mirror::with(habits))
        });
        assert_eq!(tests.refused().is_none(), habits.is_empty());
        count.into_inner()
    };
    // Each failed run is repeated for its page, and for the turn of its wrong answer.
    assert_eq!(["", "trims", "trims,large"].map(runs), [1, 4, 5]);
}

#[test]
fn another_language_gets_the_changes_of_its_states_or_else_its_messages() {
    let forgets = (
        "    elif kind == \"read\":\n",
        "    elif kind == \"read\":\n        if me == \"n1\" and now > 5e9: held.clear()\n",
    );
    let shows = (
        "    send(\"clock\", done)",
        "    print(json.dumps({\"state\": {\"held\": sorted(held)}}), file=sys.stderr)\n    send(\"clock\", done)",
    );
    let trail = |changes: &[(&str, &str)]| {
        let sandbox = Sandbox::new(GLOMER);
        sandbox.test(&sandbox.node(changes), "--time-limit 2 --seed 1");
        first_trail(&sandbox.kept("run.json"))
    };

    let with_states = trail(&[forgets, shows]);
    let mut all = with_states["rows"].as_array().unwrap().iter();
    let loss = all
        .find(|row| row["event"]["after"]["fields"] == json!({}))
        .unwrap();
    assert_eq!(loss["event"]["before"]["fields"], json!({"held": 1}));
    assert_eq!(
        [&loss["turn"]["node"], &loss["turn"]["message"]["kind"]],
        ["n1", "read"]
    );

    let without = trail(&[forgets]);
    assert_eq!(without["sight"], "messages");
    let is_arrival = |row: &String| row.contains("n1") && row.ends_with("received -");
    assert!(rows(&without).iter().any(is_arrival), "{without}");
}

#[test]
fn an_error_that_a_passing_run_has_too_is_not_shown() {
    let failure = failure(write_and_read(&[kill("n1", 1.5)]), "skips-disk,complains");
    let folder = failure.folder();
    let explain = |options: &[&str]| {
        Sandbox::new(GLOMER)
            .glomer(&[&["explain", folder.to_str().unwrap()], options].concat())
            .1
    };
    for text in [&failure.0, &explain(&[])] {
        assert!(!text.contains("error 22"), "{text}");
    }
    assert_in_order(&explain(&["--all"]), &["» n0: error 22"]);
}

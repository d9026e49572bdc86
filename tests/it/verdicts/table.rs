//! All ways to run a test give the verdicts of the table in `verdicts.md`.

use std::fs;
use std::panic::catch_unwind;
use std::process::Command;
use std::sync::{Arc, Mutex};

use glomer_runtime::sim::{Cluster, Program, Turn, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Partition, Pause};
use glomer_test::internal::case::Case;
use glomer_test::{Test, Tests, workloads};
use glomer_test_support::{Sandbox, with_clock_protocol};
use glomer_tests::scenarios::{Broadcast, Scenario};

use crate::{GLOMER, bin};

const REFERENCE: &str = include_str!("table.md");

/// The options of challenge 3a.
const OPTIONS: &str = "--node-count 1 --time-limit 20 --rate 10 --clock virtual --no-shrink";
const STOPS: &str = "stops after 5 s";
const BREAKS: &str = "breaks an invariant";
const IDLE: &str = "sends nothing that a fault could affect";

/// The invariant of the row [`BREAKS`], for tests and for the command.
fn lacks_three(_: &mut (), turn: &Turn<'_, Scenario>) {
    assert!(!format!("{:?}", turn.state).contains(" 3"), "it has 3");
}
const LACKS_THREE: &str = "#!/bin/sh
while read -r line; do case $line in *' 3'*) echo 'it has 3' ;; *) echo ;; esac; done";

/// Runs `glomer` with a node of the table, and returns its exit code and its output.
fn glomer(sandbox: &Sandbox, options: &str, name: &str) -> (Option<i32>, String) {
    let node = ["--bin", bin("scenario"), "--", name];
    sandbox.glomer(&options.split_whitespace().chain(node).collect::<Vec<_>>())
}

fn verdict((code, text): (Option<i32>, String)) -> String {
    let word = match code {
        Some(0) if text.contains("\nValid, but ") => "valid, but",
        Some(0) => "valid",
        Some(1) => "invalid",
        Some(2) => "unknown",
        _ => panic!("{code:?}: {text}"),
    };
    assert!(
        code == Some(0) || text.contains("Why: "),
        "no reason: {text}"
    );
    word.to_owned()
}

fn test(name: &'static str, seeds: impl IntoIterator<Item = u64>) -> Tests {
    test_with(name, |test| test.seeds(seeds))
}

fn test_with(name: &'static str, way: impl FnOnce(Test) -> Test) -> Tests {
    let test = match name {
        STOPS => Test::new(workloads::UniqueIds),
        _ => Test::new(workloads::Broadcast::default()),
    };
    let test = way(test).nodes(1).time_limit(secs(20)).rate(10.0);
    let test = match name {
        BREAKS => test.always(lacks_three),
        IDLE => test.nemesis(Partition),
        _ => test,
    };
    test.shrink(secs(0))
        .run_programs(|_| Program::with(move |_| Scenario::new(name)))
}

#[test]
fn all_ways_to_run_a_test_agree_with_the_reference() {
    let is_unlucky = |seed: &u64| {
        // An exhaustive test has no turn latency, so the node draws at another time.
        let name = "fails all reads in some runs";
        let all_runs = |test: Test| test.seeds([*seed]).exhaustive(0).recovery_time(secs(10));
        test(name, [*seed]).refused().is_some() && test_with(name, all_runs).refused().is_some()
    };
    let seed = (0..50).find(is_unlucky).expect("an unlucky seed");
    let rows = REFERENCE
        .lines()
        .skip_while(|line| !line.starts_with("| the node |"));
    let rows: Vec<&str> = rows.skip(2).take_while(|row| !row.is_empty()).collect();
    assert_eq!(rows.len(), 11);
    for row in rows {
        let cells: Vec<&str> = row.trim_matches('|').split('|').map(str::trim).collect();
        let name = cells[0];
        let sandbox = Sandbox::new(GLOMER);
        let cluster = || {
            let run = catch_unwind(|| {
                let cluster = Cluster::with(1, move |_| Scenario::new(name));
                let mut cluster = match name {
                    BREAKS => cluster.always(lacks_three).start(),
                    _ => cluster.start(),
                };
                cluster.call("n0", Broadcast { message: 1 }).unwrap();
                cluster.call("n0", Broadcast { message: 3 }).unwrap();
            });
            run.map_or("invalid", |()| "valid").to_owned()
        };
        let of_test = |tests: Tests| match tests.refused() {
            Some(tested) => tested.validity().to_string(),
            // The warning of needless faults is no caveat.
            None if tests
                .warnings()
                .iter()
                .all(|text| text.starts_with("the nodes sent each other no message")) =>
            {
                "valid".to_owned()
            }
            None => "valid, but".to_owned(),
        };
        let in_process = || of_test(test(name, 0..6));
        let all_runs = |test: Test| test.seeds([seed]).exhaustive(0);
        let exhaustive = || match name {
            STOPS => of_test(test_with(name, all_runs)),
            _ => of_test(test_with(name, |test| {
                all_runs(test).recovery_time(secs(10))
            })),
        };
        let workload = if name == STOPS {
            "unique-ids"
        } else {
            "broadcast"
        };
        sandbox.executable("check.sh", LACKS_THREE);
        let more = match name {
            BREAKS => "--always check.sh",
            IDLE => "--nemesis partition",
            _ => "",
        };
        let run = |options: String| verdict(glomer(&sandbox, &options, name));
        let alone = || {
            run(format!(
                "test -w {workload} {OPTIONS} {more} --seed {seed} --store alone"
            ))
        };
        let search = || {
            run(format!(
                "test -w {workload} {OPTIONS} {more} --seed 0 --runs 6"
            ))
        };
        let replay = || {
            let file = "alone/latest/schedule.json";
            let more = more.replace("--nemesis partition", "");
            run(format!(
                "test -w {workload} --clock virtual --no-shrink --schedule {file} {more}"
            ))
        };
        let challenge = || run(format!("challenge 3a --clock virtual --seed {seed}"));
        let explain = || verdict(sandbox.glomer(&["explain", "alone/latest"]));
        let check = || verdict(sandbox.glomer(&["check", "alone/latest"]));
        let ways: [&dyn Fn() -> String; 9] = [
            &cluster,
            &in_process,
            &exhaustive,
            &alone,
            &search,
            &replay,
            &challenge,
            &explain,
            &check,
        ];
        let found = ways.iter().zip(&cells[1..]).map(|(way, cell)| match *cell {
            "–" => (*cell).to_owned(),
            _ => way(),
        });
        assert_eq!(found.collect::<Vec<_>>(), cells[1..], "{name}, seed {seed}");
    }
}

#[test]
fn check_blames_no_node_for_a_run_that_ended_early() {
    let sandbox = Sandbox::new(GLOMER);
    // The nodes would gossip after 9 s, but one of them ends the run after 5 s.
    let node = sandbox.node(&[
        ("GOSSIP = 200_000_000", "GOSSIP = 9_000_000_000"),
        (
            "    do_what_is_due()\n",
            "    assert now < 5_000_000_000\n    do_what_is_due()\n",
        ),
    ]);
    let ended = sandbox.test(&node, "--seed 1 --time-limit 20 --rate 20");
    assert_eq!(ended.status.code(), Some(255), "{ended:?}");
    let history = sandbox.path("copy.edn");
    fs::write(history, sandbox.kept("history.edn")).unwrap();
    for (what, expected, part) in [
        ("store/latest", 255, "Why: n"),
        ("store -w broadcast", 255, "Why: n"),
        ("store/latest --availability 0", 255, "Why: n"),
        ("store/latest/history.edn", 2, "time to agree"),
        // Nothing says that this file is only the start of a run.
        ("copy.edn", 1, "is lost"),
    ] {
        let words: Vec<&str> = ["check"].into_iter().chain(what.split(' ')).collect();
        let (code, text) = sandbox.glomer(&words);
        assert_eq!(code, Some(expected), "{what}: {text}");
        assert!(text.contains(part), "{what}: {text}");
        assert_eq!(text.contains("is lost."), expected == 1, "{what}: {text}");
    }
}

fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

#[test]
fn a_challenge_quotes_once_what_the_node_reported() {
    let options = "challenge 3a --clock virtual --seed 1 --quiet";
    let (_, text) = glomer(&Sandbox::new(GLOMER), options, "panics once");
    assert_eq!(text.matches("3 is too much").count(), 1, "{text}");
    assert_has(
        &text,
        &["Why: n0 reported an error", "The first error of n0 was at "],
    );
    assert!(text.ends_with("Challenge 3a is not done yet.\n"), "{text}");
    // Under `glomer test`, the error would only be a caveat.
    let (_, command) = text.split_once("To repeat this run:\n").unwrap();
    assert!(command.contains(" challenge 3a --bin "), "{text}");
}

#[test]
fn a_valid_search_ends_with_its_evidence_and_its_caveat() {
    let options = format!(
        "test -w unique-ids {OPTIONS} --seed 0 --runs 3 --topology line --nemesis partition --require-progress false"
    );
    let (_, text) = glomer(&Sandbox::new(GLOMER), &options, STOPS);
    let parts = [
        "--topology has no effect on the workload unique-ids",
        "; the nodes sent each other no message, so `partition` had no effect",
        "\nValid, but n0 is stuck ",
    ];
    assert_has(&text, &parts);
    let evidence = |line: &str| line.starts_with("3 runs: ") && line.contains(" with a result)");
    assert!(text.lines().any(evidence), "{text}");
}

#[test]
fn a_search_without_a_limit_ends_if_a_function_never_succeeds() {
    let options =
        "test -w broadcast --node-count 1 --time-limit 2 --clock virtual --until-failure --seed 0";
    for (more, expected, part) in [
        ("", 1, "n0 keeps answering `read` with error 14"),
        (
            " --probes false",
            2,
            "The search fails because no `read` succeeded in any of the 3",
        ),
    ] {
        let (code, text) = glomer(
            &Sandbox::new(GLOMER),
            &format!("{options}{more}"),
            "fails all reads",
        );
        assert_eq!(code, Some(expected), "{text}");
        assert_has(&text, &[part]);
    }
}

#[test]
fn the_printed_command_repeats_a_run_of_a_search() {
    let sandbox = Sandbox::new(GLOMER);
    let options =
        "test -w broadcast --node-count 1 --time-limit 5 --clock virtual --runs 1 --seed 5";
    let (_, text) = glomer(&sandbox, options, "is correct");
    let history = sandbox.kept("history.edn");
    let (_, command) = text.split_once("To repeat the whole run:\n").expect(&text);
    let mut shell = Command::new("sh");
    shell.args(["-c", command.lines().next().unwrap()]);
    assert!(
        shell
            .current_dir(sandbox.dir())
            .output()
            .unwrap()
            .status
            .success()
    );
    assert_eq!(
        (sandbox.stored_runs(), sandbox.kept("history.edn")),
        (2, history)
    );
}

/// A short run of a single node.
const SHORT: &str = "test -w broadcast --node-count 1 --time-limit 2 --clock virtual --seed 1";

#[test]
fn no_option_that_adds_a_fault_or_a_check_is_silent_without_an_effect() {
    let idle =
        |fault: &str| format!("the nodes sent each other no message, so `{fault}` had no effect");
    let faults = [
        "partition",
        "one-way-partition",
        "loss",
        "duplicate",
        "slow",
    ];
    let faults = faults.map(|fault| (format!("--nemesis {fault}"), idle(fault)));
    let always = ["p-loss", "p-duplicate"].map(|fault| (format!("--{fault} 0.5"), idle(fault)));
    let others = [
        (
            "--nemesis wipe",
            "\nValid, but the fault `wipe` had no effect [idle-fault].",
        ),
        (
            "--nemesis-interval 1",
            "--nemesis-interval has no effect without --nemesis",
        ),
        (
            "--nemesis-targets minority",
            "--nemesis-targets has no effect without --nemesis",
        ),
        (
            "--nemesis slow --nemesis-targets minority",
            "--nemesis-targets has no effect without three nodes",
        ),
        (
            "--latency-dist uniform",
            "--latency-dist has no effect without --latency",
        ),
        (
            "--consistency-models serializable",
            "--consistency-models has no effect on the workload",
        ),
        (
            "--availability total --rate 0",
            "so the history is inconclusive",
        ),
    ];
    let others = others.map(|(options, part)| (options.to_owned(), part.to_owned()));
    let sandbox = Sandbox::new(GLOMER);
    for (options, part) in faults.into_iter().chain(always).chain(others) {
        let (_, text) = glomer(&sandbox, &format!("{SHORT} {options}"), "is correct");
        assert_has(&text, &[&part]);
    }
}

fn latency_of(schedule: &Schedule) -> u128 {
    Case::recorded_in(schedule)
        .unwrap()
        .latency
        .unwrap()
        .as_millis()
}

#[test]
fn a_replay_takes_the_drawn_latency_and_warns_of_other_options() {
    let sandbox = Sandbox::new(GLOMER);
    let run = |options: &str| glomer(&sandbox, options, "is correct").1;
    run(&format!("{SHORT} --runs 1 --availability 0.5"));
    let kept = || Schedule::from_json(&sandbox.kept("schedule.json")).unwrap();
    let latency: u128 = latency_of(&kept());
    assert_ne!(latency, 0);
    let replay = "test -w broadcast --clock virtual --schedule store/latest/schedule.json";
    let text = run(&format!("{replay} --availability 0.5 --node-count 1"));
    assert_has(
        &text,
        &[&format!("the recorded options: --latency {latency} ")],
    );
    assert!(
        !text.contains("no effect") && !text.contains("may pass although"),
        "{text}"
    );
    assert_eq!(latency_of(&kept()), latency);

    let options = [
        "--node-count 2",
        "--concurrency 7",
        "--time-limit 9",
        "--rate 99",
        "--nemesis kill",
        "--nemesis-interval 9",
        "--nemesis-targets minority",
    ];
    let text = run(&format!("{replay} {}", options.join(" ")));
    for option in options {
        let (name, _) = option.split_once(' ').unwrap();
        assert_has(&text, &[&format!("{name} has no effect with --schedule")]);
    }
    assert_has(&text, &["--availability 0.5"]);
}

#[test]
fn a_seed_draws_the_same_run_in_a_test_and_in_a_search() {
    let sandbox = Sandbox::new(GLOMER);
    let in_test = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&in_test);
    let test = Test::new(workloads::Echo).nodes(3).time_limit(secs(3));
    let test = test.nemesis((Partition, Pause)).seeds(0..4);
    let test = test.judge(move |tested| seen.lock().unwrap().push(tested.run.schedule.clone()));
    let _ = test
        .shrink(secs(0))
        .run_with(|_| Scenario::new("is correct"));
    let in_test = in_test.lock().unwrap();
    assert_eq!(in_test.len(), 4);
    for expected in in_test.iter() {
        let options = format!(
            "test -w echo --node-count 3 --time-limit 3 --nemesis partition,pause --clock virtual \
             --no-shrink --runs 1 --seed {}",
            expected.seed
        );
        glomer(&sandbox, &options, "is correct");
        let mut found = Schedule::from_json(&sandbox.kept("schedule.json")).unwrap();
        assert_eq!(found.settings["latency"], expected.settings["latency"]);
        found.settings.clone_from(&expected.settings);
        assert_eq!(&found, expected);
    }
}

#[test]
fn a_search_names_the_faults_that_copy_or_delay_messages() {
    let node: &str = bin("flood");
    for (fault, struck) in [
        ("duplicate", "messages duplicated"),
        ("late-copy", "messages duplicated"),
        ("slow", "messages delayed"),
        ("hold", "messages delayed"),
    ] {
        let options: String = format!(
            "test -w broadcast --node-count 3 --time-limit 5 --rate 10 --latency 5 --nemesis {fault} \
             --nemesis-interval 1 --clock virtual --no-shrink --seed 1 --runs 2"
        );
        let arguments: Vec<&str> = options.split_whitespace().chain(["--bin", node]).collect();
        let (_, text) = Sandbox::new(GLOMER).glomer(&arguments);
        let (_, line) = text.split_once("Fault effects: ").expect(&text);
        let (count, rest) = line.split_once(' ').unwrap();
        assert!(count.parse::<u64>().unwrap() > 1, "{text}");
        assert!(rest.starts_with(&format!("{struck}\n")), "{text}");
    }
}

#[test]
fn late_replies_do_not_count_as_faults() {
    let options = "test -w echo --node-count 1 --time-limit 20 --clock virtual --seed 1 --runs 2";
    let (_, text) = glomer(&Sandbox::new(GLOMER), options, "replies late");
    assert_has(&text, &["Fault effects: nothing"]);
}

/// Serves `kafka` and `g-counter` on n0. Other nodes reply only to `init`.
const ONLY_N0: &str = r#"
import json, sys
total, logs, offsets = 0, {}, {}
for line in sys.stdin:
    asked = json.loads(line)
    body, more = asked["body"], {}
    kind = body["type"]
    if asked["dest"] != "n0" and kind != "init": continue
    if kind == "add": total += body["delta"]
    if kind == "read": more["value"] = total
    if kind == "send":
        log = logs.setdefault(body["key"], [])
        more["offset"] = len(log)
        log.append([len(log), body["msg"]])
    if kind == "poll": more["msgs"] = {k: logs.get(k, [])[at:] for k, at in body["offsets"].items()}
    if kind == "commit_offsets": offsets.update(body["offsets"])
    if kind == "list_committed_offsets": more["offsets"] = {k: offsets[k] for k in body["keys"] if k in offsets}
    more.update(type=kind if kind == "error" else kind + "_ok", in_reply_to=body["msg_id"])
    print(json.dumps({"src": asked["dest"], "dest": asked["src"], "body": more}), flush=True)
"#;

#[test]
fn a_challenge_is_not_done_with_dead_nodes() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.py", &with_clock_protocol(ONLY_N0));
    let run = |options: &str| {
        let options = format!("{options} --clock virtual --seed 7 --bin node.py");
        sandbox.glomer(&options)
    };
    let (code, text) = run("challenge 4");
    assert_eq!(code, Some(1), "{text}");
    assert_has(&text, &["Why: n1 and n2 are stuck", "not done yet"]);

    // The only node stops after its first echo, or refuses all later values.
    for (challenge, change, reason) in [
        (
            "1",
            "if kind == 'echo' and (total := total + 1) > 1: continue",
            "Why: n0 is stuck.",
        ),
        (
            "3a",
            "if kind == 'broadcast' and logs: more, kind = {'code': 11}, 'error'",
            "Why: n0 is stuck.",
        ),
    ] {
        let more = format!(
            "    {change}
    if kind == 'echo': more['echo'] = body['echo']
    if kind == 'broadcast': logs[body['message']] = 1
    if kind == 'read': more = {{'messages': list(logs)}}
    more.update("
        );
        sandbox.executable(
            "one.py",
            &with_clock_protocol(ONLY_N0).replace("    more.update(", &more),
        );
        let options = format!("challenge {challenge} --clock virtual --seed 1 --bin one.py");
        let (code, text) = sandbox.glomer(&options);
        assert_eq!(code, Some(1), "{text}");
        assert_has(&text, &[reason]);
    }

    // A client assigns keys without a node, which is not a result of that node.
    let (code, text) = run("test -w kafka --node-count 2 --concurrency 2n --time-limit 10");
    assert_eq!(code, Some(1), "{text}");
    assert_has(&text, &["\nWhy: n1 is stuck."]);
}

#[test]
fn a_replay_that_shows_too_little_rests_on_its_probes() {
    let sandbox = Sandbox::new(GLOMER);
    let one = r#"{"version": 17, "workload": "broadcast", "seed": 1, "nodes": ["n0"], "concurrency": 1,
        "time-limit": 1.0, "operations": [], "faults": []}"#;
    sandbox.write("one.json", one);
    for (node, probes, expected) in [
        ("is correct", true, 0),
        ("is correct", false, 2),
        ("refuses all requests", true, 1),
        ("refuses all requests", false, 2),
    ] {
        let options = format!("test --clock virtual --schedule one.json --probes {probes}");
        let (code, text) = glomer(&sandbox, &options, node);
        assert_eq!(code, Some(expected), "{node}, {probes}: {text}");
    }
}

#[test]
fn a_failure_is_printed_and_stored_before_it_is_shrunk() {
    let sandbox = Sandbox::new(GLOMER);
    // Notes whether any node starts after the run was stored.
    let blocker = "#!/bin/sh
for run in \"$1\"/store/broadcast/2*; do [ -e \"$run/run.json\" ] && touch \"$1/was-stored\"; done
exec \"$2\" 'loses a value'";
    sandbox.executable("node.sh", blocker);
    let options = "test -w broadcast --node-count 1 --time-limit 2 --rate 10 --clock virtual --seed 1 --bin node.sh --";
    let folder: &str = sandbox.dir().to_str().unwrap();
    let (code, text) = sandbox.glomer(
        &options
            .split(' ')
            .chain([folder, bin("scenario")])
            .collect::<Vec<_>>(),
    );
    assert_eq!(code, Some(1), "{text}");
    assert!(sandbox.path("was-stored").exists(), "{text}");
    assert_has(
        &text,
        &[
            "The run with seed 1 is invalid: value ",
            " is lost. Shrinking it.",
        ],
    );
}

#[test]
fn the_verdict_is_printed_if_the_run_cannot_be_stored() {
    // A folder takes the place of the history, as a full disk would refuse it.
    let blocker = "#!/bin/sh
for run in \"$1\"/store/broadcast/2*; do mkdir -p \"$run/history.edn/in\"; done
exec \"$2\" 'loses a value'";
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.sh", blocker);
    let options = "test -w broadcast --node-count 1 --time-limit 2 --rate 10 --clock virtual --seed 1 -q --bin node.sh --";
    let folder: &str = sandbox.dir().to_str().unwrap();
    let (code, text) = sandbox.glomer(
        &options
            .split(' ')
            .chain([folder, bin("scenario")])
            .collect::<Vec<_>>(),
    );
    assert_eq!(code, Some(255), "{text}");
    assert_has(
        &text,
        &["seed 1 is invalid.\nWhy: value 3 is lost", "history.edn"],
    );
}

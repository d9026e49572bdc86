//! `glomer test --clock virtual` with many runs: searches for a failure, and for the smallest one.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use glomer_test_support::{Sandbox, stderr, stdout};
use glomer_tests::{FAULTS, LOGS_RESTARTS};
use serde_json::Value;

use crate::{GLOMER, bin};

const BROADCAST: &str = env!("CARGO_BIN_EXE_broadcast-node");

fn flood(sandbox: &Sandbox, options: &str) -> (Option<i32>, String) {
    let given = "test -w broadcast --node-count 5 --nemesis partition --rate 10 --seed 0 \
                     --time-limit 20 --recovery-time 1 --bin";
    let mut args: Vec<&str> = given.split_whitespace().collect();
    args.push(bin("planted"));
    args.extend(options.split_whitespace());
    args.extend(["--", "broadcast-does-not-retry"]);
    sandbox.glomer(&args)
}

fn smallest_folder(sandbox: &Sandbox) -> PathBuf {
    sandbox.path("store/latest/smallest")
}

#[test]
#[ignore = "slow"]
fn a_search_stores_only_failing_runs() {
    let sandbox = Sandbox::new(GLOMER);
    // With some seeds, a node draws an interval so long that it does not spread its values.
    let lose = (
        "random.Random(clock[\"seed\"])",
        "random.Random(clock[\"seed\"])\n        GOSSIP *= 1 if rng.random() < 0.9 else 1_000",
    );
    let [import, restart] = LOGS_RESTARTS;
    let node = sandbox.node(&[lose, import, restart]);
    let options = "--time-limit 5 --rate 10 --nemesis partition --seed 1";
    let output = sandbox.test(&node, &format!("--runs 12 --jobs 2 {options}"));
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(1), "{printed}");
    assert!(printed.contains("12 runs: "), "{printed}");
    assert!(printed.contains("messages dropped"), "{printed}");
    let table = printed.split("smallest seed").nth(1).expect("a table");
    let row = table.lines().nth(1).unwrap();
    let columns: Vec<&str> = row.split_whitespace().collect();
    let count: usize = columns[0].parse().unwrap();
    let smallest: u64 = columns[1].parse().unwrap();
    assert!(row.contains(" is lost"), "{row}");
    assert!((1..12).contains(&count) && smallest < 13, "{row}");
    assert_eq!(sandbox.stored_runs(), count);
    assert_eq!(sandbox.kept("node-logs/n1.disk/in/was"), "n1");
    assert_eq!(stdout(&output), "Analysis invalid!\n");

    // The smallest seed draws the same settings alone, and fails, too.
    let alone = sandbox.test(&node, &format!("{options} --runs 1 --seed {smallest}"));
    assert_eq!(alone.status.code(), Some(1));

    // `--seeds` runs the seeds of a file first.
    let seeds = sandbox.path("seeds");
    fs::write(&seeds, format!("{smallest} # lost\n")).unwrap();
    let options = format!("{options} --seeds {} --until-failure", seeds.display());
    let output = sandbox.test(&node, &format!("{options} --jobs 1"));
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(1));
    assert!(printed.contains("1 run: 0 valid, 1 invalid"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_swarm_varies_runs_within_the_options() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[]);
    let options = format!("--swarm --latency 40 --rate 30 {FAULTS}");
    let output = sandbox.test(&node, &format!("{options} --runs 6 --seed 1"));
    let printed = stderr(&output);
    assert!(printed.contains("6 runs: "), "{printed}");
    let drawn = |seed: u64| {
        let output = sandbox.test(&node, &format!("{options} --seed {seed}"));
        let printed = stderr(&output);
        let line = printed.lines().find(|line| line.starts_with("Settings:"));
        line.unwrap_or_else(|| panic!("{printed}")).to_owned()
    };
    let seeds: Vec<String> = (1..6).map(drawn).collect();
    assert!(
        seeds.iter().any(|line| !line.contains("3 nodes")),
        "{seeds:?}"
    );
    assert!(seeds.iter().any(|line| !line.contains("skew")), "{seeds:?}");
    assert_eq!(seeds[0], drawn(1));
}

#[test]
#[ignore = "slow"]
fn the_command_of_a_swarm_run_repeats_it() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[]);
    for seed in 1..5 {
        let options = format!("--swarm --latency 40 --rate 30 --seed {seed} {FAULTS}");
        sandbox.test(&node, &options);
        let history = sandbox.kept("history.edn");
        let schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();
        let words = command_of(&schedule);
        let (_, text) = sandbox.glomer(&words);
        assert_eq!(sandbox.kept("history.edn"), history, "{words:?}\n{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_search_draws_what_the_options_do_not_set() {
    let sandbox = Sandbox::new(GLOMER);
    let search = "--clock virtual --until-failure --no-shrink --jobs 2";
    let (code, text) = flood(&sandbox, search);
    assert_eq!(code, Some(1), "{text}");
    let drawn = text.lines().find(|line| line.starts_with("seed "));
    let drawn = drawn.unwrap_or_else(|| panic!("{text}"));
    let timings = [
        " clients, faults every ",
        " clients, faults in rounds: partition",
    ];
    assert!(
        timings.iter().any(|timing| drawn.contains(timing)),
        "{drawn}"
    );
    assert!(
        drawn.contains("latency ") && !drawn.contains("rate"),
        "{drawn}"
    );
    assert!(text.contains("\n1 run: 0 valid, 1 invalid"), "{text}");
    let history = sandbox.kept("history.edn");
    let again = flood(&sandbox, search);
    assert_eq!(
        (again.0, sandbox.kept("history.edn")),
        (code, history.clone())
    );

    // The stored settings repeat the run without the search.
    let schedule: Value = serde_json::from_str(&sandbox.kept("schedule.json")).unwrap();
    let summary: Value = serde_json::from_str(&sandbox.kept("run.json")).unwrap();
    let words = format!(
        "{} -- {}",
        command_of(&schedule),
        summary["case"]["args"][0].as_str().unwrap()
    );
    let (code, text) = sandbox.glomer(&words);
    assert_eq!(code, Some(1), "{text}");
    assert_eq!(sandbox.kept("history.edn"), history, "{words:?}\n{text}");

    // Given options stay as they are.
    let (_, text) = flood(
        &sandbox,
        &format!("{search} --latency 0 --nemesis-interval 10 --concurrency 5"),
    );
    let drawn = text.lines().find(|line| line.starts_with("seed "));
    assert!(
        drawn.is_some_and(|line| line.starts_with("seed 0 (faults: partition): ")),
        "{text}"
    );
}

#[test]
#[ignore = "slow"]
fn a_search_counts_inconclusive_runs() {
    let sandbox = Sandbox::new(GLOMER);
    // The node has no disk, so it would rightly fail the kill of all nodes that ends the probes.
    let options =
        "--nemesis kill --nemesis-interval 60 --time-limit 2 --runs 30 --seed 1 --probes false";
    let output = sandbox.test(&sandbox.node(&[]), options);
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    assert!(printed.contains(" inconclusive"), "{printed}");
    assert_eq!(sandbox.stored_runs(), 0);
}

#[test]
#[ignore = "slow"]
fn a_search_logs_like_a_single_run_with_the_seed_as_prefix() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[
        (
            "\n\ndef handle(",
            "print('starts', file=sys.stderr)\n\n\ndef handle(",
        ),
        (
            "        held.add(",
            "        print('received', body['message'], file=sys.stderr)\n        held.add(",
        ),
    ]);
    let options =
        "--time-limit 3 --rate 10 --log-stderr --log-net-send --log-net-recv --nemesis partition";
    let output = sandbox.test(&node, &format!("{options} --runs 3 --jobs 2 --seed 5"));
    let search = stderr(&output);
    for seed in 5..8 {
        let output = sandbox.test(&node, &format!("{options} --runs 1 --seed {seed}"));
        let alone = stderr(&output);
        let name = format!("seed {seed}: ");
        let named = || search.lines().filter_map(|line| line.strip_prefix(&name));
        for begin in ["send {", "recv {", "n0: ", "n1: ", "n2: "] {
            let expected = alone.lines().filter(|line| line.starts_with(begin));
            let expected: Vec<&str> = expected.collect();
            assert!(expected.len() > 2, "{begin} {alone}");
            let shown = named().filter(|line| line.starts_with(begin));
            assert_eq!(shown.collect::<Vec<_>>(), expected);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_search_counts_warnings_of_valid_runs() {
    let sandbox = Sandbox::new(GLOMER);
    let node = sandbox.node(&[(
        "        held.add(",
        "        if me == 'n1' and not held:\n            held.add(body['message'])\n            return send(src, {'type': 'error', 'code': 13, 'text': str(rng.random()), 'in_reply_to': body['msg_id']})\n        held.add(",
    )]);
    let output = sandbox.test(&node, "--time-limit 3 --rate 10 --runs 3 --seed 5");
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    let line = "Warning in 3 runs, first with seed 5: 1 operation got error 13 (crash); the first was the `broadcast`";
    assert!(printed.contains(line), "{printed}");
    assert_eq!(printed.matches("ended with crash").count(), 1, "{printed}");
}

#[test]
#[ignore = "slow"]
fn the_smallest_failing_run_is_printed_with_a_command_that_repeats_it() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = flood(&sandbox, "--clock virtual --until-failure --jobs 1");
    assert_eq!(code, Some(1), "{text}");
    for part in [
        " → 1 operation, 1 fault",
        "Why: value ",
        ": dropped by a partition",
        ", but the partition from ",
        "smallest/index.html\nTo repeat this run:",
    ] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
    assert!(sandbox.kept("links.js").contains("smallest/index.html"));
    assert!(smallest_folder(&sandbox).join("index.html").exists());

    let command = text
        .lines()
        .find(|line| line.contains("--schedule"))
        .unwrap();
    // The shell must accept the printed command as it is.
    let again = Command::new("sh")
        .args(["-c", command])
        .current_dir(sandbox.dir())
        .output()
        .unwrap();
    assert_eq!(again.status.code(), Some(1), "{command}\n{again:?}");
    assert!(stdout(&again).contains("Why: value "), "{again:?}");
    let kept = fs::read_to_string(smallest_folder(&sandbox).join("history.edn"));
    assert!(kept.is_err(), "the smallest run was shrunk again");
    assert_eq!(
        sandbox.kept("history.edn").matches(":f :broadcast").count(),
        2
    );
}

#[test]
#[ignore = "slow"]
fn a_stored_run_can_be_shrunk_later_and_replayed_in_real_time() {
    let sandbox = Sandbox::new(GLOMER);
    let (code, text) = flood(&sandbox, "--clock virtual --no-shrink");
    assert_eq!(code, Some(1), "{text}");
    assert!(!text.contains(" → 1 operation"), "{text}");
    assert!(!smallest_folder(&sandbox).exists());
    let scratch = tempfile::tempdir().unwrap();
    let shrink = || {
        let mut glomer = sandbox.command("shrink store/latest");
        glomer.env("TMPDIR", scratch.path()).output().unwrap()
    };
    let output = shrink();
    let code = output.status.code();
    let text = stderr(&output) + &stdout(&output);
    assert_eq!(code, Some(1), "{text}");
    assert_eq!(fs::read_dir(scratch.path()).unwrap().count(), 0);
    assert!(text.contains(" → 1 operation, 1 fault"), "{text}");
    assert!(sandbox.kept("links.js").contains("smallest/index.html"));

    // The printed path must not begin with `latest`, which soon points to another run.
    assert!(text.contains("--schedule store/broadcast/2"), "{text}");

    let schedule = smallest_folder(&sandbox).join("schedule.json");
    let (code, text) = flood(
        &sandbox,
        &format!("--clock real --schedule {}", schedule.display()),
    );
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("Why: value "), "{text}");
    assert_eq!(
        sandbox.kept("history.edn").matches(":f :broadcast").count(),
        2
    );

    // The same path leads to the schedule after each replay, whether it fails or passes.
    let schedule =
        "--clock virtual --recovery-time 10 --schedule store/latest/smallest/schedule.json";
    let planted = "-- broadcast-does-not-retry";
    for (node, node_args, expected) in [
        (bin("planted"), planted, Some(1)),
        (BROADCAST, "", Some(0)),
        (bin("planted"), planted, Some(1)),
        (BROADCAST, "", Some(0)),
    ] {
        let mut args = vec!["test", "-w", "broadcast", "--bin", node];
        args.extend(schedule.split(' ').chain(node_args.split_whitespace()));
        let (code, text) = sandbox.glomer(&args);
        assert_eq!(code, expected, "{text}");
        assert_eq!(
            sandbox.kept("history.edn").matches(":f :broadcast").count(),
            2
        );
    }
    let (code, text) = sandbox.glomer(&["shrink"]);
    assert_eq!(code, Some(255));
    assert!(
        text.contains("valid, so there is nothing to shrink"),
        "{text}"
    );

    let (code, text) = flood(&sandbox, "--schedule nowhere.json");
    assert_eq!(code, Some(255));
    assert!(text.contains("nowhere.json: No such file"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_run_that_could_ask_nothing_ends_no_search_in_real_time() {
    let sandbox = Sandbox::new(GLOMER);
    let schedule = r#"{"version": 1, "workload": "unique-ids", "seed": 1, "nodes": ["n0"],
        "concurrency": 1, "time-limit": 2.0,
        "operations": [{"thread": 0, "at": 0.1, "f": "generate", "value": "nil"}],
        "faults": [{"fault": "kill", "value": ":all", "begin": 0.0, "effects": [{"kill": "n0"}]}]}"#;
    sandbox.write("down.json", schedule);
    let options =
        "test -w unique-ids --schedule down.json --probes false --runs 2 --until-failure --bin";
    let args: Vec<&str> = options.split(' ').chain([BROADCAST]).collect();
    let (code, printed) = sandbox.glomer(&args);
    assert_eq!(code, Some(2), "{printed}");
    assert!(
        printed.contains("2 runs: 0 valid, 0 invalid, 2 unknown"),
        "{printed}"
    );
}

/// `lin-kv` needs two clients for each node, so the options of a run do not fit its smallest run.
#[test]
#[ignore = "slow"]
fn a_smallest_run_with_fewer_nodes_is_repeated_and_explained() {
    for more in ["--until-failure", "--concurrency 6"] {
        let sandbox = Sandbox::new(GLOMER);
        let options = "test -w lin-kv --node-count 3 --time-limit 3 --clock virtual --seed 1";
        let options = format!("{options} {more} --bin");
        let args: Vec<&str> = options.split(' ').chain([BROADCAST]).collect();
        let (_, printed) = sandbox.glomer(&args);
        let schedule: Value =
            serde_json::from_str(&sandbox.kept("smallest/schedule.json")).unwrap();
        assert_eq!(schedule["concurrency"], 2, "{printed}");

        let (code, explained) = sandbox.glomer(&["explain", "store/latest/smallest"]);
        assert_eq!(code, Some(1), "{explained}");
        let (_, repeat) = printed.split_once("To repeat this run:\n").unwrap();
        let repeat = repeat.lines().next().unwrap();
        let mut shell = Command::new("sh");
        let repeated = shell
            .args(["-c", repeat])
            .current_dir(sandbox.dir())
            .output()
            .unwrap();
        assert_eq!(repeated.status.code(), Some(1), "{repeated:?}");
    }
}

/// Returns the command that has the settings and the seed of a schedule.
fn command_of(schedule: &Value) -> String {
    let mut command = format!(
        "test -w {} --seed {} --node-count {} --concurrency {} --time-limit {}",
        schedule["workload"].as_str().unwrap(),
        schedule["seed"],
        schedule["nodes"].as_array().unwrap().len(),
        schedule["concurrency"],
        schedule["time-limit"].as_f64().unwrap(),
    );
    for (name, value) in schedule["settings"].as_object().unwrap() {
        if name != "has-arguments" {
            command += &format!(" --{name}={}", value.as_str().unwrap());
        }
    }
    command
}

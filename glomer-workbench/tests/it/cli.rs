//! The command line: options, exit codes, output and stored files.
//!
//! The node is a shell script that handles `init` and `echo`.

use std::fs;
use std::io::{self, BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::thread;

use glomer_test::edn::Edn;
use glomer_test_support::{Sandbox, stderr, stdout};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

use crate::GLOMER;

/// An echo node. It parses only messages as the workbench formats them, and writes its arguments to
/// the standard error.
pub(crate) const NODE: &str = r#"#!/bin/sh
echo "started with $*" >&2
while read -r line; do
  id=${line##*\"msg_id\":}; id=${id%%[!0-9]*}
  src=${line##*\"src\":\"}; src=${src%%\"*}
  dest=${line##*\"dest\":\"}; dest=${dest%%\"*}
  case "$line" in
    *'"type":"init"'*) body="\"type\":\"init_ok\"" ;;
    *) text=${line##*\"echo\":\"}; text=${text%%\"*}
       body="\"type\":\"echo_ok\",\"echo\":\"$text\"" ;;
  esac
  echo "{\"src\":\"$dest\",\"dest\":\"$src\",\"body\":{$body,\"in_reply_to\":$id}}"
done
"#;

/// Returns a sandbox with the file `node.sh`.
fn with_node() -> Sandbox {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.sh", NODE);
    sandbox
}

/// Runs a short echo test with additional options.
fn echo(sandbox: &Sandbox, args: &[&str]) -> Output {
    let echo = "test -w echo --bin node.sh --node-count 2 --time-limit 1 --rate 20";
    sandbox.command(echo).args(args).output().unwrap()
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
fn a_run_prints_its_results_and_stores_all_files() {
    let sandbox = with_node();
    let short = echo(&sandbox, &["--seed", "5"]);
    let text = stdout(&short);
    assert!(text.lines().count() < 10 && !text.contains('{'), "{text}");
    let output = echo(&sandbox, &["--seed", "5", "--results"]);
    let text = stdout(&output);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert!(
        text.starts_with("{:exceptions {:valid? true},\n :stats {:valid? true,"),
        "{text}"
    );
    assert!(text.ends_with("Everything looks good!\n"), "{text}");
    assert!(text.contains(":seed 5"));
    assert!(stderr(&output).contains("echo with seed 5"));

    for latest in ["store/latest", "store/echo/latest"] {
        let dir = sandbox.path(latest);
        for file in [
            "results.edn",
            "results.json",
            "history.edn",
            "history.jsonl",
            "index.html",
            "latency.svg",
            "rate.svg",
            "run.json",
        ] {
            assert!(!read(&dir.join(file)).is_empty(), "{file}");
        }
        assert_eq!(read(&dir.join("node-logs/n1.log")), "started with \n");
    }
    let dir = sandbox.path("store/latest");
    assert!(text.starts_with(read(&dir.join("results.edn")).trim_end()));
    let results: Value = serde_json::from_str(&read(&dir.join("results.json"))).unwrap();
    assert_eq!(results["valid?"], true);
    // Both inits and every operation have a request and a reply.
    let count = results["stats"]["count"].as_u64().unwrap();
    assert!(count > 5);
    assert_eq!(results["net"]["all"]["send-count"], 2 * (2 + count));
    assert_eq!(results["net"]["servers"]["msg-count"], 0);
    // Each node also gets a probe.
    assert_eq!(results["lateness"]["count"], 2 + count + 2);

    let listed: Value = serde_json::from_str(&read(&dir.join("run.json"))).unwrap();
    assert_eq!(listed["verdict"], "valid");
    assert_eq!((&listed["nodes"], &listed["seed"]), (&json!(2), &json!(5)));
    let options = json!([["time-limit", "1 s"], ["rate", "20 per s"]]);
    assert_eq!(listed["options"], options);

    for (file, version) in [("results.json", 1), ("run.json", 1), ("schedule.json", 17)] {
        let kept = read(&dir.join(file));
        let begin: String = kept.split_whitespace().take(3).collect();
        assert_eq!(begin, format!("{{\"version\":{version},"), "{file}");
    }

    // `glomer check` accepts the stored histories.
    for history in ["history.edn", "history.jsonl"] {
        let path = dir.join(history);
        let checked = sandbox.output(&["check", "-w", "echo", path.to_str().unwrap()]);
        assert_eq!(
            checked.status.code(),
            Some(0),
            "{history}: {}",
            stderr(&checked)
        );
    }
}

#[test]
fn the_seed_repeats_operations() {
    let sandbox = with_node();
    let values = |seed: &str, store: &str| {
        let output = echo(&sandbox, &["--seed", seed, "--store", store]);
        assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
        let history = read(&sandbox.path(store).join("latest/history.jsonl"));
        let ops = history
            .lines()
            .map(|line| serde_json::from_str::<Value>(line).unwrap());
        let invoked = ops.filter(|op| op["type"] == "invoke");
        invoked
            .map(|op| op["value"].to_string())
            .collect::<Vec<_>>()
    };
    let one = values("1", "a");
    let same = values("1", "b");
    let other = values("2", "c");
    // A slow machine may not reach the last operations, so compare only the first ones.
    assert!(one.len() > 5 && same.len() > 5 && other.len() > 5);
    assert!(
        one.iter().zip(&same).all(|(one, same)| one == same),
        "{one:?} {same:?}"
    );
    assert!(one.iter().zip(&other).any(|(one, other)| one != other));
}

#[test]
fn json_and_quiet_print_only_json() {
    let sandbox = with_node();
    let output = echo(&sandbox, &["--json", "--quiet"]);
    let results: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(results["workload"]["valid?"], true);
    assert_eq!(stderr(&output), "");
    let kept = read(&sandbox.path("store/latest/results.json"));
    let mut kept: Value = serde_json::from_str(&kept).unwrap();
    assert_eq!(
        kept.as_object_mut().unwrap().remove("version"),
        Some(json!(1))
    );
    assert_eq!(results, kept);
}

#[test]
fn tolerated_errors_that_nodes_log_are_reported() {
    let sandbox = with_node();
    let error = r#"echo "glomer error: \`echo\` at node.sh:9: no $id" >&2"#;
    let node = NODE.replace("*) text=", &format!("*) {error}; text="));
    sandbox.write("node.sh", node);
    let output = echo(&sandbox, &["--rate", "40", "--tolerate-panics"]);
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    let results = read(&sandbox.path("store/latest/results.json"));
    let results: Value = serde_json::from_str(&results).unwrap();
    let errors = &results["node-errors"];
    let [first, second] = &errors["causes"].as_array().unwrap()[..] else {
        panic!("not one cause per node: {errors}");
    };
    assert_eq!(
        (&first["node"], &second["node"]),
        (&"n0".into(), &"n1".into())
    );
    let count = |cause: &Value| cause["count"].as_u64().unwrap();
    assert_eq!(errors["count"], count(first) + count(second));
    // Each node also gets a probe.
    assert_eq!(count(&results["stats"]) + 2, errors["count"]);
    for cause in [first, second] {
        assert_eq!(cause["cause"], "`echo` at node.sh:9");
        let sample = cause["sample"].as_str().unwrap();
        assert!(sample.starts_with("`echo` at node.sh:9: no "), "{sample}");
        assert!(printed.contains(sample), "{printed}");
    }
    let others = &errors["other-lines"];
    assert_eq!(others[0]["last"][0], "started with", "{others}");
    let page = read(&sandbox.path("store/latest/index.html"));
    assert!(page.contains("Errors of nodes"));
    assert!(page.contains("×: `echo` at node.sh:9</p>"), "{page}");
}

#[test]
fn the_reasons_of_failures_are_printed() {
    let sandbox = with_node();
    let refused = r#"*) body='"type":"error","code":10,"text":"no handler for echo"'"#;
    let node = NODE.replace("*) text=", &format!("{refused} ;;\n    no) text="));
    sandbox.write("node.sh", node);
    let output = echo(&sandbox, &[]);
    let printed = stderr(&output) + &String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(1), "{printed}");
    assert_eq!(
        printed.matches("no handler for echo").count(),
        1,
        "{printed}"
    );
    let results = read(&sandbox.path("store/latest/results.json"));
    let results: Value = serde_json::from_str(&results).unwrap();
    let listed = read(&sandbox.path("store/latest/run.json"));
    let listed: Value = serde_json::from_str(&listed).unwrap();
    assert_eq!(listed["verdict"], "invalid");
    assert_eq!(
        listed["reason"],
        "n0 rejected `echo` as malformed or not supported"
    );
    let failures = results["failures"].as_array().unwrap();
    assert_eq!(failures.len(), 1, "{failures:?}");
    assert_eq!(failures[0]["count"], results["stats"]["count"]);
    assert_eq!(failures[0]["f"], "echo");
    assert!(
        failures[0]["sample"]
            .to_string()
            .contains("no handler for echo")
    );
}

#[test]
fn arguments_are_passed_to_the_node_and_its_logs_are_printed() {
    let sandbox = with_node();
    let output = echo(
        &sandbox,
        &[
            "--log-stderr",
            "--log-net-send",
            "--log-net-recv",
            "--",
            "--flag",
            "two words",
        ],
    );
    let printed = stderr(&output);
    assert!(
        printed.contains("n0: started with --flag two words"),
        "{printed}"
    );
    assert!(
        printed.contains(r#"send {"id":0,"src":"c0","dest":"n0","body":{"msg_id":1,"#),
        "{printed}"
    );
    assert!(
        printed.contains(r#"recv {"id":0,"src":"c0","dest":"n0","body":{"msg_id":1,"#),
        "{printed}"
    );
}

#[test]
fn several_runs_have_consecutive_seeds_and_one_exit_code() {
    let sandbox = with_node();
    let output = echo(&sandbox, &["--runs", "2", "--seed", "10"]);
    assert_eq!(output.status.code(), Some(0));
    let printed = stderr(&output);
    assert!(
        printed.contains("echo with seed 10") && printed.contains("echo with seed 11"),
        "{printed}"
    );
    assert!(
        printed.contains("2 runs: 2 valid, 0 invalid, 0 unknown, 0 not completed"),
        "{printed}"
    );
    let kept = fs::read_dir(sandbox.path("store/echo")).unwrap().count();
    assert_eq!(kept, 3, "not two runs and the link `latest`");
}

#[test]
fn runs_with_too_few_transactions_are_unknown() {
    if !glomer_test_support::has_tracer() {
        return;
    }
    let sandbox = with_node();
    // A run has a single transaction, which reads an unwritten register or writes one.
    let node = NODE.replace(
        r#"text=${line##*\"echo\":\"}"#,
        r#"txn=$(echo "$line" | sed 's/.*"txn":\(\[\[.*\]\]\).*/\1/')"#,
    );
    let node = node.replace(
        r#"\"type\":\"echo_ok\",\"echo\":\"$text\""#,
        r#"\"type\":\"txn_ok\",\"txn\":$txn"#,
    );
    sandbox.write("node.sh", node);
    let test = "test -w txn-rw-register --bin node.sh --node-count 1 --concurrency 2n --rate 0.1 \
                --time-limit 1 --max-txn-length 1 --clock virtual --runs 2 --seed 1 --probes false";
    let output = sandbox.output(test);
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(2), "{printed}");
    assert!(
        printed.contains("0 valid, 0 invalid, 2 unknown"),
        "{printed}"
    );
    assert!(
        printed.contains("2 of 2 runs were inconclusive"),
        "{printed}"
    );
}

#[test]
fn until_failure_stops_at_the_first_failing_run() {
    let sandbox = with_node();
    // A node that replies only to `init`.
    let silent = NODE.replace("*) text=", "*) continue; text=");
    sandbox.write("node.sh", silent);
    let output = echo(
        &sandbox,
        &[
            "--until-failure",
            "--runs",
            "50",
            "--json",
            "--probes=false",
            "--availability=total",
        ],
    );
    assert_eq!(output.status.code(), Some(1));
    assert!(
        stderr(&output).contains("1 run: 0 valid, 1 invalid"),
        "{}",
        stderr(&output)
    );
}

#[test]
fn wrong_usage_is_explained_and_ends_with_255() {
    let sandbox = with_node();
    for file in [
        "crate/Cargo.toml",
        "crate/main.rs",
        "in-go/go.mod",
        "in-go/main.go",
    ] {
        let path = sandbox.path(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "").unwrap();
    }
    let failing = r#"{"workload":"echo","seed":1,"nodes":["n0"],"concurrency":1,"time-limit":1,
        "operations":[],"faults":[{"fault":"kill","value":"nil","begin":0.5,
        "effects":[{"disk-health":["n0","failing"]}]}]}"#;
    sandbox.write("disk.json", failing);
    sandbox.write("seeds.txt", "\u{feff}# none yet\n");
    sandbox.write("seeds.bin", "1\n\u{0}2");
    let cases = [
        (
            "--bin node.sh --seeds seeds.txt",
            "--seeds seeds.txt: the file has no seeds",
        ),
        ("--bin node.sh --seeds seeds.bin", "is not a seed"),
        ("", "no workspace found; select the program with --bin PATH"),
        ("", "Example: glomer test -w broadcast --bin"),
        ("--bni node.sh", "'--bni'"),
        (
            "--bin node.sh -w brodcast",
            "[possible values: echo, unique-ids, broadcast",
        ),
        ("--bin nothing", "/nothing does not exist"),
        ("--bin crate", "a folder; --package NAME builds the program"),
        ("--bin in-go", "a folder; build it with go build"),
        ("--bin .", "a folder; give the path of the program in it"),
        ("--bin in-go/main.go", "source code; build it with go build"),
        ("--bin crate/main.rs", "source code; --package NAME or"),
        ("--bin crate/Cargo.toml", "not executable; try chmod +x"),
        ("--bin node.sh --package p", "cannot be used with"),
        ("--bin node.sh --node-count 0", "must be an integer above 0"),
        ("--bin node.sh --node-count 999999999999", "at most 100000"),
        ("--bin node.sh --key-count 999999999999", "at most 1000000"),
        ("--bin node.sh --max-txn-length 999999999", "at most 100000"),
        ("--bin node.sh --jobs 999999999999", "at most 1000"),
        (
            "--bin node.sh --concurrency 18446744073709551615n",
            "the maximum is 1000000",
        ),
        ("--bin node.sh --seed -1", "must be an integer from 0 to"),
        ("--bin node.sh --store node.sh", "node.sh/echo: Not a dir"),
        (
            "--bin node.sh --concurrency 2x",
            "must be an integer above 0, optionally followed by n",
        ),
        (
            "--bin node.sh --concurrency 0n",
            "must be an integer above 0, optionally followed by n",
        ),
        ("--bin node.sh --time-limit 0", "must be an integer above 0"),
        ("--bin node.sh --rate -1", "must be a number from 0 upwards"),
        (
            "--bin node.sh --rate many",
            "must be a number from 0 upwards",
        ),
        (
            "--bin node.sh --latency -1",
            "must be a number from 0 to 4294967295",
        ),
        (
            "--bin node.sh --latency-dist flat",
            "constant, uniform, exponential",
        ),
        ("--bin node.sh --delivery late", "in-turn, on-time"),
        (
            "--bin node.sh --nemesis fire",
            "partition, kill, pause, loss, duplicate, slow",
        ),
        (
            "--bin node.sh --nemesis skew",
            "these nodes run in real time",
        ),
        (
            "--bin node.sh --clock virtual --schedule disk.json",
            "fault kill of the schedule has the effect DiskHealth(0, Failing); faults of disks need",
        ),
        (
            "--bin node.sh --nemesis-interval 0",
            "must be a number above 0",
        ),
        (
            "--bin node.sh --topology star",
            "line, grid, tree, tree2, tree3, tree4, total",
        ),
        ("--bin node.sh --availability 2", "--availability"),
        ("--bin node.sh --consistency-models nice", "nice"),
        ("--bin node.sh --p-loss 1.5", "must be a number from 0 to 1"),
        (
            "--bin node.sh -w lin-kv --concurrency 1n",
            "use --concurrency 2n",
        ),
        ("--bin node.sh --extra", "--extra"),
    ];
    for (options, part) in cases {
        let command = format!("test -w echo {options}");
        let output = sandbox.output(&command);
        assert_eq!(output.status.code(), Some(255), "{options}");
        assert!(
            stderr(&output).contains(part),
            "{options}: {}",
            stderr(&output)
        );
        assert_eq!(stdout(&output), "");
        // The message must not suggest `-- --bni`.
        assert!(!stderr(&output).contains("-- --"), "{}", stderr(&output));
    }
    assert_eq!(sandbox.output(&["tset"]).status.code(), Some(255));
    fs::set_permissions(sandbox.path("node.sh"), fs::Permissions::from_mode(0o644)).unwrap();
    let output = echo(&sandbox, &[]);
    assert_eq!(output.status.code(), Some(255));
    assert!(
        stderr(&output).contains("try chmod +x node.sh"),
        "{}",
        stderr(&output)
    );
}

#[test]
fn without_concurrency_each_workload_has_enough_clients() {
    let sandbox = with_node();
    let node = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/nodes/lin_kv.py");
    let script = format!("#!/bin/sh\nexec python3 '{node}'\n");
    sandbox.write("node.sh", script);
    let options = "test --bin node.sh --time-limit 1 --rate 20";
    let output = sandbox.output(options);
    // A short run may lack a successful operation of each kind, so any verdict will do.
    assert_ne!(output.status.code(), Some(255), "{}", stderr(&output));
}

#[test]
fn help_and_version_have_exit_code_0() {
    let sandbox = with_node();
    for args in [
        &["--help"][..],
        &["test", "--help"],
        &["--version"],
        &["check", "--help"],
    ] {
        let output = sandbox.output(args);
        assert_eq!(output.status.code(), Some(0), "{args:?}");
        assert!(!output.stdout.is_empty());
    }
    let help = stdout(&sandbox.output(&["test", "--help"]));
    let (_, help) = help.split_once("Options:").unwrap();
    for (option, default) in [
        ("--workload", "lin-kv"),
        ("--time-limit", "60"),
        ("--rate", "5"),
        ("--latency ", "0"),
        ("--latency-dist", "constant"),
        ("--nemesis-interval", "10"),
        ("--topology", "grid"),
        ("--consistency-models", "strict-serializable"),
        ("--max-txn-length", "4"),
        ("--max-writes-per-key", "16"),
        ("--recovery-time", "10"),
    ] {
        let described = help
            .split(option)
            .nth(1)
            .and_then(|rest| rest.split("[default: ").nth(1));
        let shown = described.and_then(|rest| rest.split(']').next());
        assert_eq!(shown, Some(default), "{option}");
    }
    assert!(
        help.contains("Default: the seed chooses 1n or 2n"),
        "{help}"
    );
}

#[test]
fn help_begins_with_examples_whose_options_exist() {
    let sandbox = with_node();
    let help = stdout(&sandbox.output(&["--help"]));
    let (top, _) = help.split_once("Usage:").unwrap();
    let top = top.replace("\\\n", "");
    let lines = top.lines().map(str::trim);
    let examples: Vec<&str> = lines
        .filter_map(|line| line.strip_prefix("glomer "))
        .collect();
    assert_eq!(examples.len(), 3, "{help}");

    for example in examples {
        // clap rejects a wrong argument before it reaches `--help`.
        let args: Vec<&str> = example.split_whitespace().chain(["--help"]).collect();
        let output = sandbox.output(&args);
        assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    }
}

#[test]
fn short_help_has_groups_with_a_line_for_each_common_option() {
    let sandbox = with_node();
    let help = stdout(&sandbox.output(&["test", "-h"]));
    let groups = [
        "What to run:",
        "Load:",
        "Network:",
        "Faults:",
        "Seeds and searches:",
        "Output:",
    ];
    let mut rest = help.as_str();
    for group in groups {
        rest = rest.split_once(&format!("\n{group}\n")).expect(group).1;
    }
    let options = help
        .lines()
        .filter(|line| line.trim_start().starts_with('-'));
    assert!((15..30).contains(&options.count()), "{help}");
    assert!(!help.contains("--max-writes-per-key"), "{help}");
}

#[test]
fn a_wrong_or_missing_option_is_answered_with_the_right_one() {
    let sandbox = with_node();
    let output = sandbox.output(&["test", "-w", "echo", "--virtual"]);
    assert_eq!(output.status.code(), Some(255));
    assert!(stderr(&output).contains("type --clock virtual"));
    for args in ["challenge 3c ./node.sh --seed 1", "test ./node.sh -w echo"] {
        let output = sandbox.output(args);
        let right = args.replace("./", "--bin ./");
        assert_eq!(output.status.code(), Some(255));
        // A path with a space is in quotes.
        let printed = stderr(&output).replace("glomer' ", "glomer ");
        assert!(printed.ends_with(&format!("glomer {right}\n")), "{printed}");
    }
    let of_workload = |name| stderr(&sandbox.output(&["test", "--bin", "node.sh", "-w", name]));
    assert!(of_workload("tickets").contains("type `cargo glomer`"));
    assert!(!of_workload("brodcast").contains("cargo glomer"));
    assert!(of_workload("3c").ends_with("type -w broadcast\n"));
    for (given, right) in [("5b", "kafka"), ("raft", "own")] {
        let printed = stderr(&sandbox.output(&["new", "node", "-w", given]));
        let hint = format!("type -w {right}\n");
        assert!(printed.ends_with(&hint), "{printed}");
    }
    let output = sandbox.output(&["test", "--bin", "node.sh", "--time-limit", "1"]);
    let text = stderr(&output);
    assert!(
        text.contains("default workload, lin-kv. Choose another one with -w"),
        "{text}"
    );
}

#[test]
// On macOS, `posix_spawnp` gives a script without `#!` to the shell.
#[cfg(not(target_os = "macos"))]
fn a_program_that_cannot_start_is_reported_with_a_solution() {
    let sandbox = with_node();
    sandbox.write("node.sh", "echo hello\n");
    let output = echo(&sandbox, &[]);
    let printed = stderr(&output);
    assert_eq!(output.status.code(), Some(255));
    for part in ["could not be started", "/node.sh", "#!/usr/bin/env python3"] {
        assert!(printed.contains(part), "{part:?} is not in:\n{printed}");
    }
    assert!(
        !printed.contains("wrote nothing"),
        "the node was never started:\n{printed}"
    );
}

#[test]
fn a_missing_program_in_a_workspace_suggests_package() {
    let sandbox = with_node();
    let printed = || stderr(&sandbox.output(&["test", "-w", "echo", "--bin", "target/echo"]));
    assert!(!printed().contains("--package"), "{}", printed());
    sandbox.write("Cargo.toml", "");
    assert!(printed().contains("--package NAME"), "{}", printed());
}

#[test]
fn a_node_that_misses_the_file_in_its_argument_gets_the_absolute_path() {
    let sandbox = with_node();
    let node = NODE.replace("while read", "cat $1 >&2 || exit 4\nwhile read");
    sandbox.write("node.sh", node);
    sandbox.write("settings", "");
    let test = "test -w echo --bin node.sh --time-limit 1 -- settings";
    sandbox.expect(test, 255, "settings needs its absolute path");
}

#[test]
fn every_outcome_has_its_exit_code_and_last_line() {
    let sandbox = with_node();
    let answers = |instead: &str| NODE.replace("*) text=", &format!("*) {instead}; text="));
    let cut_short = "The run could not be completed.";
    let invalid = "Analysis invalid!";
    let unknown = "Errors occurred during analysis, but no anomalies found.";
    let cases = [
        (NODE.to_owned(), "", 0, "Everything looks good!"),
        (NODE.replace("$text", "no"), "", 1, invalid),
        (answers("echo garbage"), "", 1, invalid),
        (
            NODE.to_owned(),
            "-w txn-list-append --rate 0 --probes false",
            2,
            unknown,
        ),
        (answers("exit 3"), "", 255, cut_short),
        (NODE.replace("init_ok", "no"), "", 255, cut_short),
        // Several runs have the exit code of the worst one.
        (NODE.replace("$text", "no"), "--runs 2", 1, invalid),
    ];
    for (node, options, code, last) in cases {
        sandbox.write("node.sh", &node);
        let output = echo(&sandbox, &options.split_whitespace().collect::<Vec<_>>());
        let printed = (output.status.code(), stdout(&output));
        assert_eq!(
            printed.0,
            Some(code),
            "{options} {node} {}",
            stderr(&output)
        );
        assert_eq!(printed.1.lines().last(), Some(last), "{options} {node}");
    }
}

#[test]
fn a_very_long_interval_means_never() {
    let sandbox = with_node();
    let options =
        "--nemesis partition --nemesis-interval 1e300 --recovery-time 1e300 --rate 1e-300";
    let output = echo(&sandbox, &options.split(' ').collect::<Vec<_>>());
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert!(stdout(&output).contains(" 1 ok\n"), "{}", stdout(&output));
}

/// Starts a run, sends it a signal during the operations, and returns its exit code and later
/// output.
fn interrupted(
    sandbox: &Sandbox,
    signal: Signal,
    command: &mut Command,
) -> (Option<i32>, Vec<String>) {
    // The node logs each operation.
    let node = NODE.replace("*) text=", "*) echo working >&2; text=");
    sandbox.write("node.sh", node);
    let mut run = command
        .args(["test", "-w", "echo", "--bin", "node.sh", "--log-stderr"])
        .args(["--node-count", "1", "--rate", "50"])
        .current_dir(sandbox.dir())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut printed = BufReader::new(run.stderr.take().unwrap()).lines();
    // At the second operation, the only client has received the first reply.
    let working = |line: &io::Result<String>| line.as_ref().unwrap().contains("working");
    assert!(printed.by_ref().filter(working).nth(1).is_some());
    kill(Pid::from_raw(run.id() as i32), signal).unwrap();
    let rest = if signal == Signal::SIGHUP {
        // A closed terminal: writing to the standard error fails.
        drop(printed);
        Vec::new()
    } else {
        printed.map(Result::unwrap).collect()
    };
    (run.wait_with_output().unwrap().status.code(), rest)
}

#[test]
fn an_interrupted_run_stores_its_results_and_ends_with_255() {
    for signal in [Signal::SIGINT, Signal::SIGQUIT, Signal::SIGHUP] {
        let sandbox = with_node();
        // Under `nohup`, the command would inherit that SIGHUP is ignored. A shell cannot undo that.
        let start = "import os, signal, sys
signal.signal(signal.SIGHUP, signal.SIG_DFL)
os.execv(sys.argv[1], sys.argv[1:])";
        let mut glomer = Command::new("python3");
        glomer.args(["-c", start, GLOMER]);
        let (code, printed) = interrupted(&sandbox, signal, &mut glomer);
        if signal != Signal::SIGHUP {
            assert!(printed.iter().any(|line| line.contains("was interrupted")));
        }
        assert_eq!(code, Some(255), "{signal}");
        let results = read(&sandbox.path("store/latest/results.json"));
        let results: Value = serde_json::from_str(&results).unwrap();
        assert_eq!(results["problem"]["type"], "interrupted");
        assert_eq!(results["valid?"], "unknown");
        assert!(results["stats"]["count"].as_u64() > Some(0));
    }
}

#[test]
fn a_disk_survives_kills_but_not_wipes_and_a_valid_run_deletes_it() {
    let logs_restarts = r#"[ -e "$GLOMER_DISK/was" ] && echo again >&2 || echo new >&2
: > "$GLOMER_DISK/was""#;
    let node = NODE.replace(r#"echo "started with $*" >&2"#, logs_restarts);
    let starts = |nemesis: &str| {
        let sandbox = with_node();
        sandbox.write("node.sh", &node);
        let options = [
            "--seed",
            "1",
            "--nemesis-interval",
            "0.3",
            "--nemesis",
            nemesis,
        ];
        let output = echo(&sandbox, &options);
        assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
        assert!(!sandbox.path("store/latest/node-logs/n0.disk").exists());
        let logs = ["n0", "n1"]
            .map(|node| read(&sandbox.path(&format!("store/latest/node-logs/{node}.log"))));
        ["new\n", "again\n"].map(|line| logs.concat().matches(line).count())
    };
    thread::scope(|scope| {
        let killed = scope.spawn(|| starts("kill"));
        let [new, again] = starts("wipe");
        assert!(new > 2 && again == 0, "{new} and {again}");
        let [new, again] = killed.join().unwrap();
        assert!(new == 2 && again > 0, "{new} and {again}");
    });
}

#[test]
fn an_ignored_signal_does_not_interrupt_a_run() {
    let sandbox = with_node();
    let mut shell = Command::new("sh");
    shell.args(["-c", r#"trap "" HUP; exec "$0" "$@" --time-limit 1"#]);
    shell.arg(GLOMER);
    let (code, _) = interrupted(&sandbox, Signal::SIGHUP, &mut shell);
    assert_eq!(code, Some(0));
}

#[test]
fn on_a_full_disk_the_verdict_is_printed_and_no_file_is_truncated() {
    let sandbox = with_node();
    // Limit all files to 16 blocks, which causes the same errors as a full disk.
    let output = Command::new("sh")
        .args(["-c", r#"trap "" XFSZ; ulimit -f 16; exec "$0" "$@""#])
        .arg(GLOMER)
        .args([
            "test",
            "-w",
            "echo",
            "--bin",
            "node.sh",
            "--time-limit",
            "2",
        ])
        .args(["--node-count", "2", "--rate", "100", "--seed", "1"])
        .current_dir(sandbox.dir())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(255));
    assert!(
        stdout(&output).ends_with("Everything looks good!\n"),
        "{}",
        stdout(&output)
    );
    let printed = stderr(&output);
    let path = printed
        .split("error: ")
        .nth(1)
        .and_then(|error| error.split(": ").next());
    let path = sandbox.path(path.unwrap());
    assert!(path.starts_with(sandbox.path("store/echo")), "{printed}");
    assert!(!path.exists(), "{printed}");
    assert!(Edn::parse(&read(&sandbox.path("store/latest/results.edn"))).is_ok());
}

#[test]
fn a_message_with_a_false_source_is_delivered_with_a_warning() {
    let sandbox = with_node();
    // The node uses the name of the client as the source of its reply.
    let forged = NODE.replace("*) text=", "*) dest=$src; text=");
    sandbox.write("node.sh", forged);
    let output = echo(&sandbox, &["--json", "--rate", "5"]);
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    let results: Value = serde_json::from_slice(&output.stdout).unwrap();
    let warnings = results["warnings"].as_array().unwrap();
    assert!(
        (1..=2).contains(&warnings.len()),
        "not one warning per node: {warnings:?}"
    );
    for warning in warnings {
        let warning = warning.as_str().unwrap();
        assert!(warning.contains("whose src is \"c"), "{warning}");
        assert!(stderr(&output).contains(warning));
    }
}

#[test]
fn a_single_run_prints_the_warning_of_a_caught_panic_once() {
    let sandbox = with_node();
    let warning = "caught a panic at src/main.rs:3:5: a task failed";
    let node = NODE.replace("started with $*", &format!("glomer warn: {warning}"));
    sandbox.write("node.sh", node);
    let output = echo(&sandbox, &["--json", "--rate", "5"]);
    let stderr = stderr(&output);
    assert_eq!(output.status.code(), Some(0), "{stderr}");
    assert_eq!(stderr.matches(warning).count(), 1, "{stderr}");
}

#[test]
fn edn_and_json_results_have_the_same_order_of_keys() {
    let sandbox = with_node();
    let output = echo(&sandbox, &["--json"]);
    let edn = Edn::parse(&read(&sandbox.path("store/latest/results.edn"))).unwrap();
    let expected = serde_json::to_string(&edn).unwrap();
    assert_eq!(stdout(&output).trim_end(), expected);
    assert!(expected.starts_with(r#"{"exceptions":{"valid?":true},"stats":{"valid?":"#));
    let pretty: String = read(&sandbox.path("store/latest/results.json"));
    let kept = pretty.split_whitespace().collect::<String>();
    let expected = expected.replacen('{', r#"{"version":1,"#, 1);
    assert_eq!(kept, expected.split_whitespace().collect::<String>());
}

#[test]
fn packages_and_examples_are_built_and_run() {
    let sandbox = with_node();
    let start = r#"
use std::os::unix::process::CommandExt;

fn main() {
    let node = concat!(env!("CARGO_MANIFEST_DIR"), "/node.sh");
    panic!("{}", std::process::Command::new(node).exec());
}
"#;
    let manifest =
        "[package]\nname = \"tiny\"\nedition = \"2024\"\n\n[workspace]\nmembers = [\"other\"]\n";
    let other = "[package]\nname = \"other\"\nedition = \"2024\"\n";
    let distant = start.replace("/node.sh", "/../node.sh");
    for (file, contents) in [
        ("Cargo.toml", manifest),
        ("src/main.rs", start),
        ("examples/small.rs", start),
        // This package is not a default member.
        ("other/Cargo.toml", other),
        ("other/examples/distant.rs", &distant),
    ] {
        let path = sandbox.path(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, contents).unwrap();
    }
    let test = |options: &str| {
        let short = "test -w echo --node-count 1 --time-limit 1 --rate 20 --quiet";
        sandbox.output(
            &short
                .split(' ')
                .chain(options.split(' '))
                .collect::<Vec<_>>(),
        )
    };
    for options in [
        "--package tiny",
        "--example small",
        "--example distant",
        "--package tiny --example small",
        "--package tiny --bin tiny",
    ] {
        let output = test(options);
        assert_eq!(
            output.status.code(),
            Some(0),
            "{options}: {}",
            stderr(&output)
        );
        assert!(stdout(&output).contains(" ok\n"), "{}", stdout(&output));
    }
    // An example is not a second program.
    let output = test("--seed 1");
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert!(stderr(&output).contains("Testing the binary tiny "));
    let stored = read(&sandbox.path("store/latest/run.json"));
    let stored: serde_json::Value = serde_json::from_str(&stored).unwrap();
    assert_eq!(stored["case"]["program"]["package"], "tiny");

    fs::create_dir(sandbox.path("src/bin")).unwrap();
    sandbox.write("src/bin/second.rs", start);
    let output = test("--seed 1");
    assert_eq!(output.status.code(), Some(255));
    let text = stderr(&output);
    assert!(text.contains("finds 2 binaries in this folder"), "{text}");

    // A folder does not hide the binary of its name.
    fs::create_dir(sandbox.path("second")).unwrap();
    let output = test("--bin second");
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    let text = stderr(&test("--bin third"));
    assert!(text.contains("one of second, tiny"), "{text}");

    let output = test("--example distent");
    assert_eq!(output.status.code(), Some(255));
    assert!(stderr(&output).contains("distant"), "{}", stderr(&output));

    let output = test("--package huge");
    assert_eq!(output.status.code(), Some(255));
    assert!(stderr(&output).contains("huge"), "{}", stderr(&output));
}

#[test]
fn options_set_the_names_of_nodes() {
    let sandbox = with_node();
    sandbox.write("names", "a1\n\nb2\n");
    sandbox.write("odd", "a1\na b\n");
    sandbox.write("blank", "\n \n");
    let base = "test -w echo --bin node.sh --time-limit 1 --rate 20 --json";
    let names = |args: &str| {
        let args: Vec<&str> = base.split(' ').chain(args.split(' ')).collect();
        let output = sandbox.output(&args);
        let mut logs: Vec<String> = fs::read_dir(sandbox.path("store/echo/latest/node-logs"))
            .unwrap()
            .map(|log| log.unwrap().file_name().into_string().unwrap())
            .filter(|name| name.ends_with(".log"))
            .collect();
        logs.sort();
        (output.status.code(), logs.join(" "), stderr(&output))
    };
    let given = names("--nodes n7,x --node y -n z --nodes-file names --no-ssh --leave-db-running");
    assert_eq!(
        (given.0, given.1.as_str()),
        (Some(0), "a1.log b2.log n7.log x.log y.log z.log")
    );
    assert!(
        given
            .2
            .contains("--leave-db-running, --no-ssh have no effect here"),
        "{}",
        given.2
    );
    // Names of other forms are those of nodes, too.
    let others = names("--nodes cat,node.example.com,10.0.0.1:80,münchen");
    assert_eq!(
        (others.0, others.1.as_str()),
        (
            Some(0),
            "10.0.0.1:80.log cat.log münchen.log node.example.com.log"
        )
    );
    let counted = names("--nodes n7,x --node-count 1 --logging-json");
    assert_eq!((counted.0, counted.1.as_str()), (Some(0), "n0.log"));
    assert!(
        counted.2.contains("--logging-json has no effect here"),
        "{}",
        counted.2
    );
    for (wrong, message) in [
        ("--nodes n1,n1", "two nodes have the name n1"),
        ("--nodes c1", "the name \"c1\" is reserved for clients"),
        ("--nodes lin-kv", "the name \"lin-kv\" is reserved"),
        ("--nodes n1/../n2", "a name cannot contain \"/\""),
        (
            "--nodes-file odd",
            "--nodes-file odd: line 2: the name \"a b\"",
        ),
        ("--nodes-file blank", "blank: the file has no names"),
        ("--nodes-file nobody", "--nodes-file nobody: No such file"),
        ("–-nodes n1", "not a hyphen (U+2013)"),
    ] {
        let (code, _, printed) = names(wrong);
        assert_eq!(code, Some(255), "{wrong}");
        assert!(printed.contains(message), "{wrong}: {printed}");
    }
}

#[test]
fn completions_and_manuals_cover_the_commands() {
    let sandbox = with_node();
    let run = |args: &[&str]| {
        let output = sandbox.output(args);
        let printed = [output.stdout, output.stderr].concat();
        (output.status.code(), String::from_utf8(printed).unwrap())
    };
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let (code, script) = run(&["completions", shell]);
        assert_eq!(code, Some(0), "{script}");
        for word in ["challenge", "nemesis"] {
            assert!(script.contains(word), "{word} for {shell}");
        }
        // The other shells get no completion of values.
        let values = ["bash", "zsh", "fish"].contains(&shell);
        assert!(!values || script.contains("txn-rw-register"), "{shell}");
    }
    let (code, page) = run(&["man"]);
    assert_eq!(code, Some(0), "{page}");
    assert!(
        page.starts_with(".ie") && page.contains("glomer\\-test(1)"),
        "{page}"
    );
    let (code, page) = run(&["man", "test"]);
    assert_eq!(code, Some(0), "{page}");
    let mut lines = page.lines();
    let title = lines.find(|line| line.starts_with(".TH")).unwrap();
    assert!(title.contains("\"glomer test\""), "{title}");
    assert!(
        page.contains("one\\-way\\-partition") || page.contains("one-way-partition"),
        "{page}"
    );
    let (code, text) = run(&["man", "tset"]);
    assert_eq!(code, Some(255));
    assert!(
        text.contains("unknown command tset; choose one of bench, challenge, check"),
        "{text}"
    );
}

const SCHEDULE: &str = r#"{
  "workload": "echo",
  "seed": 3,
  "nodes": ["n0", "n1"],
  "concurrency": 2,
  "time-limit": 1,
  "operations": [
    {"thread": 1, "at": 0.5, "f": "echo", "value": "\"7\""}
  ],
  "faults": [
    {"fault": "kill", "value": ":one", "begin": 0.1, "effects": [{"kill": "n0"}]}
  ]
}"#;

/// Replays a schedule with 1 GB of address space and 10 s of processor time.
fn replay_with_limits(sandbox: &Sandbox, file: &str) -> Output {
    let limited = "ulimit -v 1000000 2>/dev/null; ulimit -t 10; exec \"$0\" \"$@\"";
    let glomer = GLOMER;
    Command::new("sh")
        .args(["-c", limited, glomer, "test", "-w", "echo"])
        .args(["--bin", "node.sh", "--schedule", file])
        .current_dir(sandbox.dir())
        .output()
        .unwrap()
}

/// People attach schedules to bug reports. The command checks them before it starts a node or
/// touches a file.
#[test]
fn an_odd_schedule_is_refused_with_the_location_and_a_solution() {
    let sandbox = with_node();
    fs::create_dir(sandbox.path("precious.disk")).unwrap();
    sandbox.write("precious.disk/data", "mine");
    let many: Vec<String> = (0..=100_000).map(|node| format!("\"n{node}\"")).collect();
    let many = format!("[{}]", many.join(","));
    let long = format!("\"{}\"", "n".repeat(241));
    let deep = format!("\"{}\"", "[".repeat(1_000_000));
    let node = "\"n1\"]";
    let kill = r#"{"kill": "n0"}"#;
    let leaps = r#"{"leap": ["n0", 3e7]}, {"leap": ["n1", 3e7]}"#;
    let latency = r#"{"latency": {"shape": "uniform", "mean": {"secs": 9000000000, "nanos": 0}}}"#;
    let delay = r#""{\"delay-next\" [\"n0\" \"n1\" \"echo\" 9000000000000]}""#;
    let too_long = "s is too long; use at most 31536000 s";
    // The part of the schedule, its replacement, the place, and what the error says.
    let cases = [
        (
            node,
            r#""../../../../precious"]"#,
            "nodes[1] in line 4",
            "cannot contain \"/\"; choose",
        ),
        (
            node,
            r#""n0"]"#,
            "nodes[1] in line 4",
            "two nodes have the name n0; give each",
        ),
        (
            node,
            r#""lin-kv"]"#,
            "nodes[1] in line 4",
            "\"lin-kv\" is reserved",
        ),
        (
            node,
            r#""c0"]"#,
            "nodes[1] in line 4",
            "\"c0\" is reserved for clients",
        ),
        (
            node,
            r#""\u001b[2J"]"#,
            "nodes[1] in line 4",
            "cannot contain \"\\u{1b}\"; choose",
        ),
        (
            node,
            r#"""]"#,
            "nodes[1] in line 4",
            "cannot be empty; choose",
        ),
        (
            "\"n1\"",
            &long,
            "nodes[1] in line 4",
            "a name has at most 240 bytes",
        ),
        (
            r#"["n0", "n1"]"#,
            &many,
            "nodes in line 4",
            "100001 nodes; the maximum is 100000",
        ),
        (r#""\"7\"""#, &deep, "line 8", "nested deeper than"),
        (
            ": 3,",
            ": -3,",
            "line 3",
            "expected an integer from 0 to 18446744073709551615",
        ),
        (
            ": 2,",
            ": 1000000000000000000,",
            "concurrency in line 5",
            "use a number from 1 to 1000000",
        ),
        (
            ": 2,",
            ": 0,",
            "concurrency in line 5",
            "use a number from 1 to 1000000",
        ),
        (
            ": 1,\n",
            ": 1e300,\n",
            "line 6",
            "1e300 is not a time; use seconds",
        ),
        (": 1,\n", ": 1e12,\n", "time-limit in line 6", too_long),
        ("0.5", "1e11", "operations[0] in line 8", too_long),
        (
            "d\": 1",
            "d\": 9000000000",
            "operations[0] in line 8",
            "concurrency is 2; use 0 to 1",
        ),
        (
            "0.1",
            "0.1, \"end\": 1e11",
            "faults[0] in line 11",
            too_long,
        ),
        (
            kill,
            r#"{"kill": "n7"}"#,
            "faults[0] in line 11",
            "unknown node \"n7\"; use a name in",
        ),
        (
            kill,
            r#"{"slow": 1e300}"#,
            "faults[0] in line 11",
            "use a number from 0 to 1000000",
        ),
        (kill, latency, "faults[0] in line 11", too_long),
        (kill, leaps, "faults[0] in line 11", too_long),
        ("\":one\"", delay, "faults[0] in line 11", too_long),
        (
            "\"echo\", \"v",
            "\"bogus\", \"v",
            "operations[0]",
            "unknown operation `bogus`, expected",
        ),
        (
            "\"kill\", ",
            "\"fire\", ",
            "faults[0]",
            "fault \"fire\" must be one of partition, kill",
        ),
    ];
    for (part, odd, location, advice) in cases {
        assert!(SCHEDULE.contains(part), "{part}");
        sandbox.write("odd.json", SCHEDULE.replacen(part, odd, 1));
        let output = replay_with_limits(&sandbox, "odd.json");
        let printed = stderr(&output);
        assert_eq!(output.status.code(), Some(255), "{advice}: {printed}");
        for said in ["odd.json: ", location, advice] {
            assert!(printed.contains(said), "{said}: {printed}");
        }
        assert!(printed.len() < 1_000, "{advice}: {} bytes", printed.len());
    }
    assert_eq!(read(&sandbox.path("precious.disk/data")), "mine");
    assert!(!sandbox.path("store").exists());

    sandbox.write("good.json", SCHEDULE);
    let output = replay_with_limits(&sandbox, "good.json");
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
}

/// A small file can also be much larger once it is unpacked.
#[test]
fn a_schedule_that_exceeds_the_memory_is_refused() {
    let sandbox = with_node();
    let large = fs::File::create(sandbox.path("large.json")).unwrap();
    large.set_len(8 << 30).unwrap();
    let packing = "head -c 150000000 large.json | gzip -1 > packed.json";
    let packed = Command::new("sh")
        .args(["-c", packing])
        .current_dir(sandbox.dir())
        .status();
    assert!(packed.unwrap().success());
    for file in ["large.json", "packed.json"] {
        let output = replay_with_limits(&sandbox, file);
        let printed = stderr(&output);
        assert_eq!(output.status.code(), Some(255), "{printed}");
        let said = format!("{file}: the file is too large; the maximum is 128 MB");
        assert!(printed.contains(&said), "{printed}");
    }
}

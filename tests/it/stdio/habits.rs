//! Each row of the tokio table in `docs/how-to/from-rust.md`, in a `Test` and as a process.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

use glomer_runtime::sim::{Program, secs};
use glomer_test::workloads::Echo;
use glomer_test::{Test, Tests};
use glomer_test_support::{Process, Sandbox, in_one_line};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

use crate::{GLOMER, bin};

const VIRTUAL: &str = "--clock virtual --runs 2";
const SELF_WAKING: &str = "a task keeps waking itself: handler `echo` at ";

fn test(habit: &'static str) -> Tests {
    let test = Test::new(Echo).nodes(1).rate(2.0).time_limit(secs(1));
    let test = test.seeds([1, 2]).shrink(Duration::ZERO).require_progress();
    test.run_programs(|_| Program::with(move |_| glomer_tests::habits::Habit::new(habit)))
}

/// Returns the exit code of `glomer test`, and its output on one line.
fn command(options: &str, args: &[&str]) -> (i32, String) {
    let common =
        "test -w echo --node-count 1 --rate 2 --time-limit 1 --seed 1 --no-shrink --probes false";
    let mut words: Vec<_> = common.split(' ').chain(options.split(' ')).collect();
    words.extend(["--bin", bin("habits"), "--"]);
    words.extend(args);
    let (code, text) = Sandbox::new(GLOMER).glomer(&words);
    (code.unwrap(), in_one_line(&text))
}

#[test]
fn what_the_table_recommends_works_and_is_deterministic() {
    for habit in [
        "cx.spawn",
        "cx.sleep",
        "cx.timeout",
        "Mutex",
        "channels",
        "biased",
        "cx.rng",
        "cx.now",
    ] {
        let tests = test(habit);
        assert_eq!(tests.warnings(), [""; 0], "{habit}");
        tests.assert_valid();
        let (code, text) = command(VIRTUAL, &[habit]);
        assert!(
            code == 0 && text.contains("Everything looks good"),
            "{habit}: {text}"
        );
        assert!(!text.contains("deterministic"), "{habit}: {text}");
    }
}

#[test]
fn what_needs_the_runtime_of_tokio_panics() {
    for habit in ["tokio::spawn", "tokio::sleep", "tokio::timeout"] {
        let errors = test(habit).refused().unwrap().run.node_errors.to_string();
        for text in [errors, command("--clock virtual", &[habit]).1] {
            assert!(
                text.contains("there is no reactor running"),
                "{habit}: {text}"
            );
        }
    }
}

#[test]
fn randomness_and_time_from_outside_get_a_warning() {
    for habit in ["select", "rand", "Instant"] {
        for text in [
            test(habit).warnings().concat(),
            command(VIRTUAL, &[habit]).1,
        ] {
            assert!(text.contains("deterministic"), "{habit}: {text}");
        }
    }
}

#[test]
fn a_handler_that_stalls_under_tokio_main_is_named_with_the_remedy() {
    let (code, text) = command("--clock virtual", &["Mutex", "main"]);
    assert_eq!(code, 255, "{text}");
    for part in [
        SELF_WAKING,
        "remove `#[tokio::main]`",
        "a task or a timer of n0",
    ] {
        assert!(text.contains(part), "{text}");
    }
    assert!(!text.contains("send messages"), "{text}");
}

#[test]
fn a_stalled_handler_is_named_during_a_run_in_real_time() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "test -w echo --node-count 1 --clock real --time-limit 300 --seed 1";
    let mut run = sandbox
        .command(options)
        .args(["--bin", bin("habits"), "--", "Mutex", "main"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let stderr = BufReader::new(run.stderr.take().unwrap());
    let mut lines = stderr.lines().map(Result::unwrap);
    let warning = lines.find(|line| line.contains(SELF_WAKING));
    // An interrupted command ends its nodes.
    kill_process(Pid::from_child(&run), Signal::INT).unwrap();
    let rest: Vec<_> = lines.collect();
    run.wait().unwrap();

    let warning = warning.expect("the command names the handler");
    assert!(warning.contains("remove `#[tokio::main]`"), "{warning}");
    assert_eq!(
        sandbox.results()["problem"]["type"],
        "interrupted",
        "{rest:?}"
    );
}

#[tokio::test]
async fn a_test_is_not_affected_by_a_runtime_around_it() {
    test("Mutex").assert_valid();
}

#[test]
fn a_long_computation_that_yields_completes_with_only_a_warning() {
    let tests = test("yield_now");
    let warnings = tests.warnings().concat();
    assert!(warnings.contains(SELF_WAKING), "{warnings}");
    tests.assert_valid();
    let (code, text) = command("--clock virtual", &["yield_now"]);
    assert!(
        code == 0 && text.contains("Everything looks good"),
        "{text}"
    );
    assert_eq!(text.matches(SELF_WAKING).count(), 1, "{text}");
}

#[test]
fn a_node_in_real_time_can_use_an_entered_runtime_beyond_its_budget() {
    let mut node = Process::spawn(Command::new(bin("habits")).args(["tokio::spawn", "entered"]));
    node.init();
    node.receive_type("init_ok");
    for msg_id in 1..200 {
        node.send(json!({"type": "echo", "msg_id": msg_id, "echo": "hello"}));
        assert_eq!(node.receive()["body"]["echo"], "hello");
    }
    assert!(node.finish().0.success());
}

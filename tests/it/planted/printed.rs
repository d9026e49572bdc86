//! Runs the commands and the test lines that a failure prints, with the correct node.

use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

use glomer_runtime::sim::secs;
use glomer_test::faults::schedule::Schedule;
use glomer_test::verdict::Reason;
use glomer_test::workloads::{Broadcast, GCounter, GSet, Kafka, LinKv, TxnListAppend};
use glomer_test::{Test, Tests};

use super::{node, nodes};
use crate::{GLOMER, bin};

/// Checks that the correct node passes the command with which a failed test ends. This program takes the
/// place of `cargo test`.
pub(crate) fn assert_command_of_test_passes(name: &str, tests: Tests) {
    let failure = panic::catch_unwind(AssertUnwindSafe(|| tests.assert_valid())).unwrap_err();
    let failure = failure.downcast::<String>().unwrap();
    let printed = line_after(&failure, "To repeat this run:");
    let cargo = "cargo test -p glomer-tests";
    assert!(printed.contains(cargo), "{name}: {printed}");
    let mut shell = Command::new("sh");
    let direct = printed.replace(cargo, r#""$0" --nocapture"#);
    shell.args(["-c", &direct.replace(" -- ", " ")]);
    shell.arg(env::current_exe().unwrap());
    let (code, text) = run(shell.env(nodes::FIXED, name));
    assert!(
        code == Some(0) && (text.contains("1 run: ") || text.contains("with its other seeds")),
        "{name}: {printed}\n{text}"
    );
}

/// Returns a smallest schedule with one more second. The command prints both replays only for a run that
/// it has made smaller.
pub(crate) fn lengthened(smallest: &Schedule) -> Schedule {
    let mut schedule: Schedule = smallest.clone();
    schedule.time_limit += secs(1);
    schedule.is_shrunk = false;
    schedule
}

/// Lets `glomer test` fail with a schedule and shrink it. Checks that the printed command and the printed
/// test line have the first failure, and that the correct node passes both. `options` are the settings
/// of `test` that the schedule lacks.
pub(crate) fn assert_replays_of_command_pass(
    name: &'static str,
    test: &Test,
    schedule: &Schedule,
    options: &str,
) {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("run.json"), schedule.to_json().unwrap()).unwrap();
    let mut command = Command::new(GLOMER);
    command
        .args(["test", "-w", &schedule.workload, "--clock", "virtual"])
        .args(options.split_whitespace())
        .args(["--schedule", "run.json", "--bin"])
        .args([bin("planted"), "--", name]);
    let (code, text) = run(command.current_dir(dir.path()));
    assert_eq!(code, Some(1), "{name}: {text}");

    let printed = line_after(&text, "To repeat this run:");
    let (code, wrong) = run(&mut shell(printed, dir.path()));
    assert_eq!(code, Some(1), "{name}: {printed}\n{wrong}");
    assert_eq!(line_after(&wrong, "Why:"), line_after(&text, "Why:"));
    let (code, fixed) = run(shell(printed, dir.path()).env(nodes::FIXED, name));
    assert_eq!(code, Some(0), "{name}: {printed}\n{fixed}");

    // The command prints no test line for the workload of another crate.
    if schedule.workload != "locks" {
        let copy = line_after(&text, "for `State`:");
        assert_eq!(run(&mut shell(copy, dir.path())).0, Some(0), "{copy}");
        let file = dir.path().join("tests/failure.json");
        let printed = line_after(&text, "{Test, workloads}};");
        let first = kind_of_failure(name, test.clone().schedule(schedule.clone()));
        assert_eq!(
            kind_of_failure(name, parse(printed, &file)),
            first,
            "{printed}"
        );
        let kept = parse(printed, &file).seeds(0..10);
        kept.run_programs(node(name, true)).assert_valid();
    }
}

/// Returns the kind of the main reason why the wrong node fails a test.
fn kind_of_failure(name: &'static str, test: Test) -> String {
    let tests = test.shrink(Duration::ZERO).run_programs(node(name, false));
    let reason = tests.refused().and_then(|tested| tested.reasons().next());
    reason.map_or_else(|| panic!("{name}: {tests}"), Reason::kind)
}

/// Returns the test that a printed line of Rust builds for a file, since a compiler would take seconds for each.
fn parse(line: &str, file: &Path) -> Test {
    let end = r#").regression("tests/failure.json").run::<State>().assert_valid();"#;
    let test = match within(line, "Test::new(", end) {
        "workloads::Broadcast::default()" => Test::new(Broadcast::default()),
        "workloads::GCounter" => Test::new(GCounter),
        "workloads::GSet::default()" => Test::new(GSet::default()),
        "workloads::Kafka::default()" => Test::new(Kafka::default()),
        "workloads::LinKv::default()" => Test::new(LinKv::default()),
        "workloads::TxnListAppend::default()" => Test::new(TxnListAppend::default()),
        other => panic!("unknown workload {other} in {line}"),
    };
    test.regression(file)
}

/// Returns a text without its known start and end.
fn within<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    let rest = text.strip_prefix(start).expect(text);
    rest.strip_suffix(end).expect(text)
}

/// Returns the rest of the line after a label, or the next line if the label ends its own.
fn line_after<'t>(text: &'t str, label: &str) -> &'t str {
    let (_, rest) = text.split_once(label).expect(text);
    rest.trim_start().lines().next().expect(text)
}

fn shell(line: &str, folder: &Path) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", line]).current_dir(folder);
    shell
}

/// Returns the exit code of a command, and all that it printed.
fn run(command: &mut Command) -> (Option<i32>, String) {
    let output = command.output().unwrap();
    let text = [output.stdout, output.stderr].concat();
    let text = String::from_utf8_lossy(&text).into_owned();
    (output.status.code(), text)
}

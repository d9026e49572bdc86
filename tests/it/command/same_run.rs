//! In virtual time, nodes run the same way in the process of the test and as processes.

use std::fs::{self};
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use glomer_engine::internal::drivers::in_process;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::Test;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::{Kill, Partition, Pause, Skew};
use glomer_test::workloads::{self, Broadcast};
use glomer_test_support::{Sandbox, stderr, stdout};
use glomer_workbench::internal::drivers::process::Launch;
use glomer_workbench::internal::drivers::virtual_processes::{self, RunControl};

use glomer_tests::flood::Flood;

use crate::{GLOMER, bin};

#[test]
fn nodes_run_the_same_way_in_process_and_as_processes() {
    let plan = Plan {
        seed: 3,
        interval: Some(ms(20)),
        time_limit: secs(20),
        latency: Latency::exponential(ms(10)),
        faults: (Partition, Pause, Kill, Skew).into(),
        nemesis_interval: secs(2),
        ..Plan::new(Broadcast::default(), 3)
    };
    let here = in_process::run(plan.clone(), ms(2), |_| Program::of::<Flood>());
    let logs = tempfile::tempdir().unwrap();
    let launch = Launch {
        program: bin("flood").into(),
        args: Vec::new(),
    };
    let control = RunControl {
        interrupt: &AtomicBool::new(false),
        progress: None,
        log_stderr: false,
    };
    let (clock, states) = Default::default();
    let there =
        virtual_processes::run_any(&clock, plan, ms(2), &launch, logs.path(), control, states)
            .unwrap();
    assert_eq!(there.problem, None);
    assert!(here.hits.killed > 0 && here.hits.skewed > 0 && here.hits.dropped > 0);
    assert_eq!(here.hits, there.hits);
    assert_eq!(here.journal.events(), there.journal.events());
    assert_eq!(here.history, there.history);
}

/// `glomer test` prints a line of Rust that replays the smallest run in a test.
#[test]
fn the_printed_line_replays_a_run_of_the_command() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--node-count 5 --nemesis partition --nemesis-interval 3 --rate 10 --time-limit 20 \
                   --recovery-time 1 --seed 0";
    let output = sandbox
        .test_command(Path::new(bin("flood")), options)
        .args(["--latency", "50"])
        .output()
        .unwrap();
    let text = stdout(&output);
    assert_eq!(output.status.code(), Some(1), "{text}");

    let output = sandbox.output("shrink store/latest");
    let text = stdout(&output);
    let (_, why) = text.split_once("Why: ").expect(&text);
    let why = why.lines().next().unwrap();
    let file = sandbox.path("store/latest/smallest/schedule.json");
    let line = r#"Test::new(workloads::Broadcast::default()).regression("tests/failure.json").run::<State>()"#;
    assert!(text.contains(line), "{text}");
    let tests = regression(&file);
    let plan = &tests.refused().unwrap().plan;
    assert_eq!(plan.latency, Latency::constant(ms(50)));
    assert_eq!(plan.disk_latency, Latency::constant(ms(0)));
    let reason = tests.refused().unwrap().reasons().next().unwrap();
    assert_eq!(format!("{}.", reason.headline()), why);
}

#[test]
fn the_printed_line_overwrites_no_earlier_regression_test() {
    let sandbox = Sandbox::new(GLOMER);
    let tests = sandbox.path("tests");
    fs::create_dir(&tests).unwrap();
    fs::write(tests.join("failure.json"), "{}").unwrap();

    let options = "--nemesis partition --rate 10 --time-limit 2 --recovery-time 1 --seed 0";
    sandbox.test(Path::new(bin("flood")), options);
    let (_, text) = sandbox.glomer(&["shrink", "store/latest"]);
    assert_eq!(text.matches("tests/failure-2.json").count(), 2, "{text}");
}

#[test]
fn variants_without_the_recorded_run_get_a_warning() {
    let sandbox = Sandbox::new(GLOMER);
    let node = Path::new(bin("flood"));
    sandbox.test(node, "--time-limit 1 --seed 7");
    let folder = sandbox.dir();
    fs::copy(
        folder.join("store/latest/schedule.json"),
        folder.join("kept.json"),
    )
    .unwrap();

    for (seed, warns) in [
        ("", false),
        ("--seed 5", true),
        ("--seed 6", false),
        ("--seed 8", true),
    ] {
        let options = format!("--schedule kept.json --runs 2 {seed}");
        let output = sandbox.test_command(node, options.trim()).output().unwrap();
        let text = stderr(&output);
        assert!(text.contains("2 runs"), "{text}");
        assert_eq!(text.contains("omit the seed 7"), warns, "{options}: {text}");
    }
}

fn regression(file: &Path) -> glomer_test::Tests {
    let test = Test::new(workloads::Broadcast::default()).regression(file);
    test.shrink(Duration::ZERO).run::<Flood>()
}

/// A program for `--always`.
const WANTS_NO_VALUES: &str = "#!/bin/sh
while read -r state; do case $state in *'{}'*) echo ;; *) echo 'a value' ;; esac; done";

/// Returns the line of Rust that the command prints for a failing run with these options.
fn printed_line(sandbox: &Sandbox, options: &str) -> Option<String> {
    let options = options.replace("--nemesis ", "--nemesis-interval 1 --nemesis ");
    let options = format!("--time-limit 5 --seed 1 {options}");
    sandbox.test(Path::new(bin("flood")), &options);
    let (code, text) = sandbox.glomer(&["shrink"]);
    assert!(
        code == Some(1) && text.contains("To repeat this run"),
        "{text}"
    );
    let line = text.lines().find(|line| line.contains("Test::new"));
    line.map(str::to_owned)
}

#[test]
fn the_printed_line_has_the_checks_and_the_network_of_the_run() {
    let sandbox = Sandbox::new(GLOMER);
    let file = sandbox.path("store/latest/smallest/schedule.json");
    printed_line(&sandbox, "--p-loss 0.9 --availability 0.5").unwrap();
    let tests = regression(&file);
    let refused = tests.refused().unwrap();
    assert_eq!(refused.plan.p_loss, Some(0.9));
    assert_eq!(refused.case.availability, "0.5".parse().ok());
    // This probability applies only during the fault.
    printed_line(&sandbox, "--p-loss 0.9 --nemesis loss").unwrap();
    let tests = regression(&file);
    assert!(tests.refused().unwrap().plan.faults.named("loss").is_some());
    // No test can ask this program.
    sandbox.executable("check.sh", WANTS_NO_VALUES);
    assert_eq!(printed_line(&sandbox, "--always ./check.sh"), None);
}

//! A failure stays a test, even after an edit that fixes nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Program, Turn, ms, secs};
use glomer_test::faults::{Effect, Partition};
use glomer_test::verdict::Validity;
use glomer_test::workloads::{Broadcast as Workload, Echo};
use glomer_test::{Test, Tests};
use serde_json::json;
use tempfile::NamedTempFile;

/// Resends each value every 100 ms, but only for some time.
#[derive(Debug)]
struct Resender {
    patience: Duration,
    values: BTreeSet<u64>,
    /// The values of its own clients, with the time at which it gives them up.
    pending: Vec<(u64, Duration)>,
}

#[handlers]
impl Resender {
    #[handler("topology")]
    fn topology(&self) {}

    #[handler("broadcast")]
    fn broadcast(&mut self, cx: &Context, message: u64) {
        self.values.insert(message);
        self.pending.push((message, cx.now() + self.patience));
    }

    #[handler("read", reply = "messages")]
    fn read(&self) -> &BTreeSet<u64> {
        &self.values
    }

    #[handler("learn")]
    fn learn(&mut self, value: u64) {
        self.values.insert(value);
    }

    #[every("100ms")]
    fn resend(&mut self, cx: &Context) {
        self.pending.retain(|(_, until)| cx.now() < *until);
        for (value, _) in &self.pending {
            for peer in cx.peers() {
                cx.send(peer, Learn { value: *value });
            }
        }
    }
}

fn run(test: Test, patience: Duration) -> Tests {
    test.run_programs(move |_| {
        Program::with(move |_| Resender {
            patience,
            values: BTreeSet::new(),
            pending: Vec::new(),
        })
    })
}

fn file(text: &str) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, text).unwrap();
    file
}

/// One value, and a partition of 1 s.
fn lost() -> NamedTempFile {
    let schedule = json!({
        "shrunk": true, "workload": "broadcast", "seed": 7, "nodes": ["n0", "n1"], "concurrency": 2,
        "time-limit": 1.2, "arguments": ["--latency", "5", "--recovery-time", "1"],
        "operations": [{"thread": 0, "at": 0.1, "f": "broadcast", "value": "1"}],
        "faults": [{
            "fault": "partition", "value": "nil", "begin": 0.0, "end": 1.0,
            "effects": [{"partition": {"n0": ["n1"], "n1": ["n0"]}}],
        }],
    });
    file(&schedule.to_string())
}

fn broadcast() -> Test {
    Test::new(Workload::default()).shrink(Duration::ZERO)
}

#[test]
fn the_recorded_run_comes_first_and_has_the_settings_of_its_file() {
    let tests = run(broadcast().regression(lost()).seeds(0..3), ms(600));
    let refused = tests.refused().unwrap();
    assert_eq!(refused.seed, 7);
    assert_eq!(refused.run.schedule.time_limit, ms(1_200));
    assert_eq!(refused.plan.latency.mean(), ms(5));
    assert_eq!(tests.warnings(), [""; 0]);
}

#[test]
fn a_chosen_seed_that_replaces_the_recorded_run_gets_a_warning() {
    for (seed, warns) in [("0", true), ("7", false)] {
        let output = glomer_test_support::child("with_a_chosen_seed")
            .arg("--nocapture")
            .env("GLOMER_SEED", seed)
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(text.contains("1 passed"), "{text}");
        assert_eq!(
            text.contains("GLOMER_SEED replaces the seed 7"),
            warns,
            "{text}"
        );
    }
}

#[test]
fn a_doubled_timeout_passes_one_replay_and_other_seeds_but_not_a_regression_test() {
    let file = lost();
    let replay = broadcast().schedule_file(&file).seeds(0..20);
    run(replay, ms(1_200)).assert_valid();

    let tests = run(broadcast().regression(&file), ms(1_200));
    let refused = tests.refused().unwrap();
    assert_eq!(refused.validity(), Validity::False);
    assert!(refused.run.schedule.time_limit > ms(1_200));

    // The seed of a variant is enough to reproduce it.
    let again = broadcast().regression(&file).seeds([refused.seed]);
    let again = run(again, ms(1_200));
    assert_eq!(again.refused().unwrap().run.schedule, refused.run.schedule);
}

#[test]
fn a_whole_run_finds_the_bug_that_no_variant_of_the_smallest_run_shows() {
    let search = Test::new(Workload::default())
        .nodes(3)
        .concurrency(6)
        .rate(5.0)
        .time_limit(secs(30));
    let tests = run(search.nemesis(Partition).nemesis_interval(secs(5)), ms(200));
    let mut smallest = tests.smallest().unwrap().schedule.clone();
    assert_eq!(smallest.nodes.len(), 2);
    // However it is stretched, this partition is too short for a node that resends for 2 s.
    for fault in &mut smallest.faults {
        fault.end = Some(fault.begin + ms(500));
    }
    let file = file(&smallest.to_json().unwrap());

    let tests = run(broadcast().regression(&file), secs(2));
    let refused = tests.refused().unwrap();
    let whole = &refused.run.schedule;
    assert!(refused.plan.schedule.is_none());
    assert_eq!(
        (whole.nodes.len(), whole.concurrency, whole.time_limit),
        (3, 6, secs(30))
    );
    assert_eq!(whole.settings, smallest.settings);

    let fixed = run(broadcast().regression(&file).seeds(0..10), secs(60));
    assert_eq!(fixed.warnings(), [""; 0]);
    fixed.assert_valid();
}

#[test]
fn the_stored_schedule_of_version_15_has_whole_runs_that_spare_its_node() {
    let stored = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../tests/stored/version-15/schedule.json"
    );
    let test = broadcast()
        .regression(stored)
        .seeds(0..6)
        .tolerate_unknown()
        .judge(|tested| {
            let faults = &tested.run.schedule.faults;
            assert!(
                faults
                    .iter()
                    .all(|fault| !fault.effects.contains(&Effect::Pause(0)))
            );
            assert!(tested.plan.schedule.is_some() || tested.run.schedule.nodes.len() == 3);
        });
    run(test, secs(60)).assert_valid();
}

#[test]
fn a_failing_test_says_how_many_of_its_variants_fail() {
    let failure = |test: Test, patience| {
        let tests = run(test, patience);
        let payload = catch_unwind(AssertUnwindSafe(|| tests.assert_valid())).unwrap_err();
        let text = payload.downcast::<String>().unwrap();
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    // The whole runs of this schedule have no faults.
    let variants = (8..40).step_by(2);
    let text = failure(broadcast().regression(lost()).seeds(variants), ms(600));
    assert!(
        text.contains("Of the first 5 variants of this schedule, 5 fail."),
        "{text}"
    );
    assert!(!text.contains("weak"), "{text}");

    let exact = broadcast().regression(lost()).seeds(0..20);
    let text = failure(exact.judge(|tested| assert!(tested.seed != 7)), secs(4));
    assert!(
        text.contains("Of the 19 variants of this schedule, 0 fail. So the test is weak"),
        "{text}"
    );

    let text = failure(broadcast().schedule_file(lost()), ms(600));
    assert!(!text.contains("of this schedule"), "{text}");
}

#[test]
fn the_fixed_node_passes_all_variants_without_a_warning() {
    let tests = run(broadcast().regression(lost()), secs(4));
    assert_eq!(tests.count(Validity::True), 200);
    assert_eq!(tests.warnings(), [""; 0]);
}

#[test]
fn a_bug_that_the_probes_alone_show_passes_plainly_once_it_is_fixed() {
    let search = Test::new(Workload::default()).nodes(2).require_progress();
    let tests = run(search.rate(0.0).nemesis(Partition), Duration::ZERO);
    let schedule = &tests.smallest().unwrap().schedule;
    assert_eq!(schedule.size(), "0 operations, 0 faults");

    let text = schedule.to_json().unwrap();
    let file = file(&text);
    let replay = broadcast().schedule_file(&file);
    assert!(run(replay.clone(), Duration::ZERO).refused().is_some());
    let fixed = run(replay, secs(4));
    assert_eq!(fixed.count(Validity::True), 1);
    assert_eq!(fixed.warnings(), [""; 0]);
}

#[test]
fn a_wrong_file_is_refused_with_its_name_and_the_cause() {
    let damaged = file(r#"{"workload": "broadcast", "#);
    let of_broadcast = lost();
    for (path, cause) in [
        ("tests/no-such.json".as_ref(), "No such file"),
        (damaged.path(), "EOF while parsing"),
        (of_broadcast.path(), "for workload broadcast, not echo"),
    ] {
        let test = || run(Test::new(Echo).regression(path), Duration::ZERO);
        let panic = catch_unwind(AssertUnwindSafe(test)).unwrap_err();
        let text = panic.downcast::<String>().unwrap();
        assert!(text.contains(path.to_str().unwrap()), "{text}");
        assert!(text.contains(cause), "{text}");
    }
}

#[test]
fn a_replay_without_the_check_that_failed_is_refused() {
    let always: fn(Test) -> Test = |test| {
        test.always(|_: &mut (), turn: &Turn<'_, Resender>| assert!(turn.state.values.len() < 2))
    };
    let eventually: fn(Test) -> Test = |test| {
        test.eventually(|nodes: &BTreeMap<&str, &Resender>| assert!(nodes["n0"].values.len() < 2))
    };
    let judge: fn(Test) -> Test =
        |test| test.judge(|tested| assert!(tested.run.schedule.operations.len() < 2));
    let checks = [
        ("always", always),
        ("eventually", eventually),
        ("judge", judge),
    ];

    for (name, add_check) in checks {
        let search = Test::new(Workload::default())
            .nodes(2)
            .time_limit(secs(2))
            .rate(10.0);
        let tests = run(add_check(search), secs(1));
        let smallest = &tests.smallest().unwrap().schedule;
        for schedule in [smallest, &tests.refused().unwrap().run.schedule] {
            let file = file(&schedule.to_json().unwrap());
            for (other, add_other) in checks {
                let replay = || run(add_other(broadcast().schedule_file(&file)), secs(1));
                match catch_unwind(AssertUnwindSafe(replay)) {
                    Ok(tests) => assert!(
                        other == name && tests.refused().is_some(),
                        "{name}, {other}"
                    ),
                    Err(panic) => {
                        let text = panic.downcast::<String>().unwrap();
                        assert!(
                            other != name && text.contains(&format!("`Test::{name}`")),
                            "{text}"
                        );
                    }
                }
            }
        }
    }
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn with_a_chosen_seed() {
        run(broadcast().regression(lost()), secs(4)).assert_valid();
    }
}

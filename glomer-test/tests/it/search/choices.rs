//! `choose`: options that the seed draws.

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Turn, ms};
use glomer_test::faults::Kill;
use glomer_test::faults::schedule::Schedule;
use glomer_test::{Test, workloads};
use serde_json::Value;

use super::{echoes, failure};

#[derive(Default)]
struct Configured {
    lies: bool,
    batch: u64,
}

#[handler("init", message = Start)]
fn start(node: &mut Configured, cx: &Context) {
    node.lies = cx.choose("lies", [false, true]);
    node.batch = cx.choose("batch", 0..1_000);
}

#[handler("echo", reply = "echo")]
fn echo(node: &Configured, echo: Value) -> Value {
    if node.lies { "a lie".into() } else { echo }
}

#[test]
fn an_option_has_one_value_in_a_run_and_others_in_other_runs() {
    let test = echoes().choose("lies", false).nemesis(Kill);
    test.nemesis_interval(ms(400))
        .always(|seen: &mut BTreeSet<u64>, turn: &Turn<'_, Configured>| {
            seen.insert(turn.state.batch);
            assert_eq!(seen.len(), 1, "the values differ");
            turn.sometimes("a small batch", turn.state.batch < 500);
            turn.sometimes("a large batch", turn.state.batch >= 500);
        })
        .run::<Configured>()
        .assert_valid();
}

#[test]
fn the_smallest_run_keeps_only_the_option_that_the_failure_needs() {
    let tests = echoes().run::<Configured>();
    let whole = &tests.refused().unwrap().run.schedule;
    assert_eq!(whole.choices.len(), 2);
    let json = tests.smallest().unwrap().schedule.to_json().unwrap();
    let smallest = Schedule::from_json(&json).unwrap();
    assert_eq!(smallest.size(), "1 operation, 0 faults, lies = true");
    let text = failure(tests);
    let size = text.lines().find(|line| line.starts_with("Smallest run: "));
    assert!(
        size.is_some_and(|line| line.contains(", batch = ") && line.contains(", lies = true → ")),
        "{text}"
    );

    let replay = |schedule| {
        Test::new(workloads::Echo)
            .schedule(schedule)
            .run::<Configured>()
    };
    let mut without_option = smallest.clone();
    without_option.choices.clear();
    replay(without_option).assert_valid();
    assert!(replay(smallest).refused().is_some());
}

#[test]
fn the_smallest_run_keeps_an_option_that_the_test_sets() {
    let tests = echoes().choose("lies", true).run::<Configured>();
    let smallest: Schedule = tests.smallest().unwrap().schedule.clone();
    assert_eq!(smallest.size(), "1 operation, 0 faults, lies = true");
    let replay: Test = Test::new(workloads::Echo).schedule(smallest);
    assert!(replay.run::<Configured>().refused().is_some());
}

#[test]
fn a_wrong_name_or_value_of_an_option_is_reported() {
    let honest = echoes().choose("lies", false).seeds([0]);
    let text = failure(honest.clone().choose("lise", true).run::<Configured>());
    assert!(text.contains("no node offered the option `lise`"), "{text}");

    let text = failure(honest.choose("lies", 7).shrink(ms(0)).run::<Configured>());
    assert!(text.contains("`lies` = 7 has no effect"), "{text}");
}

#[test]
fn an_exhaustive_search_names_the_values_that_it_drew() {
    let test = Test::new(workloads::Echo).exhaustive(0);
    let tests = test.choose("lies", false).run::<Configured>();
    let warnings = tests.warnings().join("\n");
    assert!(warnings.contains("tries only `batch` = "), "{warnings}");
    assert!(!warnings.contains("`lies`"), "{warnings}");
}

#[derive(Default)]
struct Named;

#[handler("echo", reply = "echo", message = NamedEcho)]
fn echo_by_mode(_: &Named, cx: &Context, echo: Value) -> Value {
    assert_eq!(cx.choose("mode", ["slow", "fast"]), "fast");
    echo
}

#[test]
fn a_string_needs_no_quotes() {
    let test = echoes().choose("mode", format_args!("fast"));
    test.run::<Named>().assert_valid();
}

//! `sometimes`: cases that a search must reach.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Turn, ms};
use glomer_test::faults::Kill;
use serde_json::Value;

use super::{echoes, failure};

#[derive(Default)]
struct Restarting;

#[handler("init", message = Start)]
fn start(_: &Restarting, cx: &Context) {
    let has_run: Option<bool> = cx.disk().load("has run").unwrap();
    cx.disk().put("has run", &true);
    cx.sometimes("a node restarted", has_run.is_some());
}

#[handler("echo", reply = "echo")]
fn echo(_: &Restarting, echo: Value) -> Value {
    echo
}

#[test]
fn the_evidence_counts_the_runs_that_reached_each_case() {
    let test = echoes().nemesis(Kill).nemesis_interval(ms(400));
    let tests = test
        .always(|_: &mut (), turn: &Turn<'_, Restarting>| {
            turn.sometimes("n1 had a turn", turn.node == "n1");
        })
        .run::<Restarting>();
    let evidence = tests.evidence();
    let expected = r#"; "a node restarted" in 8 runs; "n1 had a turn" in 8 runs"#;
    assert!(evidence.ends_with(expected), "{evidence}");
    tests.assert_valid();
}

#[test]
fn a_case_that_no_run_reached_fails_the_search() {
    let text = failure(echoes().tolerate_unknown().run::<Restarting>());
    let expected = r#"The test fails because no run reached "a node restarted""#;
    assert!(text.starts_with(expected), "{text}");
}

#[test]
fn a_single_run_only_warns_of_a_case_that_it_missed() {
    let tests = echoes().seeds([3]).run::<Restarting>();
    let warnings = tests.warnings().join("\n");
    assert!(
        warnings.contains(r#"no run reached "a node restarted""#),
        "{warnings}"
    );
    tests.assert_valid();
}

#[test]
fn a_test_may_allow_a_case_to_be_unreached() {
    let test = echoes().allow_unreached("a node restarted");
    let tests = test.allow_unreached("a typo").run::<Restarting>();
    let evidence = tests.evidence();
    assert!(evidence.ends_with(r#"restarted" in 0 runs"#), "{evidence}");
    let expected = r#"allowing "a typo" to be unreached has no effect"#;
    assert!(matches!(&tests.warnings()[..], [only] if only.starts_with(expected)));
    tests.assert_valid();
}

//! The names of findings, and `--deny`.

use glomer_test_support::Sandbox;
use serde_json::{Value, json};

use super::node;
use crate::GLOMER;

const COUNTER: &str = "-w g-counter --node-count 1 --time-limit 10";
const DROPS_A_READ: &str = r#"if total and kind == "read" and not store: store[0] = 1; continue"#;

fn test(mistake: &str, options: &str) -> (Sandbox, Option<i32>, String) {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.py", &node(mistake));
    let (code, text) = sandbox.glomer(&format!(
        "test --bin ./node.py --clock virtual --seed 1 {options}"
    ));
    (sandbox, code, text)
}

#[test]
fn a_caveat_has_its_name_in_the_closing_line_and_in_the_results() {
    let (sandbox, code, text) = test(DROPS_A_READ, &format!("{COUNTER} --deny late"));
    assert_eq!(code, Some(0), "{text}");
    assert!(text.ends_with(" [unanswered].\n"), "{text}");
    assert_eq!(sandbox.results()["findings"], json!(["unanswered"]));
}

#[test]
fn a_reason_has_the_name_that_its_checker_gives() {
    let (sandbox, code, text) = test("total = 0", &format!("{COUNTER} --no-shrink"));
    assert_eq!(code, Some(1), "{text}");
    let results = sandbox.results();
    assert_eq!(results["why"][0]["name"], "low-sum");
    assert_eq!(results["findings"][0], "low-sum");
}

#[test]
fn a_denied_caveat_fails_the_run_its_smallest_run_and_their_replays() {
    for names in [
        "unanswered",
        "late,unanswered",
        "late --deny unanswered",
        "caveats",
    ] {
        let (sandbox, code, text) = test(DROPS_A_READ, &format!("{COUNTER} --deny {names}"));
        assert_eq!(code, Some(1), "{names}: {text}");
        assert_eq!(sandbox.results()["findings"], json!(["unanswered"]));
        assert_eq!(sandbox.glomer("explain").0, Some(1));

        // The user's own names add to the recorded ones.
        let replay = "test --bin ./node.py --no-shrink --schedule store/latest/smallest/schedule.json --deny stuck";
        let (code, text) = sandbox.glomer(replay);
        assert_eq!(code, Some(1), "{names}: {text}");
    }
}

#[test]
fn a_denied_caveat_about_all_runs_makes_them_unknown() {
    for (deny, expected) in [("late", 0), ("idle-fault", 2), ("caveats", 2)] {
        let (sandbox, code, text) = test(
            "pass",
            &format!("{COUNTER} --nemesis wipe --nemesis-interval 1000 --spare n0 --deny {deny}"),
        );
        assert_eq!(code, Some(expected), "{deny}: {text}");
        assert_eq!(text.contains("Valid, but"), expected == 0, "{text}");
        for command in ["explain", "check store/latest"] {
            assert_eq!(sandbox.glomer(command).0, code, "{deny}: {command}");
        }
    }
}

#[test]
fn a_name_that_would_have_no_effect_is_refused() {
    for (options, part) in [
        ("--deny lat", "or one of crash-reply, "),
        ("--deny lost-value", "fails a test anyway"),
        ("--deny stuck --probes false", "no probes"),
    ] {
        let (_, code, text) = test("pass", &format!("{COUNTER} {options}"));
        assert!(
            code == Some(255) && text.contains(part),
            "{options}: {text}"
        );
    }
}

#[test]
fn an_inconclusive_run_is_unknown_however_it_was_requested() {
    let refuses = r#"reply.update(type="error", code=11)"#;
    for (mistake, options) in [("pass", "--rate 0"), (refuses, "--rate 5 --probes false")] {
        for runs in ["", "--runs 1", "--runs 4"] {
            let options = format!("-w echo --node-count 1 --time-limit 2 {options} {runs}");
            let (_, code, text) = test(mistake, &options);
            assert_eq!(code, Some(2), "{options}: {text}");
        }
    }
}

#[test]
fn a_value_that_was_never_acknowledged_is_not_lost() {
    let mistake =
        r#"total = []; reply.update({"type": "error", "code": 0} if kind == "add" else {})"#;
    let options = "-w g-set --node-count 1 --time-limit 3 --probes false --no-shrink";
    let (sandbox, code, text) = test(mistake, options);
    assert_eq!(code, Some(2), "{text}");
    let findings = sandbox.results()["findings"].to_string();
    assert!(!findings.contains("lost-value"), "{findings}");
}

#[test]
fn the_command_that_a_challenge_prints_denies_the_same_caveats() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.executable("node.py", &node(DROPS_A_READ));
    let (_, text) =
        sandbox.glomer("challenge 4 --bin ./node.py --seed 1 --node-count 1 --no-shrink");
    let (_, command) = text.split_once(" test ").expect(&text);
    let command = command.replace("--nemesis partition", "");
    let (code, text) = sandbox.glomer(&format!("test --json {command}"));
    assert_eq!(code, Some(1), "{text}");
    let results: Value = sandbox.results();
    assert_eq!(results["findings"], json!(["unanswered"]));
}

//! What a learner reads: the bug, its cure, and the next step.

use glomer_test_support::{Sandbox, stdout};

use crate::output::without_numbers;
use crate::verdicts::node;
use crate::{GLOMER, bin};

fn learner(challenge: &str, bug: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new(GLOMER);
    let learner = bin("learner");
    let (_, text) = sandbox.glomer(&format!(
        "challenge {challenge} --seed 1 --bin {learner} -- {bug}"
    ));
    (sandbox, text)
}

fn script(mistake: &str) -> Sandbox {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(&node(mistake));
    sandbox
}

/// Returns the lines before the paths and commands.
fn lesson(text: &str) -> String {
    without_numbers(text.split_once("Report: ").expect(text).0)
}

#[test]
fn a_lost_update_has_the_write_that_replaced_another_and_its_cure() {
    let (_, text) = learner("4", "overwrites");
    insta::assert_snapshot!(lesson(&text));
    assert!(text.lines().count() <= 16, "{text}");
}

#[test]
fn only_a_challenge_has_a_hint() {
    let (_, text) = Sandbox::new(GLOMER).glomer(&format!(
        "test -w g-counter --node-count 3 --rate 100 --time-limit 2 --clock virtual --seed 1 --bin {} -- overwrites",
        bin("learner")
    ));
    assert!(
        text.contains("That replaced the ") && !text.contains("Hint:"),
        "{text}"
    );
}

#[test]
fn a_handler_that_is_still_todo_has_three_lines() {
    insta::assert_snapshot!(lesson(&learner("3a", "skeleton").1));
}

#[test]
fn a_node_that_an_exception_ends_has_a_hint() {
    let sandbox = script(r#"body["missing"]"#);
    let (_, text) = sandbox.glomer("challenge 1 --seed 1 --bin ./node.py");
    assert!(
        text.contains("Hint: no message may crash its handler."),
        "{text}"
    );
}

#[test]
fn a_malformed_reply_is_not_called_stuck() {
    let (sandbox, text) = learner("5a", "polls-no-pairs");
    assert_eq!(
        sandbox.results()["findings"][0],
        "malformed-reply",
        "{text}"
    );
    assert!(
        text.contains("malformed reply to `poll`") && !text.contains("stuck"),
        "{text}"
    );
}

#[test]
fn equal_hash_maps_do_not_differ_and_printed_lines_have_a_place() {
    let (sandbox, text) = learner("2", "refuses");
    assert!(text.contains("The states of 3 nodes are equal."), "{text}");

    let logs = text
        .lines()
        .find_map(|line| line.strip_prefix("What the nodes printed: "));
    let log = sandbox.read(&format!("{}/n0.log", logs.expect(&text)));
    assert!(log.contains("the table is full"), "{log}");
}

#[test]
fn a_sleeping_thread_is_told_of_cx_sleep() {
    let (_, text) = learner("1", "sleeps");
    assert!(text.contains("`cx.sleep`"), "{text}");
}

#[test]
fn an_interpreter_is_found_and_its_script_gets_the_command_that_works() {
    let sandbox = script("pass");
    let (code, text) = sandbox.glomer("challenge 1 --seed 1 --bin python3 -- node.py");
    assert_eq!(code, Some(255), "{text}");

    let (_, advice) = text.split_once("needs its absolute path:\n").expect(&text);
    let command = advice.lines().next().unwrap().trim();
    let (code, text) = sandbox.glomer(command.split_once(' ').unwrap().1);
    assert_eq!(code, Some(0), "{command}\n{text}");
}

#[test]
fn another_exit_at_the_start_is_not_blamed_on_paths() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script("#!/bin/sh\nexit 3\n");
    let (code, text) = sandbox.glomer("challenge 1 --bin ./node.py");
    assert!(code == Some(255) && !text.contains("absolute"), "{text}");
}

#[test]
fn a_missing_interpreter_is_named() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script("#!/usr/bin/python9\n");
    sandbox.expect(
        "challenge 1 --bin ./node.py",
        255,
        "\"/usr/bin/python9\", which does not exist",
    );
}

#[test]
fn a_pass_compares_its_messages_and_names_the_next_challenge() {
    let sandbox = Sandbox::new(GLOMER);
    let node = env!("CARGO_BIN_EXE_broadcast-node");
    let (code, text) = sandbox.glomer(&format!("challenge 3b --seed 1 --bin {node}"));
    assert_eq!(code, Some(0), "{text}");
    let words = without_numbers(&text);
    assert!(
        words.contains(" messages, ") && words.contains(" bytes (our solution: "),
        "{text}"
    );

    let (_, next) = text.split_once("Next is challenge 3c. ").expect(&text);
    let command = next.lines().nth(1).unwrap().trim();
    let (_, text) = sandbox.glomer(&format!("{} --seed 1", command.split_once(' ').unwrap().1));
    assert!(text.ends_with("Challenge 3c is done.\n"), "{text}");
}

#[test]
fn a_caveat_says_what_removes_it() {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(include_str!("../../nodes/contract.py"));
    let (code, text) =
        sandbox.glomer("challenge 6c --seed 1 --bin ./node.py --traced false -- name-decides");
    assert!(
        code == Some(0) && text.contains("Hint: replicas converge"),
        "{text}"
    );
}

#[test]
fn the_verdict_and_why_have_a_colour_unless_the_user_refuses_it() {
    let sandbox = script(r#"body["echo"] = 0"#);
    let printed = |variable: &str| {
        let mut command = sandbox.command("challenge 1 --seed 1 --bin ./node.py");
        stdout(
            &command
                .env_remove("NO_COLOR")
                .env("CLICOLOR_FORCE", "1")
                .env(variable, "1")
                .output()
                .unwrap(),
        )
    };
    let colored = printed("CLICOLOR_FORCE");
    for line in ["Why: ", "Challenge 1 is not done"] {
        assert!(colored.contains(&format!("\x1b[31m{line}")), "{colored:?}");
    }
    assert!(!printed("NO_COLOR").contains('\x1b'));
}

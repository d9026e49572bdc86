//! All failures have one layout, whose end fits on a screen.

use std::process::Command;

use glomer_runtime::sim::secs;
use glomer_test::Test;
use glomer_test::faults::Partition;
use glomer_test::workloads::{Broadcast, UniqueIds};
use glomer_test_support::{Sandbox, TERMINAL, in_one_line, stdout};

use crate::output::{failure, in_terminal, without_numbers};
use crate::{GLOMER, bin};
use glomer_tests::learner;

/// The rows that the prompt takes below a command, and that Cargo adds below a test.
const PROMPT: usize = 1;
const CARGO: usize = 10;

#[track_caller]
fn assert_why_is_on_the_last_screen(text: &str, rows_below: usize) {
    let end = &text[text.rfind("\nWhy").expect(text) + 1..];
    let rows = end
        .lines()
        .map(|line| line.chars().count().div_ceil(80).max(1));
    assert!(rows.sum::<usize>() + rows_below <= 24, "{text}");
}

/// Returns the output with each command in one line, and without what depends on the machine, the day and the draws.
pub(super) fn stable(text: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    let mut is_command = false;
    for line in text.lines() {
        // The length of a path decides where a command breaks.
        is_command = line.starts_with("  ./glomer ") || is_command && line.starts_with("    ");
        match lines.last_mut() {
            Some(last) if is_command && last.ends_with('\\') => {
                last.pop();
                last.push_str(line.trim_start());
            }
            _ => lines.push(line.to_owned()),
        }
    }
    let stable_word = |word: &str| match word.split_once("store/") {
        Some(("", rest)) => {
            let mut parts: Vec<&str> = rest.split('/').collect();
            parts[1] = "TIME";
            format!("store/{}", parts.join("/"))
        }
        _ if word.starts_with('/') => format!("/…/{}", word.rsplit('/').next().unwrap()),
        _ => word.to_owned(),
    };
    // The speed of a search depends on the machine.
    let lines = lines.iter().filter(|line| !line.ends_with(" per s)"));
    let lines = lines.map(|line| line.trim_end_matches(" -- --include-ignored"));
    let lines = lines.map(|line| line.trim_end_matches(" (found by an earlier run of this test)"));
    let lines = lines.map(without_drawn_counts);
    let lines = lines.map(|line| Vec::from_iter(line.split(' ').map(stable_word)).join(" "));
    Vec::from_iter(lines).join("\n")
}

/// Replaces the counts of the whole run by `N`, since they change whenever a search draws in another way.
fn without_drawn_counts(line: &str) -> String {
    let end = if line.starts_with("Smallest run: ") {
        line.find(" → ")
    } else {
        line.find(" errors, such as")
    };
    let (counts, rest) = line.split_at(end.unwrap_or(0));
    let words = counts.split(' ').map(|word| match word {
        "fault" => "faults",
        _ if word.parse::<u64>().is_ok() => "N",
        _ => word,
    });
    Vec::from_iter(words).join(" ") + rest
}

fn command(args: &str) -> String {
    let text = in_terminal(args);
    assert_why_is_on_the_last_screen(&text, PROMPT);
    text
}

#[test]
fn a_challenge_ends_with_why_and_a_hash_set_costs_one_sentence() {
    let text = command("challenge 3b -q --traced false --seed 1 --bin ./learner -- never-forwards");
    // A challenge draws its turn latencies, which decide the times and the order of the final reads.
    let text = stable(&text);
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    for row in lines.iter_mut().filter(|line| line.contains(" s  n")) {
        *row = without_numbers(&row);
    }
    let first_read = lines.iter().position(|line| line.contains(" answered "));
    lines[first_read.expect(&text)..][..2].sort();
    insta::assert_snapshot!(lines.join("\n"));
}

#[test]
fn a_run_has_its_faults_above_the_end() {
    let text = command(
        "test -q -w broadcast --bin ./flood --node-count 3 --time-limit 5 --rate 10 --latency 10 \
         --nemesis partition --nemesis-interval 1 --clock virtual --turn-latency 0 --seed 1",
    );
    insta::assert_snapshot!(stable(&text));
}

#[test]
fn a_search_ends_with_its_failure_and_quotes_a_wrong_field_once() {
    let text = command(
        "test -q -w echo --bin ./learner --node-count 1 --time-limit 3 --clock virtual --seed 1 --runs 3 \
         --turn-latency 0 -- wrong-field",
    );
    insta::assert_snapshot!(stable(&text));
}

#[test]
fn a_skeleton_leads_with_its_todos() {
    let search = Test::new(Broadcast::default()).nemesis(Partition);
    let search = search.require_progress().time_limit(secs(5)).seeds([0]);
    let text = failure(search.run_programs(|node| learner::program("skeleton", node)));
    // The errors may have other causes than the lines under *Also*, so these stay, even if they do not fit.
    let lines: Vec<&str> = text
        .lines()
        .filter(|line| !line.starts_with("Also: "))
        .collect();
    assert_why_is_on_the_last_screen(&lines.join("\n"), CARGO);
    insta::assert_snapshot!(stable(&text));
}

#[test]
fn the_advice_for_another_role_is_whole() {
    let search = Test::new(UniqueIds).nodes(2).require_progress();
    let search = search.time_limit(secs(2));
    let text = failure(search.run_programs(|node| learner::program("two-roles", node)));
    assert!(text.contains("`.client_nodes`"), "{text}");

    let args = "test -q -w unique-ids --bin ./learner --node-count 3 --time-limit 2 --clock virtual -- two-roles";
    let text = in_one_line(&in_terminal(args));
    assert!(text.contains("`--client-nodes`"), "{text}");
    assert!(!text.contains("[:"), "{text}");
}

#[test]
fn a_long_reason_loses_no_line() {
    let lines = Vec::from_iter((0..60).map(|number| format!("line {number};")));
    let message = format!("a long story\n{}", lines.join("\n"));
    let search = Test::new(UniqueIds).nodes(1).time_limit(secs(1));
    let search = search.judge(move |_| panic!("{message}"));
    let text = failure(search.run_programs(|node| learner::program("two-roles", node)));
    for line in lines {
        assert_eq!(text.matches(&line).count(), 1, "{text}");
    }
    assert_eq!(text.matches("a long story").count(), 1, "{text}");
}

#[test]
fn values_of_operations_are_json_as_in_their_messages() {
    let sandbox = Sandbox::new(GLOMER);
    let test = "test -q -w txn-rw-register --node-count 1 --time-limit 2 --clock virtual --turn-latency 0 --seed 1 --require-progress";
    let node = ["--bin", bin("learner"), "--", "stores-nothing"];
    let (code, text) = sandbox.glomer(&Vec::from_iter(test.split(' ').chain(node)));
    assert_eq!(code, Some(1), "{text}");

    let (_, text) = sandbox.glomer("explain store/latest/smallest");
    let operations = text.lines().filter(|line| line.contains(": txn "));
    insta::assert_snapshot!(Vec::from_iter(operations).join("\n"));
}

#[test]
fn a_test_announces_its_failure_before_it_shrinks_and_fits_the_terminal() {
    let output = Command::new("python3")
        .args(["-c", TERMINAL, "60"])
        .arg(std::env::current_exe().unwrap())
        .args([
            "explain::layout::child::loses_values",
            "--exact",
            "--ignored",
        ])
        .env_remove("RUST_TEST_NOCAPTURE")
        .env("NO_COLOR", "1")
        .output();
    let text = stdout(&output.unwrap());
    let (running, _) = text.split_once("FAILED").expect(&text);
    assert!(
        running.contains(
            "explain::layout::child::loses_values: The run with seed 0 is invalid: value "
        ),
        "{text}"
    );
    let (_, why) = text.split_once("\nWhy: ").expect(&text);
    let (why, _) = why.split_once("All steps: ").expect(&text);
    assert!(why.contains("The write of "), "{text}");
    assert!(why.lines().all(|line| line.chars().count() <= 60), "{text}");
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn loses_values() {
        let search = Test::new(Broadcast::default()).nodes(2).seeds([0]);
        let tests = search.run_programs(|node| learner::program("never-forwards", node));
        tests.assert_valid();
    }
}

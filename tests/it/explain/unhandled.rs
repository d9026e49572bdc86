//! Tests, the command and stored runs show the errors that no client sees.

use std::fs;
use std::panic::catch_unwind;
use std::path::Path;

use glomer_runtime::sim::{Program, secs};
use glomer_test::workloads::Broadcast;
use glomer_test::{Test, Tests};
use glomer_test_support::{Sandbox, in_one_line};
use glomer_tests::quiet::Quiet;

use crate::{GLOMER, bin};

/// Each mistake that loses values, with the start and the end of its error.
const MISTAKES: [(&str, &str, &str); 3] = [
    (
        "malformed",
        "error 12 in handler `offer` at",
        "missing field `values`.",
    ),
    ("handler", "error 14 in handler `offer` at", "out of ink."),
    ("timer", "error 14 in `gossip` at", "out of ink."),
];

fn test(mistake: &'static str) -> Tests {
    let test: Test = Test::new(Broadcast::default()).nodes(2).rate(5.0);
    let test: Test = test.time_limit(secs(2)).seeds([1]);
    test.run_programs(|_| Program::with(move |_| Quiet::with(mistake)))
}

/// Runs `glomer test` and then `glomer explain`, and returns both texts.
fn command(mistake: &str, code: i32) -> [String; 2] {
    let words =
        "test -w broadcast --node-count 2 --rate 10 --time-limit 1 --seed 1 --clock virtual --bin";
    let words = words.split(' ').chain([bin("quiet"), "--", mistake]);
    let sandbox = Sandbox::new(GLOMER);
    [words.collect(), vec!["explain", "store/latest"]].map(|words| {
        let (ended, text) = sandbox.glomer(&words);
        assert_eq!(ended, Some(code), "{text}");
        text
    })
}

#[track_caller]
fn assert_quotes(text: &str, start: &str, end: &str) {
    let line: String = in_one_line(text);
    let (_, why) = line.rsplit_once("Why: ").expect(text);
    let is_drawn = |row: &str| row.contains(" ! ") && row.contains(start);
    let is_listed = line.contains("failed with an error");
    assert!(is_listed || text.lines().any(is_drawn), "{text}");
    let quote: String = format!(" had {start} tests/nodes/quiet.rs:");
    assert!(why.contains(&quote) && why.contains(end), "{text}");
}

#[test]
fn a_test_and_its_stored_run_quote_the_error() {
    for (mistake, start, end) in MISTAKES {
        let failed = catch_unwind(|| test(mistake).assert_valid()).unwrap_err();
        let text: &String = failed.downcast_ref().unwrap();
        assert_quotes(text, start, end);

        let page = text.lines().find_map(|line| line.strip_prefix("Report: "));
        let folder = Path::new(page.unwrap()).parent().unwrap();
        let log: String = fs::read_to_string(folder.join("node-logs/n0.log")).unwrap();
        assert!(log.contains(start), "{log}");
        let (_, again) = Sandbox::new(GLOMER).glomer(&["explain", folder.to_str().unwrap()]);
        assert_quotes(&again, start, end);
        let quote = text.lines().rfind(|line| line.contains(start)).unwrap();
        assert!(in_one_line(&again).contains(quote.trim()), "{again}");
    }
}

#[test]
fn the_command_quotes_the_error_of_a_process() {
    for (mistake, start, end) in MISTAKES {
        for text in command(mistake, 1) {
            assert_quotes(&text, start, end);
        }
    }
}

#[test]
fn a_malformed_message_is_a_caveat_and_another_error_is_not() {
    let tests: Tests = test("also-malformed");
    let warnings: String = tests.warnings().join("\n");
    assert!(warnings.contains("missing field `values`"), "{warnings}");
    tests.assert_valid();
    for text in command("also-malformed", 0) {
        let (_, caveat) = text.rsplit_once("Valid, but ").expect(&text);
        assert!(caveat.contains("as malformed"), "{text}");
    }
    assert_eq!(test("harmless-error").warnings(), [""; 0]);
}

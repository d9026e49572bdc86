//! What Glomer prints fits into the terminal, and no text of a node acts on the terminal.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use glomer_test_support::{Sandbox, TERMINAL, stderr, stdout};

use crate::{GLOMER, bin};

/// Returns the output of a command in a terminal. Checks that only single words exceed its width.
fn output(dir: &Path, width: usize, args: &str) -> String {
    let output = Command::new("python3")
        .args(["-c", TERMINAL, &width.to_string()])
        .arg("./glomer")
        .args(args.split_whitespace())
        .env("NO_COLOR", "1")
        .current_dir(dir)
        .output()
        .unwrap();
    let text = stdout(&output).replace('\r', "");
    for line in text.lines().filter(|line| line.chars().count() > width) {
        let word = line.trim().trim_end_matches(" \\");
        assert!(!word.contains(' '), "{line:?} is too long:\n{text}");
    }
    text
}

#[test]
fn a_failed_run_fits_into_the_terminal() {
    let dir = tempfile::tempdir().unwrap();
    // The paths of the programs may have spaces, and a command with quotes stays on one line.
    symlink(GLOMER, dir.path().join("glomer")).unwrap();
    symlink(bin("flood"), dir.path().join("flood")).unwrap();
    let run = "test -q -w broadcast --bin flood --node-count 3 --time-limit 5 --rate 10 --latency 10 \
               --nemesis partition --nemesis-interval 1 --clock virtual --seed 1";
    for (width, args) in [
        (80, run),
        (60, run),
        (80, "explain"),
        (60, "explain store/latest/smallest"),
        (80, "check store/latest"),
        (60, "test -h"),
    ] {
        let text = output(dir.path(), width, args);
        if args.starts_with("test -q") {
            // The command can be copied.
            let joined = text.replace(" \\\n    ", " ");
            for part in ["Why: value ", " --schedule store/"] {
                assert!(joined.contains(part), "{part:?} is not in:\n{text}");
            }
        } else if args.starts_with("explain") {
            // The diagram has its columns.
            for part in ["     seconds n", "×"] {
                assert!(text.contains(part), "{part:?} is not in:\n{text}");
            }
        }
    }
}

#[test]
fn an_unknown_run_closes_with_the_words_of_maelstrom_only_for_scripts() {
    let dir = tempfile::tempdir().unwrap();
    symlink(GLOMER, dir.path().join("glomer")).unwrap();
    symlink(bin("scenario"), dir.path().join("scenario")).unwrap();
    let args =
        "test -w broadcast --node-count 1 --rate 0 --clock virtual -q --bin scenario -- correct";
    let text = output(dir.path(), 100, args);
    let maelstrom = "Errors occurred during analysis, but no anomalies found.";
    assert!(
        text.contains("\nUnknown: ") && !text.contains(maelstrom),
        "{text}"
    );
    let log = std::fs::read_to_string(dir.path().join("store/latest/jepsen.log")).unwrap();
    assert!(log.contains(maelstrom), "{log}");
}

#[test]
fn control_characters_of_a_node_are_escaped() {
    let sandbox = Sandbox::new(GLOMER);
    let refuses = r#"text = "\x1b]0;TITLE\x07\x9b2J\r"
        print("glomer warn:", text, file=sys.stderr)
        answer = {"type": "error", "code": 13, "text": text}"#;
    let node = sandbox.node(&[(r#"answer = {"messages": sorted(held)}"#, refuses)]);
    let ran = sandbox.test(
        &node,
        "--time-limit 2 --seed 1 --require-progress --log-stderr",
    );
    let stored = ["explain", "check"].map(|command| sandbox.glomer(&[command, "store/latest"]).1);
    for text in [stdout(&ran) + &stderr(&ran)].iter().chain(&stored) {
        assert!(text.contains(r"\u001b]0;TITLE"), "{text:?}");
        assert!(!text.contains(['\x1b', '\x07', '\u{9b}', '\r']), "{text:?}");
    }
    // Glomer's own colors remain.
    let colored = Command::new("python3")
        .args(["-c", TERMINAL, "100", GLOMER, "explain"])
        .envs([("NO_COLOR", ""), ("TERM", "xterm")])
        .current_dir(sandbox.dir())
        .output();
    let text = stdout(&colored.unwrap());
    assert!(
        text.contains("\x1b[1mWhy: ") && !text.contains("\x1b]"),
        "{text:?}"
    );
}

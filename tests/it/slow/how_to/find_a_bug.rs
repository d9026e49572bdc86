//! Follows "Find and shrink a bug" with its edits, and compares the output that it shows.

use std::fs;

use super::reader::{CLONE, Reader};

pub(crate) const PAGE: &str = "docs/how-to/find-a-bug.md";
const SOURCE: &str = "src/main.rs";

/// Returns the code of a diff, without the lines that begin with `omitted`.
fn side(diff: &str, omitted: char) -> String {
    let lines = diff.lines().filter(|line| !line.starts_with(omitted));
    lines.map(|line| format!("{}\n", &line[1..])).collect()
}

/// Returns a text without its alignment and its idle lanes.
fn words(text: &str) -> String {
    Vec::from_iter(text.replace('│', " ").split_whitespace()).join(" ")
}

#[test]
#[ignore = "slow"]
fn the_search_and_the_regression_test_fail_as_shown_until_the_fix() {
    let page = fs::read_to_string(format!("{CLONE}/{PAGE}")).unwrap();
    let (steps, _) = page.split_once("## If the trail is not enough").unwrap();
    let mut reader = Reader::new();
    reader.enter("../glomer");
    let mut printed = String::new();
    let mut is_fixed = false;
    let mut codes = Vec::new();

    for block in steps.split("```").skip(1).step_by(2) {
        match block.split_once('\n').unwrap() {
            ("sh", commands) => {
                for command in commands.lines() {
                    println!("find-a-bug: {command}");
                    match command.split(' ').collect::<Vec<_>>()[..] {
                        ["cd", folder] => reader.enter(folder),
                        [program @ ("glomer" | "cargo"), "test", ..] => {
                            let failure = if program == "cargo" { 101 } else { 1 };
                            let code = if is_fixed { 0 } else { failure };
                            printed = reader.output(command, code);
                            codes.push(code);
                        }
                        ["glomer", "explain", ..] => printed = reader.output(command, 0),
                        _ => reader.expect(command, 0),
                    }
                }
            }
            ("text", shown) => {
                for part in shown.split('…') {
                    assert!(
                        words(&printed).contains(&words(part)),
                        "{part}\nis not in\n{printed}"
                    );
                }
            }
            ("rust", test) => reader.write(SOURCE, &(reader.read(SOURCE) + test)),
            ("diff", diff) => {
                let fixed = reader
                    .read(SOURCE)
                    .replace(&side(diff, '+'), &side(diff, '-'));
                reader.write(SOURCE, &fixed);
                is_fixed = true;
            }
            (language, _) => panic!("a reader does not know what to do with {language}"),
        }
    }
    assert_eq!(codes, [1, 101, 0, 0]);
}

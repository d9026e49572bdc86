//! Checks that "Reading a failure" shows what the node of the README prints.

use std::{env, fs};

use super::readme::{blocks, example, read, root};

const PAGE: &str = "docs/how-to/reading-a-failure.md";
/// The examples from this heading on come from other nodes.
const OTHER_FAILURES: &str = "## The steps";

/// Returns the failure with the names of the reader's crate, and with `…` for its folders.
fn as_in_a_new_crate(failure: &str) -> String {
    let package = env::current_dir().unwrap().display().to_string();
    let report = failure.split_once("\nReport: ").expect(failure).1;
    let reports = report.split_once("/smallest/").expect(failure).0;
    let arguments = failure.split_once(" cargo test ").expect(failure).1;
    let arguments = arguments.lines().next().unwrap();

    let failure = failure
        .replace(reports, "…")
        .replace(&package, "…")
        .replace(arguments, "no_value_is_lost")
        .replace("tests/it/manual/code/readme.rs", "src/main.rs")
        // The smallest run is cached, and a second `cargo test` says so.
        .replace(" (found by an earlier run of this test)", "");
    failure + "\n"
}

#[test]
fn the_page_shows_the_whole_failure_of_the_readme() {
    let failure = as_in_a_new_crate(&example::failure());
    let page = read(PAGE);
    let (sections, _) = page.split_once(OTHER_FAILURES).unwrap();
    let shown = blocks(sections, "text");
    let (whole, excerpts) = shown.split_first().unwrap();

    if env::var_os("GLOMER_WRITE_DOCS").is_some() {
        fs::write(root().join(PAGE), page.replacen(whole, &failure, 1)).unwrap();
    } else {
        assert_eq!(
            *whole, failure,
            "{PAGE} is out of date; regenerate it with GLOMER_WRITE_DOCS=1"
        );
    }

    // The text around an excerpt explains its numbers, so a person must update both.
    for excerpt in excerpts {
        assert!(
            failure.contains(excerpt),
            "update this excerpt in {PAGE}, and the text that explains it:\n{excerpt}"
        );
    }
}

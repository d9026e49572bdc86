//! The output and the page of the command.

use glomer_test_support::Sandbox;

use super::assert_in_order;
use crate::{GLOMER, bin};

/// Tests the Python node with these changes, and returns the output.
fn test(sandbox: &Sandbox, changes: &[(&str, &str)], options: &str) -> String {
    let node = sandbox.node(changes);
    let words = format!(
        "test -w broadcast --node-count 2 --time-limit 2 --clock virtual --seed 1 {options} --bin"
    );
    sandbox
        .glomer(&Vec::from_iter(
            words.split_whitespace().chain(node.to_str()),
        ))
        .1
}

#[test]
fn the_saving_message_stands_below_the_reason_that_it_removes() {
    let sandbox = Sandbox::new(GLOMER);
    let words = "test -w broadcast --node-count 2 --time-limit 2 --nemesis partition --clock virtual --seed 1 --bin";
    let node = [bin("flood")];
    let (_, text) = sandbox.glomer(&Vec::from_iter(words.split(' ').chain(node)));
    let parts = ["is lost", "arrives, the run passes"];
    assert_in_order(text.rsplit_once("Why: ").expect(&text).1, &parts);
    let page: String = sandbox.kept("smallest/index.html");
    let first: &str = page.split("<div class=\"reason\">").nth(1).unwrap();
    assert_in_order(first, &[parts[0], parts[1], "class=\"remedy\""]);
}

#[test]
fn the_page_of_a_crash_opens_at_the_traceback() {
    let sandbox = Sandbox::new(GLOMER);
    test(
        &sandbox,
        &[("        peers = [", "        1 / 0\n        peers = [")],
        "--no-shrink",
    );
    sandbox.glomer(&["explain", "store/latest"]);
    for page in ["index.html", "explained/index.html"] {
        assert_in_order(
            &sandbox.kept(page),
            &[
                "aria-current=\"page\">Node logs",
                "<details open>",
                "ZeroDivisionError",
            ],
        );
    }
}

#[test]
fn the_page_of_a_valid_run_shows_the_evidence() {
    let sandbox = Sandbox::new(GLOMER);
    test(&sandbox, &[], "--rate 10");
    assert_in_order(
        &sandbox.kept("index.html"),
        &[
            "The run is valid",
            "<li>broadcast: ",
            " succeeded",
            "no faults",
        ],
    );
}

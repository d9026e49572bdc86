//! The list of `glomer serve` says what happened to each run, in a real browser.

use std::fs;
use std::process::Stdio;

use glomer_test_support::{Sandbox, Server, with_clock_protocol};
use scraper::Selector;

use super::agreement::{ERRING, batching, run};
use super::browser::{served, texts};
use crate::GLOMER;

const LOSSY: &str = "test -w broadcast --node-count 2 --time-limit 2 --seed 1";

#[test]
fn a_run_in_virtual_time_is_running_until_its_command_ends() {
    let sandbox = Sandbox::new(GLOMER);
    // The run never gets beyond its first turn.
    sandbox.script("#!/bin/sh\ntouch \"$1\"\ncat >/dev/null\n");
    let mut test = sandbox.command("test -w echo --node-count 1 --clock virtual --bin node.py --");
    let test = test
        .arg(sandbox.path("started"))
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    // Ends the run if the test fails.
    let running = Server {
        child: test.spawn().unwrap(),
        address: String::new(),
        query: String::new(),
    };
    while !sandbox.path("started").exists() {}

    // A stopped command cannot give up on its node.
    let pid = nix::unistd::Pid::from_raw(running.child.id().cast_signed());
    nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGSTOP).unwrap();
    let server = sandbox.serve("store");
    let waiting = server.get("/latest/index.html");
    assert!(
        waiting.contains(" 200 ") && waiting.contains("Refresh: 2"),
        "{waiting}"
    );
    assert!(!sandbox.path("store/latest/watched").exists());
    let Some(list) = served(&server, "/") else {
        return;
    };
    assert_eq!(texts(&list, ".runs .badge"), ["running"]);

    drop(running);
    assert_eq!(
        texts(&served(&server, "/").unwrap(), ".runs .badge"),
        ["half-written"]
    );
}

#[test]
fn a_page_names_what_is_gone() {
    let sandbox = Sandbox::new(GLOMER);
    fs::create_dir(sandbox.path("store")).unwrap();
    let server = sandbox.serve("store");
    let Some(empty) = served(&server, "/") else {
        return;
    };
    assert!(texts(&empty, "main p")[0].contains("has no runs yet"));
    assert!(texts(&empty, "pre")[0].contains(" test -w "));

    for path in [
        "/echo/%3Cb%3E/index.html",
        "/compare?run=/echo/%3Cb%3E&run=/other",
    ] {
        let page = served(&server, path).unwrap();
        assert!(
            texts(&page, ".error")[0].contains("does not have echo/<b>."),
            "{path}"
        );
        assert_eq!(texts(&page, "a[href='/']"), ["Back to the list"]);
    }

    fs::remove_dir(sandbox.path("store")).unwrap();
    let removed = served(&server, "/").unwrap();
    assert!(texts(&removed, "main p")[0].contains("no longer exists"));
    assert_eq!(texts(&removed, "pre"), texts(&empty, "pre"));
}

#[test]
fn the_failures_of_a_search_count_even_if_they_are_not_stored() {
    let ran = run(&batching("True"), &format!("{LOSSY} --runs 13"));
    if let Some(list) = served(&ran.sandbox.serve("store"), "/") {
        let others = "12 other runs failed in the same way. The store has 9 of them";
        assert_eq!(texts(&list, ".others summary"), [others], "{}", ran.text);
    }
}

#[test]
fn a_crash_is_not_completed_and_has_its_exception() {
    let test = "test -w echo --node-count 3 --time-limit 10 --seed 1 -- crash";
    let ran = run(&with_clock_protocol(ERRING), test);
    let server = ran.sandbox.serve("store");
    let Some(list) = served(&server, "/?verdict=not+completed") else {
        return;
    };
    assert_eq!(texts(&list, ".runs .badge"), ["not completed"]);
    let reason = &texts(&list, ".runs .reason")[0];
    assert!(reason.ends_with("KeyError: 'a `b`'"), "{reason}");
    let page = served(&server, "/latest/index.html").unwrap();
    assert_eq!(texts(&page, "h1 .badge"), ["not completed"]);
}

#[test]
fn two_runs_of_one_command_can_be_compared() {
    let ran = run(&batching("True"), LOSSY);
    ran.sandbox.expect(
        &format!("{LOSSY} --clock virtual --no-shrink --bin node.py"),
        1,
        "",
    );
    let server = ran.sandbox.serve("store");
    let Some(list) = served(&server, "/") else {
        return;
    };
    assert_eq!(texts(&list, ".runs li").len(), 1);
    let boxes = Selector::parse("input[form=compare]").unwrap();
    let runs = list
        .select(&boxes)
        .map(|input| ("run", input.attr("value").unwrap()));
    let query = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(runs)
        .finish();
    let page = served(&server, &format!("/compare?{query}")).unwrap();
    assert_eq!(
        texts(&page, ".difference"),
        ["Both runs have the same messages."]
    );
}

//! `--what-if`: repeats a run with one message changed, and the explanation of a failing run names
//! the message whose delivery would have saved it.

use glomer_test_support::{Sandbox, Words, stdout};

use crate::{GLOMER, bin};

/// Runs the flooding node, which sends each value once, in virtual time.
fn run(sandbox: &Sandbox, nodes: &str, options: &[&str]) -> (Option<i32>, String) {
    let test = "test -w broadcast --rate 5 --time-limit 4 --latency 10 --clock virtual -q".words();
    sandbox.glomer(
        &[
            &test,
            &["--bin", bin("flood"), "--node-count", nodes][..],
            options,
        ]
        .concat(),
    )
}

#[test]
fn dropping_one_message_loses_a_value_and_delaying_it_does_not() {
    let sandbox = Sandbox::new(GLOMER);
    let (valid, text) = run(&sandbox, "2", &["--seed", "1"]);
    assert_eq!(valid, Some(0), "{text}");

    let (lost, text) = run(&sandbox, "2", &["--seed", "1", "--what-if", "drop:n0:n1:1"]);
    assert_eq!(lost, Some(1), "{text}");
    assert!(text.contains("is lost"), "{text}");
    assert!(text.contains(", 0 faults, 1 changed message\n"), "{text}");
    let differ = "The runs differ from ";
    let line = text.lines().find(|line| line.starts_with(differ));
    let changed = " Changed run: broadcast from n0 to n1 lost.";
    assert!(line.expect(&text).ends_with(changed), "{text}");

    let (valid, text) = run(
        &sandbox,
        "2",
        &["--seed", "1", "--what-if", "drop:n0:n1:9999"],
    );
    assert_eq!(valid, Some(0), "{text}");
    let unused = "drop:n0:n1:9999 has no effect, since n0 sent only ";
    assert!(text.contains(unused), "{text}");

    let (late, text) = run(
        &sandbox,
        "2",
        &["--seed", "1", "--what-if", "delay:n0:n1:1:0.5"],
    );
    assert_eq!(late, Some(0), "{text}");
}

#[test]
fn the_explanation_names_the_message_that_would_have_saved_the_run() {
    let sandbox = Sandbox::new(GLOMER);
    let faults = ["--nemesis", "partition", "--nemesis-interval", "1"];
    let search = ["--until-failure", "--runs", "50", "--jobs", "1"];
    let (failed, text) = run(&sandbox, "3", &[&faults[..], &search[..]].concat());
    assert_eq!(failed, Some(1), "{text}");
    assert!(text.contains("arrives, the run passes."), "{text}");

    // Replay the schedule of the smallest run without and with the change.
    let runs = sandbox.path("store/broadcast");
    // The next run changes the link `latest`, so use the folder of the run.
    let mut runs = std::fs::read_dir(runs).unwrap().map(Result::unwrap);
    let kept = runs.find_map(|run| {
        let run = run.path().canonicalize().unwrap();
        let schedule = run.join("smallest/schedule.json");
        schedule.exists().then_some(schedule)
    });
    let schedule = kept.expect("the smallest run is stored");
    let text = stdout(&sandbox.output_with("explain", schedule.parent().unwrap()));
    let saving = text.split(" --what-if ").nth(1).expect(&text);
    let change = saving.split(' ').next().unwrap();
    assert!(change.starts_with("deliver:n"), "{text}");
    let page = |name| std::fs::read_to_string(schedule.with_file_name(name)).unwrap();
    let small = page("index.html");
    assert!(small.contains(&format!("class=\"remedy\" data-change=\"{change}\"")));
    assert!(page("links.js").contains("../index.html"));
    assert!(page("../links.js").contains("smallest/index.html"));
    let schedule = schedule.to_str().unwrap();
    let (failed, text) = run(&sandbox, "3", &["--schedule", schedule, "--no-shrink"]);
    assert_eq!(failed, Some(1), "{text}");
    let changed = ["--schedule", schedule, "--what-if", change];
    let (saved, text) = run(&sandbox, "3", &changed);
    assert_eq!(saved, Some(0), "{text}");
    let rebuilt = "The original run was invalid when it was stored, and is valid now: the program";
    assert!(!text.contains(rebuilt), "{text}");

    // A later option replaces the node by one that resends lost messages.
    let correct = ["--bin", env!("CARGO_BIN_EXE_broadcast-node")];
    let (saved, text) = run(&sandbox, "3", &[&changed[..], &correct].concat());
    assert_eq!(saved, Some(0), "{text}");
    assert!(text.contains(rebuilt), "{text}");
    let page = sandbox.path("store/latest/compare.html");
    assert!(std::fs::read_to_string(page).unwrap().contains(rebuilt));
}

#[test]
fn only_a_page_of_the_server_can_start_a_what_if_run() {
    let sandbox = Sandbox::new(GLOMER);
    let (valid, text) = run(&sandbox, "2", &["--seed", "1"]);
    assert_eq!(valid, Some(0), "{text}");
    let runs = sandbox.path("store/broadcast");
    let first = runs.join("latest").canonicalize().unwrap();
    let first = first.file_name().unwrap().to_str().unwrap();
    let page = format!("/broadcast/{first}/index.html");

    let server = sandbox.serve("store");
    let host = server.address.as_str();
    let token = server.token();
    let foreign = server.ask("GET /links.js", "Host: another.example\r\n", "");
    assert!(!foreign.contains(&token), "{foreign}");

    let own = format!("http://{host}");
    // A plus sign in a form stands for a space.
    let encoded = |path: &str| path.replace('+', "%2B");
    let run = encoded(&page);
    let wanted = |token: &str| format!("token={token}&run={run}&change=drop:n0:n1:1");
    let ask = |host: &str, origin: Option<&str>, token: &str| {
        let origin = origin.map_or(String::new(), |origin| format!("Origin: {origin}\r\n"));
        let headers = format!("Host: {host}\r\n{origin}");
        server.ask("POST /what-if", &headers, &wanted(token))
    };
    let other_site = "http://another.example";
    for (host, origin, token) in [
        (host, Some(own.as_str()), ""),
        (host, Some(own.as_str()), "0123"),
        (host, Some(other_site), &token),
        (host, Some("null"), &token),
        (host, None, &token),
        ("another.example", Some(other_site), &token),
    ] {
        let answer = ask(host, origin, token);
        assert!(answer.contains(" 403 "), "{host} {origin:?}: {answer}");
    }
    let count = || std::fs::read_dir(&runs).unwrap().count();
    assert_eq!(count(), 2, "more than one run and the link `latest`");

    let answer = ask(host, Some(&own), &token);
    assert!(answer.contains(" 303 "), "{answer}");
    let (_, location) = answer.split_once("Location: ").unwrap();
    let location = location.lines().next().unwrap();
    assert!(location.ends_with("/compare.html"), "{location}");
    assert_eq!(count(), 3);
    let compared = server.get(location);
    let verdicts = ["valid", "invalid"].map(|verdict| format!("class=\"badge\">{verdict}<"));
    for part in [
        &verdicts[0],
        &verdicts[1],
        "What if message 1 from n0 to n1 had been lost?",
    ] {
        assert!(compared.contains(part), "{part}");
    }

    // The page that `glomer explain` writes is in a folder of its run.
    let explained = sandbox
        .command(&["explain", &format!("store/broadcast/{first}")])
        .output();
    assert!(explained.unwrap().status.success());
    let form = wanted(&token).replace("/index.html", "/explained/index.html");
    let answer = server.post("/what-if", &form);
    assert!(answer.contains(" 303 "), "{answer}");

    // Any two runs can be compared.
    let second = encoded(location.trim_end_matches("/compare.html"));
    let first = encoded(&format!("/broadcast/{first}"));
    let pair = server.get(&format!("/compare?run={first}&run={second}"));
    assert!(pair.contains("Two runs side by side"), "{pair}");
    let one = server.get(&format!("/compare?run={first}"));
    assert!(one.contains("Select two runs to compare, not 1"), "{one}");
}

#[test]
fn an_invalid_change_is_refused_with_an_explanation() {
    let sandbox = Sandbox::new(GLOMER);
    let (_, printed) = run(&sandbox, "3", &["--what-if", "lose n0 n1"]);
    assert!(printed.contains("drop:n1:n4:3"), "{printed}");
    let (_, printed) = run(&sandbox, "3", &["--what-if", "drop:n0:n9:1"]);
    assert!(printed.contains("unknown node n9"), "{printed}");
}

//! *What if* on the pages of `glomer serve`, with real nodes.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::agreement::{Ran, batching, run};
use super::browser::run_scripts;

/// Presses *Run it and compare* on the page of the run in `dir`. Returns the folder of the changed run.
fn what_if(ran: &Ran, dir: &Path, change: &str) -> PathBuf {
    let store = ran.sandbox.path("store").canonicalize().unwrap();
    let path = dir.strip_prefix(&store).unwrap().join("index.html");
    let page = format!("/{}", path.display());
    let server = ran.sandbox.serve("store");
    let html = server.get(&page);
    let (_, token) = html.split_once("\"glomer-serve\" content=\"").expect(&html);
    let token = token.split('"').next().unwrap();
    let page = page.replace('+', "%2B");
    let answer = server.post(
        "/what-if",
        &format!("token={token}&run={page}&change={change}"),
    );
    assert!(answer.contains(" 303 "), "{answer}");
    store.join("latest").canonicalize().unwrap()
}

/// Returns the title of the comparison of a changed run, its verdicts, and its warnings.
fn comparison(dir: &Path) -> Option<Value> {
    let script = "const texts = (selector) => all(selector).map((it) => it.textContent);
        return [find('h1').textContent, texts('.film .badge'), texts('.problem, .film .warning')]";
    run_scripts(&[(&dir.join("compare.html"), "", script)])?.pop()
}

#[test]
fn a_changed_run_of_a_challenge_keeps_its_targets() {
    let ran = run(&batching("False"), "challenge 3d --seed 1 --no-short-run");
    let replay = "test --schedule store/latest/schedule.json --bin node.py --store other";
    ran.sandbox.expect(replay, 1, "a target is missed");

    let changed = what_if(&ran, &ran.dir, "delay:n0:n1:1:1");
    let again = what_if(&ran, &changed, "delay:n0:n2:1:1");
    for (dir, to) in [(changed, "n1"), (again, "n2")] {
        let title = format!("What if message 1 from n0 to {to} had been 1 s late?");
        if let Some(page) = comparison(&dir) {
            assert_eq!(page, json!([title, ["invalid", "invalid"], []]));
        }
    }

    let script = "await until(() => find('.changes:not([hidden]) pre'));
        return find('.changes pre').textContent";
    if let Some(commands) = run_scripts(&[(&ran.dir, "", script)]) {
        let command = commands[0].as_str().unwrap();
        assert!(command.contains(" --schedule "), "{command}");
    }
}

#[test]
fn a_later_change_to_a_message_replaces_the_earlier_one() {
    let test = "test -w broadcast --node-count 2 --time-limit 3 --rate 20 --seed 1";
    let ran = run(&batching("False"), test);
    let lost = what_if(&ran, &ran.dir, "drop:n0:n1:1");
    let delivered = what_if(&ran, &lost, "deliver:n0:n1:1");
    let unsent = what_if(&ran, &delivered, "drop:n0:n1:99");
    let Some(page) = comparison(&delivered) else {
        return;
    };
    let title = "What if message 1 from n0 to n1 had arrived?";
    assert_eq!(page, json!([title, ["invalid", "valid"], []]));
    let warning = comparison(&unsent).unwrap()[2].to_string();
    assert!(warning.contains("drop:n0:n1:99 has no effect"), "{warning}");
}

#[test]
fn both_compared_runs_have_states() {
    let node = include_str!("../../../../tests/nodes/challenger.py");
    let ran = run(
        node,
        "test -w g-counter --node-count 2 --time-limit 2 --seed 1 -- counter",
    );
    let changed = what_if(&ran, &ran.dir, "drop:n0:n1:1");
    for dir in [changed.join("original"), changed] {
        assert!(fs::exists(dir.join("messages/n0.states.js")).unwrap());
    }
}

#[test]
fn a_delay_keeps_the_delivery_of_a_dropped_message() {
    let test = "test -w broadcast --node-count 2 --time-limit 5 --rate 20 --nemesis partition \
                --nemesis-interval 1 --seed 1";
    let ran = run(&batching("False"), test);
    let script =
        "const change = await until(() => /deliver:[^ ]+/.exec(find('.changes').textContent)?.[0]);
        return [change, find('.event .tag').textContent]";
    let Some(opened) = run_scripts(&[(&ran.dir, "", script)]) else {
        return;
    };
    assert_eq!(opened[0][1], "dropped");

    let deliver = opened[0][0].as_str().unwrap();
    let delivered = what_if(&ran, &ran.dir, deliver);
    let late = what_if(
        &ran,
        &delivered,
        &format!("{}:1", deliver.replace("deliver", "delay")),
    );
    let [before, after] = [delivered, late].map(|dir| comparison(&dir).unwrap());
    assert_eq!(after[1], json!([before[1][1], before[1][1]]));
    assert_eq!(after[2], json!([]));
}

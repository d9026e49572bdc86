//! *What if* on the pages of `glomer serve`, with real nodes.

use std::fs;
use std::path::{Path, PathBuf};

use glomer_test_support::{Sandbox, Server};
use serde_json::{Value, json};

use super::agreement::{Ran, batching, run};
use super::browser::{run_scripts, served, texts};
use crate::GLOMER;

/// Presses *Run it and compare* on the page of the run in `dir`. Returns the folder of the changed run.
fn what_if(ran: &Ran, dir: &Path, change: &str) -> PathBuf {
    let store = ran.sandbox.path("store").canonicalize().unwrap();
    let path = dir.strip_prefix(&store).unwrap().join("index.html");
    let page = format!("/{}", path.display());
    let server = ran.sandbox.serve("store");
    let token = server.token();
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
    let ran = run(
        &batching("False"),
        "challenge 3d --seed 1 --no-short-run --traced false",
    );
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
    let script = r"return until(() => /deliver:\S+/.exec(find('.changes').textContent)?.[0])";
    let Some(opened) = run_scripts(&[(&ran.dir, "", script)]) else {
        return;
    };
    let deliver = opened[0].as_str().unwrap();
    let delivered = what_if(&ran, &ran.dir, deliver);
    let late = what_if(
        &ran,
        &delivered,
        &format!("{}:1", deliver.replace("deliver", "delay")),
    );
    let script = "return find('.difference').textContent";
    let said = &run_scripts(&[(&late.join("compare.html"), "", script)]).unwrap()[0];
    let schedule: Value =
        serde_json::from_slice(&fs::read(late.join("schedule.json")).unwrap()).unwrap();
    assert_eq!(schedule["message-changes"][0], deliver);
    let said = said.as_str().unwrap();
    assert!(
        said.starts_with("The runs differ") && !said.contains("dropped"),
        "{said}"
    );
    assert_eq!(comparison(&late).unwrap()[2], json!([]));
}

#[test]
fn a_changed_run_says_so_and_names_its_message_as_the_details_do() {
    let test = "test -w broadcast --node-count 2 --time-limit 3 --rate 20 --seed 1";
    let ran = run(&batching("False"), test);
    let changed = what_if(&ran, &ran.dir, "drop:n0:n1:2");
    let titles = "return [page.title, find('h1').textContent, all('main > p').at(-1).textContent]";
    let details = "return until(() => all('.event p')[1]?.textContent)";
    let comparison = changed.join("compare.html");
    let Some(seen) = run_scripts(&[(&changed, "", titles), (&comparison, "", details)]) else {
        return;
    };
    let link = "Compare both runs: What if message 2 from n0 to n1 had been lost?";
    assert_eq!(
        seen[0],
        json!([
            "broadcast, what if: invalid · glomer",
            "broadcast, what if invalid",
            link
        ])
    );
    assert!(
        seen[1]
            .as_str()
            .unwrap()
            .contains("Message 2 from n0 to n1, #"),
        "{seen:?}"
    );
}

#[test]
fn the_server_sends_a_page_as_it_was_written_and_its_links_apart() {
    let test = "test -w broadcast --node-count 2 --time-limit 3 --rate 20 --seed 1";
    let ran = run(&batching("False"), test);
    what_if(&ran, &ran.dir, "drop:n0:n1:2");
    let server = ran.sandbox.serve("store");
    assert!(!server.get("/latest/index.html").contains(&server.token()));
    let policy = "cross-origin-resource-policy: same-origin";
    assert!(
        server
            .get("/latest/links.js")
            .to_lowercase()
            .contains(policy)
    );

    let Some(page) = served(&server, "/latest/original/index.html") else {
        return;
    };
    assert_eq!(
        texts(&page, ".brand a, main > p a"),
        ["All runs", "Compare both runs"]
    );
    let page = served(&server, "/latest/compare.html").unwrap();
    assert_eq!(texts(&page, ".brand a"), ["All runs"]);
    assert!(texts(&page, ".what-if form").contains(&"Run it and compare".to_owned()));
}

#[test]
fn a_server_in_another_folder_names_the_folder_of_the_test() {
    let test = "test -w broadcast --node-count 2 --time-limit 1 --seed 1";
    let ran = run(&batching("False"), test);
    let elsewhere = Sandbox::new(GLOMER);
    let server = Server::start(
        elsewhere
            .command("serve --store")
            .arg(ran.sandbox.path("store")),
    );
    let form = format!(
        "token={}&run=/latest/index.html&change=drop:n0:n1:1",
        server.token()
    );
    let folder = ran.sandbox.dir().canonicalize().unwrap();
    let advice = format!("Start `glomer serve` in {}, ", folder.display());
    for agreed in ["", "&agreed=\"--bin node.py\""] {
        let answer = server.post("/what-if", &format!("{form}{agreed}"));
        assert!(answer.contains(&advice), "{answer}");
        assert_eq!(
            answer.contains("Back to the list"),
            !agreed.is_empty(),
            "{answer}"
        );
    }
}

//! The page, the list and the stored files of a real run say what the terminal says.

use std::fs;
use std::path::PathBuf;

use glomer_test_support::{Sandbox, with_clock_protocol};
use scraper::{Html, Selector};
use serde_json::{Value, json};

use super::browser::run_scripts;
use crate::GLOMER;

const BATCH: &str = include_str!("../../../../tests/nodes/batch.py");
pub(super) const CONTRACT: &str = include_str!("../../../../tests/nodes/contract.py");
const CHALLENGER: &str = include_str!("../../../../tests/nodes/challenger.py");

/// The fourth request to n1 makes it log an error, or crash.
pub(super) const ERRING: &str = r#"
import json, sys
count = 0
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    count += body["type"] == "echo"
    if count == 4 and request["dest"] == "n1":
        if sys.argv[1] == "crash":
            raise KeyError("a `b`")
        print("glomer error: `echo` at node.py:9: bad `thing`", file=sys.stderr, flush=True)
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo")}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
"#;

/// A run of the command.
pub(super) struct Ran {
    pub(super) sandbox: Sandbox,
    pub(super) text: String,
    pub(super) dir: PathBuf,
}

pub(super) fn run(node: &str, command: &str) -> Ran {
    let sandbox = Sandbox::new(GLOMER);
    sandbox.script(node);
    let (options, arguments) = command.split_once(" -- ").unwrap_or((command, ""));
    let (_, text) = sandbox.glomer(&format!(
        "{options} --clock virtual --no-shrink --bin node.py -- {arguments}"
    ));
    let dir = sandbox.path("store/latest").canonicalize().expect(&text);
    Ran { sandbox, text, dir }
}

/// Returns a broadcast node that sends its new values once a second, except those that a Python expression selects.
pub(super) fn batching(keep_back: &str) -> String {
    BATCH.replace("KEEP_BACK", keep_back)
}

fn strings(list: &Value) -> Vec<&str> {
    let items = list.as_array().into_iter().flatten();
    items.map(|item| item.as_str().unwrap()).collect()
}

fn listed(sandbox: &Sandbox) -> Vec<String> {
    let page = Html::parse_document(&sandbox.serve("store").get("/"));
    let runs = Selector::parse(".runs li").unwrap();
    page.select(&runs).map(|run| run.text().collect()).collect()
}

const READ_PAGE: &str = "const texts = (selector) => all(selector).map((it) => it.textContent);
    const figure = (it) => Number(it.textContent.replaceAll(',', ''));
    return {
        closing: find('.closing').textContent,
        reasons: texts('#why .reason .headline'),
        warnings: texts('#why .warning > p'),
        tiles: Object.fromEntries(all('.tiles div').map((it) => [it.firstChild.textContent, figure(it.lastChild)])),
        table: Object.fromEntries(all('table.figures tbody tr').map((it) => [it.cells[0].textContent, [...it.cells].slice(1, 5).map(figure)])),
        now: find('.now').value,
        node: find('.inspector .node h2').textContent,
        followed: find('.follow input').value,
    }";

#[test]
fn terminal_page_and_results_agree() {
    let small = "test -w broadcast --node-count 3 --time-limit 3 --seed 1";
    let runs = [
        ("Everything looks good!", run(&batching("False"), small)),
        (
            "Valid, but ",
            run(CONTRACT, "challenge 3a --seed 1 -- crashes-at-first"),
        ),
        ("Analysis invalid!", run(&batching("value == 1"), small)),
        (
            "Analysis invalid!",
            run(&batching("False"), "challenge 3d --seed 1 --no-short-run"),
        ),
    ];
    let visits = runs.each_ref().map(|(_, ran)| (&ran.dir, "", READ_PAGE));
    let Some(pages) = run_scripts(&visits) else {
        return;
    };

    for ((start, ran), page) in runs.iter().zip(&pages) {
        let results = ran.sandbox.results();
        let (_, explained) = ran.sandbox.glomer("explain");
        let closing = page["closing"].as_str().unwrap();
        assert!(closing.starts_with(start), "{closing}\n{}", ran.text);
        assert!(explained.lines().any(|line| line == closing), "{explained}");
        let log = ran.sandbox.kept("jepsen.log");
        assert_eq!(log.lines().last(), Some(closing));
        let caveat = results["caveat"].as_str();
        let caveat = caveat.map(|caveat| format!("Valid, but {caveat}."));
        assert_eq!(
            caveat.as_deref(),
            closing.contains("but").then_some(closing)
        );

        let reasons = results["why"].as_array().into_iter().flatten();
        let reasons = reasons.map(|reason| format!("{}.", reason["what"].as_str().unwrap()));
        assert_eq!(strings(&page["reasons"]), reasons.collect::<Vec<_>>());
        assert_eq!(strings(&page["warnings"]), strings(&results["warnings"]));
        let first = strings(&page["reasons"]).into_iter().take(1);
        for said in first.chain(strings(&page["warnings"])) {
            assert!(ran.text.contains(said), "{said}\n{}", ran.text);
        }

        let (tiles, net) = (&page["tiles"], &results["net"]);
        assert_eq!(tiles["operations"], results["stats"]["count"]);
        assert_eq!(tiles["messages"], net["all"]["msg-count"]);
        let each = net["servers"]["msgs-per-op"].as_f64().unwrap();
        assert!((tiles["server messages per op"].as_f64().unwrap() - each).abs() <= 0.005);
        for (f, counts) in results["stats"]["by-f"].as_object().unwrap() {
            let names = ["count", "ok-count", "info-count", "fail-count"];
            assert_eq!(page["table"][f], json!(names.map(|name| &counts[name])));
            let line = format!("{f:9}  {:>6} ok", counts["ok-count"].to_string());
            assert!(explained.contains(&line), "{line}\n{explained}");
        }
    }

    // The page opens when the slowest value reaches its last node.
    let (_, path) = runs[3].1.text.split_once("The slowest value, ").unwrap();
    let path = path.lines().next().unwrap();
    let [value, node] = ["followed", "node"].map(|key| pages[3][key].as_str().unwrap());
    assert!(path.starts_with(&format!("{value},")), "{value}: {path}");
    let last = path.rsplit("→ ").next().unwrap();
    assert!(last.starts_with(&format!("{node} ")), "{node}: {path}");
}

#[test]
fn the_caveat_of_a_challenge_heads_its_page_and_its_entry() {
    // Only a run after the stored one shows this bug.
    let ran = run(CHALLENGER, "challenge 4 --seed 1 -- counter in-order");
    let (_, caveat) = ran.text.rsplit_once("is done, but ").expect(&ran.text);
    let closing = format!("Valid, but {}", caveat.trim_end());

    let [entry, _] = &listed(&ran.sandbox)[..] else {
        panic!("the official run and the one with the caveat are stored");
    };
    assert!(entry.contains(&closing), "{entry}");
    assert!(entry.contains("g-counter, challenge 4"), "{entry}");
    assert!(ran.sandbox.kept("jepsen.log").contains(&closing));
    ran.sandbox.expect("explain", 0, &closing);
    let warnings = ran.sandbox.results()["warnings"].to_string();
    assert!(warnings.contains("To repeat that run: "), "{warnings}");
    assert!(!warnings.contains("in-order"), "{warnings}");
    let script = "const color = (element) => window.getComputedStyle(element).color;
        return [find('.closing').textContent, find('#why .headline').textContent,
            color(find('#why h2')) === color(find('#why .warning h2')),
            find('#why .replay').textContent.includes(' test '), find('#why .replay + button').textContent]";
    let visits = [ran.dir.clone(), ran.dir.join("explained")];
    if let Some(pages) = run_scripts(&visits.each_ref().map(|dir| (dir, "", script))) {
        let expected = json!([closing, closing, true, true, "Copy"]);
        assert_eq!(pages, [expected.clone(), expected]);
    }
}

#[test]
fn the_list_shows_that_a_challenge_failed_after_its_official_runs() {
    let ran = run(CHALLENGER, "challenge 4 --seed 1 -- counter");
    let [extra] = &listed(&ran.sandbox)[..] else {
        panic!("{}", ran.text);
    };
    assert!(
        extra.starts_with("invalidg-counter, challenge 4"),
        "{extra}"
    );
}

#[test]
fn the_page_keeps_the_blanks_of_values() {
    let node = ERRING.replace(r#"body.get("echo")"#, r#""a  b""#);
    let test = "test -w echo --node-count 1 --time-limit 1 --seed 1 -- log";
    let ran = run(&with_clock_protocol(&node), test);
    let script = "await until(() => find('.operation-now dd'));
        return ['#why', '#history', '.operation-now'].map((it) => find(it).innerText.includes('a  b'))";
    if let Some(pages) = run_scripts(&[(&ran.dir, "#op-0?tab=history", script)]) {
        assert_eq!(pages, [json!([true, true, true])]);
    }
}

#[test]
fn the_list_groups_the_equal_failures_of_a_search() {
    let search = "test -w broadcast --node-count 3 --time-limit 3 --runs 4 --seed 1";
    let ran = run(&batching("value == 1"), search);
    let entries = listed(&ran.sandbox);
    assert_eq!(entries.len(), 1, "{entries:#?}");
    assert!(entries[0].contains("3 other runs failed in the same way"));

    let answer = ran.sandbox.serve("store").get("/compare?run=/a");
    assert!(answer.contains(" 400 "), "{answer}");
    assert!(answer.contains("Back to the list"), "{answer}");
}

#[test]
fn an_error_and_a_crash_open_at_their_turn() {
    let runs = ["log", "crash"].map(|bug| {
        let test = format!("test -w echo --node-count 3 --time-limit 10 --seed 1 -- {bug}");
        run(&with_clock_protocol(ERRING), &test)
    });
    let script = "await until(() => find('.event pre'));
        return [find('.inspector .node h2').textContent, find('.event pre').textContent, find('#why').textContent]";
    let Some(pages) = run_scripts(&runs.each_ref().map(|ran| (&ran.dir, "", script))) else {
        return;
    };
    for (page, own_text) in pages.iter().zip(["bad `thing`", "a `b`"]) {
        let [node, message, why] = strings(page)[..] else {
            unreachable!()
        };
        assert_eq!(node, "n1");
        let message: Value = serde_json::from_str(message).unwrap();
        let id = message.get("in_reply_to").or(message.get("msg_id"));
        assert_eq!(id, Some(&json!(4)), "{message}");
        assert!(why.contains(own_text), "{why}");
    }
}

#[test]
fn a_copy_of_the_page_and_its_messages_has_the_states() {
    let ran = run(
        CHALLENGER,
        "test -w g-counter --time-limit 2 --seed 1 -- counter",
    );
    let copy = ran.sandbox.path("copy");
    fs::create_dir(&copy).unwrap();
    for name in ["index.html", "messages"] {
        fs::rename(ran.dir.join(name), copy.join(name)).unwrap();
    }
    let script = "return (await until(() => find('.state-now').textContent)).slice(0, 5)";
    if let Some(states) = run_scripts(&[(&copy, "#time-1000000000?node=n0", script)]) {
        assert_eq!(states, ["State"]);
    }
}

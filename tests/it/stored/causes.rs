//! The events of a run say what each fault changed, which operation sent a request, and why a message was dropped.

use std::process::Command;

use glomer_test::internal::stored::events;
use glomer_test::record::{EventKind, Journal};
use serde_json::Value;

use super::stores::unpack;

const STORE: &str = "events-2/runs";

/// The command of the stored run.
const TEST: &str = "test -w broadcast --clock virtual --bin planted --node-count 3 --time-limit 3 --rate 10 \
    --latency 100 --delivery on-time --links tcp --nemesis partition,pause --nemesis-interval 0.3 \
    --recovery-time 1 --seed 1 --no-shrink -- broadcast-does-not-retry";

fn lines(text: &str) -> Vec<Value> {
    text.lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

#[test]
fn events_have_their_causes() {
    let sandbox = unpack(STORE);
    sandbox.expect(TEST, 1, "");
    let file = sandbox.path("store/latest/events.jsonl.gz");
    let text = Command::new("gzip")
        .arg("-dc")
        .arg(file)
        .output()
        .unwrap()
        .stdout;
    let events: Vec<Value> = lines(&String::from_utf8(text).unwrap());
    let has_cause = |cause: &str| events.iter().any(|event| event["cause"] == cause);
    assert!(has_cause("connection") && !has_cause("loss"));

    let history: Vec<Value> = lines(&sandbox.read("store/latest/history.jsonl"));
    for invoked in history.iter().filter(|op| op["type"] == "invoke") {
        let requests = events
            .iter()
            .filter(|event| event["operation"] == invoked["index"]);
        let sent = requests.map(|event| (&event["time"], &event["body"]["message"]));
        assert!(
            sent.eq([(&invoked["time"], &invoked["value"])]),
            "{invoked}"
        );
    }
}

#[test]
fn the_words_of_the_nemesis_in_a_history_decide_nothing() {
    let sandbox = unpack(STORE);
    let explain = || sandbox.glomer("explain store/tcp --all").1;
    let before: String = explain();
    for part in [
        "lost with its connection",
        "drops messages from",
        " paused",
        " resumed",
    ] {
        assert!(before.contains(part), "{part} in {before}");
    }
    for word in [":start-partition", ":isolated", ":paused", ":resumed"] {
        sandbox.edit("store/tcp/history.edn", word, ":other");
    }
    assert_eq!(explain(), before);
}

fn journal(store: &str, run: &str) -> Journal {
    let sandbox = unpack(store);
    let logs = tempfile::tempdir().unwrap();
    let read = events::read(&sandbox.path(&format!("store/{run}")), Some(logs.path()));
    read.unwrap().journal
}

#[test]
fn each_stored_message_of_a_glomer_node_has_its_step() {
    // Version 2 has the causes in the lines of the messages.
    for (store, run) in [("8d64ad0e/whole", "test"), ("events-3/runs", "steps")] {
        let journal = journal(store, run);
        let sent = journal.events().iter();
        let sent = sent.filter(|event| event.kind == EventKind::Send && event.src.starts_with('n'));
        let steps = Vec::from_iter(sent.map(|event| {
            let step = &journal.steps[journal.steps.sender_of(event.id).unwrap()];
            assert_eq!(step.node, *event.src, "{store}");
            step
        }));
        // The first message is an `init_ok`.
        let init = journal
            .events()
            .iter()
            .find(|event| *event.dest == steps[0].node);
        assert_eq!(steps[0].causes, [init.unwrap().id], "{store}");
    }

    let timers = journal("events-3/runs", "steps").timers().to_vec();
    assert!(timers.iter().any(|timer| timer.is_periodic));
    assert!(
        timers
            .iter()
            .all(|timer| timer.is_periodic == timer.what.contains("`tick`"))
    );
    unpack("events-3/runs").expect("explain store/steps --all", 0, "its request #5 share");
}

#[test]
fn stored_steps_give_the_lines_that_their_version_wrote() {
    let sandbox = unpack("steps-1/runs");
    let written = sandbox.read("store/smallest/steps.txt");
    assert!(written.contains("messages {} → {38}"), "{written}");
    assert_eq!(
        sandbox.glomer("explain store/smallest --steps"),
        (Some(0), written)
    );

    let newer = r#"echo '{"version":2}' | gzip > store/smallest/steps.jsonl.gz"#;
    let mut write = Command::new("sh");
    write.args(["-c", newer]).current_dir(sandbox.dir());
    assert!(write.status().unwrap().success());
    sandbox.expect("explain store/smallest --steps", 255, "version 2");
    sandbox.expect("check store/smallest", 255, "version 2");
}

#[test]
fn damaged_steps_do_not_block_the_verdict() {
    let file = "store/smallest/steps.jsonl.gz";
    for damage in [
        format!("head -c 100 {file} > part && mv part {file}"),
        format!(": > {file}"),
        format!("(gzip -dc < {file} | head -n 2; echo '{{') | gzip > part && mv part {file}"),
    ] {
        let sandbox = unpack("steps-1/runs");
        let mut write = Command::new("sh");
        write.args(["-c", &damage]).current_dir(sandbox.dir());
        assert!(write.status().unwrap().success());

        sandbox.expect("check store/smallest", 1, "steps are left out");
        sandbox.expect("explain store/smallest", 1, "steps are left out");
        sandbox.expect("explain store/smallest --steps", 255, "damaged");
    }
}

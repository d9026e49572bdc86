//! The events of a run say what each fault changed, which operation sent a request, and why a message was dropped.

use std::process::Command;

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

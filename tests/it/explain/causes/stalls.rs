//! A stuck node gets its cause, with the source location of the handler.

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms};
use glomer_test::{Test, workloads};
use serde_json::{Value, json};

use super::{Failure, replay};

/// Serves once n0 has admitted it. n0 admits each peer only once.
#[derive(Debug, Default)]
struct Member {
    is_admitted: bool,
    admitted: BTreeSet<String>,
    reads_store: bool,
}

#[handler("init")]
fn init(node: &mut Member, cx: &Context) {
    node.is_admitted = cx.node_id() == "n0";
}

#[every("500ms")]
fn tick(node: &Member, cx: &Context) {
    cx.peers().for_each(|peer| cx.send(peer, Heartbeat {}));
    if !node.is_admitted {
        cx.send("n0", Join {});
    }
}

#[handler("heartbeat")]
fn heartbeat(_: &Member) {}

#[handler("join")]
fn join(node: &mut Member, cx: &Context) {
    if node.admitted.insert(cx.sender().to_owned()) {
        cx.send(cx.sender(), Admit {});
    }
}

#[handler("admit")]
fn admit(node: &mut Member) {
    node.is_admitted = true;
}

#[handler("generate", reply = "id")]
async fn generate(node: &Shared<Member>, cx: &Context) -> Result<String, Error> {
    if node.read(|node| node.reads_store) {
        let next = cx.seq_kv().read("next").await;
        cx.lin_kv().read_or("optional", 0).await?;
        return next;
    }
    if !node.read(|node| node.is_admitted) {
        return Err(Error::temporarily_unavailable("not admitted"));
    }
    Ok(format!("{} {:?}", cx.sender(), cx.msg_id()))
}

fn test(faults: Value) -> Test {
    let generate = json!([{"thread": 0, "at": 1.0, "f": "generate", "value": "nil"}]);
    let test = replay(
        Test::new(workloads::UniqueIds),
        "unique-ids",
        generate,
        faults,
    );
    test.require_progress().latency(Latency::constant(ms(10)))
}

/// Names the handler of a message type, as a reason does.
fn handler(kind: &str) -> String {
    let attribute = format!("#[handler(\"{kind}\"");
    let mut lines = include_str!("stalls.rs").lines();
    let line = 1 + lines.position(|line| line.starts_with(&attribute)).unwrap();
    format!("`{kind}` at tests/it/explain/causes/stalls.rs:{line}")
}

#[test]
fn a_stuck_node_shows_what_its_restart_changed() {
    let kill = json!([{"fault": "kill", "value": ":one", "begin": 2, "end": 2.1, "effects": [{"kill": "n2"}]}]);
    let failure = Failure::new(test(kill).run::<Member>());
    let said = [
        "n2 is stuck.",
        &handler("generate"),
        "n2 last restarted at 2.1",
        &handler("init"),
        "changed `is_admitted` (true → false).",
    ];
    failure.assert_shows(&[], &said);
}

#[test]
fn a_node_that_passes_on_an_error_is_not_called_stuck() {
    let failure = Failure::new(test(json!([])).run_with(|_| Member {
        reads_store: true,
        ..Member::default()
    }));
    failure.assert_shows(
        &[],
        &["n0, n1 and n2 keep answering `generate` with error 20."],
    );
    // Both services gave that error, and the record does not show which one mattered.
    let (turns, why) = failure.0.split_once("\nWhy: ").unwrap();
    for service in ["seq-kv", "lin-kv"] {
        assert!(
            turns.contains(service) && !why.contains(service),
            "{}",
            failure.0
        );
    }
}

mod ignoring {
    use glomer_runtime::prelude::*;

    /// Serves only in its first two seconds. Then it refuses the requests from this second on, and ignores the others.
    #[derive(Debug)]
    pub(super) struct State(pub(super) u64);

    #[every("500ms")]
    fn tick(_: &State, cx: &Context) {
        cx.peers().for_each(|peer| cx.send(peer, Alive {}));
    }

    #[handler("alive")]
    fn alive(_: &State) {}

    #[handler("generate", reply = "id")]
    async fn generate(state: &Shared<State>, cx: &Context) -> Result<String, Error> {
        match cx.now().as_secs() {
            ..2 => Ok(format!("{} {:?}", cx.sender(), cx.msg_id())),
            now if now >= state.read(|state| state.0) => Err(Error::abort("late")),
            _ => std::future::pending().await,
        }
    }
}

#[test]
fn neither_a_heartbeat_nor_a_late_error_hides_that_a_node_ignores_requests() {
    let operations =
        (0..3).map(|thread| json!({"thread": thread, "at": 1.0, "f": "generate", "value": "nil"}));
    let test = replay(
        Test::new(workloads::UniqueIds),
        "unique-ids",
        operations.collect(),
        json!([]),
    );
    let test = test.require_progress().latency(Latency::constant(ms(10)));
    let failure = Failure::new(test.run_with(|_| ignoring::State(32)));
    failure.assert_shows(&[], &["n0, n1 and n2 are stuck"]);
}

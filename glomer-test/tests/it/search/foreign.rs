//! Messages of other libraries, with a kind and a description.

use glomer_runtime::Foreign;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_test::Test;
use glomer_test::faults::OneMessage;
use serde_json::Value;

use super::{echoes, failure};

/// n0 sends n1 an append and a heartbeat for each round.
#[derive(Default)]
struct Library {
    round: u8,
    /// The number of received appends and heartbeats.
    received: [u8; 2],
    has_echoed: bool,
}

#[every("200ms")]
fn send_round(node: &mut Library, cx: &Context) {
    node.round += 1;
    for (code, kind) in [(0, "Append"), (1, "Heartbeat")] {
        let message = Foreign::new(
            kind,
            format_args!("of \"round\" {}", node.round),
            vec![code; 40],
        );
        if cx.node_id() == "n0" {
            cx.send("n1", Wire { message });
        }
    }
}

#[handler("wire")]
fn wire(node: &mut Library, message: Foreign<Vec<u8>>) {
    node.received[usize::from(message.value[0])] += 1;
}

#[handler("echo", reply = "echo")]
fn echo(node: &mut Library, echo: Value) -> Value {
    node.has_echoed = true;
    echo
}

/// Returns a test that drops messages of a kind, and fails when a heartbeat arrives without its append.
fn dropping(kind: &str) -> Test {
    let test = echoes().seeds(0..2).latency(Latency::constant(ms(5)));
    let test = test.nemesis(OneMessage::dropped(kind).between("n0", "n1"));
    test.nemesis_interval(secs(1))
        .always(|_: &mut (), turn: &Turn<'_, Library>| {
            let [appends, heartbeats] = turn.state.received;
            assert!(heartbeats <= appends, "an append is missing");
        })
}

#[test]
fn a_fault_aims_at_the_kind_of_a_foreign_message() {
    let tests = dropping("Heartbeat")
        .always(|_: &mut (), turn: &Turn<'_, Library>| {
            let [appends, heartbeats] = turn.state.received;
            turn.sometimes("a heartbeat is missing", appends > heartbeats + 1);
        })
        .run::<Library>();
    assert_eq!(tests.warnings(), [""; 0]);
    tests.assert_valid();

    // The first message of the outer type is an append.
    assert!(
        dropping("wire")
            .shrink(secs(0))
            .run::<Library>()
            .refused()
            .is_some()
    );
}

#[test]
fn a_failure_shows_the_description_instead_of_the_bytes() {
    let text = failure(dropping("Append").run::<Library>());
    assert!(
        text.contains(r#"sent Append of "round" 1 to n1 (dropped)"#),
        "{text}"
    );
    assert!(
        text.contains(r#"from n0, lost: Append of "round" 1"#),
        "{text}"
    );
}

#[test]
fn the_message_that_would_save_a_run_is_named_by_its_kind() {
    let lost = OneMessage::dropped("Append").between("n0", "n1");
    let test: Test = echoes().latency(Latency::constant(ms(5))).nemesis(lost);
    // Without an operation, the saved run would be inconclusive.
    let test: Test =
        test.nemesis_interval(secs(1))
            .always(|_: &mut (), turn: &Turn<'_, Library>| {
                let [appends, heartbeats] = turn.state.received;
                assert!(heartbeats <= appends || !turn.state.has_echoed);
            });
    let text: String = failure(test.run::<Library>());
    assert!(text.contains("If the Append #"), "{text}");
}

//! Explanations for kafka.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::history::OpType;
use glomer_test::{Test, workloads};
use serde_json::Value;

use super::{plain_test, why_with};

/// Stores its own logs, separate from those of other nodes.
struct Logs {
    flaw: Flaw,
    logs: BTreeMap<String, Vec<Value>>,
    polls: usize,
    /// For each log, the number of messages that clients have polled.
    polled: BTreeMap<String, usize>,
}

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    /// None, except that each node has its own logs.
    Alone,
    /// Acknowledges some messages without storing them.
    Forgets,
    /// Some polls skip a message.
    Skips,
    /// Some polls restart at the first message.
    Repeats,
    /// Stores some messages twice.
    Doubles,
    /// Stores some messages but replies with an error.
    Refuses,
    /// Returns each message to one of its clients only.
    Consumes,
    /// Returns a committed offset for each key.
    Invents,
    /// Returns messages only to polls from offset 0.
    StartsAtZero,
}

impl Logs {
    fn with(flaw: Flaw) -> Logs {
        Logs {
            flaw,
            logs: BTreeMap::new(),
            polls: 0,
            polled: BTreeMap::new(),
        }
    }
}

#[handler("send", reply = "offset")]
fn send(node: &mut Logs, key: String, msg: Value) -> Result<usize, Error> {
    let log = node.logs.entry(key).or_default();
    log.push(msg.clone());
    let offset = log.len() - 1;
    if log.len() % 7 == 6 {
        match node.flaw {
            Flaw::Forgets => log[offset] = Value::Null,
            Flaw::Doubles => log.push(msg),
            Flaw::Refuses => return Err(Error::temporarily_unavailable("later")),
            _ => {}
        }
    }
    Ok(offset)
}

#[handler("poll", reply = "msgs")]
fn poll(
    node: &mut Logs,
    offsets: BTreeMap<String, usize>,
) -> BTreeMap<String, Vec<(usize, Value)>> {
    node.polls += 1;
    let polls = node.polls;
    let flaw = node.flaw;
    let mut msgs = BTreeMap::new();
    for (key, from) in offsets {
        let Some(log) = node.logs.get(&key) else {
            continue;
        };
        let from = match flaw {
            Flaw::Skips if polls % 4 == 3 => from + 1,
            Flaw::Repeats if polls % 9 == 8 => 0,
            Flaw::Consumes => from.max(node.polled.get(&key).copied().unwrap_or(0)),
            Flaw::StartsAtZero if from > 0 => log.len(),
            _ => from,
        };
        let found = log.iter().cloned().enumerate().skip(from);
        let found = found.filter(|(_, msg)| !msg.is_null());
        node.polled.insert(key.clone(), log.len());
        msgs.insert(key, found.collect());
    }
    msgs
}

#[handler("commit_offsets")]
fn commit_offsets(_: &Logs, offsets: BTreeMap<String, u64>) {}

#[handler("list_committed_offsets", reply = "offsets")]
fn list_committed_offsets(node: &Logs, keys: Vec<String>) -> BTreeMap<String, u64> {
    if node.flaw != Flaw::Invents {
        return BTreeMap::new();
    }
    keys.into_iter().map(|key| (key, 40)).collect()
}

fn kafka(nodes: usize) -> Test {
    let test = plain_test(workloads::Kafka::default());
    (test.nodes(nodes).concurrency(nodes))
        .rate(20.0)
        .time_limit(secs(5))
        .seeds(3..4)
}

#[test]
fn explains_nodes_that_disagree() {
    let why = why_with(kafka(2), |_| Logs::with(Flaw::Alone));
    assert_eq!(
        why,
        "\
Why: offset 0 of key \"10\" has several messages (inconsistent-offsets).
  n0 acknowledged message 1 at offset 0 at 4.507 s (operation 176).
  n1 acknowledged message 2 at offset 0 at 4.573 s (operation 178). The same holds for 19 other cases."
    );
}

#[test]
fn explains_a_lost_message() {
    let why = why_with(kafka(1), |_| Logs::with(Flaw::Forgets));
    assert_eq!(
        why,
        "\
Why: message 6 of key \"7\" is lost (lost-write).
  n0 acknowledged it with offset 5 at 3.766 s (operation 146).
  n0 polled message 9 at offset 8 at 4.502 s (operation 174).
  No poll ever returned it. The same holds for 3 other cases.
Also: polls of key \"9\" skipped messages (int-poll-skip).
  n0 polled message 12 at offset 11 and then message 14 at offset 13 at 15.000 s (operation 200).
  Skipped: 13. Message 13 was sent to n0 at 2.417 s (operation 96). The same holds for 6 other cases.
Also: acknowledged messages were never polled (unseen).
Also: polls of key \"7\" skipped messages (poll-skip).
  The report and the results have the rest."
    );
}

#[test]
fn explains_skipped_messages() {
    let why = why_with(kafka(1).seeds(0..10), |_| Logs::with(Flaw::Skips));
    assert_eq!(
        why,
        "\
Why: message 1 of key \"10\" is lost (lost-write).
  n0 acknowledged it with offset 0 at 4.192 s (operation 150).
  n0 polled message 4 at offset 3 at 15.000 s (operation 180).
  No poll ever returned it. The same holds for 3 other cases.
Also: acknowledged messages were never polled (unseen).
Also: n0 never delivered message 1 of key \"5\" to one of its clients (undelivered).
Also: polls of key \"9\" skipped messages (poll-skip).
  The report and the results have the rest."
    );
}

#[test]
fn explains_polls_that_go_back() {
    let why = why_with(kafka(1), |_| Logs::with(Flaw::Repeats));
    assert_eq!(
        why,
        "\
Why: polls of key \"8\" went back (nonmonotonic-poll).
  n0 polled message 10 at offset 9 at 3.681 s (operation 144).
  n0 next polled message 1 at offset 0 at 3.818 s (operation 148)."
    );
}

#[test]
fn explains_a_duplicated_message() {
    let why = why_with(kafka(1), |_| Logs::with(Flaw::Doubles));
    assert_eq!(
        why,
        "\
Why: message 6 of key \"7\" is at several offsets (duplicate).
  n0 acknowledged message 6 at offset 5 at 3.766 s (operation 146).
  n0 returned message 6 at offset 6 at 3.818 s (operation 148). The same holds for 3 other cases."
    );
}

#[test]
fn explains_a_message_of_a_failed_send() {
    let why = why_with(kafka(1), |_| Logs::with(Flaw::Refuses));
    assert_eq!(
        why,
        "\
Why: message 6 of key \"9\" was polled, but its send failed (G1a).
  n0 refused it at 0.967 s (operation 36).
  n0 polled it at 1.050 s (operation 40). The same holds for 9 other cases."
    );
}

#[test]
fn explains_messages_that_a_node_never_delivers() {
    let why = why_with(kafka(1), |_| Logs::with(Flaw::Consumes));
    assert_eq!(
        why,
        "\
Why: n0 never delivered message 1 of key \"8\" to one of its clients (undelivered).
  n0 acknowledged it with offset 0 at 0.117 s (operation 4).
  A client of n0 polled the key from offset 0, up to 24.820 s (operation 284), and never got it. The same holds for 39 other cases.
  Maelstrom would accept this.
Also: polls of key \"8\" skipped messages (poll-skip).
  The report and the results have the rest."
    );
}

#[test]
fn explains_a_committed_offset_that_nobody_committed() {
    let why = why_with(kafka(1), |_| Logs::with(Flaw::Invents));
    assert_eq!(
        why,
        "\
Why: n0 returned offset 40 as committed for key \"5\", which no client had committed (uncommitted-offset).
  n0 returned it to a client at 1.010 s (operation 38).
  Clients had committed no offset of this key. The same holds for 8 other cases.
  Maelstrom would accept this."
    );
}

#[test]
fn explains_a_node_that_delivers_only_from_the_beginning() {
    let why = why_with(kafka(1), |_| Logs::with(Flaw::StartsAtZero));
    assert!(why.starts_with("Why: n0 never delivered message "), "{why}");
    assert!(why.contains("polled the key from offset 8,"), "{why}");
}

#[test]
fn many_polls_have_messages_at_a_low_rate() {
    let test = kafka(1).concurrency(8).rate(5.0).time_limit(secs(60));
    let test = test.probes(false).judge(|tested| {
        let ops = tested.run.history.client_ops();
        let polls = ops.filter(|op| op.f == "poll" && op.kind == OpType::Ok);
        let polls = polls.filter(|op| op.time < 60_000_000_000);
        let (full, empty): (Vec<_>, Vec<_>) =
            polls.partition(|op| op.value.to_string().contains(" [["));
        assert!(
            full.len() > empty.len(),
            "{} of the polls are empty, {} not",
            empty.len(),
            full.len()
        );
    });
    test.run_with(|_| Logs::with(Flaw::Alone)).assert_valid();
}

/// The node of another workload.
struct Stranger;

#[handler("topology", message = Suggest)]
fn suggest(_: &Stranger) {}

#[test]
fn explains_a_node_without_logs_by_its_failed_operations() {
    let why = why_with(kafka(1), |_| Stranger);
    assert!(why.starts_with("Why: n0 rejected `"), "{why}");
    assert!(why.contains("no `send` succeeded"), "{why}");
    assert!(!why.contains("depends on another"), "{why}");
}

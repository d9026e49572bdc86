//! Explanations for broadcast and g-set.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::{Kill, Loss, Partition};
use glomer_test::{Test, workloads};

use super::{plain_test, why};

/// Sends each new value to its peers once, without retries.
#[derive(Default)]
struct Flood {
    messages: BTreeSet<u64>,
}

#[handler("broadcast")]
fn broadcast(node: &mut Flood, cx: &Context, message: u64) {
    if node.messages.insert(message) {
        for peer in cx.peers() {
            cx.send(peer, Broadcast { message });
        }
    }
}

#[handler("read", reply = "messages")]
fn read(node: &Flood) -> BTreeSet<u64> {
    node.messages.clone()
}

#[handler("topology")]
fn topology(_: &Flood, topology: BTreeMap<String, Vec<String>>) {}

fn flood() -> Test {
    plain_test(workloads::Broadcast::default())
        .nodes(3)
        .concurrency(3)
        .rate(10.0)
        .latency(Latency::constant(ms(10)))
        .time_limit(secs(10))
        .nemesis_interval(secs(3))
}

#[test]
fn explains_a_message_dropped_by_a_partition() {
    assert_eq!(
        why::<Flood>(flood().nemesis(Partition)),
        "\
Why: value 5 is lost.
  n0 acknowledged it at 0.000 s (operation 2).
  A client read it from n2 at 20.000 s (operation 184).
  n0 sent it to n1 at 0.000 s, and n2 did at 0.010 s, but the partition from 0.000 s to 5.489 s dropped both messages. No later message to n1 shows it in plain form.
  The final read from n1 at 20.000 s (operation 183) lacks it. The same holds for 27 other values."
    );
}

#[test]
fn explains_a_message_lost_by_the_network() {
    assert_eq!(
        why::<Flood>(flood().nemesis(Loss)),
        "\
Why: value 5 is lost.
  n0 acknowledged it at 0.000 s (operation 2).
  A client read it from n2 at 20.000 s (operation 186).
  n0 sent it to n1 at 0.000 s, and n2 did at 0.010 s, but the network lost both messages during the loss from 0.000 s to 3.868 s. No later message to n1 shows it in plain form.
  The final read from n1 at 20.000 s (operation 185) lacks it. The same holds for 16 other values."
    );
}

#[test]
fn explains_a_value_that_a_killed_node_lost() {
    assert_eq!(
        why::<Flood>(flood().nemesis(Kill).seeds([10])),
        "\
Why: value 4 is lost.
  n0 acknowledged it at 0.000 s (operation 2).
  A client read it from n0 at 20.793 s (operation 200).
  n2 received it from n0 at 0.010 s, and was killed at 5.778 s. No later message to n2 shows it in plain form.
  The final read from n2 at 20.793 s (operation 202) lacks it. The same holds for 42 other values."
    );
}

/// Stores only the elements of its own clients.
#[derive(Default)]
struct Isolated {
    elements: BTreeSet<u64>,
}

#[handler("add")]
fn add(node: &mut Isolated, element: u64) {
    node.elements.insert(element);
}

#[handler("read", reply = "value", message = Whole)]
fn whole(node: &Isolated) -> BTreeSet<u64> {
    node.elements.clone()
}

#[test]
fn explains_a_value_that_was_never_sent() {
    let test = plain_test(workloads::GSet::default())
        .nodes(2)
        .concurrency(2)
        .rate(5.0);
    assert_eq!(
        why::<Isolated>(test.time_limit(secs(5))),
        "\
Why: value 5 is lost.
  n0 acknowledged it at 0.000 s (operation 0).
  A client read it from n0 at 15.000 s (operation 52).
  n0 sent it to no other node.
  The final read from n1 at 15.000 s (operation 53) lacks it. The same holds for 14 other values.
  The nodes sent each other no message in the whole run, and used no service."
    );
}

/// Stores each element, and replies to some with a definite error.
#[derive(Default)]
struct Refusing {
    elements: BTreeSet<u64>,
}

#[handler("add", message = AddRefused)]
fn add_refused(node: &mut Refusing, element: u64) -> Result<(), Error> {
    node.elements.insert(element);
    match node.elements.len() {
        3 => Err(Error::temporarily_unavailable("later")),
        _ => Ok(()),
    }
}

#[handler("read", reply = "value", message = ReadRefused)]
fn read_refused(node: &Refusing) -> BTreeSet<u64> {
    node.elements.clone()
}

#[test]
fn explains_a_value_that_was_refused_and_is_read() {
    let test = plain_test(workloads::GSet::default())
        .nodes(1)
        .concurrency(1);
    assert_eq!(why::<Refusing>(test.time_limit(secs(5))), "\
Why: value 2 was read, but its addition failed.
  n0 refused it (temporarily-unavailable: later) at 0.513 s (operation 6). A definite error guarantees that nothing changed.
  A client read it from n0 at 15.000 s (operation 52).
  Maelstrom would accept this.");
}

//! Tests the values `[key value]` of `jepsen.independent`, and values that are maps.

use glomer_checkers::history::History;
use glomer_checkers::objects::{Expected, Object, guess};
use glomer_checkers::verdict::Validity;

/// Returns the workload and the verdict of operations such as `read|nil|5`, one after the other.
fn check(operations: &[impl AsRef<str>]) -> (&'static str, Validity) {
    let mut text = String::new();
    for operation in operations {
        let parts: Vec<&str> = operation.as_ref().split('|').collect();
        for (kind, value) in [("invoke", parts[1]), ("ok", parts[parts.len() - 1])] {
            text += &format!(
                "{{:process 0 :type :{kind} :f :{} :value {value}}}",
                parts[0]
            );
        }
    }
    let history: History = text.parse().unwrap();
    let name = guess(&history).unwrap();
    let verdict = Object::named(name)
        .unwrap()
        .check(&history, &Expected::default());
    (name, verdict.validity())
}

#[test]
fn each_workload_has_an_object_for_each_key() {
    // Both keys get these operations, with their own number for `#`. `?` is that number, or a wrong 1.
    for (name, operations) in [
        ("g-counter", "read|nil;add|#;read|nil|?"),
        ("g-set", "add|#;read|nil|[?]"),
        ("broadcast", "broadcast|#;read|nil|[?]"),
        ("queue", "enqueue|#;dequeue|nil|?"),
        ("unique-ids", "generate|nil|1;generate|nil|?"),
        ("fenced-lock", "acquire|nil|2;release|nil;acquire|nil|?"),
        (
            "bank",
            "read|nil|[# 0];transfer|{:from 0 :to 1 :amount #};read|nil|[0 ?]",
        ),
        ("lin-kv", "write|#;read|nil|?"),
        (
            "txn-list-append",
            "txn|[[:append 0 1] [:append 0 #]];txn|[[:r 0 nil]]|[[:r 0 [1 ?]]]",
        ),
        (
            "txn-rw-register",
            "txn|[[:w 0 1] [:w 0 #]];txn|[[:r 0 nil]]|[[:r 0 ?]]",
        ),
        (
            "kafka",
            "send|[[:send 0 #]]|[[:send 0 [0 #]]];poll|[[:poll]]|[[:poll {0 [[0 ?]]}]]",
        ),
    ] {
        for (last, validity) in [("#", Validity::True), ("1", Validity::False)] {
            let keyed = operations.split(';').flat_map(|operation| {
                ["5", "6"].map(|key| {
                    let operation = operation.replace('?', last).replace('#', key);
                    let (f, values) = operation.split_once('|').unwrap();
                    format!("{f}|[{key} {}]", values.replace('|', &format!("]|[{key} ")))
                })
            });
            assert_eq!(check(&keyed.collect::<Vec<String>>()), (name, validity));
        }
    }
}

#[test]
fn the_elements_of_a_set_may_be_pairs() {
    let pairs = ["add|[0 5]", "add|[1 2]", "read|nil|[[0 5] [1 2]]"];
    assert_eq!(check(&pairs), ("g-set", Validity::True));
}

#[test]
fn maps_that_may_be_parts_get_no_verdict() {
    for (read, validity) in [
        ("read|{:x nil}|{:x 1}", Validity::Unknown),
        ("read|nil|{:x 1 :y 2}", Validity::Unknown),
        ("read|nil|{:y 2}", Validity::True),
        ("read|{:x nil}|{:x 2}", Validity::False),
    ] {
        assert_eq!(check(&["write|{:x 1}", "write|{:y 2}", read]).1, validity);
    }
}

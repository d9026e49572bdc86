//! What `glomer check` says about counters, queues, initial values and crashed runs.

use std::fs;

use glomer_test_support::{Sandbox, printed};

use crate::GLOMER;
use crate::check::command::check;
use crate::check::logs::{INVALID, REFUSED, VALID, expect};

/// Returns a history in Jepsen's notation. Each operation, such as `ok add 5`, ends before the next begins.
fn history(operations: &str) -> String {
    let entries = operations.split("; ").enumerate().map(|(process, operation)| {
        let (kind, rest) = operation.split_once(' ').unwrap();
        let (f, value) = rest.split_once(' ').unwrap();
        let (kind, is_final) = if kind == "final" { ("ok", true) } else { (kind, false) };
        let request = if ["read", "dequeue", "drain"].contains(&f) { "nil" } else { value };
        let common = format!(":process {process}, :f :{f}, :final? {is_final}");
        format!("{{:type :invoke, {common}, :value {request}}}\n{{:type :{kind}, {common}, :value {value}}}\n")
    });
    entries.collect()
}

#[test]
fn a_wrong_sum_is_shown_with_the_possible_ones() {
    let after_adds = |reads| history(&format!("ok add 7; info add 50; {reads}"));
    expect(&after_adds("ok read 14"), "", INVALID, "allowed 7 or 57.");
    expect(
        &after_adds("final read 14"),
        "",
        INVALID,
        "the sum must be 7 or 57.",
    );
    expect(
        &after_adds("final read 14"),
        "",
        INVALID,
        "the sum of a final read lies between the allowed sums",
    );
    expect(
        &after_adds("ok read 14; final read 7"),
        "",
        INVALID,
        "allowed 7 or 50, or a sum further away.",
    );
    expect(&after_adds("ok read 50; final read 7"), "", VALID, "");
}

#[test]
fn with_too_many_sums_only_the_bounds_are_checked() {
    let adds: Vec<_> = (0..30)
        .map(|power| format!("info add {}", 3_i64.pow(power)))
        .collect();
    let with_read = |sum| history(&format!("{}; ok read {sum}", adds.join("; ")));
    expect(
        &with_read(2),
        "",
        VALID,
        "found no anomaly, but did not prove that each read is a sum",
    );
    expect(&with_read(-2), "", INVALID, "the sum was at least 0");
}

#[test]
fn only_a_linearizable_queue_must_keep_its_order() {
    let ordered = "--consistency-models linearizable";
    let after_enqueues = |rest| history(&format!("ok enqueue 5; ok enqueue 6; {rest}"));
    let stack = after_enqueues("ok dequeue 6; ok dequeue 5");
    expect(&stack, "", VALID, "comes out once, in any order");
    expect(
        &stack,
        "--consistency-models sequential",
        REFUSED,
        "no effect on queue, except",
    );
    expect(
        &stack,
        &format!("-w total-queue {ordered}"),
        REFUSED,
        "no effect on total-queue",
    );
    expect(&stack, ordered, INVALID, "element 6 overtook element 5");
    for (rest, code, part) in [
        ("ok drain #{6 5}", VALID, "first in, first out"),
        ("ok drain [6 5]", INVALID, "in the opposite order"),
        ("ok dequeue nil; ok drain [5 6]", INVALID, "seemed empty"),
        (
            "ok enqueue 5; ok drain [5 6 5]",
            VALID,
            "did not prove that the queue is linearizable",
        ),
        (
            "ok enqueue 5; ok dequeue 5; ok dequeue 5",
            INVALID,
            "copy 2 of element 5 overtook element 6",
        ),
    ] {
        expect(&after_enqueues(rest), ordered, code, part);
    }
}

#[test]
fn each_copy_of_an_element_needs_an_earlier_enqueue() {
    let early = history("ok enqueue 5; ok dequeue 5; ok dequeue 5; info enqueue 5");
    expect(
        &early,
        "",
        INVALID,
        "dequeued 2 times, but enqueued once by then",
    );
    let lost = history("info enqueue 5; ok dequeue 5; ok enqueue 5; ok drain []");
    expect(&lost, "", INVALID, "a copy of element 5 was never dequeued");
}

#[test]
fn the_initial_value_is_suggested_even_if_it_is_written_later() {
    for (workload, operations) in [
        ("lin-kv", "ok read 0; ok write 0"),
        ("lin-kv", "fail cas [4 0]; ok cas [0 2]; ok read 2"),
        (
            "multi-register",
            "ok txn [[:read 1 0]]; ok txn [[:write 1 0]]",
        ),
    ] {
        let history = history(operations);
        expect(
            &history,
            &format!("-w {workload}"),
            INVALID,
            "add `--initial-value '0'`",
        );
        expect(
            &history,
            &format!("-w {workload} --initial-value 0"),
            VALID,
            "",
        );
    }
}

fn maelstrom_run(history: &str, log_end: &str) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    let log = format!("INFO Command line:\nlein run test -w lin-kv --bin node\n{log_end}");
    fs::write(dir.path().join("jepsen.log"), log).unwrap();
    fs::write(dir.path().join("history.edn"), history).unwrap();
    dir
}

#[test]
fn only_in_a_run_must_each_function_succeed() {
    let history = history("ok write 4; fail cas [5 6]; ok read 4");
    expect(&history, "", VALID, "Warning: no `cas` succeeded.");
    let run = maelstrom_run(&history, "");
    let output = check(&[run.path().to_str().unwrap()], "");
    assert_eq!(output.status.code(), Some(INVALID), "{output:?}");
}

#[test]
fn a_maelstrom_run_with_a_crashed_node_is_not_completed() {
    let log = "INFO an operation\n".repeat(10_000)
        + "clojure.lang.ExceptionInfo: Node n2 crashed with exit status 101. Before crashing, it wrote\n";
    let run = maelstrom_run(&history("ok write 4; ok read 4"), &log);
    for (command, file, code) in [
        ("check", "", REFUSED),
        ("explain", "", REFUSED),
        ("check", "history.edn", VALID),
    ] {
        let output = Sandbox::new(GLOMER).output_with(command, run.path().join(file));
        let said = printed(&output);
        assert_eq!(output.status.code(), Some(code), "{said}");
        assert!(
            said.contains("n2 ended by itself: exit status 101"),
            "{said}"
        );
    }
}

//! What `glomer check` says about counters, queues, initial values and crashed runs.

use std::fs;

use glomer_test_support::{Sandbox, printed};

use crate::GLOMER;
use crate::check::command::{check, text};
use crate::check::logs::{INVALID, REFUSED, UNKNOWN, VALID, expect};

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
fn with_too_many_sums_a_lagging_read_is_unknown() {
    let adds: Vec<_> = (0..30)
        .map(|power| format!("ok add {}", 3_i64.pow(power)))
        .collect();
    let total = (3_i64.pow(30) - 1) / 2;
    let with_read = |sum| {
        history(&format!(
            "{}; ok read {sum}; final read {total}",
            adds.join("; ")
        ))
    };
    expect(
        &with_read(2),
        "",
        UNKNOWN,
        "did not prove that each read is a sum",
    );
    expect(&with_read(-2), "", INVALID, "the additions allowed 0 to");
}

#[test]
fn a_counter_goes_back_only_if_it_may_lag() {
    let back = "ok add 1; info add 5; ok read 6; ok read 1";
    expect(
        &history(back),
        "",
        INVALID,
        "no order of operations explains read 1",
    );
    expect(&history(&format!("{back}; final read 6")), "", VALID, "");
}

#[test]
fn the_end_of_a_read_may_mark_it_as_final() {
    let log = history("ok add 1; ok read 0; final read 1");
    expect(
        &log.replacen(":final? true", ":final? false", 1),
        "",
        VALID,
        "",
    );
    expect(
        &log.replace(":final? true", ":final? false"),
        "",
        INVALID,
        "",
    );
}

#[test]
fn a_counter_that_goes_back_is_invalid_even_if_the_search_gives_up() {
    // Each of the many sets of additions with this sum is an order to try.
    let adds: Vec<_> = (1..=40).map(|delta| format!("info add {delta}")).collect();
    let log = history(&format!(
        "{}; ok read 400; ok read 401; ok read 399",
        adds.join("; ")
    ));
    expect(&log, "", INVALID, "the counter went back from 401 to 399");
}

#[test]
fn a_text_log_loses_no_line_to_its_line_ends_or_to_a_byte_order_mark() {
    let log = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :write 2\n0 :ok :write 2\n\
               1 :invoke :read nil\n1 :ok :read 1\n";
    for log in [
        log.replace('\n', "\r"),
        log.replace("nil\n", "nil\r"),
        log.replace("nil\n", "nil\n\u{feff}"),
    ] {
        expect(&log, "", INVALID, "explains read 1");
    }
}

#[test]
fn a_lost_subtraction_is_named_if_nothing_else_explains_the_sum() {
    let lost = history("ok add 40; ok add -7; ok add 100; final read 140");
    expect(&lost, "", INVALID, "Checking as pn-counter");
    expect(&lost, "-w counter", INVALID, "grows and shrinks");
    expect(
        &lost,
        "",
        INVALID,
        "The difference equals the addition of -7 at line 4",
    );
    // 3 and 4 may have been counted twice.
    let ambiguous = check(
        &["-"],
        &history("ok add 3; ok add 4; ok add -7; final read 7"),
    );
    assert_eq!(ambiguous.status.code(), Some(INVALID));
    assert!(!text(&ambiguous.stderr).contains("The difference"));
}

#[test]
fn a_verdict_that_depends_on_the_meaning_of_nil_gets_a_question() {
    for (workload, operations) in [
        ("lin-kv", "ok write 1; ok read 1; ok read nil"),
        (
            "multi-register",
            "ok txn [[:w 0 1]]; ok txn [[:r 0 1]]; ok txn [[:r 0 nil]]",
        ),
    ] {
        let log = history(operations);
        let with = |meaning| format!("-w {workload} --nil-reads {meaning}");
        expect(
            &log,
            &format!("-w {workload}"),
            REFUSED,
            "`--nil-reads empty`",
        );
        expect(&log, &with("empty"), INVALID, "no order of operations");
        expect(&log, &with("unknown"), VALID, "");
    }
    expect(
        &history("ok read nil; ok write 1; ok read 1"),
        "",
        VALID,
        "",
    );
    let stale = history("ok write 1; ok read nil; ok write 2; ok read 1");
    expect(&stale, "", INVALID, "explains read 1");
    let counter = history("ok add 1; ok read 1");
    expect(&counter, "--nil-reads empty", REFUSED, "has no effect");
}

#[test]
fn a_missing_value_gets_a_question_that_settles_it() {
    let log = history("ok add 1; ok read #{1}; ok read #{}").replace(":value #{}", ":got #{}");
    expect(&log, "", REFUSED, "(first in line 6)");
    let answer = "--field value=value --field result=value --field result=got";
    expect(&log, "", REFUSED, &answer.replace("got", "KEY"));
    expect(&log, answer, INVALID, "value 1 is lost");
}

#[test]
fn reads_of_other_keys_than_the_written_ones_show_nothing() {
    let log = history(r#"ok write [7 1]; ok get ["7" nil]"#);
    expect(&log, "", UNKNOWN, "no `get` has a key that any `write` has");
}

#[test]
fn info_entries_without_an_invocation_are_left_out_unless_they_may_be_operations() {
    let with = |f| {
        format!("{{:type :info, :f :{f}, :value 2, :process 0}}\n")
            + &history("ok write 1; ok read 1")
    };
    expect(
        &with("set-up"),
        "",
        VALID,
        "left out 1 of the :info entries",
    );
    expect(&with("write"), "", REFUSED, "that it did not invoke");
    expect(&with("incr"), "", REFUSED, "that it did not invoke");
}

#[test]
fn a_read_of_a_pair_does_not_give_a_register_keys() {
    let log = history(r#"ok write 6; ok read ["row" 6]"#);
    expect(&log, "", INVALID, r#"No operation wrote ["row" 6]"#);
}

#[test]
fn long_lists_are_shown_where_they_differ() {
    let list = |wrong: u64| {
        let elements = (1..=80).map(|element| if element == wrong { 0 } else { element });
        format!("{:?}", elements.collect::<Vec<u64>>())
    };
    let appends: String = (0..=80)
        .map(|element| format!("[:append :x {element}]"))
        .collect();
    let after_appends = |rest: String| history(&format!("ok txn [{appends}]; ok txn {rest}"));
    let [whole, changed] = [list(0), list(40)];
    expect(
        &after_appends(format!("[[:append :x 99] [:r :x {whole}]]")),
        "",
        INVALID,
        "as [… 75 76 77 78 79 80], but its own earlier reads and writes imply [... 99]",
    );
    expect(
        &after_appends(format!("[[:r :x {whole}] [:r :x {changed}]]")),
        "",
        INVALID,
        "as [… 36 37 38 39 0 41 …], but its own earlier reads and writes imply [… 36 37 38 39 40 41 …]",
    );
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
            UNKNOWN,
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

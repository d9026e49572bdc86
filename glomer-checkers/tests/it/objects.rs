//! Tests histories in the form in which tests of databases record them.

use glomer_checkers::checker::Bank;
use glomer_checkers::history::History;
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::{Validity, Verdict};

/// Parses lines with `process kind function value`, and checks them as this object.
fn check(object: &str, lines: &str) -> Verdict {
    check_as(object, lines, &Expected::default())
}

fn check_as(object: &str, lines: &str, expected: &Expected) -> Verdict {
    let lines = lines.lines().map(str::trim).filter(|line| !line.is_empty());
    let edn = lines.enumerate().map(|(number, line)| {
        let mut words = line.splitn(4, ' ');
        let mut word = || words.next().unwrap_or("nil");
        let process = word();
        let kind = word();
        let f = word();
        let value = word();
        format!(
            "{{:time {number}000000, :process {process}, :type :{kind}, :f :{f}, :value {value}}}"
        )
    });
    let history: History = edn.collect::<String>().parse().unwrap();
    Object::named(object).unwrap().check(&history, expected)
}

/// Asserts that a history is invalid, and compares the first reason.
#[track_caller]
fn assert_wrong(object: &str, lines: &str, why: &str) {
    let verdict = check(object, lines);
    assert_eq!(verdict.validity(), Validity::False, "{verdict:?}");
    assert_eq!(verdict.reasons()[0].to_string(), why);
}

#[track_caller]
fn assert_validity(object: &str, lines: &str, validity: Validity) {
    let verdict = check(object, lines);
    assert_eq!(verdict.validity(), validity, "{verdict:?}");
}

#[test]
fn a_single_register_needs_no_key() {
    let lines = "
        0 invoke write 1
        0 ok write 1
        1 invoke read
        1 ok read 3
        1 invoke cas [8 9]
        1 fail cas [8 9]";
    let why = "no order of operations explains read 3.
  It ended at 0.003 s (operation 2). No operation that had begun by then makes it possible.
  In every possible order, the state before it is 1.
  No operation wrote 3.";
    assert_wrong("lin-kv", lines, why);
    assert_validity("register", &lines.replace('3', "1"), Validity::True);
}

#[test]
fn a_read_of_what_only_failed_operations_wrote_says_so() {
    let two_writes = "
        0 invoke write 3
        0 fail write 3
        0 invoke write 3
        0 fail write 3";
    let cas = "
        0 invoke write 1
        0 ok write 1
        0 invoke cas [8 3]
        0 fail cas [8 3]";
    for start in [two_writes, cas] {
        let lines = format!("{start}\n1 invoke read\n1 ok read 3");
        let why = check("lin-kv", &lines).reasons()[0].to_string();
        let last_line = why.lines().last().map(str::trim);
        assert_eq!(last_line, Some("Only failed operations tried to write 3."));
    }
}

#[test]
fn a_read_of_a_write_that_failed_is_explained() {
    let why = "no order of operations explains read 2 from key 7.
  It ended at 0.005 s (operation 4). No operation that had begun by then makes it possible.
  In every possible order, the state before it is 1.
  Operation 2, write 2 to key 7, would explain it, but is recorded as failed. If it may have taken effect, record it as :info.";
    let lines = "
        0 invoke write [7 1]
        0 ok write [7 1]
        1 invoke write [7 2]
        1 fail write [7 2]
        0 invoke read [7 nil]
        0 ok read [7 2]";
    assert_wrong("lin-kv", lines, why);
}

#[test]
fn the_key_can_be_a_separate_field() {
    let history = |read| {
        let text = format!(
            "{{:process 0, :type :invoke, :f :put, :key \"a\", :value \"x\"}}
             {{:process 0, :type :ok, :f :put, :key \"a\", :value \"x\"}}
             {{:process 0, :type :invoke, :f :get, :key \"{read}\", :value nil}}
             {{:process 0, :type :ok, :f :get, :key \"{read}\", :value \"x\"}}"
        );
        let history: History = text.parse().unwrap();
        let register = Object::named("lin-kv").unwrap();
        register.check(&history, &Expected::default()).validity()
    };
    assert_eq!(history("a"), Validity::True);
    assert_eq!(history("b"), Validity::False);
}

#[test]
fn every_read_of_a_counter_is_checked() {
    let why = "a read returned 500, but at most 1 was possible.
  The store returned 500 at 0.003 s (operation 2).
  All additions that had begun by then sum to 1.";
    let lines = "
        0 invoke add 1
        0 ok add 1
        1 invoke read
        1 ok read 500";
    assert_wrong("g-counter", lines, why);
    assert_validity("counter", &lines.replace("500", "1"), Validity::True);
    assert_validity("pn-counter", &lines.replace("500", "0"), Validity::False);
}

#[test]
fn within_a_transaction_reads_of_a_null_register_stay_null() {
    let lines = "
        0 invoke txn [[:r 1 nil] [:r 1 nil]]
        1 invoke txn [[:w 1 2]]
        1 ok txn [[:w 1 2]]
        0 ok txn [[:r 1 nil] [:r 1 2]]";
    assert_validity("rw-register", lines, Validity::False);
    // The read may change under weaker models, and after a write of the same transaction.
    let mut expected = Expected::default();
    expected.consistency_models = vec!["read-committed".parse().unwrap()];
    let weaker = check_as("rw-register", lines, &expected);
    assert_eq!(weaker.validity(), Validity::True, "{weaker:?}");
    let own = "
        0 invoke txn [[:r 1 nil] [:w 1 2] [:r 1 nil]]
        0 ok txn [[:r 1 nil] [:w 1 2] [:r 1 2]]
        0 invoke txn [[:r 1 nil]]
        0 ok txn [[:r 1 2]]";
    assert_validity("rw-register", own, Validity::True);
}

#[test]
fn a_history_of_another_workload_is_an_error_with_a_solution() {
    for (object, lines, message) in [
        (
            "unique-ids",
            "0 invoke add 1\n0 ok add 1\n0 invoke read\n0 ok read 1",
            "unknown operation `add`, expected one of: generate, in operation 0: {:index 0, :time 0, :type :invoke, \
             :process 0, :f :add, :value 1}. The history contains the operations add and read: check it \
             with `--workload g-counter` or `--workload pn-counter`",
        ),
        (
            "g-counter",
            "0 invoke add 1\n0 ok add 1\n0 invoke read\n0 ok read #{1}",
            "#{1} is not an integer to count with, in operation 3. The history contains the operations \
             add and read: check it with `--workload g-set`",
        ),
        (
            "lin-kv",
            "0 invoke txn [[:append 1 1]]",
            "check it with `--workload txn-list-append`",
        ),
        (
            "txn-list-append",
            "0 invoke txn [[:w 1 1]]",
            "check it with `--workload txn-rw-register`",
        ),
        (
            "lin-kv",
            "",
            "the history has no client operations, so it is inconclusive",
        ),
    ] {
        let verdict = check(object, lines);
        assert_eq!(verdict.validity(), Validity::Unknown, "{verdict:?}");
        let error = verdict.get("error").unwrap().name().unwrap();
        assert!(error.ends_with(message), "{error}");
    }
}

#[test]
fn reasons_quote_the_reads_of_transactions_in_words() {
    let why = |model: &str, txns: &[&str]| {
        let mut expected = Expected::default();
        expected.consistency_models = vec![model.parse().unwrap()];
        let lines = txns
            .iter()
            .map(|txn| format!("0 invoke txn [{txn}]\n0 ok txn [{txn}]\n"));
        check_as("rw-register", &String::from_iter(lines), &expected).reasons()[0].to_string()
    };
    let own = why("read-uncommitted", &["[:w 7 1] [:r 7 nil]"]);
    assert!(own.contains("read key 7 as nil after it wrote 1"), "{own}");
    let stale = why("strict-serializable", &["[:w 7 1]", "[:w 7 2]", "[:r 7 1]"]);
    assert!(
        stale.contains("wrote 2 to key 7") && stale.contains("read 1"),
        "{stale}"
    );
}

#[test]
fn the_only_read_of_a_lost_value_is_cited_once() {
    assert_wrong(
        "set-full",
        "
        0 invoke add 1
        1 invoke read
        1 ok read #{1}
        1 invoke read
        1 ok read #{}",
        "value 1 is lost.
  The store first returned it at 0.002 s (operation 1).
  The read from the store at 0.003 s (operation 3) lacks it.",
    );
}

#[test]
fn every_read_of_a_set_is_checked() {
    let lines = |last: &str| {
        format!(
            "
            0 invoke add 1
            0 ok add 1
            1 invoke read
            0 invoke add 2
            1 ok read #{{1}}
            0 ok add 2
            1 invoke read
            1 ok read {last}"
        )
    };
    assert_validity("set", &lines("#{1 2}"), Validity::True);
    assert_wrong(
        "set-full",
        &lines("#{2}"),
        "value 1 is lost.
  The store acknowledged it at 0.001 s (operation 0).
  A client read it from the store at 0.002 s (operation 2).
  The read from the store at 0.006 s (operation 6) lacks it.",
    );
    assert_wrong(
        "set",
        &lines("#{1 2 3}"),
        "value 3 was read, but never added.
  The read of 0.006 s returned it (operation 6).",
    );
}

#[test]
fn a_register_of_text_supports_appends() {
    let history = |read: &str| {
        let op = |process, kind, f, value| {
            format!("{{:process {process}, :type :{kind}, :f :{f}, :key \"k\", :value {value}}}")
        };
        let operation = |f, input, returned| op(0, "invoke", f, input) + &op(0, "ok", f, returned);
        let text = operation("get", "nil", r#""""#)
            + &operation("append", r#""a""#, r#""a""#)
            + &operation("append", r#""b""#, r#""b""#)
            + &operation("get", "nil", read);
        let history: History = text.parse().unwrap();
        let registers = Object::named("lin-kv").unwrap();
        registers.check(&history, &Expected::default()).validity()
    };
    assert_eq!(history(r#""ab""#), Validity::True);
    assert_eq!(history(r#""ba""#), Validity::False);
    assert_eq!(history(r#""""#), Validity::False);
}

const TRANSFERS: &str = "
    0 invoke read
    0 ok read {1 50, 2 50}
    1 invoke transfer {:from 1, :to 2, :amount 20}
    0 invoke read
    0 ok read {1 30, 2 50}
    1 ok transfer {:from 1, :to 2, :amount 20}
    0 invoke read
    0 ok read {1 30, 2 70}";

#[test]
fn transfers_keep_the_total_of_a_bank() {
    let why = "the total changed from 100 to 80.
  The store returned a total of 100 at 0.001 s (operation 0).
  The store returned a total of 80 at 0.004 s (operation 3).
  The missing 20 is the amount of the transfer from 1 to 2 (operation 2), which was in flight: the \
               read has one side of it.";
    assert_wrong("bank", TRANSFERS, why);
    let right = TRANSFERS.replace("{1 30, 2 50}", "{1 30, 2 70}");
    assert_validity("bank", &right, Validity::True);
    let as_json = right.replace("{1 ", "{\"1\" ");
    assert_validity("bank", &as_json, Validity::True);
}

#[test]
fn a_bank_uses_the_given_total_and_balances() {
    let check = |lines: &str, bank| {
        let mut expected = Expected::default();
        expected.bank = bank;
        check_as("bank", lines, &expected).validity()
    };
    let right = TRANSFERS.replace("{1 30, 2 50}", "{1 30, 2 70}");
    assert_eq!(check(&right, Bank::new().total(100)), Validity::True);
    assert_eq!(check(&right, Bank::new().total(99)), Validity::False);
    let negative = "0 invoke read\n0 ok read {1 -5, 2 105}";
    assert_eq!(check(negative, Bank::new()), Validity::False);
    let allowed = Bank::new().with_negative_balances();
    assert_eq!(check(negative, allowed), Validity::True);
    assert_eq!(
        check("0 invoke read\n0 ok read {1 nil}", allowed),
        Validity::False
    );
    assert_eq!(
        check("0 invoke read\n0 fail read", allowed),
        Validity::Unknown
    );
}

#[test]
fn each_element_of_a_queue_is_dequeued_once() {
    let both_in = "
        0 invoke enqueue 1
        0 ok enqueue 1
        0 invoke enqueue 2
        0 info enqueue 2
        ";
    let out = |rest: &str| format!("{both_in}{rest}");
    let first = "1 invoke dequeue\n1 ok dequeue 1\n";
    let second = "1 invoke dequeue\n1 ok dequeue 2\n";
    let none = "1 invoke dequeue\n1 ok dequeue nil\n";
    let drained = |elements: &str| format!("1 invoke drain\n1 ok drain {elements}\n");
    for (name, lines, exactly_once, at_least_once) in [
        (
            "all",
            out(&format!("{first}{second}{none}")),
            Validity::True,
            Validity::True,
        ),
        (
            "the acknowledged element is dequeued",
            out(&format!("{first}{none}")),
            Validity::True,
            Validity::True,
        ),
        (
            "drained",
            out(&drained("[1 2]")),
            Validity::True,
            Validity::True,
        ),
        (
            "lost",
            out(&drained("[2]")),
            Validity::False,
            Validity::False,
        ),
        (
            "lost: the queue is empty without it",
            out(none),
            Validity::False,
            Validity::False,
        ),
        (
            "an element may still be in the queue",
            out(second),
            Validity::Unknown,
            Validity::Unknown,
        ),
        (
            "a crashed client may have dequeued an element",
            out(&format!(
                "2 invoke dequeue\n2 info dequeue\n{}",
                drained("[]")
            )),
            Validity::Unknown,
            Validity::Unknown,
        ),
        (
            "twice",
            out(&format!("{first}{}", drained("[1]"))),
            Validity::False,
            Validity::True,
        ),
        (
            "an element that was never enqueued",
            out(&format!("{first}{}", drained("[3]"))),
            Validity::False,
            Validity::False,
        ),
        (
            "an element dequeued before it was enqueued",
            format!("1 invoke dequeue\n1 ok dequeue 1\n{both_in}"),
            Validity::False,
            Validity::False,
        ),
    ] {
        for (object, validity) in [("queue", exactly_once), ("total-queue", at_least_once)] {
            let verdict = check(object, &lines);
            assert_eq!(
                verdict.validity(),
                validity,
                "{name}, {object}: {verdict:?}"
            );
        }
    }
    assert_wrong(
        "queue",
        &out(&drained("[2]")),
        "element 1 was never dequeued.
  Its enqueue was acknowledged at 0.001 s (operation 0).
  The queue was empty at the end.",
    );
}

/// Only its error says why a dequeue failed.
#[test]
fn a_failed_dequeue_shows_an_empty_queue_only_if_it_says_so() {
    let history = |error: &str| -> History {
        format!(
            "{{:process 0, :type :invoke, :f :enqueue, :value 1}}
             {{:process 0, :type :ok, :f :enqueue, :value 1}}
             {{:process 1, :type :invoke, :f :dequeue}}
             {{:process 1, :type :fail, :f :dequeue, :error {error}}}"
        )
        .parse()
        .unwrap()
    };
    for (error, validity) in [
        (":connection-refused", Validity::Unknown),
        ("nil", Validity::Unknown),
        (r#""the reply was empty""#, Validity::Unknown),
        (":empty", Validity::False),
        (r#"[:queue-empty "no element"]"#, Validity::False),
    ] {
        for object in ["queue", "total-queue"] {
            let verdict = Object::named(object).unwrap();
            let verdict = verdict.check(&history(error), &Expected::default());
            assert_eq!(
                verdict.validity(),
                validity,
                "{object}, {error}: {verdict:?}"
            );
        }
    }
}

#[test]
fn only_its_holder_releases_a_lock() {
    let lines = "
        0 invoke acquire
        0 ok acquire
        1 invoke release
        1 ok release
        1 invoke acquire
        1 ok acquire";
    let why = "no order of operations explains release by process 1.
  It ended at 0.003 s (operation 2). No operation that had begun by then makes it possible.
  In every possible order, the state before it is held by process 0.";
    assert_wrong("mutex", lines, why);
    let refused = lines.replace("1 ok release", "1 fail release");
    assert_validity("mutex", &refused, Validity::False);
    let own = lines.replace(
        "1 invoke release\n        1 ok",
        "0 invoke release\n        0 ok",
    );
    assert_validity("mutex", &own, Validity::True);
    let fenced = |lines: &str| lines.replace("0 ok acquire", "0 ok acquire 1");
    assert_validity("fenced-lock", &fenced(lines), Validity::False);
    assert_validity("fenced-lock", &fenced(&own), Validity::True);
}

/// Jepsen's test for long forks and others do so.
#[test]
fn transactions_may_be_recorded_as_reads_and_writes() {
    let lines = "
        0 invoke write [[:w :x 1]]
        1 invoke write [[:w :y 1]]
        2 invoke read [[:r :x nil] [:r :y nil]]
        3 invoke read [[:r :y nil] [:r :x nil]]
        0 ok write [[:w :x 1]]
        1 ok write [[:w :y 1]]
        2 ok read [[:r :x 1] [:r :y nil]]
        3 ok read [[:r :y 1] [:r :x nil]]";
    let mut expected = Expected::default();
    for (model, validity) in [
        ("snapshot-isolation", Validity::False),
        ("read-committed", Validity::True),
    ] {
        expected.consistency_models = vec![model.parse().unwrap()];
        let verdict = check_as("rw-register", lines, &expected);
        assert_eq!(verdict.validity(), validity, "{model}: {verdict:?}");
    }
    for lines in [lines, "0 invoke write [[:w :x 1]]\n0 ok write [[:w :x 1]]"] {
        let verdict = check("lin-kv", lines);
        assert_eq!(verdict.validity(), Validity::Unknown);
        let error = verdict.get("error").unwrap().name().unwrap();
        assert!(error.contains("`--workload txn-rw-register`"), "{error}");
    }
}

#[test]
fn explanations_quote_texts_once() {
    let lines = r#"
        0 invoke txn [[:append "x" "a"] [:append :y 1]]
        0 ok txn [[:append "x" "a"] [:append :y 1]]
        1 invoke txn [[:r "x" nil] [:r :y nil]]
        1 ok txn [[:r "x" ["a"]] [:r :y []]]"#;
    let verdict = check("list-append", lines);
    let reason = verdict.reasons()[0].to_string();
    assert!(
        reason.contains(r#"T1 observed T2's append of "a" to key "x"."#),
        "{reason}"
    );
    assert!(reason.contains("state of :y, which"), "{reason}");
    let anomalies = verdict.get("anomalies").unwrap().to_string();
    assert!(
        anomalies.contains(r#"append of \"a\" to key \"x\""#),
        "{anomalies}"
    );
}

#[test]
fn a_lock_has_at_most_one_holder() {
    let lines = "
        0 invoke acquire
        0 ok acquire
        1 invoke acquire
        1 ok acquire";
    let why = "no order of operations explains acquire by process 1.
  It ended at 0.003 s (operation 2). It was possible until acquire by process 0 ended at 0.001 s (operation 0).
  In every possible order, the state before it is held by process 0.";
    assert_wrong("mutex", lines, why);
    let released = lines.replace("1 invoke", "0 invoke release\n0 ok release\n1 invoke");
    assert_validity("mutex", &released, Validity::True);
    // Several locks with names.
    let others = lines.replace("1 invoke acquire", "1 invoke acquire :other");
    assert_validity("lock", &others, Validity::True);
}

#[test]
fn fencing_tokens_must_increase() {
    let lines = |fence| {
        format!(
            "
            0 invoke acquire
            0 ok acquire 5
            0 invoke release
            0 ok release
            1 invoke acquire
            1 ok acquire {{:fence {fence}}}"
        )
    };
    assert_validity("fenced-lock", &lines(6), Validity::True);
    assert_validity("fenced-lock", &lines(5), Validity::False);
    let none = "0 invoke acquire\n0 ok acquire";
    assert_validity("fenced-lock", none, Validity::Unknown);
}

#[test]
fn registers_may_begin_with_a_value() {
    let lines = "
        0 invoke read
        0 ok read 0
        0 invoke write 1
        0 ok write 1
        0 invoke read
        0 ok read 1";
    let verdict = check("register", lines);
    assert_eq!(verdict.validity(), Validity::Unknown);
    let reason = verdict.reasons()[0].to_string();
    let hint = "No operation wrote 0. If registers begin with it, add `--initial-value '0'`.";
    assert!(reason.contains(hint), "{reason}");
    // Few registers begin with 7.
    let seven = lines.replace("ok read 0", "ok read 7");
    let verdict = check("register", &seven);
    assert_eq!(verdict.validity(), Validity::False);
    let reason = verdict.reasons()[0].to_string();
    assert!(reason.contains("`--initial-value '7'`"), "{reason}");
    let mut expected = Expected::default();
    expected.initial_value = 0.into();
    assert_eq!(
        check_as("register", lines, &expected).validity(),
        Validity::True
    );
    let stale = lines.replace("ok read 1", "ok read 0");
    assert_eq!(
        check_as("register", &stale, &expected).validity(),
        Validity::False
    );
    let reason = check("register", &stale).reasons()[0].to_string();
    assert!(!reason.contains("--initial-value"), "{reason}");
}

#[test]
fn a_store_may_return_numbers_as_texts() {
    let lines = |read| {
        format!(
            "0 invoke write [1 5]\n0 ok write [1 5]\n0 invoke read [1 nil]\n0 ok read [1 {read}]"
        )
    };
    let verdict = check("lin-kv", &lines(r#""5""#));
    assert_eq!(verdict.validity(), Validity::True, "{verdict:?}");
    assert_eq!(
        verdict.warnings(),
        [r#"reads returned "5" for 5, so these count as the same value"#]
    );
    assert_validity("lin-kv", &lines(r#""6""#), Validity::False);
    let other_way =
        lines("5").replace("[1 5]\n0 ok write [1 5]", "[1 \"5\"]\n0 ok write [1 \"5\"]");
    assert_validity("lin-kv", &other_way, Validity::True);
    // Clients wrote both, so they differ.
    let both = "0 invoke write [1 \"5\"]\n0 ok write [1 \"5\"]\n".to_owned() + &lines(r#""5""#);
    assert_validity("lin-kv", &both, Validity::False);
}

#[test]
fn registers_support_deletes_and_increments() {
    let lines = |ops: &[(&str, &str, &str)]| -> String {
        let lines = ops
            .iter()
            .map(|(f, asked, returned)| format!("0 invoke {f} {asked}\n0 ok {f} {returned}\n"));
        lines.collect()
    };
    for (ops, expected) in [
        (
            [
                ("set", "7", "7"),
                ("delete", "nil", "nil"),
                ("read", "nil", "nil"),
            ],
            Validity::True,
        ),
        (
            [
                ("set", "7", "7"),
                ("delete", "nil", "nil"),
                ("read", "nil", "7"),
            ],
            Validity::False,
        ),
        (
            [
                ("delete", "nil", "nil"),
                ("set", "7", "7"),
                ("read", "nil", "nil"),
            ],
            Validity::False,
        ),
        // The results are sums.
        (
            [
                ("incr", "nil", "1"),
                ("incr", "nil", "2"),
                ("read", "nil", "2"),
            ],
            Validity::True,
        ),
        (
            [
                ("incr", "nil", "1"),
                ("incr", "nil", "1"),
                ("read", "nil", "2"),
            ],
            Validity::False,
        ),
        (
            [("set", "7", "7"), ("incr", "5", "12"), ("decr", "2", "10")],
            Validity::True,
        ),
        (
            [("set", "7", "7"), ("incr", "5", "5"), ("read", "nil", "12")],
            Validity::True,
        ),
        // They repeat the amounts.
        (
            [
                ("incr", "5", "5"),
                ("incr", "5", "5"),
                ("read", "nil", "10"),
            ],
            Validity::True,
        ),
        (
            [("incr", "5", "5"), ("incr", "5", "5"), ("read", "nil", "5")],
            Validity::False,
        ),
    ] {
        let verdict = check("lin-kv", &lines(&ops));
        assert_eq!(verdict.validity(), expected, "{ops:?}: {verdict:?}");
    }
}

#[test]
fn transactions_over_registers_may_be_linearizable() {
    let lines = |read: &str| {
        format!(
            "0 invoke txn [[:write :x 1] [:write :y 2]]
            0 ok txn [[:write :x 1] [:write :y 2]]
            1 invoke txn [[:read :x nil] [:write :x 1]]
            2 invoke txn [[:read :x nil] [:read :y nil]]
            1 ok txn [[:read :x 1] [:write :x 1]]
            2 ok txn {read}"
        )
    };
    assert_validity(
        "multi-register",
        &lines("[[:read :x 1] [:read :y 2]]"),
        Validity::True,
    );
    assert_wrong(
        "multi-register",
        &lines("[[:read :x 1] [:read :y 1]]"),
        "no order of operations explains read 1 from key :x, read 1 from key :y.
  It ended at 0.005 s (operation 3). No operation that had begun by then makes it possible.
  In every possible order, the state before it is {:x 1, :y 2}.",
    );
}

#[test]
fn long_forks_are_found_by_their_name() {
    let lines = |last: &str| {
        format!(
            "0 invoke write [[:w 1 1]]
            1 invoke write [[:w 2 1]]
            2 invoke read [[:r 1 nil] [:r 2 nil]]
            3 invoke read [[:r 2 nil] [:r 1 nil]]
            0 ok write [[:w 1 1]]
            1 ok write [[:w 2 1]]
            2 ok read [[:r 1 1] [:r 2 nil]]
            3 ok read {last}"
        )
    };
    let fork = check("long-fork", &lines("[[:r 2 1] [:r 1 nil]]"));
    assert_eq!(fork.validity(), Validity::False);
    assert!(
        fork.reasons()[0].headline().ends_with("(long fork)"),
        "{fork:?}"
    );
    assert_validity("long-fork", &lines("[[:r 2 1] [:r 1 1]]"), Validity::True);
}

#[test]
fn a_read_of_null_passes_silently_only_if_the_key_may_be_empty() {
    let check = |workload: &str, txns: &[&str]| {
        let entries = txns.iter().flat_map(|txn| {
            ["invoke", "ok"]
                .map(|kind| format!("{{:process 0, :type :{kind}, :f :txn, :value [{txn}]}}"))
        });
        let history = String::from_iter(entries).parse().unwrap();
        let verdict = Object::named(workload)
            .unwrap()
            .check(&history, &Expected::default());
        (verdict.validity(), verdict.warnings().len())
    };
    let [write, delete, read] = ["[:w :x 1]", "[:w :x nil]", "[:r :x nil]"];
    assert_eq!(check("multi-register", &[read, write]), (Validity::True, 0));
    assert_eq!(
        check("multi-register", &[write, read]),
        (Validity::Unknown, 0)
    );
    assert_eq!(
        check("multi-register", &[write, read, delete]),
        (Validity::False, 0)
    );
    let replaced = [delete, write].concat();
    assert_eq!(
        check("rw-register", &[&replaced, read]).0,
        Validity::Unknown
    );
}

//! kafka

use crate::support::{STRICTER, assert_has, check, edn, verdict, warning};
use glomer_checkers::edn::Edn;
use glomer_engine::workloads::Setting;

fn kafka(lines: &str) -> Edn {
    check("kafka", lines)
}

/// Asserts the verdict and the types of errors that the checker found.
#[track_caller]
fn assert_errors(results: &Edn, valid: bool, types: &str) {
    assert_eq!(
        results.get("error-types"),
        Some(&edn(types)),
        "{}",
        results.pretty(100)
    );
    // Such a history is inconclusive, although Jepsen calls it invalid.
    match types {
        "(:empty-transaction-graph)" => assert_has(results, "{:valid? :unknown}"),
        _ => assert_has(results, &format!("{{:valid? {valid}}}")),
    }
}

/// Returns the only error of a type.
#[track_caller]
fn error(results: &Edn, kind: &str) -> Edn {
    let found = results
        .get(kind)
        .unwrap_or_else(|| panic!("no {kind} in {}", results.pretty(100)));
    assert_has(found, "{:count 1}");
    found.get("errs").unwrap().as_seq().unwrap()[0].clone()
}

#[test]
fn logs_that_are_polled_in_order_are_valid() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        1 invoke assign ["k"]
        0 ok send [[:send "k" [0 1]]]
        1 ok assign ["k"]
        1 invoke poll [[:poll]]
        0 invoke send [[:send "k" 2]]
        1 ok poll [[:poll {"k" [[0 1]]}]]
        0 ok send [[:send "k" [7 2]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[7 2]]}]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {}]]
        "#,
    );
    assert_errors(&results, true, "()");
    assert_has(&results, "{:bad-error-types (), :info-txn-causes ()}");
}

#[test]
fn an_acknowledged_message_that_polls_skip_is_lost() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        0 invoke send [[:send "k" 2]]
        0 ok send [[:send "k" [1 2]]]
        0 invoke send [[:send "k" 3]]
        0 ok send [[:send "k" [2 3]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1]]}]]
        2 invoke poll [[:poll]]
        2 ok poll [[:poll {"k" [[2 3]]}]]
        "#,
    );
    // Not a skip, because another process may start at any offset.
    assert_errors(&results, false, "(:lost-write :unseen)");
    assert_has(
        &error(&results, "lost-write"),
        r#"{:key "k", :value 2, :index 1, :max-read-index 2,
            :writer #jepsen.history.Op{:index 3, :time 30000000, :type :ok, :process 0, :f :send,
                                       :value [[:send "k" [1 2]]]},
            :max-read #jepsen.history.Op{:index 9, :time 90000000, :type :ok, :process 2,
                                         :f :poll, :value [[:poll {"k" [[2 3]]}]]}}"#,
    );
    assert_has(
        results.get("unseen").unwrap(),
        r#"{:time 90000000, :unseen {"k" 1}, :messages {"k" (2)}}"#,
    );
}

#[test]
fn a_message_after_the_last_polled_one_is_unseen() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        0 invoke send [[:send "k" 2]]
        0 ok send [[:send "k" [1 2]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1]], "other" []}]]
        "#,
    );
    assert_errors(&results, false, "(:unseen)");
}

#[test]
fn indeterminate_messages_are_optional() {
    // The sends of 2 and 4 are indeterminate. The poll shows that 4 was sent, and its offset.
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        2 invoke send [[:send "k" 2]]
        2 info send [[:send "k" 2]]
        3 invoke send [[:send "k" 4]]
        3 info send [[:send "k" 4]]
        4 invoke send [[:send "k" 5]]
        4 fail send [[:send "k" 5]]
        5 invoke send [[:send "k" 6]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1] [2 4]]}]]
        "#,
    );
    assert_errors(&results, true, "()");
    assert_has(&results, "{:info-txn-causes (nil)}");
}

#[test]
fn polling_a_message_of_a_failed_send_is_g1a() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 fail send [[:send "k" 1]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1]]}]]
        "#,
    );
    assert_errors(&results, false, "(:G1a)");
    assert_has(
        &error(&results, "G1a"),
        r#"{:key "k", :value 1,
            :writer #jepsen.history.Op{:index 1, :time 10000000, :type :fail, :process 0,
                                       :f :send, :value [[:send "k" 1]]},
            :reader #jepsen.history.Op{:index 3, :time 30000000, :type :ok, :process 1,
                                       :f :poll, :value [[:poll {"k" [[0 1]]}]]}}"#,
    );
}

#[test]
fn polling_a_message_that_was_never_sent_is_an_unwritten_read() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1] [1 99]]}]]
        "#,
    );
    assert_errors(&results, false, "(:unwritten-read)");
    assert_has(
        &error(&results, "unwritten-read"),
        r#"{:key "k", :value 99}"#,
    );
}

#[test]
fn different_messages_at_one_offset_are_inconsistent() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [3 1]]]
        0 invoke send [[:send "k" 2]]
        0 ok send [[:send "k" [3 2]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[3 1]]}]]
        2 invoke poll [[:poll]]
        2 ok poll [[:poll {"k" [[3 2]]}]]
        "#,
    );
    assert_errors(&results, false, "(:inconsistent-offsets)");
    assert_has(
        &error(&results, "inconsistent-offsets"),
        r#"{:key "k", :offset 3, :index 0, :values #{1 2}}"#,
    );
}

#[test]
fn one_message_at_several_offsets_is_a_duplicate() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1]]}]]
        2 invoke poll [[:poll]]
        2 ok poll [[:poll {"k" [[4 1]]}]]
        "#,
    );
    assert_errors(&results, false, "(:duplicate)");
    assert_has(
        &error(&results, "duplicate"),
        r#"{:key "k", :value 1, :count 2, :offsets [0 4]}"#,
    );
}

/// Checks a history that sends the messages 1 to 4 to key k, at offsets 0 to 3, and continues with
/// `lines`.
fn with_four_messages(lines: &str) -> Edn {
    let mut all = String::new();
    for value in 1..=4 {
        let offset = value - 1;
        all += &format!("0 invoke send [[:send \"k\" {value}]]\n");
        all += &format!("0 ok send [[:send \"k\" [{offset} {value}]]]\n");
    }
    // A poll returns all messages, so that none is lost.
    all += "9 invoke poll [[:poll]]\n9 ok poll [[:poll {\"k\" [[0 1] [1 2] [2 3] [3 4]]}]]\n";
    kafka(&(all + lines))
}

#[test]
fn a_poll_with_a_gap_is_an_internal_skip() {
    let results = with_four_messages(
        r#"
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1] [3 4]]}]]
        "#,
    );
    assert_errors(&results, false, "(:int-poll-skip)");
    assert_has(
        &error(&results, "int-poll-skip"),
        r#"{:key "k", :values [1 4], :delta 3, :skipped (2 3)}"#,
    );
}

#[test]
fn a_poll_that_goes_backwards_is_internally_nonmonotonic() {
    for (polled, values, delta) in [("[2 3] [1 2]", "[3 2]", -1), ("[1 2] [1 2]", "[2 2]", 0)] {
        let results = with_four_messages(&format!(
            "1 invoke poll [[:poll]]\n1 ok poll [[:poll {{\"k\" [{polled}]}}]]"
        ));
        assert_errors(&results, false, "(:int-nonmonotonic-poll)");
        assert_has(
            &error(&results, "int-nonmonotonic-poll"),
            &format!("{{:key \"k\", :values {values}, :delta {delta}}}"),
        );
    }
}

#[test]
fn a_gap_between_two_polls_is_a_skip() {
    let results = with_four_messages(
        r#"
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1]]}]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[2 3]]}]]
        "#,
    );
    assert_errors(&results, false, "(:poll-skip)");
    assert_has(
        &error(&results, "poll-skip"),
        r#"{:key "k", :delta 2, :skipped (2)}"#,
    );
}

#[test]
fn a_poll_that_repeats_an_earlier_one_is_nonmonotonic() {
    let results = with_four_messages(
        r#"
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[1 2] [2 3]]}]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[1 2]]}]]
        "#,
    );
    assert_errors(&results, false, "(:nonmonotonic-poll)");
    assert_has(
        &error(&results, "nonmonotonic-poll"),
        r#"{:key "k", :values [3 2], :delta -1}"#,
    );
}

#[test]
fn an_assignment_resets_only_newly_assigned_keys() {
    let polls = |assigned: &str| {
        with_four_messages(&format!(
            r#"
            1 invoke poll [[:poll]]
            1 ok poll [[:poll {{"k" [[1 2]]}}]]
            1 invoke assign {assigned}
            1 ok assign {assigned}
            1 invoke poll [[:poll]]
            1 ok poll [[:poll {{"k" [[0 1]]}}]]
            "#
        ))
    };
    assert_errors(&polls(r#"["k" "other"]"#), false, "(:nonmonotonic-poll)");
    assert_errors(&polls(r#"["other"]"#), true, "()");
}

#[test]
fn the_order_ignores_other_processes_and_indeterminate_polls() {
    let results = with_four_messages(
        r#"
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[2 3]]}]]
        2 invoke poll [[:poll]]
        2 ok poll [[:poll {"k" [[0 1]]}]]
        1 invoke poll [[:poll]]
        1 info poll [[:poll]]
        3 invoke poll [[:poll]]
        3 ok poll [[:poll {"k" [[0 1]]}]]
        "#,
    );
    assert_errors(&results, true, "()");
}

#[test]
fn a_send_with_a_smaller_offset_than_the_last_is_nonmonotonic() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [5 1]]]
        0 invoke send [[:send "k" 2]]
        0 ok send [[:send "k" [4 2]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[4 2] [5 1]]}]]
        "#,
    );
    assert_errors(&results, false, "(:nonmonotonic-send)");
    assert_has(
        &error(&results, "nonmonotonic-send"),
        r#"{:key "k", :values [1 2], :delta -1}"#,
    );
}

#[test]
fn sends_of_a_transaction_may_have_gaps_but_not_go_backwards() {
    let results = kafka(
        r#"
        0 invoke txn [[:send "k" 1] [:send "k" 3]]
        1 invoke send [[:send "k" 2]]
        1 ok send [[:send "k" [1 2]]]
        0 ok txn [[:send "k" [0 1]] [:send "k" [2 3]]]
        2 invoke poll [[:poll]]
        2 ok poll [[:poll {"k" [[0 1] [1 2] [2 3]]}]]
        "#,
    );
    assert_errors(&results, true, "(:int-send-skip)");
    assert_has(&results, "{:bad-error-types ()}");
    let results = kafka(
        r#"
        0 invoke txn [[:send "k" 1] [:send "k" 2]]
        0 ok txn [[:send "k" [1 1]] [:send "k" [0 2]]]
        2 invoke poll [[:poll]]
        2 ok poll [[:poll {"k" [[0 2] [1 1]]}]]
        "#,
    );
    assert_errors(&results, false, "(:int-nonmonotonic-send)");
}

#[test]
fn a_transaction_that_polls_its_own_message_is_a_precommitted_read() {
    let results = kafka(
        r#"
        1 invoke send [[:send "other" 1]]
        1 ok send [[:send "other" [0 1]]]
        0 invoke txn [[:send "k" 1] [:poll]]
        0 ok txn [[:send "k" [0 1]] [:poll {"k" [[0 1]], "other" [[0 1]]}]]
        "#,
    );
    assert_errors(&results, false, "(:precommitted-read)");
    assert_has(
        &error(&results, "precommitted-read"),
        r#"{:key "k", :value 1}"#,
    );
}

#[test]
fn transactions_that_poll_each_other_are_g1c() {
    let results = kafka(
        r#"
        0 invoke txn [[:send "a" 1] [:poll]]
        1 invoke txn [[:send "b" 1] [:poll]]
        0 ok txn [[:send "a" [0 1]] [:poll {"b" [[0 1]]}]]
        1 ok txn [[:send "b" [0 1]] [:poll {"a" [[0 1]]}]]
        "#,
    );
    assert_errors(&results, false, "(:G1c)");
    let cycle = error(&results, "G1c");
    assert_has(
        &cycle,
        r#"{:type :G1c, :steps ({:type :wr, :key "a", :value 1} {:type :wr, :key "b", :value 1})}"#,
    );
    assert_eq!(cycle.get("cycle").unwrap().as_seq().unwrap().len(), 3);
}

#[test]
fn polling_a_message_before_it_is_sent_is_g1c_realtime() {
    let results = kafka(
        r#"
        0 invoke poll [[:poll]]
        0 ok poll [[:poll {"k" [[0 1]]}]]
        1 invoke send [[:send "k" 1]]
        1 ok send [[:send "k" [0 1]]]
        "#,
    );
    assert_errors(&results, false, "(:G1c-realtime)");
    let steps = error(&results, "G1c-realtime")
        .get("steps")
        .unwrap()
        .clone();
    let types: Vec<Option<Edn>> = steps
        .as_seq()
        .unwrap()
        .iter()
        .map(|step| step.get("type").cloned())
        .collect();
    assert!(types.contains(&Some(Edn::kw("wr"))) && types.contains(&Some(Edn::kw("realtime"))));
}

#[test]
fn an_empty_history_of_logs_is_not_valid() {
    assert_errors(
        &kafka("0 invoke crash\n0 info crash"),
        false,
        "(:empty-transaction-graph)",
    );
}

#[test]
fn the_lag_of_a_poll_starts_when_the_next_message_is_known() {
    let results = kafka(
        r#"
        1 invoke assign ["k"]
        1 ok assign ["k"]
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        0 invoke send [[:send "k" 2]]
        0 ok send [[:send "k" [1 2]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1]]}]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {}]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[1 2]]}]]
        "#,
    );
    // Offset 1 is known at 50 ms. The poll that starts at 80 ms still returns only offset 0.
    assert_has(
        &results,
        r#"{:valid? true,
            :worst-realtime-lag {:time 0.08, :process 1, :key "k", :lag 0.03}}"#,
    );
}

#[test]
fn only_the_largest_gaps_are_listed() {
    let mut lines = String::new();
    for value in 0..40 {
        lines += &format!("0 invoke send [[:send \"k\" {value}]]\n");
        lines += &format!("0 ok send [[:send \"k\" [{value} {value}]]]\n");
    }
    let all: Vec<String> = (0..40).map(|value| format!("[{value} {value}]")).collect();
    lines += "99 invoke poll [[:poll]]\n99 ok poll [[:poll {\"k\" [";
    lines += &all.join(" ");
    lines += "]}]]\n";
    for to in 2..22 {
        lines += &format!("{to} invoke poll [[:poll]]\n");
        lines += &format!("{to} ok poll [[:poll {{\"k\" [[0 0] [{to} {to}]]}}]]\n");
    }
    let results = kafka(&lines);
    assert_errors(&results, false, "(:int-poll-skip)");
    let found = results.get("int-poll-skip").unwrap();
    assert_has(found, "{:count 20}");
    let deltas: Vec<i64> = found
        .get("errs")
        .unwrap()
        .as_seq()
        .unwrap()
        .iter()
        .map(|error| error.get("delta").unwrap().as_int().unwrap())
        .collect();
    assert_eq!(deltas, [14, 15, 16, 17, 18, 19, 20, 21]);
}

#[test]
fn a_malformed_transaction_gives_an_unknown_verdict() {
    for value in [
        "nil",
        "[[:pull]]",
        "[[:pull \"k\" 1]]",
        "[[:pull {}]]",
        "[[:poll [1]]]",
        "[[:poll {\"k\" [[0]]}]]",
        "[7]",
    ] {
        let results = kafka(&format!("0 invoke poll [[:poll]]\n0 ok poll {value}"));
        assert_has(&results, "{:valid? :unknown}");
    }
}

/// The types of errors for each kind of reply. All types except `:int-send-skip` make a history
/// invalid (`allowed-error-types`). `run_engine/answers.rs` tests how clients record replies.
#[test]
fn the_errors_match_jepsens() {
    const CYCLES: &str = "cycles!";
    const EXCEPTION: &str = "lost-write-cases throws on a key whose polls were all empty";
    const NO_WRITER: &str = "wr-graph throws on a message that was never sent";
    let send = |message: i64, offset: i64| {
        format!(
            "0 invoke send [[:send \"k\" {message}]]
             0 ok send [[:send \"k\" [{offset} {message}]]]\n"
        )
    };
    let sent = |kind: &str, message: i64| {
        format!(
            "2 invoke send [[:send \"k\" {message}]]
             2 {kind} send [[:send \"k\" {message}]]\n"
        )
    };
    let poll = |messages: &str| {
        format!("1 invoke poll [[:poll]]\n1 ok poll [[:poll {{\"k\" {messages}}}]]\n")
    };
    let one = send(1, 0);
    let two = send(1, 0) + &send(2, 1);
    let rows: &[(&str, &str, &str, String)] = &[
        ("no operations", CYCLES, "()", String::new()),
        (
            "nothing was sent or polled",
            CYCLES,
            "(:empty-transaction-graph)",
            "0 invoke assign [\"k\"]\n0 ok assign [\"k\"]".to_owned(),
        ),
        (
            "ok: polled in order",
            "analysis",
            "()",
            two.clone() + &poll("[[0 1] [1 2]]"),
        ),
        (
            "ok: not polled",
            "unseen",
            "(:unseen)",
            two.clone() + &poll("[[0 1]]"),
        ),
        (
            "ok: skipped by polls",
            "lost-write-cases",
            "(:lost-write :unseen)",
            two.clone() + &poll("[[1 2]]"),
        ),
        (
            "ok: in the wrong order",
            "int-poll-skip+nonmonotonic-cases",
            "(:int-nonmonotonic-poll)",
            two.clone() + &poll("[[1 2] [0 1]]"),
        ),
        (
            "ok: sends with decreasing offsets",
            "nonmonotonic-send-cases",
            "(:nonmonotonic-send)",
            send(1, 1) + &send(2, 0) + &poll("[[0 2] [1 1]]"),
        ),
        (
            "ok: a gap between offsets is not a skipped message",
            "index-seq",
            "()",
            send(1, 3) + &send(2, 70) + &poll("[[3 1] [70 2]]"),
        ),
        (
            "fail: a send that was polled",
            "g1a-cases",
            "(:G1a)",
            one.clone() + &sent("fail", 2) + &poll("[[0 1] [1 2]]"),
        ),
        (
            "fail: a send that was not polled",
            "must-have-committed?",
            "()",
            one.clone() + &sent("fail", 2) + &poll("[[0 1]]"),
        ),
        (
            "info: a send that was polled",
            "must-have-committed?",
            "()",
            one.clone() + &sent("info", 2) + &poll("[[0 1] [1 2]]"),
        ),
        (
            "info: a send that was not polled",
            "must-have-committed?",
            "()",
            one.clone() + &sent("info", 2) + &poll("[[0 1]]"),
        ),
        (
            "info: a send with a known offset that was not polled",
            "must-have-committed?",
            "()",
            one.clone()
                + "2 invoke send [[:send \"k\" 2]]\n2 info send [[:send \"k\" [1 2]]]\n"
                + &send(3, 2)
                + &poll("[[0 1] [2 3]]"),
        ),
        (
            "fail: a send with a smaller offset than the previous send",
            "nonmonotonic-send-cases",
            "(:G1a)",
            send(1, 1)
                + "0 invoke send [[:send \"k\" 2]]\n0 fail send [[:send \"k\" 2]]\n"
                + &poll("[[0 2] [1 1]]"),
        ),
        (
            "info: a poll that returned known messages again",
            "poll-skip+nonmonotonic-cases-per-process",
            "(:nonmonotonic-poll)",
            one.clone()
                + &poll("[[0 1]]")
                + "1 invoke poll [[:poll]]\n1 info poll [[:poll {\"k\" [[0 1]]}]]",
        ),
        (
            "info: a poll after a timeout, a missing field or another type",
            "op-reads",
            "(:unseen)",
            one.clone() + "1 invoke poll [[:poll]]\n1 info poll [[:poll]]",
        ),
        (
            "null: a poll without messages after a poll with messages",
            "op-reads",
            "()",
            one.clone() + &poll("nil") + &poll("[[0 1]]"),
        ),
        (
            "null: all polls are without messages",
            EXCEPTION,
            "(:unseen)",
            one.clone() + &poll("nil"),
        ),
        (
            "null: as an offset",
            "version-orders-reduce-mop",
            "()",
            one.clone() + &poll("[[nil 1]]"),
        ),
        (
            "null: as a message",
            "version-orders",
            "()",
            "0 invoke send [[:send \"k\" nil]]\n0 ok send [[:send \"k\" [0 nil]]]\n".to_owned()
                + &poll("[[0 nil]]"),
        ),
        (
            "another type: a number that became text",
            NO_WRITER,
            "(:inconsistent-offsets :lost-write :unseen :unwritten-read)",
            one.clone() + &poll("[[0 \"1\"]]"),
        ),
        (
            "a wide number as a message",
            "version-orders",
            "()",
            "0 invoke send [[:send \"k\" 1267650600228229401496703205376]]
             0 ok send [[:send \"k\" [0 1267650600228229401496703205376]]]\n"
                .to_owned()
                + &poll("[[0 1267650600228229401496703205376]]"),
        ),
        (
            "twice in one poll",
            "int-poll-skip+nonmonotonic-cases",
            "(:int-nonmonotonic-poll)",
            one.clone() + &poll("[[0 1] [0 1]]"),
        ),
        (
            "twice, in two polls",
            "poll-skip+nonmonotonic-cases",
            "(:nonmonotonic-poll)",
            one.clone() + &poll("[[0 1]]") + &poll("[[0 1]]"),
        ),
        (
            "twice, with an empty poll between them",
            STRICTER,
            "(:nonmonotonic-poll)",
            one.clone() + &poll("[[0 1]]") + &poll("[]") + &poll("[[0 1]]"),
        ),
        (
            "twice in the log",
            "duplicate-cases",
            "(:duplicate :nonmonotonic-poll)",
            one.clone() + &poll("[[0 1]]") + &poll("[]") + &poll("[[1 1]]"),
        ),
        (
            "two messages at one offset",
            "version-orders",
            "(:inconsistent-offsets)",
            "0 invoke send [[:send \"k\" 1]]\n3 invoke send [[:send \"k\" 2]]
             0 ok send [[:send \"k\" [0 1]]]\n3 ok send [[:send \"k\" [0 2]]]\n"
                .to_owned()
                + &poll("[[0 1]]")
                + &poll("[]")
                + &poll("[[0 2]]"),
        ),
        (
            "an offset below 0 is outside of the log",
            "datafy-version-order-log",
            "()",
            one.clone() + &sent("info", 2) + &poll("[[0 1] [-1 2]]"),
        ),
        (
            "late: acknowledged after it was polled",
            "analysis",
            "()",
            "0 invoke send [[:send \"k\" 1]]\n".to_owned()
                + &poll("[[0 1]]")
                + "0 ok send [[:send \"k\" [0 1]]]",
        ),
        (
            "late: polled before its send, which failed",
            "g1a-cases",
            "(:G1a)",
            one.clone() + &poll("[[0 1] [1 2]]") + &sent("fail", 2),
        ),
        (
            "late: sent after it was polled",
            CYCLES,
            "(:G1c-realtime)",
            poll("[[0 1]]") + &one,
        ),
        (
            "late: sent after it was polled, with another operation in flight",
            CYCLES,
            "(:G1c-realtime)",
            "2 invoke poll [[:poll]]\n".to_owned()
                + &poll("[[0 1]]")
                + "2 ok poll [[:poll {}]]\n"
                + &one,
        ),
        (
            "a message that was never sent",
            NO_WRITER,
            "(:unwritten-read)",
            one.clone() + &poll("[[0 1] [1 2]]"),
        ),
    ];
    for (replies, source, types, lines) in rows {
        println!("{replies} (jepsen.tests.kafka/{source})");
        assert_errors(&kafka(lines), types.trim() == "()", types);
    }
}

/// If a polled key has only offsets outside of the log, Jepsen's `lost-write-cases` throws.
#[test]
fn messages_at_negative_offsets_only_are_unknown() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [-1 1]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[-1 1]]}]]
        "#,
    );
    assert_has(&results, "{:valid? :unknown}");
}

/// As in Jepsen's `int-poll-skip+nonmonotonic-cases`.
#[test]
fn a_poll_may_repeat_messages_after_its_key_is_reassigned() {
    let rebalanced = |key: &str| {
        let text = format!(
            r#"
            {{:type :invoke, :process 0, :f :send, :value [[:send "k" 1]]}}
            {{:type :ok, :process 0, :f :send, :value [[:send "k" [0 1]]]}}
            {{:type :invoke, :process 1, :f :poll, :value [[:poll]]}}
            {{:type :ok, :process 1, :f :poll, :value [[:poll {{"k" [[0 1] [0 1]]}}]],
              :rebalance-log [{{:keys ["other"]}} {{:keys ["{key}"]}}]}}
            "#
        );
        verdict("kafka", &text.parse().unwrap(), &Setting::new(1))
    };
    assert_errors(&rebalanced("k"), true, "()");
    assert_errors(&rebalanced("l"), false, "(:int-nonmonotonic-poll)");
}

/// As in Jepsen's `realtime-lag`, an assignment preserves the position in a key, and a subscription
/// resets it.
#[test]
fn the_lag_counts_from_the_last_polled_message() {
    let lag = |f: &str| {
        let results = kafka(&format!(
            r#"
            0 invoke send [[:send "k" 1]]
            0 ok send [[:send "k" [0 1]]]
            1 invoke poll [[:poll]]
            1 ok poll [[:poll {{"k" [[0 1]]}}]]
            1 invoke poll [[:poll]]
            1 ok poll [[:poll {{}}]]
            0 invoke send [[:send "k" 2]]
            0 ok send [[:send "k" [1 2]]]
            1 invoke {f} ["k" "l"]
            1 ok {f} ["k" "l"]
            1 invoke poll [[:poll]]
            1 ok poll [[:poll {{}}]]
            "#
        ));
        results.get("worst-realtime-lag").cloned().unwrap()
    };
    let preserved = edn(r#"{:time 0.1, :process 1, :key "k", :lag 0.03}"#);
    assert_eq!(lag("assign"), preserved);
    // The first of several equal lags.
    let reset = edn(r#"{:time 0.02, :process 1, :key "k", :lag 0.0}"#);
    assert_eq!(lag("subscribe"), reset);
    // A send has no lag.
    let sends = kafka("0 invoke send [[:send \"k\" 1]]\n0 ok send [[:send \"k\" [0 1]]]");
    assert_has(&sends, "{:worst-realtime-lag {:time 0.0, :lag 0.0}}");
}

#[test]
fn each_key_of_a_poll_has_its_own_lag() {
    let results = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        0 invoke send [[:send "k" 2]]
        0 ok send [[:send "k" [1 2]]]
        0 invoke send [[:send "l" 3]]
        0 ok send [[:send "l" [0 3]]]
        0 invoke send [[:send "l" 4]]
        0 ok send [[:send "l" [1 4]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" [[0 1]] "l" [[0 3] [1 4]]}]]
        "#,
    );
    assert_has(
        &results,
        r#"{:worst-realtime-lag {:time 0.08, :process 1, :key "k", :lag 0.05}}"#,
    );
    // An empty poll lags behind the first message of the key.
    let empty = kafka(
        r#"
        0 invoke send [[:send "k" 1]]
        0 ok send [[:send "k" [0 1]]]
        1 invoke poll [[:poll]]
        1 ok poll [[:poll {"k" []}]]
        "#,
    );
    assert_has(
        &empty,
        r#"{:worst-realtime-lag {:time 0.02, :process 1, :key "k", :lag 0.01}}"#,
    );
}

/// Returns the results of a run with the nodes n0 and n1, and a client of each.
fn check_two_nodes(operations: &str) -> Edn {
    verdict("kafka", &operations.parse().unwrap(), &Setting::new(2))
}

/// Returns the operations of a client of `node` that polls key k from offset 0 and gets these
/// replies.
fn reader(node: u64, polls: &[&str]) -> String {
    let assign = ":f :assign, :value [\"k\"], :seek-to-beginning? true";
    let mut operations = format!(
        "{{:type :invoke, :process {node}, {assign}}} {{:type :ok, :process {node}, {assign}}}\n"
    );
    for reply in polls {
        let (kind, value) = match *reply {
            "" => ("fail", "[[:poll]]".to_owned()),
            messages => ("ok", format!("[[:poll {{\"k\" {messages}}}]]")),
        };
        operations += &format!(
            "{{:type :invoke, :process {node}, :f :poll, :value [[:poll]]}}
             {{:type :{kind}, :process {node}, :f :poll, :value {value}}}\n"
        );
    }
    operations
}

/// Two messages that a client of n0 sends.
const TWO_SENT: &str = r#"
    {:type :invoke, :process 0, :f :send, :value [[:send "k" 1]]}
    {:type :ok, :process 0, :f :send, :value [[:send "k" [0 1]]]}
    {:type :invoke, :process 0, :f :send, :value [[:send "k" 2]]}
    {:type :ok, :process 0, :f :send, :value [[:send "k" [1 2]]]}
"#;

#[test]
fn each_node_must_deliver_every_acknowledged_message() {
    let all = reader(0, &["[[0 1] [1 2]]"]);
    let of = |polls: &[&str]| check_two_nodes(&(TWO_SENT.to_owned() + &all + &reader(1, polls)));
    assert_errors(&of(&["[[0 1]]", "[[1 2]]"]), true, "()");
    let lacks_last = of(&["[[0 1]]", "[]", "[]", "[]"]);
    assert_errors(&lacks_last, false, "(:undelivered)");
    assert_has(
        &error(&lacks_last, "undelivered"),
        r#"{:key "k", :value 2}"#,
    );
    // Later messages show at once that the node will not deliver the first one.
    assert_errors(&of(&["[[1 2]]"]), false, "(:undelivered)");
}

#[test]
fn a_node_that_does_not_answer_the_last_polls_is_safe() {
    let all = reader(0, &["[[0 1] [1 2]]"]);
    let unanswered = reader(1, &["[[0 1]]", "[]", "", ""]);
    let results = check_two_nodes(&(TWO_SENT.to_owned() + &all + &unanswered));
    assert_errors(&results, true, "()");
    assert_eq!(
        warning(&results),
        "the last polls at n1 failed, so its clients lack 1 acknowledged message: \
         nobody knows whether it would deliver them"
    );
    // No client got message 2.
    let results = check_two_nodes(&(TWO_SENT.to_owned() + &unanswered));
    assert_has(&results, "{:valid? :unknown, :error-types (:unseen)}");
    let refused = reader(0, &["[[0 1]]", "[]", "[]", "[]"]);
    let results = check_two_nodes(&(TWO_SENT.to_owned() + &refused + &unanswered));
    assert_has(&results, "{:valid? false, :error-types (:unseen)}");
}

#[test]
fn another_client_of_the_node_may_replace_one_without_replies() {
    let cut_off = reader(1, &["[]", "[]", "[]", ""]);
    let all = reader(3, &["[[0 1] [1 2]]"]);
    let results = check_two_nodes(&(TWO_SENT.to_owned() + &cut_off + &all));
    assert_errors(&results, true, "()");
    assert_eq!(results.get("warnings"), None);
}

#[test]
fn nodes_must_not_make_up_committed_offsets() {
    let assign = |committed: &str| {
        format!(
            r#"{{:type :invoke, :process 1, :f :assign, :value ["k" "l"]}}
               {{:type :ok, :process 1, :f :assign, :value ["k" "l"], :committed {committed}}}"#
        )
    };
    let polled = TWO_SENT.to_owned()
        + r#"{:type :invoke, :process 0, :f :poll, :value [[:poll]]}
             {:type :ok, :process 0, :f :poll, :value [[:poll {"k" [[0 1] [1 2]]}]]}"#;
    // The client committed offset 1. Nodes may return the next offset, and may lag behind.
    for committed in [r#"{"k" 1}"#, r#"{"k" 2 "l" 0}"#, r#"{"k" 0}"#, "{}"] {
        let results = check_two_nodes(&(polled.clone() + &assign(committed)));
        assert_errors(&results, true, "()");
    }
    for (committed, error_has) in [
        (
            r#"{"k" 3}"#,
            r#"{:key "k", :offset 3, :greatest-committed 1}"#,
        ),
        (
            r#"{"l" 1}"#,
            r#"{:key "l", :offset 1, :greatest-committed nil}"#,
        ),
    ] {
        let later = r#"{:type :invoke, :process 0, :f :send, :value [[:send "l" 3]]}
                       {:type :ok, :process 0, :f :send, :value [[:send "l" [0 3]]]}
                       {:type :invoke, :process 0, :f :poll, :value [[:poll]]}
                       {:type :ok, :process 0, :f :poll, :value [[:poll {"l" [[0 3]]}]]}"#;
        let results = check_two_nodes(&(polled.clone() + &assign(committed) + later));
        assert_errors(&results, false, "(:uncommitted-offset)");
        assert_has(&error(&results, "uncommitted-offset"), error_has);
    }
    // A poll that failed may have committed any message.
    let failed = r#"{:type :invoke, :process 2, :f :poll, :value [[:poll]]}
                    {:type :info, :process 2, :f :poll, :value [[:poll]]}"#;
    let end = reader(0, &["[[0 1] [1 2]]"]);
    let of =
        |committed| check_two_nodes(&(TWO_SENT.to_owned() + failed + &assign(committed) + &end));
    assert_errors(&of(r#"{"k" 2}"#), true, "()");
    assert_errors(&of(r#"{"k" 3}"#), false, "(:uncommitted-offset)");
}

#[test]
fn a_node_that_forgets_committed_offsets_causes_a_warning() {
    let assign = |committed: &str| {
        format!(
            r#"{{:type :invoke, :process 0, :f :assign, :value ["k"]}}
               {{:type :ok, :process 0, :f :assign, :value ["k"], :committed {committed}}}"#
        )
    };
    let polled = TWO_SENT.to_owned() + &reader(0, &["[[0 1] [1 2]]"]);
    let forgotten = polled + &assign("{}").repeat(3);
    let results = check_two_nodes(&forgotten);
    assert_errors(&results, true, "()");
    assert_eq!(
        warning(&results),
        "n0 acknowledged committed offsets, but never returned one, so its new clients poll old \
         messages again"
    );
    let results = check_two_nodes(&(forgotten + &assign(r#"{"k" 1}"#)));
    assert_eq!(results.get("warnings"), None);
}

#[test]
fn a_committed_offset_may_be_that_of_the_next_message() {
    let of = |committed: &str| {
        let history = format!(
            r#"{{:type :invoke, :process 1, :f :assign, :value ["k" "l"]}}
               {{:type :ok, :process 1, :f :assign, :value ["k" "l"], :committed {committed}}}
               {{:type :invoke, :process 0, :f :send, :value [[:send "k" 1]]}}
               {{:type :ok, :process 0, :f :send, :value [[:send "k" [1000 1]]]}}"#
        );
        check_two_nodes(&(history + &reader(0, &["[[1000 1]]"])))
    };
    assert_errors(&of(r#"{"k" 1000, "l" 1000}"#), true, "()");
    assert_errors(&of(r#"{"k" 1001}"#), false, "(:uncommitted-offset)");
}

#[test]
fn an_empty_poll_keeps_the_position_of_a_client() {
    let third = r#"{:type :invoke, :process 0, :f :send, :value [[:send "k" 3]]}
                   {:type :ok, :process 0, :f :send, :value [[:send "k" [2 3]]]}"#;
    let of = |polls: &[&str]| {
        // Without this key, the client is not a reader that must get all messages.
        let client = reader(1, polls).replace(", :seek-to-beginning? true", "");
        let all = reader(0, &["[[0 1] [1 2] [2 3]]"]);
        check_two_nodes(&(TWO_SENT.to_owned() + third + &client + &all))
    };
    assert_errors(&of(&["[[0 1]]", "[]", "[[1 2]]"]), true, "()");
    let skipped = of(&["[[0 1]]", "[]", "[]", "[[2 3]]"]);
    assert_errors(&skipped, false, "(:poll-skip)");
    assert_has(&error(&skipped, "poll-skip"), "{:skipped (2)}");
    // A client of Maelstrom may have got message 2 in the poll that failed.
    assert_errors(&of(&["[[0 1]]", "", "[]", "[[2 3]]"]), true, "()");
}

#[test]
fn a_reader_that_begins_in_the_middle_must_get_the_rest() {
    let of = |polls: &[&str]| {
        let middle = reader(0, polls).replace(":seek-to-beginning? true", r#":offsets {"k" 1}"#);
        check_two_nodes(&(TWO_SENT.to_owned() + &reader(0, &["[[0 1] [1 2]]"]) + &middle))
    };
    assert_errors(&of(&["[[1 2]]"]), true, "()");
    let refused = of(&["[]", "[]", "[]"]);
    assert_errors(&refused, false, "(:undelivered)");
    assert_has(&error(&refused, "undelivered"), "{:value 2, :from 1}");
}

#[test]
fn a_node_that_polls_other_messages_has_answered() {
    let texts = reader(0, &[r#"[[0 "1"] [1 "2"]]"#]);
    let results = check_two_nodes(&(TWO_SENT.to_owned() + &texts));
    assert_has(&results, "{:valid? false}");
    assert_eq!(results.get("warnings"), None);
}

#[test]
fn the_first_poll_of_a_client_must_not_skip_uncommitted_messages() {
    let of = |committed: &str, polls: &[&str]| {
        let committed = format!(":committed {committed}");
        let client = reader(1, polls).replace(":seek-to-beginning? true", &committed);
        check_two_nodes(&(TWO_SENT.to_owned() + &reader(0, &["[[0 1] [1 2]]"]) + &client))
    };
    assert_errors(&of(r#"{"k" 0}"#, &["[[1 2]]"]), true, "()");
    assert_errors(&of("{}", &["[]", "[[0 1]]"]), true, "()");
    assert_errors(&of("{}", &["[]", "[[1 2]]"]), false, "(:poll-skip)");
}

//! lin-kv

use crate::support::{assert_has, assert_table, check, history, verdict};
use glomer_checkers::checker::Validity;
use glomer_checkers::edn::Edn;
use glomer_checkers::history::History;
use glomer_engine::internal::Workloads;
use glomer_engine::workloads::Setting;

fn lin_kv(lines: &str) -> Edn {
    check("lin-kv", lines)
}

#[track_caller]
fn assert_valid(valid: bool, lines: &str) {
    let results = lin_kv(lines);
    assert_eq!(
        results.get("valid?"),
        Some(&Edn::Bool(valid)),
        "{}",
        results.pretty(100)
    );
}

#[test]
fn sequential_operations_are_linearizable() {
    let results = lin_kv(
        "
        0 invoke read [1 nil]
        0 fail read [1 nil]
        0 invoke write [1 3]
        0 ok write [1 3]
        1 invoke read [1 nil]
        1 ok read [1 3]
        0 invoke cas [1 [3 4]]
        0 ok cas [1 [3 4]]
        1 invoke cas [1 [3 5]]
        1 fail cas [1 [3 5]]
        1 invoke read [1 nil]
        1 ok read [1 4]
        ",
    );
    assert_has(&results, "{:valid? true, :failures []}");
}

#[test]
fn a_stale_read_is_not_linearizable() {
    let results = lin_kv(
        "
        0 invoke write [1 3]
        0 ok write [1 3]
        0 invoke write [2 3]
        0 ok write [2 3]
        0 invoke write [1 4]
        0 ok write [1 4]
        1 invoke read [1 nil]
        1 ok read [1 3]
        ",
    );
    let write = ":process 0, :type :ok, :f :write, :value 4, :index 5, :time 50000000";
    let read = ":process 1, :type :ok, :f :read, :value 3, :index 7, :time 70000000";
    assert_has(
        &results,
        &format!(
            "{{:valid? false, :failures [1],
               :results {{1 {{:linearizable
                              {{:valid? false,
                                :configs ({{:model #knossos.model.CASRegister{{:value 4}},
                                            :last-op {{{write}}},
                                            :pending [{{:process 1, :type :invoke, :f :read,
                                                        :value 3, :index 6, :time 60000000}}]}}),
                                :final-paths ([{{:op {{{write}}},
                                                 :model #knossos.model.CASRegister{{:value 4}}}}
                                               {{:op {{{read}}},
                                                 :model #knossos.model.Inconsistent{{:msg
                                                   \"can't read 3 from register 4\"}}}}]),
                                :previous-ok {{{write}}},
                                :last-op {{{write}}},
                                :op {{{read}}}}},
                              :timeline {{:valid? true}},
                              :valid? false}},
                          2 {{:linearizable
                              {{:valid? true,
                                :configs ({{:model #knossos.model.CASRegister{{:value 3}},
                                            :last-op {{:process 0, :type :ok, :f :write,
                                                       :value 3, :index 3, :time 30000000}},
                                            :pending []}}),
                                :final-paths ()}},
                              :timeline {{:valid? true}},
                              :valid? true}}}}}}"
        ),
    );
}

#[test]
fn concurrent_operations_may_take_effect_in_any_order() {
    // Lowe's example: the writes must take effect in the reverse order of their invocations.
    let reversed = "
        0 invoke write [1 1]
        1 invoke write [1 2]
        2 invoke write [1 3]
        3 invoke read [1 nil]
        3 ok read [1 3]
        3 invoke read [1 nil]
        3 ok read [1 2]
        3 invoke read [1 nil]
        3 ok read [1 1]
        ";
    let returns = "
        0 ok write [1 1]
        1 ok write [1 2]
        2 ok write [1 3]
        ";
    assert_valid(true, &format!("{reversed}{returns}"));
    // Each write takes effect only once.
    let again = "3 invoke read [1 nil]\n3 ok read [1 3]";
    assert_valid(false, &format!("{reversed}{again}{returns}"));
}

#[test]
fn a_value_that_was_read_cannot_disappear() {
    // Sequentially consistent, but the second read is stale.
    assert_valid(
        false,
        "
        9 invoke write [1 0]
        9 ok write [1 0]
        0 invoke write [1 1]
        1 invoke read [1 nil]
        1 ok read [1 1]
        2 invoke read [1 nil]
        2 ok read [1 0]
        0 ok write [1 1]
        ",
    );
}

#[test]
fn an_overwritten_write_need_not_be_read() {
    // Writes 1 and 2 are both in flight at the read of 3. Each may take effect before or after it.
    let lines = |last: u8| {
        format!(
            "
            0 invoke write [1 1]
            1 invoke write [1 2]
            2 invoke write [1 3]
            2 ok write [1 3]
            3 invoke read [1 nil]
            3 ok read [1 3]
            0 ok write [1 1]
            1 ok write [1 2]
            3 invoke read [1 nil]
            3 ok read [1 {last}]
            "
        )
    };
    for last in [1, 2, 3] {
        assert_valid(true, &lines(last));
    }
    assert_valid(false, &lines(4));
}

#[test]
fn a_later_write_must_be_visible() {
    // The write of 2 starts after the first read of 1, and returns up to the second read of 1.
    assert_valid(
        false,
        "
        0 invoke write [1 1]
        0 ok write [1 1]
        3 invoke read [1 nil]
        3 ok read [1 1]
        1 invoke write [1 2]
        1 ok write [1 2]
        3 invoke read [1 nil]
        3 ok read [1 1]
        ",
    );
}

#[test]
fn a_cas_succeeds_only_on_the_expected_value() {
    let cas = |from: u8| {
        format!(
            "
            0 invoke write [1 1]
            0 ok write [1 1]
            0 invoke cas [1 [{from} 2]]
            0 ok cas [1 [{from} 2]]
            "
        )
    };
    assert_valid(true, &cas(1));
    assert_valid(false, &cas(3));
    // Of two cas operations that expect the same value, one must fail.
    assert_valid(
        false,
        "
        0 invoke write [1 1]
        0 ok write [1 1]
        0 invoke cas [1 [1 2]]
        1 invoke cas [1 [1 3]]
        0 ok cas [1 [1 2]]
        1 ok cas [1 [1 3]]
        ",
    );
    // Possible in one of the two orders.
    assert_valid(
        true,
        "
        0 invoke write [1 1]
        0 ok write [1 1]
        0 invoke cas [1 [2 3]]
        1 invoke cas [1 [1 2]]
        0 ok cas [1 [2 3]]
        1 ok cas [1 [1 2]]
        2 invoke read [1 nil]
        2 ok read [1 3]
        ",
    );
}

#[test]
fn an_indeterminate_operation_takes_effect_later_or_never() {
    let lines = |reads: &[&str]| {
        let mut lines = "
            0 invoke write [1 1]
            0 ok write [1 1]
            1 invoke write [1 2]
            1 info write [1 2]
            2 invoke cas [1 [2 3]]
            "
        .to_owned();
        for read in reads {
            lines += &format!("9 invoke read [1 nil]\n9 ok read [1 {read}]\n");
        }
        lines
    };
    for possible in [
        &["1", "1"][..],
        &["1", "2"],
        &["2", "2", "3"],
        &["1", "3"],
        &["3", "2"],
    ] {
        // The last case is impossible: the cas needs the indeterminate write, so 2 cannot be read
        // after 3.
        assert_valid(possible != ["3", "2"], &lines(possible));
    }
    for impossible in [&["2", "1"][..], &["1", "2", "1"], &["2", "3", "2"]] {
        assert_valid(false, &lines(impossible));
    }
}

#[test]
fn an_indeterminate_write_may_restore_the_old_value() {
    // The order is: the write of 1, the indeterminate write of 0, the cas.
    assert_valid(
        true,
        "
        0 invoke write [1 0]
        1 invoke write [1 0]
        1 ok write [1 0]
        2 invoke cas [1 [0 2]]
        3 invoke write [1 1]
        2 ok cas [1 [0 2]]
        3 ok write [1 1]
        4 invoke read [1 nil]
        4 ok read [1 2]
        ",
    );
}

#[test]
fn failed_operations_do_not_take_effect() {
    assert_valid(
        false,
        "
        0 invoke write [1 1]
        0 fail write [1 1]
        0 invoke read [1 nil]
        0 ok read [1 1]
        ",
    );
}

#[test]
fn the_results_list_pending_operations() {
    let results = lin_kv(
        "
        0 invoke write [1 1]
        0 ok write [1 1]
        1 invoke write [1 2]
        1 info write [1 2]
        9 invoke read [1 nil]
        9 ok read [1 7]
        2 invoke write [1 3]
        2 info write [1 3]
        ",
    );
    let register = results.get("results").unwrap().as_map().unwrap();
    let configs = register[0].1.get("linearizable").unwrap().get("configs");
    for config in configs.unwrap().as_seq().unwrap() {
        let pending = config.get("pending").unwrap().as_seq().unwrap();
        let values = pending.iter().map(|op| op.get("value").unwrap().as_int());
        let values: Vec<i64> = values.flatten().collect();
        assert_eq!(values, [2, 7]);
    }
}

#[test]
fn a_read_of_an_unwritten_value_is_invalid() {
    assert_valid(false, "0 invoke read [1 nil]\n0 ok read [1 7]");
}

/// Returns the first reason why a history is invalid.
fn why(lines: &str) -> String {
    let workloads = Workloads::default();
    let workload = workloads.get("lin-kv").unwrap();
    let verdict = workload.check(&Setting::new(1), &history(lines));
    assert_eq!(verdict.validity(), Validity::False, "{lines}");
    verdict.reasons()[0].to_string()
}

#[test]
fn a_read_of_null_says_that_the_key_has_no_value() {
    let read = "9 invoke read [1 nil]\n9 ok read [1 nil]\n";
    let write = "0 invoke write [1 3]\n0 ok write [1 3]\n";
    assert_valid(true, &format!("{read}{write}"));
    assert_eq!(
        why(&format!("{write}{read}")),
        "n0 said that key 1 does not exist, after a write to it had succeeded.
  It ended at 0.030 s on n0 (operation 2). It was possible until write 3 to key 1 ended at 0.010 s on n0 (operation 0).
  In every possible order, the state before it is 3.
  Maelstrom would accept this."
    );
}

/// Returns a history of writes of 3 and 4, and an operation that fails with this error after them.
fn failing(f: &str, value: &str, error: &str) -> History {
    let mut history = history(&format!(
        "0 invoke write [1 3]\n0 ok write [1 3]\n0 invoke write [1 4]\n0 ok write [1 4]
         1 invoke {f} [1 {value}]\n1 fail {f} [1 {value}]"
    ));
    let failed = history.0.last_mut().unwrap();
    failed.error = Some(Edn::vector([Edn::kw(error), "no".into()]));
    history
}

#[test]
fn errors_20_and_22_say_what_the_value_was_not() {
    let missing = "key-does-not-exist";
    let mismatch = "precondition-failed";
    for (f, value, error, is_valid) in [
        ("read", "nil", missing, false),
        ("write", "1", missing, false),
        ("cas", "[4 1]", missing, false),
        ("cas", "[4 1]", mismatch, false),
        ("cas", "[3 1]", mismatch, true),
        ("cas", "[4 1]", "abort", true),
        ("read", "nil", mismatch, true),
    ] {
        let failing = failing(f, value, error);
        for history in [
            History::from_jsonl(&failing.to_jsonl().unwrap()).unwrap(),
            failing,
        ] {
            let results = verdict("lin-kv", &history, &Setting::new(1));
            let found = results.get("valid?");
            assert_eq!(found, Some(&is_valid.into()), "{f} {value} {error}");
        }
    }
    // Some nodes report a missing key with error 22.
    let mut missing_key = failing("cas", "[4 1]", mismatch);
    missing_key.0.drain(..4);
    let results = verdict("lin-kv", &missing_key, &Setting::new(1));
    assert_has(&results, "{:valid? true}");
}

#[test]
fn every_key_is_checked_separately() {
    let results = lin_kv(
        "
        0 invoke write [\"b\" 1]
        1 invoke write [\"a\" 2]
        0 ok write [\"b\" 1]
        1 ok write [\"a\" 2]
        0 invoke read [\"b\" nil]
        1 invoke read [\"a\" nil]
        0 ok read [\"b\" 2]
        1 ok read [\"a\" 1]
        2 invoke read [\"c\" nil]
        ",
    );
    assert_has(&results, r#"{:valid? false, :failures ["a" "b"]}"#);
    assert_has(&lin_kv(""), "{:valid? true, :results {}, :failures []}");
}

#[test]
fn a_malformed_operation_gives_an_unknown_verdict() {
    for lines in [
        "0 invoke read",
        "0 invoke read [1 nil]\n0 ok read 7",
        "0 invoke cas [1 7]\n1 invoke cas [1 [7 8]]",
        "0 invoke swap [1 7]",
    ] {
        assert_has(&lin_kv(lines), "{:valid? :unknown}");
    }
}

/// The checker does not try all orders of concurrent writes.
#[test]
fn a_hundred_concurrent_writers_are_checked_fast() {
    let mut lines = String::new();
    for round in 0..20 {
        for process in 0..100 {
            lines += &format!("{process} invoke write [1 {process}]\n");
        }
        for process in (0..100).rev() {
            lines += &format!("{process} ok write [1 {process}]\n");
        }
        lines += &format!(
            "100 invoke read [1 nil]\n100 ok read [1 {}]\n",
            (round * 7) % 100
        );
    }
    assert_valid(true, &lines);
    assert_valid(
        false,
        &format!("{lines}100 invoke read [1 nil]\n100 ok read [1 1000]\n"),
    );
}

/// The checker does not try all subsets of indeterminate operations.
#[test]
fn dozens_of_indeterminate_operations_are_checked_fast() {
    let mut lines = String::new();
    for process in 0..40 {
        let from = process % 5;
        let to = (process * 3 + 1) % 5;
        if process % 2 == 0 {
            lines += &format!("{process} invoke write [1 {to}]\n{process} info write [1 {to}]\n");
        } else {
            lines += &format!("{process} invoke cas [1 [{from} {to}]]\n");
        }
    }
    for read in 0..200 {
        lines += &format!(
            "100 invoke write [1 {}]\n100 ok write [1 {}]\n",
            read % 5,
            read % 5
        );
        lines += &format!("101 invoke read [1 nil]\n101 ok read [1 {}]\n", read % 5);
    }
    assert_valid(true, &lines);
    assert_valid(
        false,
        &format!("{lines}101 invoke read [1 nil]\n101 ok read [1 9]\n"),
    );
}

/// The checker does not try all orders of equal operations.
#[test]
fn dozens_of_equal_concurrent_operations_are_checked_fast() {
    let lines = |middle: &str| {
        let mut lines = "0 invoke write [1 3]\n0 ok write [1 3]\n".to_owned();
        for (kind, offset) in [("invoke", 0), ("ok", 7)] {
            for number in 0..24 {
                let process = 1 + (number + offset) % 24;
                let change = if process % 2 == 0 { "[3 4]" } else { "[4 3]" };
                lines += &format!("{process} {kind} cas [1 {change}]\n");
            }
        }
        lines + middle
    };
    assert_valid(true, &lines("0 invoke read [1 nil]\n0 ok read [1 3]"));
    assert_valid(false, &lines("0 invoke read [1 nil]\n0 ok read [1 4]"));
}

/// The verdict for each kind of reply. `run_engine/answers.rs` tests how clients record replies.
#[test]
fn the_verdict_matches_maelstroms() {
    const STEP: &str = "knossos.model/CASRegister step";
    const FAILURES: &str = "knossos.history/complete and without-failures";
    const INFOS: &str = "knossos.linear/step and knossos.wgl/check, which skip :info";
    const OPEN: &str = "knossos.history/with-synthetic-infos";
    const ORDERS: &str = "knossos.linear/jit-linearizations";
    const KEYS: &str = "jepsen.independent/checker";
    const FAULTS: &str = "jepsen.independent/subhistories, which add the faults to every key";
    let write = |value: &str| format!("0 invoke write [1 {value}]\n0 ok write [1 {value}]\n");
    let read = |value: &str| format!("9 invoke read [1 nil]\n9 ok read [1 {value}]\n");
    let written = |value: &str, seen: &str| write(value) + &read(seen);
    let after = |lines: &str, seen: &str| format!("{}{lines}\n{}", write("1"), read(seen));
    let wide = "1267650600228229401496703205376";
    let next = "1267650600228229401496703205377";
    assert_table(
        "lin-kv",
        &[
            ("no operations", KEYS, "true", ""),
            ("ok: the written value", STEP, "true", &written("1", "1")),
            ("ok: another value", STEP, "false", &written("1", "2")),
            (
                "ok: a cas",
                STEP,
                "true",
                &after("2 invoke cas [1 [1 2]]\n2 ok cas [1 [1 2]]", "2"),
            ),
            (
                "ok: a cas from another value",
                STEP,
                "false",
                &after("2 invoke cas [1 [3 2]]\n2 ok cas [1 [3 2]]", "2"),
            ),
            (
                "ok: a cas that changed nothing",
                STEP,
                "false",
                &after("2 invoke cas [1 [1 2]]\n2 ok cas [1 [1 2]]", "1"),
            ),
            (
                "ok: a cas of a key that was never written",
                STEP,
                "false",
                "0 invoke cas [1 [0 1]]\n0 ok cas [1 [0 1]]",
            ),
            (
                "fail: a write that took effect",
                FAILURES,
                "false",
                &after("2 invoke write [1 2]\n2 fail write [1 2]", "2"),
            ),
            (
                "fail: a write without effect",
                FAILURES,
                "true",
                &after("2 invoke write [1 2]\n2 fail write [1 2]", "1"),
            ),
            (
                "fail: a cas that should have succeeded",
                FAILURES,
                "true",
                &after("2 invoke cas [1 [1 2]]\n2 fail cas [1 [1 2]]", "1"),
            ),
            (
                "fail: a read of an existing value",
                FAILURES,
                "true",
                &after("2 invoke read [1 nil]\n2 fail read [1 nil]", "1"),
            ),
            (
                "info: a write that took effect",
                INFOS,
                "true",
                &after("2 invoke write [1 2]\n2 info write [1 2]", "2"),
            ),
            (
                "info: a write without effect",
                INFOS,
                "true",
                &after("2 invoke write [1 2]\n2 info write [1 2]", "1"),
            ),
            (
                "info: a cas that cannot have taken effect",
                INFOS,
                "false",
                &after("2 invoke cas [1 [3 2]]\n2 info cas [1 [3 2]]", "2"),
            ),
            (
                "info: a read after a timeout, a missing field or another type",
                INFOS,
                "true",
                &after("2 invoke read [1 nil]\n2 info read [1 nil]", "1"),
            ),
            (
                "no completion: a write that took effect",
                OPEN,
                "true",
                &after("2 invoke write [1 2]", "2"),
            ),
            (
                "no completion: a write without effect",
                OPEN,
                "true",
                &after("2 invoke write [1 2]", "1"),
            ),
            (
                "no completion: a cas that cannot have taken effect",
                OPEN,
                "false",
                &after("2 invoke cas [1 [3 2]]", "2"),
            ),
            (
                "ok: two concurrent writes, of which the one that ended first took effect last",
                ORDERS,
                "true",
                &after(
                    "2 invoke write [1 2]\n3 invoke write [1 3]
                     2 ok write [1 2]\n3 ok write [1 3]",
                    "2",
                ),
            ),
            (
                "ok: two concurrent writes, and then the old value",
                ORDERS,
                "false",
                &after(
                    "2 invoke write [1 2]\n3 invoke write [1 3]
                     2 ok write [1 2]\n3 ok write [1 3]",
                    "1",
                ),
            ),
            (
                "faults between the operations",
                FAULTS,
                "true",
                &after(
                    "nemesis info start-partition nil\nnemesis info start-partition [1 2]",
                    "1",
                ),
            ),
            (
                "null: a key that was never written",
                STEP,
                "true",
                &read("nil"),
            ),
            ("another type: text", STEP, "false", &written("1", "\"1\"")),
            ("another type: a float", STEP, "false", &written("1", "1.0")),
            ("a wide number", STEP, "true", &written(wide, wide)),
            (
                "a wide number and its neighbour",
                STEP,
                "false",
                &written(wide, next),
            ),
            (
                "two cas operations that replace the same value",
                STEP,
                "false",
                &after(
                    "2 invoke cas [1 [1 2]]\n3 invoke cas [1 [1 2]]
                     2 ok cas [1 [1 2]]\n3 ok cas [1 [1 2]]",
                    "2",
                ),
            ),
            (
                "late: an indeterminate write that takes effect after another write",
                INFOS,
                "true",
                &after(
                    "2 invoke write [1 2]\n2 info write [1 2]\n3 invoke write [1 3]
                     3 ok write [1 3]\n9 invoke read [1 nil]\n9 ok read [1 3]",
                    "2",
                ),
            ),
            (
                "late: an indeterminate write that takes effect, and then the earlier value",
                INFOS,
                "false",
                &after(
                    "2 invoke write [1 2]\n2 info write [1 2]
                     9 invoke read [1 nil]\n9 ok read [1 2]",
                    "1",
                ),
            ),
            ("a value that was never written", STEP, "false", &read("1")),
            (
                "a value that was written to another key",
                KEYS,
                "false",
                &after("2 invoke read [2 nil]\n2 ok read [2 1]", "1"),
            ),
        ],
    );
}

#[test]
fn an_operation_that_ends_late_is_cited_with_its_start() {
    let text = why("0 invoke write [1 3]
         1 invoke read [1 nil]
         1 ok read [1 3]
         1 invoke write [1 4]
         1 ok write [1 4]
         0 ok write [1 3]
         1 invoke read [1 nil]
         1 ok read [1 3]");
    let start = "It had become possible with write 3 to key 1, which began at 0.000 s on n0";
    assert!(text.contains(start), "{text}");
}

#[test]
fn a_refused_write_of_a_node_gets_no_advice_for_logs() {
    let text =
        why("0 invoke write [1 3]\n0 fail write [1 3]\n0 invoke read [1 nil]\n0 ok read [1 3]");
    let refused =
        "Operation 0, write 3 to key 1, would explain it, but n0 refused it with a definite";
    assert!(text.contains(refused) && !text.contains(":info"), "{text}");
}

#[test]
fn a_refused_write_is_not_blamed_if_another_write_fits_as_well() {
    let text = why(
        "0 invoke write [1 3]\n0 ok write [1 3]\n0 invoke write [1 4]\n0 ok write [1 4]
         0 invoke write [1 3]\n0 fail write [1 3]\n0 invoke read [1 nil]\n0 ok read [1 3]",
    );
    assert!(
        text.contains("old value 3") && !text.contains("would explain it"),
        "{text}"
    );
}

#[test]
fn a_wrong_error_is_not_explained_by_another_failed_operation() {
    let history = r#"
        {:type :invoke, :process 0, :f :write, :value [1 3]} {:type :ok, :process 0, :f :write, :value [1 3]}
        {:type :invoke, :process 0, :f :write, :value [1 4]} {:type :fail, :process 0, :f :write, :value [1 4]}
        {:type :invoke, :process 0, :f :cas, :value [1 [3 5]]}
        {:type :fail, :process 0, :f :cas, :value [1 [3 5]], :error [:precondition-failed "no"]}"#;
    let workloads = Workloads::default();
    let workload = workloads.get("lin-kv").unwrap();
    let verdict = workload.check(&Setting::new(1), &history.parse().unwrap());
    let text = verdict.reasons()[0].to_string();
    assert!(
        text.contains("cas") && !text.contains("would explain it"),
        "{text}"
    );
}

#[test]
fn maelstrom_accepts_no_history_in_which_knossos_refuses_another_key() {
    let missing =
        "0 invoke write [1 3]\n0 ok write [1 3]\n9 invoke read [1 nil]\n9 ok read [1 nil]\n";
    let unwritten = "0 invoke read [2 nil]\n0 ok read [2 7]";
    let why = why(&format!("{missing}{unwritten}"));
    assert!(why.contains("key 1") && !why.contains("Maelstrom"), "{why}");
}

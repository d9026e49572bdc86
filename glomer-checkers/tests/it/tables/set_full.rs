//! broadcast and g-set

use crate::support::{STRICTER, assert_has, assert_table, check, history, verdict};
use glomer_engine::workloads::Setting;

#[test]
fn an_element_in_all_later_reads_is_stable() {
    let results = check(
        "broadcast",
        "
        0 invoke broadcast 1
        1 invoke read
        0 ok broadcast 1
        1 ok read []
        1 invoke read
        1 ok read [1]
        ",
    );
    assert_has(
        &results,
        "{:valid? true, :attempt-count 1, :stable-count 1, :lost-count 0, :lost (),
          :never-read-count 0, :never-read (), :stale-count 0, :stale (), :worst-stale (),
          :stable-latencies {0 0, 0.5 0, 0.95 0, 0.99 0, 1 0}, :duplicated {},
          :duplicated-count 0}",
    );
    assert_eq!(results.get("lost-latencies"), None);
}

/// As in Jepsen's `set-full-element-results`, an element counts as present 1 ns after the start of
/// the last read that missed it.
#[test]
fn an_element_is_stale_until_the_last_read_that_missed_it() {
    let mut history = history(
        "
        0 invoke add 1
        0 ok add 1
        1 invoke read
        1 ok read []
        1 invoke read
        1 ok read [1]
        ",
    );
    for (began, latency) in [(19_999_998, 9), (19_999_999, 10)] {
        history.0[2].time = began;
        assert_has(
            &verdict("g-set", &history, &Setting::new(1)),
            &format!(
                "{{:stable-latencies {{0 {latency}, 0.5 {latency}, 0.95 {latency},
                                     0.99 {latency}, 1 {latency}}}}}"
            ),
        );
    }
}

#[test]
fn an_acknowledged_element_that_no_later_read_returns_is_lost() {
    let results = check(
        "g-set",
        "
        0 invoke add 1
        0 ok add 1
        0 invoke add 2
        0 ok add 2
        1 invoke read
        1 ok read [2]
        ",
    );
    assert_has(
        &results,
        "{:valid? false, :lost (1), :lost-count 1, :stable-count 1,
          :lost-latencies {0 0, 0.5 0, 0.95 0, 0.99 0, 1 0}}",
    );
}

#[test]
fn an_element_that_disappears_is_lost() {
    let results = check(
        "g-set",
        "
        0 invoke add 1
        0 ok add 1
        1 invoke read
        1 ok read [1]
        1 invoke read
        1 ok read [1]
        1 invoke read
        1 ok read []
        ",
    );
    // The element is known at 10 ms. The last read that returned it began 30 ms later.
    assert_has(
        &results,
        "{:valid? false, :lost (1), :stable-count 0,
          :lost-latencies {0 30, 0.5 30, 0.95 30, 0.99 30, 1 30}}",
    );
}

#[test]
fn an_indeterminate_element_is_known_from_its_first_read() {
    let results = check(
        "g-set",
        "
        0 invoke add 1
        0 info add 1
        1 invoke read
        1 ok read [1]
        1 invoke read
        1 ok read []
        ",
    );
    assert_has(&results, "{:valid? false, :lost (1)}");
    let results = check(
        "g-set",
        "
        0 invoke add 1
        0 info add 1
        2 invoke add 2
        2 ok add 2
        1 invoke read
        1 ok read [2]
        ",
    );
    assert_has(&results, "{:valid? true, :never-read (1), :stable-count 1}");
}

#[test]
fn a_read_that_misses_an_acknowledged_element_makes_it_stale() {
    let results = check(
        "broadcast",
        "
        0 invoke broadcast 1
        0 ok broadcast 1
        0 invoke broadcast 2
        0 ok broadcast 2
        1 invoke read
        1 ok read []
        1 invoke read
        1 ok read [2]
        1 invoke read
        1 ok read [1 2]
        ",
    );
    assert_has(
        &results,
        "{:valid? true, :stale-count 2, :stale (1 2), :stable-count 2,
          :stable-latencies {0 10, 0.5 50, 0.95 50, 0.99 50, 1 50},
          :worst-stale ({:element 1, :outcome :stable, :stable-latency 50, :lost-latency nil,
                         :known #jepsen.history.Op{:index 1, :time 10000000, :type :ok,
                                                   :process 0, :f :add, :value 1},
                         :last-absent #jepsen.history.Op{:index 6, :time 60000000,
                                                         :type :invoke, :process 1, :f :read,
                                                         :value nil}}
                        {:element 2, :outcome :stable, :stable-latency 10, :lost-latency nil,
                         :known #jepsen.history.Op{:index 3, :time 30000000, :type :ok,
                                                   :process 0, :f :add, :value 2},
                         :last-absent #jepsen.history.Op{:index 4, :time 40000000,
                                                         :type :invoke, :process 1, :f :read,
                                                         :value nil}})}",
    );
}

#[test]
fn a_read_concurrent_with_the_addition_may_miss_the_element() {
    let results = check(
        "g-set",
        "
        1 invoke read
        0 invoke add 1
        0 ok add 1
        1 ok read []
        2 invoke read
        2 ok read [1]
        ",
    );
    assert_has(&results, "{:valid? true, :stale-count 0, :stable-count 1}");
    // With only that read, the verdict is unknown.
    let results = check(
        "g-set",
        "
        1 invoke read
        0 invoke add 1
        0 ok add 1
        1 ok read []
        ",
    );
    assert_has(
        &results,
        "{:valid? :unknown, :never-read (1), :stable-count 0}",
    );
}

#[test]
fn reads_are_ordered_by_their_start() {
    // The read of process 2 begins first and ends last, so later reads decide.
    let results = check(
        "g-set",
        "
        0 invoke add 1
        0 ok add 1
        2 invoke read
        1 invoke read
        1 ok read [1]
        2 ok read []
        ",
    );
    assert_has(&results, "{:valid? true, :stable-count 1, :stale (1)}");
}

#[test]
fn failed_and_indeterminate_reads_are_ignored() {
    let results = check(
        "g-set",
        "
        0 invoke add 1
        0 ok add 1
        1 invoke read
        1 ok read [1]
        1 invoke read
        1 fail read
        1 invoke read
        1 info read
        2 invoke read
        ",
    );
    assert_has(&results, "{:valid? true, :stable-count 1, :stale-count 0}");
}

#[test]
fn elements_that_were_never_added_are_invalid() {
    let results = check(
        "g-set",
        "
        0 invoke read
        0 ok read [9]
        0 invoke add 1
        0 ok add 1
        0 invoke read
        0 ok read [1 77]
        ",
    );
    assert_has(
        &results,
        "{:valid? false, :attempt-count 1, :stable-count 1, :lost-count 0}",
    );
}

#[test]
fn each_final_read_must_have_what_was_known_before_all_of_them() {
    let check = |first: &str, second: &str| {
        let lines = format!(
            "
            0 invoke broadcast 1
            0 ok broadcast 1
            1 invoke broadcast 2
            1 info broadcast 2
            0 invoke read nil final
            1 invoke read nil final
            0 ok read {first} final
            1 ok read {second} final
            "
        );
        check("broadcast", &lines)
    };
    assert_has(&check("[1]", "[1 2]"), "{:valid? true}");
    assert_has(&check("[1 2]", "[1]"), "{:valid? true}");
    assert_has(&check("[1]", "[]"), "{:valid? false}");
    assert_has(&check("[]", "[1]"), "{:valid? false}");
}

#[test]
fn failed_final_reads_leave_the_verdict_unknown() {
    let results = check(
        "g-set",
        "
        0 invoke add 1
        0 ok add 1
        0 invoke read
        0 ok read [1]
        0 invoke read nil final
        0 info read nil final
        ",
    );
    assert_has(&results, "{:valid? :unknown, :stable-count 1}");
}

#[test]
fn an_earlier_read_shows_no_loss_if_the_final_reads_fail() {
    let check = |earlier: &str, last: &str| {
        let lines = format!(
            "
            0 invoke add 1
            0 ok add 1
            1 invoke read
            1 ok read {earlier}
            1 invoke read nil final
            1 {last} final
            "
        );
        check("g-set", &lines)
    };
    assert_has(&check("[]", "info read nil"), "{:valid? :unknown}");
    assert_has(&check("[]", "fail read nil"), "{:valid? :unknown}");
    assert_has(&check("[]", "ok read []"), "{:valid? false}");
    // No recovery can explain a value that nobody added.
    assert_has(&check("[7]", "info read nil"), "{:valid? false}");
}

/// As under Maelstrom, whose checker intends to reject duplicates but does not. See the module.
#[test]
fn duplicates_are_listed_but_valid() {
    let results = check(
        "broadcast",
        "
        0 invoke broadcast 1
        0 ok broadcast 1
        0 invoke broadcast 2
        0 ok broadcast 2
        0 invoke read
        0 ok read [1 2 1 1]
        0 invoke read
        0 ok read [1 2 1]
        ",
    );
    assert_has(
        &results,
        "{:valid? true, :duplicated {1 3}, :duplicated-count 1}",
    );
}

#[test]
fn without_usable_reads_the_verdict_is_unknown() {
    assert_has(
        &check("broadcast", ""),
        "{:valid? :unknown, :attempt-count 0}",
    );
    let results = check("g-set", "0 invoke read\n0 ok read 7");
    assert_has(
        &results,
        "{:valid? :unknown, :error \"a read returned 7, which is not a collection: operation 0 \
         must return a list of the elements\"}",
    );
}

#[test]
fn only_the_eight_stalest_elements_are_listed() {
    let mut lines = String::new();
    for element in 0..20 {
        lines += &format!("0 invoke add {element}\n0 ok add {element}\n");
    }
    lines += "1 invoke read\n1 ok read []\n1 invoke read\n1 ok read [";
    lines += &(0..20)
        .map(|element| element.to_string())
        .collect::<Vec<_>>()
        .join(" ");
    lines += "]\n";
    let results = check("g-set", &lines);
    assert_has(&results, "{:valid? true, :stale-count 20}");
    let worst = results.get("worst-stale").unwrap().as_seq().unwrap();
    let elements: Vec<i64> = worst
        .iter()
        .map(|stale| stale.get("element").unwrap().as_int().unwrap())
        .collect();
    assert_eq!(elements, [0, 1, 2, 3, 4, 5, 6, 7]);
}

/// The verdict for each kind of reply. `run_engine/answers.rs` tests how clients record replies.
#[test]
fn the_verdict_matches_maelstroms() {
    const ADD: &str = "jepsen.checker/set-full-add";
    const PRESENT: &str = "jepsen.checker/set-full-read-present";
    const OUTCOME: &str = "jepsen.checker/set-full-element-results";
    const RESULTS: &str = "jepsen.checker/set-full-results";
    const CHECK: &str = "jepsen.checker/set-full";
    let ok = "0 invoke add 1\n0 ok add 1\n";
    let read = |value: &str| format!("1 invoke read\n1 ok read {value}\n");
    let after = |first: &str, value: &str| format!("{first}{}", read(value));
    // Integers of 101 bits.
    let wide = "1267650600228229401496703205376";
    let next = "1267650600228229401496703205377";
    let wide_ok = format!("0 invoke add {wide}\n0 ok add {wide}\n");
    assert_table(
        "g-set",
        &[
            ("no operations", RESULTS, ":unknown", ""),
            ("ok: read", OUTCOME, "true", &after(ok, "[1]")),
            ("ok: not read", OUTCOME, "false", &after(ok, "[]")),
            ("ok: no read began after it", RESULTS, ":unknown", ok),
            (
                "ok: two additions, of which one is read",
                RESULTS,
                "false",
                &after(
                    "0 invoke add 1\n0 ok add 1\n0 invoke add 2\n0 ok add 2\n",
                    "[2]",
                ),
            ),
            (
                "fail: an addition that is read",
                STRICTER,
                "false",
                &after("0 invoke add 1\n0 fail add 1\n", "[1]"),
            ),
            (
                "fail: a second attempt after one that may have taken effect",
                PRESENT,
                "true",
                &after(
                    "5 invoke add 1\n5 info add 1\n0 invoke add 1\n0 fail add 1\n",
                    "[1]",
                ),
            ),
            (
                "fail: an addition that is not read",
                ADD,
                ":unknown",
                &after("0 invoke add 1\n0 fail add 1\n", "[]"),
            ),
            (
                "fail: an addition that was read and disappears",
                PRESENT,
                "false",
                &after(
                    "0 invoke add 1\n0 fail add 1\n",
                    "[1]\n1 invoke read\n1 ok read []",
                ),
            ),
            (
                "info: an addition that is not read",
                ADD,
                ":unknown",
                &after("0 invoke add 1\n0 info add 1\n", "[]"),
            ),
            (
                "info: an addition that is read",
                PRESENT,
                "true",
                &after("0 invoke add 1\n0 info add 1\n", "[1]"),
            ),
            (
                "info: an addition that was read and disappears",
                PRESENT,
                "false",
                &after(
                    "0 invoke add 1\n0 info add 1\n",
                    "[1]\n1 invoke read\n1 ok read []",
                ),
            ),
            (
                "fail and info: the values of such reads are ignored",
                CHECK,
                ":unknown",
                &format!("{ok}1 invoke read\n1 fail read []\n2 invoke read\n2 info read [1]"),
            ),
            ("null: nothing was read", CHECK, "false", &after(ok, "nil")),
            (
                "another type: text",
                CHECK,
                "false",
                &after(ok, "[\"1\" :1 [1] nil true]"),
            ),
            ("another type: a float", CHECK, "false", &after(ok, "[1.0]")),
            (
                "a wide number",
                OUTCOME,
                "true",
                &after(&wide_ok, &format!("[{wide}]")),
            ),
            (
                "a wide number and its neighbour",
                OUTCOME,
                "false",
                &after(&wide_ok, &format!("[{next}]")),
            ),
            ("twice in one read", CHECK, "true", &after(ok, "[1 1]")),
            (
                "twice: a second attempt does not excuse the loss of the first",
                STRICTER,
                "false",
                &format!("{ok}{}0 invoke add 1\n0 info add 1", read("[]")),
            ),
            (
                "late: acknowledged after a read that returned it, and missing later",
                PRESENT,
                "false",
                &format!(
                    "0 invoke add 1\n{}2 invoke read\n0 ok add 1\n2 ok read []",
                    read("[1]")
                ),
            ),
            (
                "late: acknowledged during a read that did not return it",
                OUTCOME,
                ":unknown",
                "1 invoke read\n0 invoke add 1\n0 ok add 1\n1 ok read []",
            ),
            (
                "late: missing in the read that began first and ended last",
                OUTCOME,
                "true",
                &format!("{ok}2 invoke read\n{}2 ok read []", read("[1]")),
            ),
            (
                "an element that was never added",
                STRICTER,
                "false",
                &read("[7]"),
            ),
            (
                "an element that was never added, and one that was",
                STRICTER,
                "false",
                &after(ok, "[7 1]"),
            ),
        ],
    );
}

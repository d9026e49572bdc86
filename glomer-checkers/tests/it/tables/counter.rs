//! g-counter and pn-counter

use crate::support::{STRICTER, assert_has, assert_table, check, history};
use glomer_checkers::edn::Edn;
use glomer_checkers::verdict::Validity;
use glomer_engine::internal::Workloads;
use glomer_engine::workloads::Setting;

#[test]
fn a_final_read_of_the_sum_is_valid() {
    let results = check(
        "pn-counter",
        "
        0 invoke add 5
        1 invoke add -7
        0 ok add 5
        1 ok add -7
        0 invoke read
        0 ok read -7
        0 invoke read nil final
        1 invoke read nil final
        0 ok read -2 final
        1 ok read -2 final
        ",
    );
    assert_has(
        &results,
        "{:valid? true, :errors nil, :final-reads (-2 -2), :acceptable ([-2 -2])}",
    );
}

#[test]
fn a_final_read_of_another_number_is_invalid() {
    let results = check(
        "g-counter",
        "
        0 invoke add 5
        0 ok add 5
        0 invoke read nil final
        0 ok read 4 final
        ",
    );
    assert_has(
        &results,
        "{:valid? false, :final-reads (4), :acceptable ([5 5]),
          :errors (#jepsen.history.Op{:index 3, :time 30000000, :type :ok, :process 0, :f :read,
                                      :value 4, :final? true})}",
    );
}

#[test]
fn indeterminate_additions_are_optional() {
    let with_final_read = |read: &str| {
        check(
            "pn-counter",
            &format!(
                "
                0 invoke add 1
                0 info add 1
                1 invoke add 10
                1 info add 10
                2 invoke add 11
                2 info add 11
                3 invoke add 100
                3 fail add 100
                4 invoke add -30
                5 invoke read nil final
                5 ok read {read} final
                "
            ),
        )
    };
    // The sums of all subsets of 1, 10, 11 and -30.
    let acceptable = "{:acceptable ([-30 -29] [-20 -18] [-9 -8] [0 1] [10 12] [21 22])}";
    for read in [-30, -29, -20, -19, -18, -9, -8, 0, 1, 10, 11, 12, 21, 22] {
        let results = with_final_read(&read.to_string());
        assert_has(&results, "{:valid? true}");
        assert_has(&results, acceptable);
    }
    for read in [
        "-31",
        "-28",
        "2",
        "9",
        "13",
        "20",
        "23",
        "100",
        "18446744073709551615",
    ] {
        assert_has(&with_final_read(read), "{:valid? false}");
    }
}

#[test]
fn adjacent_ranges_are_merged() {
    let mut lines = String::new();
    for process in 0..10 {
        lines += &format!("{process} invoke add 1\n{process} info add 1\n");
    }
    let results = check("g-counter", &lines);
    assert_has(
        &results,
        "{:valid? true, :acceptable ([0 10]), :final-reads ()}",
    );
}

#[test]
fn a_malformed_read_or_too_many_possible_sums_are_unknown() {
    let results = check(
        "pn-counter",
        "
        0 invoke read nil final
        0 ok read 1.5 final
        ",
    );
    assert_has(&results, "{:valid? :unknown}");
    let error = results.get("error").and_then(Edn::name).unwrap();
    assert!(
        error.starts_with("1.5 is not an integer to count with"),
        "{error}"
    );
    let mut lines = String::new();
    for process in 0..40 {
        let delta = 3_i64.pow(process);
        lines += &format!("{process} invoke add {delta}\n{process} info add {delta}\n");
    }
    assert_has(&check("pn-counter", &lines), "{:valid? :unknown}");
}

/// The verdict for each kind of reply. `run_engine/answers.rs` tests how clients record replies.
#[test]
fn the_verdict_matches_maelstroms() {
    const CHECK: &str = "maelstrom.workload.pn-counter/checker";
    const CLIENT: &str = "maelstrom.client/defrpc: such a reply is never ok";
    const EXCEPTION: &str = "pn-counter/checker throws on integers beyond 64 bits";
    let with = |additions: &str, read: &str| {
        format!("{additions}\n9 invoke read nil final\n9 {read} final")
    };
    let acknowledged = "0 invoke add 5\n0 ok add 5";
    let unknown = "0 invoke add 5\n0 info add 5";
    let most = format!("0 invoke add {0}\n0 ok add {0}\n", i64::MAX);
    let rows = [
        ("no operations", STRICTER, ":unknown", ""),
        (
            "only an addition of 0",
            STRICTER,
            ":unknown",
            &with("0 invoke add 0\n0 ok add 0", "ok read 0"),
        ),
        ("no addition", STRICTER, ":unknown", &with("", "ok read 0")),
        (
            "ok: the sum",
            CHECK,
            "true",
            &with(acknowledged, "ok read 5"),
        ),
        ("ok: less", CHECK, "false", &with(acknowledged, "ok read 0")),
        ("ok: more", CHECK, "false", &with(acknowledged, "ok read 6")),
        (
            "ok: an old sum in a read that is not final",
            CHECK,
            "true",
            &format!("{acknowledged}\n9 invoke read\n9 ok read 0"),
        ),
        (
            "ok: an impossible sum in a read that is not final",
            STRICTER,
            "false",
            &format!("{acknowledged}\n9 invoke read\n9 ok read 77"),
        ),
        (
            "ok: a sum without any addition",
            CHECK,
            "false",
            &with("", "ok read 1"),
        ),
        (
            "fail: an addition that counts",
            CHECK,
            "false",
            &with("0 invoke add 5\n0 fail add 5", "ok read 5"),
        ),
        (
            "fail: an addition that does not count",
            CHECK,
            "true",
            &with("0 invoke add 5\n0 fail add 5", "ok read 0"),
        ),
        (
            "info: an addition that counts",
            CHECK,
            "true",
            &with(unknown, "ok read 5"),
        ),
        (
            "info: an addition that does not count",
            CHECK,
            "true",
            &with(unknown, "ok read 0"),
        ),
        (
            "info: an addition that counts in part",
            CHECK,
            "false",
            &with(unknown, "ok read 4"),
        ),
        (
            "info: an addition that counts twice",
            CHECK,
            "false",
            &with(unknown, "ok read 10"),
        ),
        (
            "info: a subtraction that counts",
            CHECK,
            "true",
            &with("0 invoke add -5\n0 info add -5", "ok read -5"),
        ),
        (
            "info: a subtraction that counts as an addition",
            CHECK,
            "false",
            &with("0 invoke add -5\n0 info add -5", "ok read 5"),
        ),
        (
            "fail: the last read",
            STRICTER,
            ":unknown",
            &with(acknowledged, "fail read"),
        ),
        (
            "info: the last read, after a timeout, a missing field or another type",
            STRICTER,
            ":unknown",
            &with(acknowledged, "info read"),
        ),
        (
            "null",
            CLIENT,
            ":unknown",
            &with(acknowledged, "ok read nil"),
        ),
        (
            "another type",
            CLIENT,
            ":unknown",
            &with(acknowledged, "ok read \"5\""),
        ),
        (
            "a float",
            CLIENT,
            ":unknown",
            &with(acknowledged, "ok read 5.0"),
        ),
        (
            "a wide number",
            EXCEPTION,
            "false",
            &with(acknowledged, "ok read 18446744073709551621"),
        ),
        (
            "a wide sum",
            EXCEPTION,
            "true",
            &with(&most.repeat(2), "ok read 18446744073709551614"),
        ),
        (
            "two final reads with different sums",
            CHECK,
            "false",
            &with(
                &format!("{acknowledged}\n8 invoke read nil final\n8 ok read 4 final"),
                "ok read 5",
            ),
        ),
        (
            "late: acknowledged after the last read",
            CHECK,
            "false",
            &format!("0 invoke add 5\n{}\n0 ok add 5", with("", "ok read 0")),
        ),
    ];
    for workload in ["g-counter", "pn-counter"] {
        assert_table(workload, &rows);
    }
}

#[test]
fn without_a_final_read_only_an_impossible_sum_is_invalid() {
    let why = |earlier: i64| {
        let lines = format!(
            "
            0 invoke add 5
            0 ok add 5
            1 invoke read
            1 ok read {earlier}
            1 invoke read nil final
            1 info read nil final
            "
        );
        let workloads = Workloads::default();
        let workload = workloads.get("g-counter").unwrap();
        let verdict = workload.check(&Setting::new(1), &history(&lines));
        let headline = verdict.reasons()[0].headline().to_owned();
        (verdict.validity(), headline)
    };
    let unread = "no final read succeeded".to_owned();
    assert_eq!(why(0), (Validity::Unknown, unread));
    let impossible = "a read returned an impossible sum".to_owned();
    assert_eq!(why(6), (Validity::False, impossible));
}

#[test]
fn only_a_sum_outside_of_all_allowed_ones_is_too_low_or_too_high() {
    let headline = |read: i64| {
        let history = history(&format!(
            "0 invoke add 2\n0 ok add 2\n0 invoke add 3\n0 info add 3
             1 invoke read nil final\n1 ok read {read} final"
        ));
        let workloads = Workloads::default();
        let verdict = workloads
            .get("g-counter")
            .unwrap()
            .check(&Setting::new(1), &history);
        verdict.reasons()[0]
            .headline()
            .replace("the sum of n0 ", "")
    };
    let between = "lies between the allowed sums";
    assert_eq!(
        [1, 3, 4, 7].map(headline),
        ["is 1 too low", between, between, "is 2 too high"]
    );
}

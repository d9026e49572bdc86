//! What real logs of transactions have: retries, initial values, and coarse times.

use glomer_checkers::history::{Reader, Recording};
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::{Validity, Verdict};

/// Reads transactions of one operation, each as `PROCESS START END OUTCOME FUNCTION [KEY=]VALUE`.
fn log(txns: &str) -> Recording {
    let lines = txns.split("; ").map(|txn| {
        let [process, start, end, outcome, f, value] = txn.split(' ').collect::<Vec<_>>()[..] else { panic!("{txn}") };
        let (key, value) = value.split_once('=').unwrap_or(("x", value));
        format!(r#"{{"process": {process}, "start": {start}, "end": {end}, "outcome": "{outcome}", "f": "txn", "value": [["{f}", "{key}", {value}]]}}"#)
    });
    Reader::strict()
        .read(&lines.collect::<Vec<_>>().join("\n"))
        .unwrap()
}

fn check(txns: &str, expected: &Expected) -> Verdict {
    Object::named("rw-register")
        .unwrap()
        .check(&log(txns).history, expected)
}

#[test]
fn a_retried_write_is_no_anomaly() {
    for (txns, validity, warnings) in [
        (
            "0 0 1 fail w 1; 0 2 3 ok w 1; 1 4 5 ok r 1",
            Validity::True,
            0,
        ),
        (
            "0 0 1 info w 1; 1 2 3 ok r 1; 0 4 5 ok w 1",
            Validity::Unknown,
            0,
        ),
        (
            "0 0 1 info w 1; 0 2 3 ok w 1; 1 4 5 ok r 1",
            Validity::True,
            0,
        ),
        (
            "0 0 1 fail w 1; 1 2 3 ok r 1; 0 4 5 ok w 1",
            Validity::False,
            0,
        ),
        (
            "0 0 1 fail w 1; 0 2 3 fail w 1; 1 4 5 ok r 1",
            Validity::False,
            0,
        ),
    ] {
        let verdict = check(txns, &Expected::default());
        assert_eq!(
            (verdict.validity(), verdict.warnings().len()),
            (validity, warnings),
            "{txns}"
        );
    }
}

/// Key `y` returns to an old value. Only the search finds that.
const FLICKER: &str =
    "2 10 19 ok w y=1; 3 10 19 ok w y=2; 4 11 12 ok r y=1; 4 13 14 ok r y=2; 4 15 16 ok r y=1";

#[test]
fn a_repeated_value_hides_no_other_anomaly() {
    for (txns, validity) in [
        ("0 0 1 info w 1; 0 2 3 ok w 1; 1 4 5 ok r 1", Validity::True),
        ("0 0 1 ok w 1; 0 2 3 ok w 1; 1 4 5 ok r 1", Validity::True),
        (
            "0 0 1 ok w 1; 0 2 3 ok w 1; 0 4 5 ok w 2; 1 6 7 ok r 1",
            Validity::Unknown,
        ),
    ] {
        let expected = Expected::default();
        assert_eq!(check(txns, &expected).validity(), validity, "{txns}");
        let verdict = check(&format!("{txns}; {FLICKER}"), &expected);
        assert_eq!(verdict.validity(), Validity::False, "{txns}");
    }
}

#[test]
fn a_reason_lists_the_read_of_a_retried_write() {
    let verdict = check(
        "0 0 1 fail w 1; 1 2 3 ok r 1; 0 4 5 ok w 1",
        &Expected::default(),
    );
    let why = verdict.reasons()[0].to_string();
    assert!(why.contains(r#": r "x" 1."#), "{why}");
}

#[test]
fn a_given_initial_value_is_the_only_one() {
    let mut expected = Expected::default();
    expected.initial_value = 0.into();
    for (first, validity) in [(0, Validity::True), (999, Validity::False)] {
        let txns = format!("0 0 1 ok r {first}; 0 2 3 ok w 1; 0 4 5 ok r 1");
        assert_eq!(check(&txns, &expected).validity(), validity);
    }
}

#[test]
fn a_written_initial_value_hides_no_other_anomaly() {
    let mut given = Expected::default();
    let mut unknown = Expected::default();
    given.initial_value = 5.into();
    unknown.unknown_initial_values = true;
    let txns = "0 0 1 ok r 5; 0 2 3 ok w 5; 0 4 5 ok w y=0";
    for (expected, alone) in [(given, Validity::True), (unknown, Validity::Unknown)] {
        assert_eq!(check(txns, &expected).validity(), alone);
        let verdict = check(&format!("{txns}; {FLICKER}"), &expected);
        assert_eq!(verdict.validity(), Validity::False);
        let why = verdict.reasons()[0].to_string();
        assert!(why.contains(r#"key "y""#), "{why}");
    }
}

#[test]
fn an_unknown_initial_value_excuses_only_reads_that_may_have_seen_it() {
    let mut expected = Expected::default();
    expected.unknown_initial_values = true;
    for txns in [
        "0 0 1 ok r 5; 0 2 3 ok w 5; 0 4 5 ok w 6; 0 6 7 ok r 5",
        "0 0 1 ok r null; 0 2 3 ok r 5; 0 4 5 ok w 5",
        "0 0 1 ok w 1; 0 2 3 ok r 5; 0 4 5 ok w 5",
    ] {
        assert_eq!(check(txns, &expected).validity(), Validity::False, "{txns}");
    }
    let stale = "0 0 1 ok w 1; 1 2 3 ok r 5; 1 4 5 ok w 5";
    expected.consistency_models = vec!["strong-session-serializable".parse().unwrap()];
    assert_eq!(check(stale, &expected).validity(), Validity::Unknown);
}

#[test]
fn a_tie_in_time_keeps_the_order_of_a_client_and_no_other() {
    for (txns, validity) in [
        (
            "0 0 1 ok w 1; 0 1 2 ok r null; 1 1 2 ok r 1",
            Validity::False,
        ),
        (
            "0 0 1 ok w 1; 0 1 2 ok r 1; 1 1 2 ok r null",
            Validity::True,
        ),
        (
            "1 0 1 ok w 1; 0 0 1 ok r null; 0 1 2 ok r null",
            Validity::True,
        ),
    ] {
        assert_eq!(
            check(txns, &Expected::default()).validity(),
            validity,
            "{txns}"
        );
    }
    let tied = log("0 0 1 ok w 1; 0 1 2 ok r 1; 1 0 1 ok r 1; 1 1 2 ok r 1; 0 5 6 ok r 1");
    assert!(tied.warnings.concat().contains("Log finer times"));
}

#[test]
fn a_value_that_no_transaction_committed_may_be_the_initial_one() {
    let mut expected = Expected::default();
    expected.unknown_initial_values = true;
    expected.consistency_models = vec!["snapshot-isolation".parse().unwrap()];
    let stale = "0 0 1 fail w 0; 0 2 3 ok w 5; 1 4 5 ok r 0; 1 6 7 ok r 5";
    assert_eq!(check(stale, &expected).validity(), Validity::Unknown);
    // A register has only one initial value.
    let second = format!("{stale}; 0 8 9 fail w 7; 1 10 11 ok r 7");
    assert_eq!(check(&second, &expected).validity(), Validity::False);
    expected.consistency_models = Expected::default().consistency_models;
    assert_eq!(check(stale, &expected).validity(), Validity::False);
}

#[test]
fn an_anomaly_keeps_its_name_among_many_reads_of_null() {
    let early = (0..200).map(|time| format!("0 {} {} ok r null", 2 * time, 2 * time + 1));
    let writes = (200..400).map(|time| format!("1 {} {} ok w {time}", 2 * time, 2 * time + 1));
    let txns = early.chain(writes).collect::<Vec<_>>().join("; ");
    assert_eq!(
        check(&txns, &Expected::default()).validity(),
        Validity::True
    );
    let verdict = check(
        &format!("{txns}; 0 900 901 ok r null"),
        &Expected::default(),
    );
    let kinds = verdict.get("anomaly-types").unwrap().to_string();
    assert_eq!(kinds, "(:G-single-item-realtime)");
}

#[test]
fn a_timeout_without_an_end_keeps_the_session() {
    let mut expected = Expected::default();
    expected.consistency_models = vec!["strong-session-serializable".parse().unwrap()];
    for txns in [
        "0 0 1 ok w 1; 0 2 null info w y=1; 0 3 4 ok r null",
        "0 0 1 ok w 1; 0 2 null info w y=1; 0 2 4 ok r null",
        // The transaction that timed out also belongs to the session.
        "0 0 1 ok w 1; 0 2 null info w 2; 0 3 4 ok r y=null; 1 5 6 ok r 2; 1 7 8 ok r 1",
    ] {
        assert_eq!(check(txns, &expected).validity(), Validity::False, "{txns}");
    }
}

#[test]
fn a_deleted_initial_value_does_not_come_back() {
    let mut given = Expected::default();
    let mut unknown = Expected::default();
    given.initial_value = 5.into();
    unknown.unknown_initial_values = true;
    for expected in [given, unknown, Expected::default()] {
        for (last, validity) in [("5", Validity::False), ("null", Validity::True)] {
            let txns = format!("0 0 1 ok r 5; 0 2 3 ok w 0; 0 4 5 ok r {last}");
            let history = super::store::with_null(log(&txns).history, 0);
            let verdict = Object::named("rw-register")
                .unwrap()
                .check(&history, &expected);
            assert_eq!(verdict.validity(), validity, "{txns}: {expected:?}");
        }
    }
}

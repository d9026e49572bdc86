//! What real logs of transactions have: retries, initial values, and coarse times.

use glomer_checkers::history::{Reader, Recording};
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::{Validity, Verdict};

/// Reads transactions of one operation, each as `PROCESS START END OUTCOME FUNCTION VALUE`.
fn log(txns: &str) -> Recording {
    let lines = txns.split("; ").map(|txn| {
        let [process, start, end, outcome, f, value] = txn.split(' ').collect::<Vec<_>>()[..] else { panic!("{txn}") };
        format!(r#"{{"process": {process}, "start": {start}, "end": {end}, "outcome": "{outcome}", "f": "txn", "value": [["{f}", "x", {value}]]}}"#)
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
            Validity::True,
            1,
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
fn an_unknown_initial_value_may_be_written_later() {
    let mut expected = Expected::default();
    expected.unknown_initial_values = true;
    assert_eq!(
        check("0 0 1 ok r 5; 0 2 3 ok w 5", &expected).validity(),
        Validity::Unknown
    );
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

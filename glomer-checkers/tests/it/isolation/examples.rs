//! The anomalies that define the models, and their explanations.

use glomer_checkers::history::History;
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::{Validity, Verdict};

/// Checks rounds of concurrent transactions, each from its own process.
fn check(object: &str, model: &str, rounds: &[&[&str]]) -> Verdict {
    let mut text = String::new();
    for (round, txns) in rounds.iter().enumerate() {
        for kind in ["invoke", "ok"] {
            for (process, txn) in (10 * round..).zip(*txns) {
                text +=
                    &format!("{{:process {process}, :type :{kind}, :f :txn, :value [{txn}]}}\n");
            }
        }
    }
    let history: History = text.parse().unwrap();
    let mut expected = Expected::default();
    expected.consistency_models = vec![model.parse().unwrap()];
    Object::named(object).unwrap().check(&history, &expected)
}

#[track_caller]
fn assert_separates(object: &str, txns: &[&str], allowed_by: &str, forbidden_by: &[&str]) {
    let verdict = check(object, allowed_by, &[txns]);
    assert_eq!(
        (verdict.validity(), verdict.warnings()),
        (Validity::True, &[][..])
    );
    for model in forbidden_by {
        assert_eq!(
            check(object, model, &[txns]).validity(),
            Validity::False,
            "{model}"
        );
    }
}

#[test]
fn each_model_rejects_the_anomaly_that_defines_it() {
    let psi = "parallel-snapshot-isolation";
    let vanished = ["[:append 1 1] [:append 2 1]", "[:r 1 [1]] [:r 2 []]"];
    let atomic = [
        "monotonic-atomic-view",
        "read-atomic",
        "update-atomic",
        "causal-cerone",
        "prefix",
        psi,
    ];
    assert_separates("list-append", &vanished, "read-committed", &atomic);

    let fuzzy = ["[:w 1 1]", "[:r 1 1] [:w 1 2]", "[:r 1 1] [:r 1 2]"];
    assert_separates(
        "rw-register",
        &fuzzy,
        "monotonic-atomic-view",
        &["repeatable-read"],
    );

    let fractured = ["[:w 1 1] [:w 2 1]", "[:r 1 nil] [:r 2 1]"];
    assert_separates(
        "rw-register",
        &fractured,
        "monotonic-atomic-view",
        &["read-atomic"],
    );

    let lost_cause = ["[:w 1 1]", "[:r 1 1] [:w 2 1]", "[:r 2 1] [:r 1 nil]"];
    assert_separates(
        "rw-register",
        &lost_cause,
        "read-atomic",
        &["causal-cerone", psi],
    );

    let lost_update = ["[:append 1 1]", "[:r 1 []] [:append 1 2]", "[:r 1 [1 2]]"];
    assert_separates("list-append", &lost_update, "prefix", &[psi]);

    let long_fork = [
        "[:w 1 1] [:w 2 1]",
        "[:r 2 1] [:w 1 2]",
        "[:r 1 1] [:w 2 2]",
        "[:r 1 2] [:r 2 1]",
        "[:r 1 1] [:r 2 2]",
    ];
    for object in ["rw-register", "long-fork"] {
        assert_separates(
            object,
            &long_fork,
            "causal-cerone",
            &["prefix", "snapshot-isolation"],
        );
    }

    assert_separates(
        "rw-register",
        &long_fork[..3],
        "snapshot-isolation",
        &["serializable"],
    );
}

#[test]
fn a_refutation_gives_each_forced_order_and_the_cycle() {
    let rounds: [&[&str]; 2] = [
        &["[:w :a 10] [:w :b 10]"],
        &["[:w :a 20] [:w :b 20]", "[:r :a 10] [:r :b 20]"],
    ];
    let verdict = check("rw-register", "strict-serializable", &rounds);
    assert_eq!(
        verdict.get("anomaly-types").unwrap().to_string(),
        "(:strict-serializable-violation)"
    );
    assert_eq!(
        verdict.reasons()[0].lines()[3..6],
        [
            "T1 must have written key :a before T2: T1 ended before T2 began.",
            "T2 came before T3: T3 read key :b = 20 from T2.",
            "But T3 came before T2: T3 read key :a = 10, which is older than T2's key :a = 20.",
        ]
    );
}

/// No order of two writes is forced here, yet all four combinations have a cycle.
#[test]
fn a_refutation_may_need_both_cases_of_a_guess() {
    let txns = [
        "[:w :x 1] [:w :a 1]",
        "[:w :x 2] [:w :b 1]",
        "[:w :y 1] [:w :c 1]",
        "[:w :y 2] [:w :d 1]",
        "[:r :x 1] [:r :c 1] [:r :d 1]",
        "[:r :x 2] [:r :c 1] [:r :d 1]",
        "[:r :y 1] [:r :a 1] [:r :b 1]",
        "[:r :y 2] [:r :a 1] [:r :b 1]",
    ];
    let verdict = check("rw-register", "serializable", &[&txns]);
    let why = verdict.reasons()[0].to_string();
    assert!(why.contains("otherwise, each order"), "{why}");
    assert_separates("rw-register", &txns[..7], "serializable", &[]);
}

#[test]
fn a_read_of_a_written_null_is_not_stale() {
    let rounds: [&[&str]; 3] = [&["[:w :x 1]"], &["[:w :x nil]"], &["[:r :x nil]"]];
    let verdict = check("rw-register", "strict-serializable", &rounds);
    assert_eq!(verdict.validity(), Validity::True);
}

#[test]
fn an_inexact_model_warns_unless_a_stronger_one_has_a_witness() {
    let model = "parallel-snapshot-isolation";
    let long_fork = [
        "[:w 1 1]",
        "[:w 2 1]",
        "[:r 1 1] [:r 2 nil]",
        "[:r 1 nil] [:r 2 1]",
    ];
    assert_separates("rw-register", &long_fork[..3], model, &[]);
    let verdict = check("rw-register", model, &[&long_fork]);
    assert_eq!(verdict.validity(), Validity::True);
    assert!(verdict.warnings()[0].contains(&format!("did not prove that the history is {model}")));
}

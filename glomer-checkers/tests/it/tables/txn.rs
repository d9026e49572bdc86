//! txn-list-append and txn-rw-register
//!
//! For each anomaly, the history is invalid under the weakest model that the anomaly rules out, and
//! valid under the strongest model that allows it.
use crate::support::{Row, assert_has, edn, history, verdict, warning};
use glomer_checkers::checker::ConsistencyModel;
use glomer_checkers::edn::Edn;
use glomer_engine::workloads::Setting;

/// Checks the history together with two other transactions that depend on each other, because a
/// history without dependencies is not valid.
fn txn(workload: &str, models: &str, lines: &str) -> Edn {
    txn_alone(workload, models, &with_dependency(workload, lines))
}

/// The same for the log of another tool, which has no known clients.
fn foreign(workload: &str, models: &str, lines: &str) -> Edn {
    let mut options = setting(models);
    options.concurrency = 0;
    verdict(
        workload,
        &history(&with_dependency(workload, lines)),
        &options,
    )
}

fn with_dependency(workload: &str, lines: &str) -> String {
    let (write, read) = match workload {
        "txn-list-append" => ("[[:append 9 1]]", "[[:r 9 [1]]]"),
        _ => ("[[:w 9 1]]", "[[:r 9 1]]"),
    };
    format!(
        "{lines}
        8 invoke txn {write}
        8 ok txn {write}
        8 invoke txn [[:r 9 nil]]
        8 ok txn {read}"
    )
}

fn txn_alone(workload: &str, models: &str, lines: &str) -> Edn {
    verdict(workload, &history(lines), &setting(models))
}

fn setting(models: &str) -> Setting {
    let mut options = Setting::new(1);
    options.consistency_models = models
        .split(',')
        .map(|name| name.parse::<ConsistencyModel>().unwrap())
        .collect();
    options
}

/// Asserts that the history is valid under the model `allows`, and that the checker finds exactly
/// these types of anomalies under `forbids`.
#[track_caller]
fn assert_anomaly(workload: &str, allows: &str, forbids: &str, types: &str, lines: &str) {
    if !allows.is_empty() {
        let results = txn(workload, allows, lines);
        assert_has(&results, "{:valid? true}");
    }
    let results = txn(workload, forbids, lines);
    assert_has(&results, "{:valid? false}");
    assert_eq!(
        results.get("anomaly-types"),
        Some(&edn(types)),
        "{}",
        results.pretty(100)
    );
    let anomalies = results.get("anomalies").unwrap().as_map().unwrap();
    let found: Vec<Edn> = anomalies.iter().map(|(kind, _)| kind.clone()).collect();
    assert_eq!(Edn::List(found), edn(types));
    for (kind, found) in anomalies {
        assert!(!found.as_seq().unwrap().is_empty(), "{kind}");
    }
}

#[track_caller]
fn append(allows: &str, forbids: &str, types: &str, lines: &str) {
    assert_anomaly("txn-list-append", allows, forbids, types, lines);
}

#[track_caller]
fn register(allows: &str, forbids: &str, types: &str, lines: &str) {
    assert_anomaly("txn-rw-register", allows, forbids, types, lines);
}

const LISTS: &str = "
    0 invoke txn [[:append 1 1] [:r 2 nil]]
    1 invoke txn [[:append 2 1] [:append 1 2]]
    0 ok txn [[:append 1 1] [:r 2 []]]
    1 ok txn [[:append 2 1] [:append 1 2]]
    2 invoke txn [[:append 2 2]]
    2 info txn [[:append 2 2]]
    3 invoke txn [[:append 2 3]]
    3 fail txn [[:append 2 3]]
    0 invoke txn [[:r 1 nil] [:r 2 nil] [:append 2 4] [:r 2 nil]]
    0 ok txn [[:r 1 [1 2]] [:r 2 [1]] [:append 2 4] [:r 2 [1 4]]]
    1 invoke txn [[:r 2 nil]]
    1 ok txn [[:r 2 [1 4 2]]]
    ";

const REGISTERS: &str = "
    0 invoke txn [[:w 1 1] [:r 2 nil]]
    1 invoke txn [[:w 2 1] [:w 1 2]]
    0 ok txn [[:w 1 1] [:r 2 nil]]
    1 ok txn [[:w 2 1] [:w 1 2]]
    2 invoke txn [[:w 2 2]]
    2 info txn [[:w 2 2]]
    3 invoke txn [[:w 2 3]]
    3 fail txn [[:w 2 3]]
    0 invoke txn [[:r 1 nil] [:r 2 nil] [:w 2 4] [:r 2 nil]]
    0 ok txn [[:r 1 2] [:r 2 1] [:w 2 4] [:r 2 4]]
    1 invoke txn [[:r 2 nil]]
    1 ok txn [[:r 2 2]]
    ";

#[test]
fn transactions_one_after_the_other_satisfy_every_model() {
    assert!(ConsistencyModel::all().len() > 20);
    for model in ConsistencyModel::all() {
        for (workload, lines) in [("txn-list-append", LISTS), ("txn-rw-register", REGISTERS)] {
            assert_has(&txn(workload, model.name(), lines), "{:valid? true}");
        }
    }
    assert_eq!(
        txn("txn-list-append", "strict-serializable", LISTS),
        edn("{:valid? true}")
    );
    assert_eq!(
        txn("txn-rw-register", "strict-serializable", REGISTERS),
        edn("{:valid? true, :anomaly-types (), :anomalies nil}")
    );
}

#[test]
fn g0_is_found() {
    append(
        "",
        "read-uncommitted",
        "(:G0)",
        "
        0 invoke txn [[:append 1 1] [:append 2 1]]
        1 invoke txn [[:append 1 2] [:append 2 2]]
        0 ok txn [[:append 1 1] [:append 2 1]]
        1 ok txn [[:append 1 2] [:append 2 2]]
        2 invoke txn [[:r 1 nil] [:r 2 nil]]
        2 ok txn [[:r 1 [1 2]] [:r 2 [2 1]]]
        ",
    );
}

#[test]
fn registers_whose_transactions_read_each_others_writes_have_a_cycle() {
    let ok = |process: u8, txn: &str| format!("{process} ok txn {txn}\n");
    let both = |one: &str, other: &str| {
        format!(
            "0 invoke txn {one}\n1 invoke txn {other}\n{}{}",
            ok(0, one),
            ok(1, other)
        )
    };
    for (one, other) in [
        ("[[:w 1 4] [:r 1 5] [:w 1 6]]", "[[:w 1 5] [:r 1 6]]"),
        (
            "[[:w 1 4] [:w 2 4] [:r 1 5]]",
            "[[:w 1 5] [:w 2 5] [:r 2 4]]",
        ),
        (
            "[[:w 2 4] [:r 2 5] [:w 1 4]]",
            "[[:w 1 5] [:w 2 5] [:r 1 4]]",
        ),
    ] {
        for model in ["read-uncommitted", "read-committed"] {
            register("", model, "(:G0)", &both(one, other));
        }
    }
    // Only the second read of each key shows the write of the other transaction.
    let reread = both(
        "[[:r 2 nil] [:w 1 4] [:r 2 5]]",
        "[[:r 1 nil] [:w 2 5] [:r 1 4]]",
    );
    register("read-uncommitted", "read-committed", "(:G1c)", &reread);
    // One order of the last writes explains these.
    for (one, other) in [
        ("[[:w 1 4] [:r 1 5]]", "[[:w 1 5]]"),
        ("[[:w 1 4] [:r 1 5] [:w 1 6]]", "[[:w 1 5]]"),
        (
            "[[:w 1 4] [:w 2 4] [:r 1 5] [:r 2 5]]",
            "[[:w 1 5] [:w 2 5]]",
        ),
    ] {
        let results = txn("txn-rw-register", "read-committed", &both(one, other));
        assert_has(&results, "{:valid? true}");
    }
}

#[test]
fn g1a_is_found() {
    append(
        "read-uncommitted",
        "read-committed",
        "(:G1a)",
        "
        0 invoke txn [[:append 1 1]]
        0 fail txn [[:append 1 1]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 [1]]]
        ",
    );
    register(
        "",
        "read-committed",
        "(:G1a)",
        "
        0 invoke txn [[:w 1 1]]
        0 fail txn [[:w 1 1]]
        1 invoke txn [[:r 1 nil] [:w 2 1]]
        1 ok txn [[:r 1 1] [:w 2 1]]
        2 invoke txn [[:r 2 nil]]
        2 ok txn [[:r 2 1]]
        ",
    );
}

#[test]
fn a_g1a_names_reader_writer_and_element() {
    let results = txn(
        "txn-list-append",
        "read-committed",
        "
        0 invoke txn [[:append 1 7]]
        0 fail txn [[:append 1 7]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 [7]]]
        ",
    );
    assert_eq!(
        results,
        edn("{:valid? false, :anomaly-types (:G1a),
              :anomalies {:G1a ({:op #jepsen.history.Op{:index 3, :time 30000000, :type :ok,
                                                        :process 1, :f :txn,
                                                        :value [[:r 1 [7]]]},
                                 :mop [:r 1 [7]],
                                 :writer #jepsen.history.Op{:index 1, :time 10000000,
                                                            :type :fail, :process 0, :f :txn,
                                                            :value [[:append 1 7]]},
                                 :element 7})},
              :not #{:read-committed},
              :also-not #{:causal-cerone :consistent-view :cursor-stability
                          :forward-consistent-view :monotonic-atomic-view
                          :monotonic-snapshot-read :monotonic-view
                          :parallel-snapshot-isolation :prefix :read-atomic :repeatable-read
                          :serializable :snapshot-isolation :strong-read-committed
                          :strong-serializable :strong-session-read-committed
                          :strong-session-serializable :strong-session-snapshot-isolation
                          :strong-snapshot-isolation :update-atomic :update-serializable}}")
    );
}

#[test]
fn the_keys_of_an_anomaly_are_in_the_order_of_elle() {
    let results = txn(
        "txn-list-append",
        "read-committed",
        "
        0 invoke txn [[:append 1 7]]
        0 fail txn [[:append 1 7]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 [7]]]
        ",
    );
    let cases = results.get("anomalies").unwrap().get("G1a").unwrap();
    let parts = cases.as_seq().unwrap()[0].as_map().unwrap().iter();
    let parts: Vec<&str> = parts.filter_map(|(part, _)| part.name()).collect();
    assert_eq!(parts, ["op", "mop", "writer", "element"]);
}

#[test]
fn all_anomalies_rule_out_models_also_hidden_ones() {
    // Write skew rules out repeatable read.
    let skew = "
        0 invoke txn [[:r 1 nil] [:r 2 nil] [:append 1 1]]
        1 invoke txn [[:r 1 nil] [:r 2 nil] [:append 2 1]]
        0 ok txn [[:r 1 []] [:r 2 []] [:append 1 1]]
        1 ok txn [[:r 1 []] [:r 2 []] [:append 2 1]]
        ";
    // A transaction that misses its own append rules out only read atomic.
    let blind = "
        0 invoke txn [[:append 3 1] [:r 3 nil]]
        0 ok txn [[:append 3 1] [:r 3 []]]
        1 invoke txn [[:r 3 nil]]
        1 ok txn [[:r 3 [1]]]
        ";
    let not = |lines: &str| {
        let results = txn("txn-list-append", "repeatable-read", lines);
        assert_has(&results, "{:anomaly-types (:G2-item)}");
        results.get("not").unwrap().to_string()
    };
    assert_eq!(not(skew), "#{:repeatable-read}");
    assert_eq!(
        not(&format!("{skew}{blind}")),
        "#{:read-atomic :repeatable-read}"
    );
    // An append that the reply omits counts, too.
    let hidden = "
        0 invoke txn [[:append 1 1] [:append 1 2]]
        0 ok txn [[:append 1 1]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 [1]]]
        ";
    let results = foreign("txn-list-append", "serializable", hidden);
    assert_has(&results, "{:anomaly-types (:G1b), :not #{:read-committed}}");
}

#[test]
fn g1b_is_found() {
    append(
        "read-uncommitted",
        "read-committed",
        "(:G1b)",
        "
        0 invoke txn [[:append 1 1] [:append 1 2]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 [1]]]
        0 ok txn [[:append 1 1] [:append 1 2]]
        2 invoke txn [[:r 1 nil]]
        2 ok txn [[:r 1 [1 2]]]
        ",
    );
    register(
        "",
        "read-committed",
        "(:G1b)",
        "
        0 invoke txn [[:w 1 1] [:w 1 2]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 1]]
        0 ok txn [[:w 1 1] [:w 1 2]]
        2 invoke txn [[:r 1 nil]]
        2 ok txn [[:r 1 2]]
        ",
    );
}

#[test]
fn g1c_is_found() {
    append(
        "read-uncommitted",
        "read-committed",
        "(:G1c)",
        "
        0 invoke txn [[:append 1 1] [:r 2 nil]]
        1 invoke txn [[:append 2 1] [:r 1 nil]]
        0 ok txn [[:append 1 1] [:r 2 [1]]]
        1 ok txn [[:append 2 1] [:r 1 [1]]]
        ",
    );
    register(
        "read-uncommitted",
        "read-committed",
        "(:G1c)",
        "
        0 invoke txn [[:w 1 1] [:r 2 nil]]
        1 invoke txn [[:w 2 1] [:r 1 nil]]
        0 ok txn [[:w 1 1] [:r 2 1]]
        1 ok txn [[:w 2 1] [:r 1 1]]
        ",
    );
}

#[test]
fn a_cycle_names_its_transactions_and_their_dependencies() {
    let results = txn(
        "txn-list-append",
        "read-committed",
        "
        0 invoke txn [[:append 1 1] [:r 2 nil]]
        1 invoke txn [[:append 2 1] [:r 1 nil]]
        0 ok txn [[:append 1 1] [:r 2 [1]]]
        1 ok txn [[:append 2 1] [:r 1 [1]]]
        ",
    );
    let anomalies = results.get("anomalies").unwrap();
    let cycle = &anomalies.get("G1c").unwrap().as_seq().unwrap()[0];
    assert_has(
        cycle,
        r#"{:type :G1c,
            :steps ({:type :wr, :why "T3 observed T2's append of 1 to key 1"}
                    {:type :wr, :why "T2 observed T3's append of 1 to key 2"})}"#,
    );
    let ops = cycle.get("cycle").unwrap().as_seq().unwrap();
    let indices: Vec<Option<i64>> = ops
        .iter()
        .map(|op| op.get("index").and_then(Edn::as_int))
        .collect();
    assert_eq!(indices, [Some(2), Some(3), Some(2)]);
}

#[test]
fn g_single_is_found() {
    // A reader sees one write of another transaction and misses the other.
    append(
        "read-committed",
        "snapshot-isolation",
        "(:G-single-item)",
        "
        0 invoke txn [[:append 1 1] [:append 2 1]]
        1 invoke txn [[:r 1 nil] [:r 2 nil]]
        0 ok txn [[:append 1 1] [:append 2 1]]
        1 ok txn [[:r 1 []] [:r 2 [1]]]
        2 invoke txn [[:r 1 nil]]
        2 ok txn [[:r 1 [1]]]
        ",
    );
    register(
        "read-committed",
        "snapshot-isolation",
        "(:G-single-item)",
        "
        0 invoke txn [[:w 1 1] [:w 2 1]]
        1 invoke txn [[:r 1 nil] [:r 2 nil]]
        0 ok txn [[:w 1 1] [:w 2 1]]
        1 ok txn [[:r 1 nil] [:r 2 1]]
        ",
    );
}

#[test]
fn g2_is_found() {
    // Write skew.
    append(
        "snapshot-isolation",
        "repeatable-read",
        "(:G2-item)",
        "
        0 invoke txn [[:r 1 nil] [:r 2 nil] [:append 1 1]]
        1 invoke txn [[:r 1 nil] [:r 2 nil] [:append 2 1]]
        0 ok txn [[:r 1 []] [:r 2 []] [:append 1 1]]
        1 ok txn [[:r 1 []] [:r 2 []] [:append 2 1]]
        ",
    );
    register(
        "snapshot-isolation",
        "serializable",
        "(:G2-item)",
        "
        0 invoke txn [[:r 1 nil] [:r 2 nil] [:w 1 1]]
        1 invoke txn [[:r 1 nil] [:r 2 nil] [:w 2 1]]
        0 ok txn [[:r 1 nil] [:r 2 nil] [:w 1 1]]
        1 ok txn [[:r 1 nil] [:r 2 nil] [:w 2 1]]
        ",
    );
}

#[test]
fn g_nonadjacent_is_found() {
    // A long fork: two readers see two independent writes in opposite orders.
    append(
        "read-committed",
        "snapshot-isolation",
        "(:G-nonadjacent-item)",
        "
        0 invoke txn [[:append 1 1]]
        1 invoke txn [[:append 2 1]]
        2 invoke txn [[:r 1 nil] [:r 2 nil]]
        3 invoke txn [[:r 1 nil] [:r 2 nil]]
        0 ok txn [[:append 1 1]]
        1 ok txn [[:append 2 1]]
        2 ok txn [[:r 1 [1]] [:r 2 []]]
        3 ok txn [[:r 1 []] [:r 2 [1]]]
        ",
    );
}

#[test]
fn a_lost_update_is_found() {
    append(
        "read-committed",
        "update-atomic",
        "(:lost-update)",
        "
        0 invoke txn [[:r 1 nil] [:append 1 1]]
        1 invoke txn [[:r 1 nil] [:append 1 2]]
        0 ok txn [[:r 1 []] [:append 1 1]]
        1 ok txn [[:r 1 []] [:append 1 2]]
        2 invoke txn [[:r 1 nil]]
        2 ok txn [[:r 1 [1 2]]]
        ",
    );
    register(
        "read-committed",
        "update-atomic",
        "(:lost-update)",
        "
        2 invoke txn [[:w 1 9]]
        2 ok txn [[:w 1 9]]
        0 invoke txn [[:r 1 nil] [:w 1 1]]
        1 invoke txn [[:r 1 nil] [:w 1 2]]
        0 ok txn [[:r 1 9] [:w 1 1]]
        1 ok txn [[:r 1 9] [:w 1 2]]
        ",
    );
}

#[test]
fn internal_contradictions_are_found() {
    append(
        "read-committed",
        "read-atomic",
        "(:internal)",
        "
        0 invoke txn [[:r 1 nil] [:r 1 nil]]
        0 ok txn [[:r 1 []] [:r 1 [1]]]
        1 invoke txn [[:append 1 1]]
        1 ok txn [[:append 1 1]]
        ",
    );
    register(
        "read-committed",
        "read-atomic",
        "(:internal)",
        "
        0 invoke txn [[:w 1 1] [:r 1 nil]]
        1 invoke txn [[:w 1 2]]
        1 ok txn [[:w 1 2]]
        0 ok txn [[:w 1 1] [:r 1 2]]
        ",
    );
    append(
        "",
        "read-committed",
        "(:future-read)",
        "
        0 invoke txn [[:r 1 nil] [:append 1 1]]
        0 ok txn [[:r 1 [1]] [:append 1 1]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 [1]]]
        ",
    );
}

/// Transactions run in order under every model, so they see their own writes. Elle accepts these
/// histories.
#[test]
fn own_writes_are_visible_under_every_model() {
    let read_one = "1 invoke txn [[:r 1 nil]]\n1 ok txn [[:r 1 [1]]]";
    for (kind, result) in [
        ("internal", "[[:append 1 1] [:r 1 []]]"),
        ("future-read", "[[:r 1 [1]] [:append 1 1]]"),
    ] {
        let lines = format!("0 invoke txn {result}\n0 ok txn {result}\n{read_one}");
        append("", "read-uncommitted", &format!("(:{kind})"), &lines);
    }
    for (kind, result) in [
        ("internal", "[[:w 1 1] [:r 1 nil]]"),
        ("internal", "[[:w 1 1] [:r 1 0]]"),
        ("internal", "[[:w 1 1] [:w 1 2] [:r 1 1]]"),
        ("future-read", "[[:r 1 1] [:w 1 1]]"),
    ] {
        let lines = format!("0 invoke txn {result}\n0 ok txn {result}");
        register("", "read-uncommitted", &format!("(:{kind})"), &lines);
    }
    // Another transaction may write in between.
    let between = "
        0 invoke txn [[:w 1 1] [:r 1 nil]]
        1 invoke txn [[:w 1 2]]
        1 ok txn [[:w 1 2]]
        0 ok txn [[:w 1 1] [:r 1 2]]";
    let results = txn("txn-rw-register", "read-uncommitted", between);
    assert_has(&results, "{:valid? true}");
}

/// Elle does not know the order of the two writes.
#[test]
fn registers_do_not_return_old_values_in_real_time() {
    let registers = |second: &str, then: &str| {
        format!(
            "
            0 invoke txn [[:w 1 1]]
            0 ok txn [[:w 1 1]]
            0 invoke txn [[:w 1 2]]
            {second}
            1 invoke txn [[:r 1 nil]]
            1 ok txn [[:r 1 1]]
            {then}
            "
        )
    };
    let ended = "0 ok txn [[:w 1 2]]";
    register(
        "serializable",
        "strict-serializable",
        "(:stale-read)",
        &registers(ended, ""),
    );
    // The write may take effect after the read.
    let results = txn(
        "txn-rw-register",
        "strict-serializable",
        &registers("", ended),
    );
    assert_has(&results, "{:valid? true}");
}

#[test]
fn a_history_without_a_successful_write_is_inconclusive() {
    for (workload, write, read) in [
        ("txn-list-append", "[[:append 1 1]]", "[[:r 1 []]]"),
        ("txn-rw-register", "[[:w 1 1]]", "[[:r 1 nil]]"),
    ] {
        let lines = |kind: &str, read: &str| {
            format!(
                "0 invoke txn {write}\n0 {kind} txn {write}
                 1 invoke txn [[:r 1 nil]]\n1 ok txn {read}
                 1 invoke txn [[:r 1 nil]]\n1 ok txn {read}"
            )
        };
        for kind in ["fail", "info"] {
            for model in ["read-uncommitted", "strict-serializable"] {
                let results = txn_alone(workload, model, &lines(kind, read));
                assert_has(&results, "{:valid? :unknown}");
                let error = results.get("error").and_then(Edn::name).unwrap();
                let expected = "none of 1 transaction that write succeeded";
                assert!(error.starts_with(expected), "{error}");
            }
        }
        let seen = read.replace("[]", "[1]").replace("nil", "1");
        let results = txn_alone(workload, "strict-serializable", &lines("info", &seen));
        assert_has(&results, "{:valid? true}");
    }
}

#[test]
fn an_internal_contradiction_names_the_expected_value() {
    for (answer, expected) in [
        // The content before the append is unknown.
        ("[[:append 1 1] [:r 1 [2]]]", "[... 1]"),
        // The first read shows the content before the append.
        ("[[:r 1 [2]] [:append 1 1] [:r 1 [1 2]]]", "[2 1]"),
    ] {
        let results = txn(
            "txn-list-append",
            "read-atomic",
            &format!(
                "0 invoke txn [[:append 1 2]]\n0 ok txn [[:append 1 2]]
                 1 invoke txn {answer}\n1 ok txn {answer}"
            ),
        );
        let cases = results.get("anomalies").unwrap().get("internal").unwrap();
        assert_has(
            &cases.as_seq().unwrap()[0],
            &format!("{{:expected {expected}}}"),
        );
    }
}

#[test]
fn lists_with_wrong_elements_are_found() {
    append(
        "",
        "read-uncommitted",
        "(:duplicate-elements)",
        "
        0 invoke txn [[:append 1 1]]
        0 ok txn [[:append 1 1]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 [1 1]]]
        ",
    );
    append(
        "read-uncommitted",
        "read-committed",
        "(:incompatible-order)",
        "
        0 invoke txn [[:append 1 1]]
        1 invoke txn [[:append 1 2]]
        2 invoke txn [[:r 1 nil]]
        3 invoke txn [[:r 1 nil]]
        0 ok txn [[:append 1 1]]
        1 ok txn [[:append 1 2]]
        2 ok txn [[:r 1 [1 2]]]
        3 ok txn [[:r 1 [2 1]]]
        ",
    );
    append(
        "read-uncommitted",
        "read-committed",
        "(:G1a :dirty-update)",
        "
        0 invoke txn [[:append 1 1]]
        0 fail txn [[:append 1 1]]
        1 invoke txn [[:append 1 2]]
        1 ok txn [[:append 1 2]]
        2 invoke txn [[:r 1 nil]]
        2 ok txn [[:r 1 [1 2]]]
        ",
    );
}

#[test]
fn cyclic_versions_are_found() {
    register(
        "",
        "read-uncommitted",
        "(:cyclic-versions)",
        "
        0 invoke txn [[:r 1 nil] [:w 1 2]]
        1 invoke txn [[:r 1 nil] [:w 1 1]]
        0 ok txn [[:r 1 1] [:w 1 2]]
        1 ok txn [[:r 1 2] [:w 1 1]]
        ",
    );
}

#[test]
fn unwritten_values_are_found_under_every_model() {
    for model in ["read-uncommitted", "strict-serializable"] {
        append(
            "",
            model,
            "(:unwritten-read)",
            "
            0 invoke txn [[:append 1 1]]
            0 ok txn [[:append 1 1]]
            1 invoke txn [[:r 2 nil] [:r 1 nil]]
            1 ok txn [[:r 2 []] [:r 1 [1 99]]]
            ",
        );
    }
}

#[test]
fn an_unwritten_read_names_the_read_and_its_first_unwritten_element() {
    let results = txn(
        "txn-list-append",
        "serializable",
        "
        0 invoke txn [[:append 1 1]]
        0 ok txn [[:append 1 1]]
        1 invoke txn [[:r 2 nil] [:r 1 nil]]
        1 ok txn [[:r 2 []] [:r 1 [1 98 99]]]
        ",
    );
    assert_has(
        results.get("anomalies").unwrap(),
        "{:unwritten-read ({:op #jepsen.history.Op{:index 3, :time 30000000, :type :ok,
                                                   :process 1, :f :txn,
                                                   :value [[:r 2 []] [:r 1 [1 98 99]]]},
                            :mop [:r 1 [1 98 99]],
                            :element 98})}",
    );
}

#[test]
fn one_default_for_all_registers_is_a_warning_and_garbage_is_invalid() {
    let read = |value: &str| {
        let lines = format!(
            "
            0 invoke txn [[:r 1 nil] [:w 1 1]]
            0 ok txn [[:r 1 0] [:w 1 1]]
            1 invoke txn [[:r 2 nil]]
            1 ok txn [[:r 2 {value}]]
            "
        );
        txn("txn-rw-register", "strict-serializable", &lines)
    };
    let results = read("0");
    assert_has(
        &results,
        "{:valid? true, :anomaly-types (), :anomalies nil}",
    );
    assert_eq!(
        warning(&results),
        "reads returned 0 for registers that were never written (2 reads, the first in operation \
         1): return null instead (Maelstrom accepts this)"
    );
    for other in ["7", "nil"] {
        assert_has(
            &read(other),
            "{:valid? false, :anomaly-types (:unwritten-read)}",
        );
    }
}

#[test]
fn a_default_value_is_checked_like_null_under_every_model() {
    let histories = [
        "0 invoke txn [[:w 1 1] [:r 1 nil]]\n0 ok txn [[:w 1 1] [:r 1 X]]",
        "0 invoke txn [[:w 1 1]]\n0 ok txn [[:w 1 1]]\n0 invoke txn [[:r 1 nil]]\n0 ok txn [[:r 1 X]]",
        "0 invoke txn [[:w 1 1]]\n0 ok txn [[:w 1 1]]\n1 invoke txn [[:r 1 nil]]\n1 ok txn [[:r 1 X]]",
        "0 invoke txn [[:r 1 nil]]\n0 ok txn [[:r 1 X]]\n1 invoke txn [[:w 1 1]]\n1 ok txn [[:w 1 1]]",
        "0 invoke txn [[:w 1 1]]\n0 ok txn [[:w 1 1]]
         1 invoke txn [[:r 1 nil] [:r 1 nil]]\n1 ok txn [[:r 1 1] [:r 1 X]]",
        "0 invoke txn [[:w 1 1] [:w 2 1]]\n0 ok txn [[:w 1 1] [:w 2 1]]
         1 invoke txn [[:r 2 nil] [:r 1 nil]]\n1 ok txn [[:r 2 1] [:r 1 X]]",
        "0 invoke txn [[:r 1 nil] [:w 2 1]]\n0 ok txn [[:r 1 X] [:w 2 1]]
         1 invoke txn [[:r 2 nil] [:w 1 1]]\n1 ok txn [[:r 2 X] [:w 1 1]]",
    ];
    let mut differences = Vec::new();
    for model in ConsistencyModel::all() {
        for lines in histories {
            let [null, default] = ["nil", "0"].map(|initial| {
                let results = txn(
                    "txn-rw-register",
                    model.name(),
                    &lines.replace('X', initial),
                );
                results.get("valid?").unwrap().clone()
            });
            if null != default {
                differences.push(format!(
                    "{model}: {null} with null, {default} with 0: {lines:?}"
                ));
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn a_register_has_one_value_before_its_first_write() {
    for (first, second, made_up) in [("nil", "7", 7), ("7", "8", 8), ("7", "nil", 7)] {
        let lines = format!(
            "0 invoke txn [[:r 1 nil]]\n0 ok txn [[:r 1 {first}]]
             0 invoke txn [[:r 1 nil]]\n0 ok txn [[:r 1 {second}]]"
        );
        register("", "read-uncommitted", "(:unwritten-read)", &lines);
        let results = txn("txn-rw-register", "read-uncommitted", &lines);
        let cases = results.get("anomalies").unwrap().get("unwritten-read");
        let case = &cases.unwrap().as_seq().unwrap()[0];
        assert_has(case, &format!("{{:value {made_up}}}"));
    }
}

#[test]
fn real_time_order_matters_only_under_strict_models() {
    // A transaction misses the effects of a transaction that ended before it began.
    append(
        "serializable",
        "strict-serializable",
        "(:G-single-item-realtime)",
        "
        0 invoke txn [[:append 1 1]]
        0 ok txn [[:append 1 1]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 []]]
        2 invoke txn [[:r 1 nil]]
        2 ok txn [[:r 1 [1]]]
        ",
    );
    register(
        "serializable",
        "strict-serializable",
        "(:G-single-item-realtime)",
        "
        0 invoke txn [[:w 1 1]]
        0 ok txn [[:w 1 1]]
        1 invoke txn [[:r 1 nil]]
        1 ok txn [[:r 1 nil]]
        ",
    );
}

#[test]
fn the_order_of_a_process_matters_under_session_models() {
    // A process misses its own earlier append.
    append(
        "serializable",
        "strong-session-serializable",
        "(:G-single-item-process)",
        "
        0 invoke txn [[:append 1 1]]
        0 ok txn [[:append 1 1]]
        0 invoke txn [[:r 1 nil]]
        0 ok txn [[:r 1 []]]
        2 invoke txn [[:r 1 nil]]
        2 ok txn [[:r 1 [1]]]
        ",
    );
}

#[test]
fn indeterminate_transactions_count_once_a_read_sees_them() {
    let lines = |seen: &str| {
        format!(
            "
            0 invoke txn [[:append 1 1] [:append 2 1]]
            0 info txn [[:append 1 1] [:append 2 1]]
            1 invoke txn [[:r 1 nil] [:r 2 nil]]
            1 ok txn [[:r 1 []] [:r 2 []]]
            2 invoke txn [[:r 1 nil] [:r 2 nil]]
            2 ok txn [{seen}]
            "
        )
    };
    for seen in ["[:r 1 []] [:r 2 []]", "[:r 1 [1]] [:r 2 [1]]"] {
        let results = txn("txn-list-append", "strict-serializable", &lines(seen));
        assert_has(&results, "{:valid? true}");
    }
    append(
        "",
        "serializable",
        "(:G-single-item)",
        &lines("[:r 1 [1]] [:r 2 []]"),
    );
}

#[test]
fn an_empty_history_of_transactions_is_not_valid() {
    // Maelstrom calls it invalid for registers.
    let results = txn_alone("txn-list-append", "serializable", "");
    assert_has(
        &results,
        "{:valid? :unknown, :anomaly-types (:empty-transaction-graph)}",
    );
    let results = txn_alone("txn-rw-register", "serializable", "");
    assert_has(
        &results,
        "{:valid? :unknown, :anomaly-types (:empty-transaction-graph)}",
    );
}

#[test]
fn a_malformed_transaction_gives_an_unknown_verdict() {
    for (workload, value) in [
        ("txn-list-append", "nil"),
        ("txn-list-append", "[[:append 1]]"),
        ("txn-list-append", "[[:w 1 1]]"),
        ("txn-list-append", "[[:r 1 7]]"),
        ("txn-rw-register", "[[:append 1 1]]"),
        ("txn-rw-register", "[7]"),
    ] {
        let results = txn(
            workload,
            "serializable",
            &format!("0 invoke txn []\n0 ok txn {value}"),
        );
        assert_has(&results, "{:valid? :unknown}");
        assert!(results.get("error").is_some(), "{value}");
    }
}

#[test]
fn models_can_be_named_by_adyas_names() {
    for (name, same) in [
        ("PL-1", "read-uncommitted"),
        ("PL-2", "read-committed"),
        ("PL-2.99", "repeatable-read"),
        ("PL-SI", "snapshot-isolation"),
        ("PL-3", "serializable"),
        ("PL-SS", "strict-serializable"),
        ("strong-serializable", "strict-serializable"),
    ] {
        assert_eq!(name.parse::<ConsistencyModel>().unwrap().name(), same);
    }
    assert!("serialisable".parse::<ConsistencyModel>().is_err());
    for model in ConsistencyModel::all() {
        assert_eq!(model.name().parse(), Ok(model));
    }
}

/// The verdict of both transactional checkers for each kind of reply. Two more transactions give
/// the graph of every history an edge. The consistency model rules out the anomalies of the table,
/// but not the cycles that some of the histories also contain.
#[test]
fn the_verdict_for_each_reply_matches_maelstroms() {
    const IM: &str = "elle.txn/intermediate-write-indices";
    const DIRTY: &str = "elle.list-append/dirty-update-cases";
    const TYPES: &str = "elle.txn/assert-type-sanity";
    const WR: &str = "elle.rw-register/wr-graph";
    const INT: &str = "elle.list-append/op-int-case";
    const REGISTER_INT: &str = "elle.rw-register/op-internal-case";
    const UNIQUE: &str = "elle.list-append/verify-unique-appends";
    // Maelstrom accepts these histories, or cannot check them.
    const OURS: &str = "a broken promise";
    let lists: &[Row<'_>] = &[
        (
            "ok: a write is missing from the reply, and the list ends with the previous write",
            IM,
            "false",
            "0 invoke txn [[:append 1 1] [:append 1 2]]
             0 ok txn [[:append 1 1]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1]]]",
        ),
        (
            "ok: the same within one transaction",
            IM,
            "false",
            "0 invoke txn [[:append 1 1] [:r 1 nil] [:append 1 2]]
             0 ok txn [[:append 1 1] [:r 1 [1]]]",
        ),
        (
            "ok: the same, with the write in the reply",
            IM,
            "true",
            "0 invoke txn [[:append 1 1] [:r 1 nil] [:append 1 2]]
             0 ok txn [[:append 1 1] [:r 1 [1]] [:append 1 2]]",
        ),
        (
            "ok: an empty reply to the only append to a key",
            DIRTY,
            ":unknown",
            "0 invoke txn [[:append 1 1]]
             0 ok txn []",
        ),
        (
            "ok: empty replies to two appends to a key that is never read",
            DIRTY,
            ":unknown",
            "0 invoke txn [[:append 1 1]]
             0 ok txn []
             0 invoke txn [[:append 1 2]]
             0 ok txn []",
        ),
        (
            "ok: a read returns an element whose append has another key in the reply",
            OURS,
            "false",
            "0 invoke txn [[:append 1 1]]
             0 ok txn [[:append 2 1]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1]]]",
        ),
        (
            "ok: the longer of two lists has an element whose append is missing from the reply",
            DIRTY,
            ":unknown",
            "0 invoke txn [[:append 1 1]]
             0 ok txn [[:append 1 1]]
             0 invoke txn [[:append 1 2]]
             0 ok txn []
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1 2]]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1]]]",
        ),
        (
            "ok: the same, and the longer one is read later",
            DIRTY,
            ":unknown",
            "0 invoke txn [[:append 1 1]]
             0 ok txn [[:append 1 1]]
             0 invoke txn [[:append 1 2]]
             0 ok txn []
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1]]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1 2]]]",
        ),
        (
            "ok: a read is missing from the reply",
            DIRTY,
            ":unknown",
            "0 invoke txn [[:append 1 1] [:r 1 nil]]
             0 ok txn [[:append 1 1]]",
        ),
        (
            "info: an indeterminate append is read",
            DIRTY,
            "true",
            "0 invoke txn [[:append 1 1]]
             0 info txn [[:append 1 1]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1]]]",
        ),
        (
            "no completion: the same",
            DIRTY,
            "true",
            "0 invoke txn [[:append 1 1]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 [1]]]",
        ),
        (
            "ok: null, then a list, within one transaction",
            "a fractured read, which Elle accepts",
            "false",
            "0 invoke txn [[:r 1 nil] [:r 1 nil]]
             1 invoke txn [[:append 1 1]]
             1 ok txn [[:append 1 1]]
             0 ok txn [[:r 1 nil] [:r 1 [1]]]",
        ),
        (
            "ok: an empty list, then another, within one transaction",
            INT,
            "false",
            "0 invoke txn [[:r 1 nil] [:r 1 nil]]
             1 invoke txn [[:append 1 1]]
             1 ok txn [[:append 1 1]]
             0 ok txn [[:r 1 []] [:r 1 [1]]]",
        ),
        (
            "ok: an empty list, then null, within one transaction",
            INT,
            "false",
            "0 invoke txn [[:r 1 nil] [:r 1 nil]]
             0 ok txn [[:r 1 []] [:r 1 nil]]",
        ),
        (
            "ok: null, an append, and a list with more than that",
            INT,
            "false",
            "0 invoke txn [[:r 1 nil] [:append 1 1] [:r 1 nil]]
             1 invoke txn [[:append 1 2]]
             1 ok txn [[:append 1 2]]
             0 ok txn [[:r 1 nil] [:append 1 1] [:r 1 [2 1]]]",
        ),
        (
            "ok: an empty reply to the only append to a key, and a failed append that was read",
            "elle.list-append/g1a-cases",
            "false",
            "0 invoke txn [[:append 1 1]]
             0 ok txn []
             2 invoke txn [[:append 3 1]]
             2 fail txn [[:append 3 1]]
             1 invoke txn [[:r 3 nil]]
             1 ok txn [[:r 3 [1]]]",
        ),
        (
            "invoke: two requests append the same element",
            UNIQUE,
            ":unknown",
            "0 invoke txn [[:append 1 1]]
             0 ok txn [[:append 1 1]]
             0 invoke txn [[:append 1 1]]
             0 ok txn [[:append 1 1]]",
        ),
    ];
    let registers: &[Row<'_>] = &[
        (
            "ok: a write is missing from the reply, and a read returns the previous write",
            IM,
            "false",
            "0 invoke txn [[:w 1 1] [:w 1 2]]
             0 ok txn [[:w 1 1]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 1]]",
        ),
        (
            "ok: empty replies",
            WR,
            ":unknown",
            "0 invoke txn [[:w 1 1]]
             0 ok txn []
             1 invoke txn [[:r 1 nil]]
             1 ok txn []",
        ),
        (
            "ok: keys have become strings",
            TYPES,
            ":unknown",
            "0 invoke txn [[:w 1 1]]
             0 ok txn [[:w \"1\" 1]]",
        ),
        (
            "ok: the replies to two transactions have the same write, and it is read",
            OURS,
            "false",
            "0 invoke txn [[:w 1 1]]
             0 ok txn [[:w 1 1]]
             1 invoke txn [[:w 2 1]]
             1 ok txn [[:w 1 1]]
             1 invoke txn [[:r 1 nil]]
             1 ok txn [[:r 1 1]]",
        ),
        (
            "ok: the same, without a read",
            OURS,
            "false",
            "0 invoke txn [[:w 1 1]]
             0 ok txn [[:w 1 1]]
             1 invoke txn [[:w 2 1]]
             1 ok txn [[:w 1 1]]",
        ),
        (
            "ok: the same, and there is an anomaly elsewhere",
            "elle.rw-register/g1a-cases",
            "false",
            "0 invoke txn [[:w 1 1]]
             0 ok txn [[:w 1 1]]
             1 invoke txn [[:w 2 1]]
             1 ok txn [[:w 1 1]]
             2 invoke txn [[:w 3 1]]
             2 fail txn [[:w 3 1]]
             1 invoke txn [[:r 3 nil]]
             1 ok txn [[:r 3 1]]",
        ),
        (
            "ok: the same, it is read, and there is an anomaly elsewhere",
            "elle.rw-register/g1a-cases",
            "false",
            "0 invoke txn [[:w 1 1]]
             0 ok txn [[:w 1 1]]
             1 invoke txn [[:w 2 1]]
             1 ok txn [[:w 1 1]]
             2 invoke txn [[:w 3 1]]
             2 fail txn [[:w 3 1]]
             1 invoke txn [[:r 1 nil] [:r 3 nil]]
             1 ok txn [[:r 1 1] [:r 3 1]]",
        ),
        (
            "ok: null, then a value, within one transaction",
            OURS,
            "false",
            "0 invoke txn [[:r 1 nil] [:r 1 nil]]
             1 invoke txn [[:w 1 1]]
             1 ok txn [[:w 1 1]]
             0 ok txn [[:r 1 nil] [:r 1 1]]",
        ),
        (
            "ok: a value, then null, within one transaction",
            REGISTER_INT,
            "false",
            "1 invoke txn [[:w 1 1]]
             1 ok txn [[:w 1 1]]
             0 invoke txn [[:r 1 nil] [:r 1 nil]]
             0 ok txn [[:r 1 1] [:r 1 nil]]",
        ),
        (
            "ok: another value than the one just written",
            REGISTER_INT,
            "false",
            "0 invoke txn [[:w 1 1] [:r 1 nil]]
             0 ok txn [[:w 1 1] [:r 1 2]]",
        ),
        (
            "ok: a wide number is not its neighbour",
            REGISTER_INT,
            "false",
            "0 invoke txn [[:r 1 nil] [:r 1 nil]]
             0 ok txn [[:r 1 1267650600228229401496703205377] [:r 1 1267650600228229401496703205379]]",
        ),
    ];
    for (workload, rows) in [("txn-list-append", lists), ("txn-rw-register", registers)] {
        for (replies, source, valid, lines) in rows {
            let results = foreign(workload, "read-atomic", lines);
            let found = results.get("valid?").cloned();
            let results = results.pretty(100);
            assert_eq!(found, Some(edn(valid)), "{replies} ({source}): {results}");
        }
    }
}

#[test]
fn in_a_foreign_log_replies_that_differ_from_the_request_prove_nothing() {
    let results = foreign(
        "txn-rw-register",
        "strict-serializable",
        "
        0 invoke txn [[:w 1 1] [:r 2 nil]]
        0 ok txn [[:w 1 1]]
        0 invoke txn [[:w 1 2]]
        0 ok txn []
        0 invoke txn [[:r 3 nil]]
        0 ok txn [[:r 3 nil]]
        ",
    );
    assert_has(&results, "{:valid? :unknown}");
    let Some([warning]) = results.get("warnings").unwrap().as_seq() else {
        panic!("{results}")
    };
    assert_eq!(
        warning.name().unwrap(),
        "the results of 2 transactions differ from the requests, first in operation 1: the \
         request is `w 1 1, r 2 nil`, the result `w 1 1`. A result must repeat the \
         request, with the values of its reads"
    );
}

/// Numbers may come back as texts or floats.
#[test]
fn a_result_of_another_transaction_is_invalid() {
    for (result, is_valid) in [
        ("[[:w 1 1] [:r 2 nil]]", true),
        ("[[:r 2 nil] [:w 1 1]]", true),
        ("[[:w 1 1.0]]", true),
        ("[[:w 1 2] [:r 2 nil]]", false),
        ("[[:w 1 1] [:r 3 nil]]", false),
        ("[[:r 1 nil] [:r 2 nil]]", false),
    ] {
        let lines = format!("0 invoke txn [[:w 1 1] [:r 2 nil]]\n0 ok txn {result}");
        let results = foreign("txn-rw-register", "read-uncommitted", &lines);
        assert_eq!(results.get("valid?"), Some(&is_valid.into()), "{result}");
        let kinds = if is_valid {
            "()"
        } else {
            "(:unrequested-result)"
        };
        assert_eq!(results.get("anomaly-types"), Some(&edn(kinds)), "{result}");
    }
}

#[test]
fn in_a_run_a_result_must_have_each_operation_in_order() {
    for (result, kinds) in [
        ("[[:w 1 1] [:r 2 nil]]", "()"),
        ("[[:w 1 1.0] [:r 2 nil]]", "()"),
        ("[[:r 2 nil] [:w 1 1]]", "(:altered-result)"),
        ("[[:w 1 1]]", "(:altered-result)"),
        ("[[:w 1 1] [:r 2 nil] [:r 2 nil]]", "(:altered-result)"),
        ("[[:w 1 2] [:r 2 nil]]", "(:unrequested-result)"),
    ] {
        let lines = format!("0 invoke txn [[:w 1 1] [:r 2 nil]]\n0 ok txn {result}");
        let results = txn("txn-rw-register", "read-uncommitted", &lines);
        assert_eq!(results.get("anomaly-types"), Some(&edn(kinds)), "{result}");
    }
}

#[test]
fn function_key_and_value_of_a_reply_must_match_the_request() {
    for (asked, answered) in [
        ("[:w 1 1]", "[:r 1 1]"),
        ("[:r 1 nil]", "[:r 2 nil]"),
        ("[:w 1 1]", "[:w 2 1]"),
        ("[:w 1 1]", "[:w 1 2]"),
    ] {
        let lines = format!("0 invoke txn [{asked}]\n0 ok txn [{answered}]");
        let results = txn("txn-rw-register", "read-uncommitted", &lines);
        let warnings = results.get("warnings").and_then(Edn::as_seq).unwrap_or(&[]);
        let [request, result] = [asked, answered].map(|mop| mop.trim_matches(['[', ':', ']']));
        let replies = format!("the request is `{request}`, the result `{result}`");
        assert!(
            warnings
                .iter()
                .any(|warning| warning.name().unwrap().contains(&replies)),
            "{asked} {answered}: {results}"
        );
    }
}

//! A cycle through real time or a session has no detours, and is named after its short form.

use glomer_checkers::edn::Edn;
use glomer_checkers::history::typed::Outcome;
use glomer_checkers::verdict::Verdict;
use glomer_runtime::Rng;

use super::store::{self, Op, Txn, check};

const MODELS: [(&str, &str); 4] = [
    ("strong-serializable", "G-single-item-realtime"),
    ("strong-snapshot-isolation", "G-single-item-realtime"),
    ("strong-session-serializable", "G-single-item-process"),
    ("strong-session-snapshot-isolation", "G-single-item-process"),
];

/// Returns a history in which one client runs these transactions.
fn session(txns: Vec<Vec<Op>>) -> Vec<Txn> {
    let txns = (0..).zip(txns).map(|(index, ops)| Txn {
        process: 0,
        client: 0,
        start: 10 * index,
        end: Some(10 * index + 5),
        outcome: Outcome::Ok(()),
        ops,
    });
    txns.collect()
}

fn read_null(key: usize) -> Op {
    Op::Read(key, Vec::new())
}

fn kinds(verdict: &Verdict) -> Vec<&str> {
    let kinds = verdict.get("anomaly-types").and_then(Edn::as_seq);
    kinds.into_iter().flatten().filter_map(Edn::name).collect()
}

/// Asserts that each model blames only these two transactions of a history without concurrency.
fn assert_stale_read(txns: &[Txn], writer: usize, reader: usize) {
    for (model, kind) in MODELS {
        for has_lists in [false, true] {
            let verdict = check(txns, has_lists, model);
            assert_eq!(kinds(&verdict), [kind], "{model}");
            let [reason] = verdict.reasons() else {
                panic!("{model}: {verdict:?}");
            };
            let mut cited = reason.operations().to_vec();
            cited.sort();
            assert_eq!(cited, [2 * writer, 2 * reader], "{model}");
        }
    }
}

#[test]
fn a_stale_read_is_not_a_long_fork() {
    let txns = session(vec![
        vec![Op::Write(0, 1)],
        vec![read_null(1)],
        vec![Op::Write(1, 1)],
        vec![read_null(0)],
    ]);
    assert_stale_read(&txns, 0, 3);
}

#[test]
fn a_stale_read_is_not_write_skew() {
    let txns = session(vec![
        vec![Op::Write(0, 1)],
        vec![read_null(1)],
        vec![Op::Write(1, 1), read_null(0)],
    ]);
    assert_stale_read(&txns, 0, 2);
}

#[test]
fn harmless_transactions_are_not_blamed_for_a_stale_read() {
    const KEYS: usize = 20;
    for seed in 0..20 {
        println!("seed {seed}");
        let rng = Rng::seeded(seed);
        let mut lists = vec![Vec::new(); KEYS];
        let harmless = (0..100).map(|value| {
            let read = rng.below(KEYS as u64) as usize;
            let written = rng.below(KEYS as u64) as usize;
            let read = Op::Read(read, lists[read].clone());
            lists[written].push(value);
            vec![read, Op::Write(written, value)]
        });
        let mut txns: Vec<Vec<Op>> = harmless.collect();

        let writer = rng.below(40) as usize;
        let reader = 60 + rng.below(40) as usize;
        txns.insert(writer, vec![Op::Write(KEYS, 1)]);
        txns[reader].push(read_null(KEYS));
        let mut txns = session(txns);
        for (index, txn) in txns.iter_mut().enumerate() {
            if index != writer && index != reader {
                txn.process = rng.below(2);
            }
        }
        assert_stale_read(&txns, writer, reader);
    }
}

#[test]
fn a_long_fork_through_sessions_keeps_its_name() {
    let mut txns = session(vec![
        vec![Op::Write(0, 1)],
        vec![read_null(1)],
        vec![Op::Write(1, 1)],
        vec![read_null(0)],
    ]);
    txns[2].process = 1;
    txns[3].process = 1;
    let verdict = check(&txns, false, "strong-session-serializable");
    assert_eq!(kinds(&verdict), ["G-nonadjacent-item-process"]);
}

#[test]
fn each_cycle_of_a_small_history_has_a_name() {
    let weak = ["strong-read-committed", "strong-session-read-committed"];
    for seed in 0..super::history_count() {
        let txns = store::small(&Rng::seeded(seed));
        for model in MODELS.map(|(model, _)| model).into_iter().chain(weak) {
            let verdict = check(&txns, seed % 2 == 0, model);
            let kinds = kinds(&verdict);
            assert!(
                !kinds.iter().any(|kind| kind.ends_with("-cycle-exists")),
                "seed {seed}, {model}: {kinds:?}"
            );
        }
    }
}

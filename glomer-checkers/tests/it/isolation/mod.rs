//! Compares the checks of isolation levels with their definitions. `ORACLE_HISTORIES` sets the number
//! of random histories for each model.

mod examples;
mod logs;
mod oracle;
mod repeats;
mod short_cycles;
mod store;

use glomer_checkers::history::Reader;
use glomer_checkers::history::typed::Outcome;
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::{Validity, Verdict};
use glomer_runtime::Rng;

use self::store::{Op, Store, Txn, check};

const EXACT: [&str; 14] = [
    "strong-serializable",
    "strong-session-serializable",
    "serializable",
    "repeatable-read",
    "strong-snapshot-isolation",
    "strong-session-snapshot-isolation",
    "snapshot-isolation",
    "prefix",
    "causal-cerone",
    "read-atomic",
    "monotonic-atomic-view",
    "strong-read-committed",
    "strong-session-read-committed",
    "read-committed",
];

fn history_count() -> u64 {
    std::env::var("ORACLE_HISTORIES").map_or(300, |count| count.parse().unwrap())
}

fn compare(has_lists: bool, model: &str) {
    compare_with(has_lists, model, store::small, check);
}

fn compare_with(
    has_lists: bool,
    model: &str,
    draw: fn(&Rng) -> Vec<Txn>,
    check: fn(&[Txn], bool, &str) -> Verdict,
) {
    let count = history_count();
    let mut proved = 0;
    let mut refuted = 0;
    for seed in 0..count {
        let txns = draw(&Rng::seeded(seed));
        let holds = oracle::holds(&txns, has_lists, model);
        let verdict = check(&txns, has_lists, model);
        let agrees = match verdict.validity() {
            Validity::False => {
                refuted += 1;
                !holds && !verdict.reasons().is_empty()
            }
            Validity::True if verdict.warnings().is_empty() => {
                proved += 1;
                holds
            }
            // The documented exception: no verdict, or a warning.
            _ if model.ends_with("read-committed")
                && !has_lists
                && txns.iter().any(Txn::misses_own_write) =>
            {
                true
            }
            _ => !EXACT.contains(&model) || holds && verdict.is_inconclusive(),
        };
        assert!(
            agrees,
            "seed {seed}: {model} is {holds} by definition\n{txns:?}\n{verdict:?}"
        );
    }
    println!("{model}: {proved} proved and {refuted} refuted of {count}");
    assert!(
        proved > count / 4 && refuted > count / 15,
        "the generator is one-sided"
    );
}

#[test]
fn registers_agree_with_the_oracle() {
    EXACT.iter().for_each(|model| compare(false, model));
}

#[test]
fn lists_agree_with_the_oracle() {
    EXACT.iter().for_each(|model| compare(true, model));
}

/// Draws the transactions of clients that continue after a timeout, and repeat what failed.
fn of_real_clients(rng: &Rng) -> Vec<Txn> {
    let mut txns = store::small(rng);
    for txn in &mut txns {
        txn.process = txn.client;
        txn.start += 2;
        txn.end = txn.end.map(|end| end + 2);
    }
    if rng.chance(0.5) {
        let mut attempt = txns[rng.below(txns.len() as u64) as usize].clone();
        attempt.process = 9;
        attempt.start = 0;
        attempt.end = Some(1);
        attempt.outcome = Outcome::Fail;
        attempt.ops.retain(|_| rng.chance(0.8));
        txns.push(attempt);
    }
    txns
}

fn check_log(txns: &[Txn], has_lists: bool, model: &str) -> Verdict {
    let recording = Reader::strict().read(&store::log(txns, has_lists, None));
    let mut expected = Expected::default();
    expected.consistency_models = vec![model.parse().unwrap()];
    let object = Object::named(if has_lists {
        "list-append"
    } else {
        "rw-register"
    });
    object
        .unwrap()
        .check(&recording.unwrap().history, &expected)
}

#[test]
fn logs_of_real_clients_agree_with_the_oracle() {
    for model in EXACT {
        compare_with(false, model, of_real_clients, check_log);
        compare_with(true, model, of_real_clients, check_log);
    }
}

#[test]
fn inexact_models_agree_with_the_oracle_or_warn() {
    for model in ["parallel-snapshot-isolation", "update-atomic"] {
        compare(false, model);
        compare(true, model);
    }
}

const STORES: [(Store, &str); 7] = [
    (Store::StrictSerializable, "strict-serializable"),
    (Store::StrictSerializable, "strong-session-serializable"),
    (Store::Snapshot, "strong-snapshot-isolation"),
    (Store::StaleReplica, "serializable"),
    (Store::StaleSnapshot, "snapshot-isolation"),
    (Store::Prefix, "prefix"),
    (Store::Prefix, "causal-cerone"),
];

fn assert_proved(txns: &[Txn], model: &str, seed: u64) {
    let verdict = check(txns, false, model);
    let is_proved = verdict.validity() == Validity::True && verdict.warnings().is_empty();
    assert!(is_proved, "seed {seed}, {model}: {verdict:?}");
}

#[test]
fn long_histories_of_correct_stores_are_proved() {
    for (store, model) in STORES {
        for (seed, keys) in [(1, 3), (2, 100)] {
            assert_proved(
                &store::long(&Rng::seeded(seed), store, 3_000, 10, keys),
                model,
                seed,
            );
        }
    }
}

/// Makes all transactions concurrent, so that their times mislead the search.
fn without_times(rng: &Rng, mut txns: Vec<Txn>) -> Vec<Txn> {
    for (process, txn) in (0..).zip(&mut txns) {
        txn.process = process;
        txn.start = rng.below(1_000);
        txn.end = Some(1_000 + rng.below(1_000));
    }
    txns
}

#[test]
fn the_search_recovers_from_wrong_guesses() {
    for seed in 0..50 {
        for (store, model) in STORES {
            let rng = Rng::seeded(seed);
            assert_proved(
                &without_times(&rng, store::long(&rng, store, 60, 4, 6)),
                model,
                seed,
            );
        }
    }
}

/// Returns a serial run of clients whose clocks disagree by much more than the run lasts.
fn with_skewed_clocks(rng: &Rng) -> Vec<Txn> {
    let mut txns = store::long(rng, Store::StrictSerializable, 4_000, 8, 200);
    txns.retain(|txn| txn.outcome != Outcome::Fail);
    for txn in &mut txns {
        let offset = 1_000_000 * txn.client;
        txn.start += offset;
        txn.end = txn.end.map(|end| end + offset);
        txn.process = txn.client;
    }
    txns
}

#[test]
fn a_store_with_snapshot_isolation_is_not_strictly_serializable() {
    for seed in 0..10 {
        let txns = store::long(&Rng::seeded(seed), Store::Snapshot, 1_000, 10, 8);
        let verdict = check(&txns, false, "strict-serializable");
        assert_eq!(verdict.validity(), Validity::False, "seed {seed}");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_search_at_its_limit_says_what_it_did_not_prove() {
        let rng = Rng::seeded(1);
        let txns = without_times(
            &rng,
            store::long(&rng, Store::StrictSerializable, 10_000, 10, 300),
        );
        let verdict = check(&txns, false, "serializable");
        assert_eq!(verdict.validity(), Validity::Unknown);
        let why = verdict.reasons()[0].headline();
        assert!(
            why.contains("serializable: the search reached its step limit"),
            "{why}"
        );
    }

    #[test]
    #[ignore = "slow"]
    fn sessions_guide_the_search_where_clocks_disagree() {
        let txns = with_skewed_clocks(&Rng::seeded(1));
        for model in ["serializable", "snapshot-isolation"] {
            assert_proved(&txns, model, 1);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_hard_part_hides_no_violation_on_other_keys() {
        let rng = Rng::seeded(1);
        let hard = store::long(&rng, Store::StrictSerializable, 10_000, 10, 300);
        let mut txns = without_times(&rng, hard);
        // Keys 1000 and 1001 each have two writers. Each reader saw one of them, and both writers of the other key.
        let writers =
            (0..4).map(|id| vec![Op::Write(1000 + id / 2, id as u64), Op::Write(2000 + id, 9)]);
        let readers = (0..4).map(|id| {
            let others = [0, 1].map(|other| Op::Read(2002 - id / 2 * 2 + other, vec![9]));
            [&[Op::Read(1000 + id / 2, vec![id as u64])], &others[..]].concat()
        });
        for (process, ops) in (100_000..).zip(writers.chain(readers)) {
            let start = 2 * process;
            let end = Some(2 * process + 1);
            let outcome = Outcome::Ok(());
            txns.push(Txn {
                process,
                client: process,
                start,
                end,
                outcome,
                ops,
            });
        }
        let verdict = check(&txns, false, "serializable");
        let kinds = verdict.get("anomaly-types").unwrap().to_string();
        assert_eq!(kinds, "(:serializable-violation)");
    }
}

//! Registers that get a value more than once. The check is then not exact, but must never be wrong.

use glomer_checkers::history::Reader;
use glomer_checkers::history::typed::Outcome;
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::Validity;
use glomer_runtime::Rng;

use super::store::{self, Op, Txn, check};
use super::{EXACT, history_count, oracle};

fn without_ambiguous_reads(txns: &[Txn]) -> Vec<Txn> {
    let mut rest = txns.to_vec();
    for txn in &mut rest {
        txn.ops.retain(|op| {
            let Op::Read(key, list) = op else { return true };
            let writers = txns.iter().filter(|other| {
                other.outcome != Outcome::Fail
                    && other.writes(*key).any(|value| list.last() == Some(&value))
            });
            writers.count() < 2
        });
    }
    rest
}

#[test]
fn repeated_values_agree_with_the_oracle() {
    let count = history_count();
    for model in EXACT {
        let mut proved = 0;
        let mut refuted = 0;
        for seed in 0..count {
            let rng = Rng::seeded(seed);
            let mut txns = store::small(&rng);
            store::repeat_values(&mut txns, 2 + rng.below(4));
            let verdict = check(&txns, false, model);
            let agrees = match verdict.validity() {
                Validity::False => {
                    refuted += 1;
                    !oracle::holds(&txns, false, model)
                }
                Validity::True if verdict.warnings().is_empty() => {
                    proved += 1;
                    oracle::holds(&txns, false, model)
                }
                _ if model.ends_with("read-committed")
                    && txns.iter().any(Txn::misses_own_write) =>
                {
                    true
                }
                _ => oracle::holds(&without_ambiguous_reads(&txns), false, model),
            };
            assert!(agrees, "seed {seed}, {model}\n{txns:?}\n{verdict:?}");
        }
        println!("{model}: {proved} proved and {refuted} refuted of {count}");
        assert!(
            proved > count / 5 && refuted > count / 20,
            "the generator is one-sided"
        );
    }
}

#[test]
fn a_written_initial_value_is_not_blamed_if_the_oracle_accepts_it() {
    let object = Object::named("rw-register").unwrap();
    for seed in 0..history_count() {
        let rng = Rng::seeded(seed);
        let txns = store::small(&rng);
        let initial = 1 + rng.below(4);
        let log = store::log(&txns, false, Some(initial));
        let history = Reader::strict().read(&log).unwrap().history;
        for (model, is_known) in [
            (EXACT[seed as usize % EXACT.len()], true),
            ("strong-serializable", false),
            ("strong-snapshot-isolation", false),
        ] {
            let mut expected = Expected::default();
            expected.consistency_models = vec![model.parse().unwrap()];
            if is_known {
                expected.initial_value = initial.into();
            } else {
                expected.unknown_initial_values = true;
            }
            let verdict = object.check(&history, &expected);
            assert!(
                verdict.validity() != Validity::False || !oracle::holds(&txns, false, model),
                "seed {seed}, {expected:?}\n{log}{verdict:?}"
            );
        }
    }
}

#[test]
fn initial_values_with_a_write_of_null_agree_with_the_oracle() {
    const INITIAL: u64 = 1_000;
    let object = Object::named("rw-register").unwrap();
    let mut refuted = 0;
    for seed in 0..10 * history_count() {
        let rng = Rng::seeded(seed);
        let txns = store::small(&rng);
        // Values are unique, so to the oracle, null is a value like any other.
        let log = store::log(&txns, false, Some(INITIAL));
        let history = Reader::strict().read(&log).unwrap().history;
        let history = store::with_null(history, 1 + rng.below(4));
        let model = EXACT[seed as usize % EXACT.len()];
        let holds = oracle::holds(&txns, false, model);
        let mut expected = Expected::default();
        expected.consistency_models = vec![model.parse().unwrap()];

        expected.initial_value = INITIAL.into();
        let verdict = object.check(&history, &expected);
        let is_refuted = verdict.validity() == Validity::False;
        let is_proved = verdict.validity() == Validity::True && verdict.warnings().is_empty();
        let is_disputed =
            model.ends_with("read-committed") && txns.iter().any(Txn::misses_own_write);
        assert!(
            is_refuted != holds || is_disputed && !is_refuted && !is_proved,
            "seed {seed}, {model}\n{log}{verdict:?}"
        );
        refuted += u64::from(is_refuted);

        // Once a client has read the initial value of each key, the checker knows as much without the option.
        let mut keys = (0..store::SMALL_KEYS).filter(|key| log.contains(&format!("\",{key},")));
        let is_read = |key| {
            let mut ops = txns
                .iter()
                .filter(|txn| txn.is_ok())
                .flat_map(|txn| &txn.ops);
            ops.any(|op| matches!(op, Op::Read(read, list) if *read == key && list.is_empty()))
        };
        if keys.all(is_read) {
            expected.initial_value = Default::default();
            expected.unknown_initial_values = true;
            let inferred = object.check(&history, &expected).validity();
            assert_eq!(inferred, verdict.validity(), "seed {seed}, {model}\n{log}");
        }
    }
    assert!(refuted > history_count(), "the generator is one-sided");
}

//! Compares each checker with a brute-force oracle of its definition, on small random histories.
//!
//! The oracles share no code with the checkers, which get each history as text. `ORACLE_HISTORIES` sets the
//! number of histories for each test.

mod bank;
mod counters;
mod histories;
mod ids;
mod kafka;
mod locks;
mod orders;
mod queues;
mod registers;
mod sets;

use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::{Validity, Verdict};
use glomer_runtime::Rng;

use self::histories::{Call, Noted, text};

/// Checks a history as a workload, which may be followed by a space and a consistency model, and then by
/// ` from any value` for unknown initial values.
fn check<Op: Noted>(subject: &str, calls: &[Call<Op>]) -> Verdict {
    let mut expected = Expected::default();
    expected.unknown_initial_values = subject.ends_with(" from any value");
    let subject = subject.trim_end_matches(" from any value");
    let (workload, model) = subject.split_once(' ').unzip();
    if let Some(model) = model {
        expected.consistency_models = vec![model.parse().unwrap()];
    }
    let object = Object::named(workload.unwrap_or(subject)).unwrap();
    object.check(&text(calls).parse().unwrap(), &expected)
}

fn seeds() -> std::ops::Range<u64> {
    let count = std::env::var("ORACLE_HISTORIES");
    0..count.map_or(300, |count| {
        count.parse().expect("ORACLE_HISTORIES must be a number")
    })
}

/// Asserts that checker and oracle agree, and that at least 15% of the histories are valid, and 15% invalid.
fn compare<Op: Noted>(
    subject: &str,
    generate: impl Fn(&Rng) -> Vec<Call<Op>>,
    oracle: impl Fn(&[Call<Op>]) -> Validity,
) {
    let mut valid = 0;
    let mut invalid = 0;
    for seed in seeds() {
        let calls = generate(&Rng::seeded(seed));
        let verdict = check(subject, &calls);
        let truth = oracle(&calls);
        assert_eq!(
            verdict.validity(),
            truth,
            "seed {seed}:\n{}{:?}",
            text(&calls),
            verdict.reasons()
        );
        assert!(
            truth != Validity::False || !verdict.reasons().is_empty(),
            "seed {seed} has no reason"
        );
        valid += u64::from(truth == Validity::True);
        invalid += u64::from(truth == Validity::False);
    }
    let count = seeds().end;
    println!("{subject}: {valid} valid and {invalid} invalid of {count}");
    assert!(valid.min(invalid) * 100 >= count * 15);
}

/// Returns the verdict on a history that may be correct, but show too little.
fn validity(is_correct: bool, is_conclusive: bool) -> Validity {
    if is_correct && !is_conclusive {
        Validity::Unknown
    } else {
        is_correct.into()
    }
}

//! The short check of transactions agrees with the full one.

use std::time::Duration;

use glomer_checkers::checker::ListOp;
use glomer_checkers::history::typed::{Operation, Outcome, TypedHistory};
use glomer_checkers::internal::txn::{are_clean, describe_lists};
use glomer_checkers::verdict::{Validity, Verdict};
use glomer_runtime::Rng;

type Txn = Vec<ListOp<u64, u64>>;

/// Draws transactions on two lists. Most reads return the current list, some an older or an odd
/// one.
fn drawn(rng: &Rng) -> TypedHistory<Txn, Txn> {
    let mut lists: [Vec<u64>; 2] = Default::default();
    let mut next = 0;
    let mut free = [0; 4];
    let mut processes = [0, 1, 2, 3];
    let operations = (0..2 + rng.below(6)).map(|number| {
        let mut asked = Txn::new();
        let mut returned = Txn::new();
        for _ in 0..1 + rng.below(3) {
            let key = rng.below(2);
            let list = &mut lists[key as usize];
            if rng.chance(0.5) {
                next += 1;
                let element = if rng.chance(0.02) { 1 } else { next };
                list.push(element);
                asked.push(ListOp::Append(key, element));
                returned.push(ListOp::Append(key, element));
            } else {
                let mut read = list.clone();
                if rng.chance(0.1) {
                    read.truncate(rng.below(read.len() as u64 + 1) as usize);
                }
                if rng.chance(0.02) {
                    read.reverse();
                }
                asked.push(ListOp::Read(key, None));
                let read = Some(read).filter(|read| !read.is_empty() || rng.chance(0.8));
                returned.push(ListOp::Read(key, read));
            }
        }
        let ms = Duration::from_millis;
        let thread = rng.below(4) as usize;
        let start = (10 * number + rng.below(10)).max(free[thread]);
        let end = start + 1 + rng.below(30);
        free[thread] = end + 1;
        let operation = Operation::new(processes[thread], asked, ms(start));
        let outcome = rng.below(20);
        if outcome == 0 || outcome == 1 && rng.chance(0.5) {
            processes[thread] += 4;
        }
        match outcome {
            0 => operation,
            1 => operation.ended(ms(end), Outcome::Info),
            2 => operation.ended(ms(end), Outcome::Fail),
            _ => operation.ended(ms(end), Outcome::Ok(returned)),
        }
    });
    operations.collect()
}

/// What the short way calls clean has no anomaly, and it recognises most such histories.
#[test]
fn clean_histories_have_no_anomalies() {
    let models = [
        "strict-serializable",
        "strong-session-serializable",
        "serializable",
        "read-committed",
        "linearizable",
        "causal",
    ];
    let mut valid = 0;
    let mut clean = 0;
    for seed in 0..3_000 {
        let history = drawn(&Rng::seeded(seed));
        let models = [models[seed as usize % models.len()].parse().unwrap()];
        let verdict = describe_lists(&history, &models);
        let is_valid = verdict.validity() == Validity::True;
        valid += usize::from(is_valid);
        if are_clean(&history, &models) {
            clean += 1;
            assert_eq!(verdict, Verdict::new(true), "seed {seed}: {history:?}");
        }
    }
    assert!(
        2 * clean > valid && clean > 250,
        "{clean} of {valid} valid histories"
    );
}

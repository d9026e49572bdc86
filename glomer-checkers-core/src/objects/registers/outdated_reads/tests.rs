use std::time::Duration;

use super::super::model::{Registers, Value, unknown};
use super::*;
use crate::checker::Model;
use crate::history::typed::TypedHistory;

/// The oracle: tries each order that respects real time. An operation without a result may also never happen.
fn has_order(model: &Registers, state: &Value, rest: &[&RegisterOp]) -> bool {
    if rest.iter().all(|operation| success(operation).is_none()) {
        return true;
    }
    (0..rest.len()).any(|next| {
        let mut others = rest.to_vec();
        let operation = others.remove(next);
        let must_wait = others
            .iter()
            .any(|other| success(other).is_some_and(|end| end < operation.invoked.index));
        let after = model.step(state, &operation.op, operation.output());
        !must_wait && after.is_some_and(|after| has_order(model, &after, &others))
    })
}

/// Returns seven operations with random times, values and outcomes.
fn random_history(seed: u64) -> TypedHistory<KeyedOp, KeyedOutput> {
    let mut state = seed;
    let mut below = |limit: u64| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % limit
    };
    let operations = (0..7).map(|process| {
        let [value, other] = [below(4), below(4)].map(Edn::from);
        let f = match below(5) {
            0 | 1 => Function::Read,
            2 | 3 => Function::Write(value.clone()),
            _ => Function::Cas(other, value.clone()),
        };
        let outcome = match below(8) {
            0 => Outcome::Fail,
            1 | 2 => Outcome::Info,
            _ => Outcome::Ok(KeyedOutput {
                key: Edn::Nil,
                value,
            }),
        };
        let start = Duration::from_millis(below(100));
        let end = start + Duration::from_millis(1 + below(20));
        Operation::new(process, KeyedOp { key: Edn::Nil, f }, start).ended(end, outcome)
    });
    operations.collect()
}

#[test]
fn no_order_explains_a_history_with_an_outdated_read() {
    let mut found = 0;
    for seed in 0..20_000 {
        let history = random_history(seed);
        let operations: Vec<&RegisterOp> = history
            .iter()
            .filter(|operation| operation.outcome != Outcome::Fail)
            .collect();
        for initial in [Edn::Nil, Edn::Int(0), unknown()] {
            let model = Registers::exact(&history, &initial);
            let Some([read, replacing, write]) = model.outdated_read(&operations) else {
                continue;
            };
            found += 1;
            assert!(write < replacing && replacing < read, "seed {seed}");
            let state = model.initial(&Edn::Nil);
            assert!(
                !has_order(&model, &state, &operations),
                "seed {seed}, initial value {initial}"
            );
        }
    }
    assert!(found > 1_000, "{found}");
}

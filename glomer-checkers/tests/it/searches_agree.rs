//! The three searches for a linearization agree.

use glomer_checkers::checker::{Effect, Model};
use glomer_checkers::internal::each_search;
use glomer_runtime::Rng;

/// A register with three values. Operations read the first value, write it, or replace it by
/// the second (cas).
struct Register;

impl Model for Register {
    type Op = [u8; 3];
    type Output = ();
    type State = u8;
    type Key = ();

    fn key(&self, _: &[u8; 3]) {}

    fn initial(&self, (): &()) -> u8 {
        0
    }

    fn step(&self, value: &u8, op: &[u8; 3], _: Option<&()>) -> Option<u8> {
        match *op {
            [0, read, _] => (*value == read).then_some(read),
            [1, written, _] => Some(written),
            [_, from, to] => (*value == from).then_some(to),
        }
    }

    fn effect(&self, op: &[u8; 3], _: Option<&()>) -> Effect {
        match op {
            [0, ..] => Effect::Reads,
            [1, ..] => Effect::Writes,
            _ => Effect::Any,
        }
    }
}

/// Draws nine operations at random times, up to five at once, some of them indeterminate.
fn drawn(rng: &Rng) -> Vec<([u8; 3], usize, Option<usize>)> {
    let below = || rng.below(3) as u8;
    let ops: Vec<[u8; 3]> = (0..9).map(|_| [below(), below(), below()]).collect();
    let mut calls: Vec<([u8; 3], usize, Option<usize>)> = Vec::new();
    let mut in_flight: Vec<usize> = Vec::new();
    let mut moment = 0;
    for op in ops.into_iter().map(Some).chain([None]) {
        let most = op.map_or(0, |_| rng.below(5) as usize);
        while in_flight.len() > most {
            let call = in_flight.swap_remove(rng.below(in_flight.len() as u64) as usize);
            calls[call].2 = (!rng.chance(0.2)).then_some(moment);
            moment += 1;
        }
        if let Some(op) = op {
            in_flight.push(calls.len());
            calls.push((op, moment, None));
            moment += 1;
        }
    }
    calls
}

#[test]
fn all_searches_find_an_order_or_none() {
    let mut orders = 0;
    for seed in 0..2_000 {
        let calls = drawn(&Rng::seeded(seed));
        let found = each_search(&Register, 0, &calls);
        let has_order = found[0].unwrap_or_else(|| panic!("seed {seed}: the search gave up"));
        assert_eq!(found, [Some(has_order); 3], "seed {seed}: {calls:?}");
        orders += usize::from(has_order);
    }
    assert!((200..1_800).contains(&orders), "{orders} of 2,000");
}

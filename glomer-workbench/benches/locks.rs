//! Measures the time to check 1,000 histories of a lock service. Each has 10 s with 20 operations
//! per second, by three clients on five locks. Some outcomes are indeterminate.
//!
//! `cargo bench -p glomer-workbench --bench locks`

use std::time::{Duration, Instant};

use glomer_runtime::Rng;
use glomer_test::checker::{Model, linearizable};
use glomer_test::history::typed::{Operation, Outcome, TypedHistory};
use glomer_test::verdict::Validity;

const HISTORIES: u64 = 1_000;
const OPERATIONS: u64 = 200;
const EVERY_MS: u64 = 50;
const CLIENTS: u64 = 3;
const LOCKS: usize = 5;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Op {
    Acquire(usize),
    Release(usize),
}

struct Locks;

impl Model for Locks {
    type Op = Op;
    type Output = bool;
    type State = bool;
    type Key = usize;

    fn key(&self, op: &Op) -> usize {
        match *op {
            Op::Acquire(lock) | Op::Release(lock) => lock,
        }
    }

    fn initial(&self, _: &usize) -> bool {
        false
    }

    fn step(&self, held: &bool, op: &Op, output: Option<&bool>) -> Option<bool> {
        let acquires = matches!(op, Op::Acquire(_));
        let succeeds = *held != acquires;
        let after = if succeeds { acquires } else { *held };
        output
            .is_none_or(|succeeded| *succeeded == succeeds)
            .then_some(after)
    }
}

/// Returns a history of a correct lock service, with latencies of up to 100 ms each way.
fn history(seed: u64) -> TypedHistory<Op, bool> {
    let rng = &mut Rng::seeded(seed);
    let mut held = [false; LOCKS];
    let mut operations = Vec::new();
    for number in 0..OPERATIONS {
        let lock = rng.below(LOCKS as u64) as usize;
        let acquires = rng.chance(0.5);
        let succeeds = held[lock] != acquires;
        held[lock] = acquires;
        let op = if acquires {
            Op::Acquire(lock)
        } else {
            Op::Release(lock)
        };
        let at = 100 + number * EVERY_MS;
        let began = Duration::from_millis(at - rng.below(100));
        let operation = Operation::new(number % CLIENTS, op, began);
        operations.push(if rng.chance(0.02) {
            operation
        } else {
            let ended = Duration::from_millis(at + rng.below(100));
            operation.ended(ended, Outcome::Ok(succeeds))
        });
    }
    operations.into_iter().collect()
}

fn main() {
    let histories: Vec<TypedHistory<Op, bool>> = (0..HISTORIES).map(history).collect();
    let begin = Instant::now();
    for (seed, history) in histories.iter().enumerate() {
        let verdict = linearizable(history, &Locks);
        assert_eq!(verdict.validity(), Validity::True, "seed {seed}");
    }
    let took = begin.elapsed().as_secs_f64() * 1e3;
    println!("{HISTORIES} histories of {OPERATIONS} operations checked in {took:.0} ms");
}

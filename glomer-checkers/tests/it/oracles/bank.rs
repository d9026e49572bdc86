//! `bank`: all reads have the same total, and no negative balance.

use glomer_runtime::Rng;

use super::histories::{Call, Noted, append, nil, small};
use super::{compare, validity};

enum Op {
    Transfer { from: usize, amount: i64 },
    Read([i64; 2]),
}

impl Noted for Op {
    fn note(&self) -> (&'static str, String, String) {
        match self {
            Op::Transfer { from, amount } => {
                let value = format!("{{:from {from}, :to {}, :amount {amount}}}", 1 - from);
                ("transfer", value.clone(), value)
            }
            Op::Read([first, second]) => ("read", nil(), format!("{{0 {first}, 1 {second}}}")),
        }
    }
}

fn history(rng: &Rng) -> Vec<Call<Op>> {
    let (mut calls, last) = small(rng, [3, 3], |balances, turn| {
        let from = rng.below(2) as usize;
        let amount = rng.range(1..5) as i64;
        if !turn.is_buggy && (rng.chance(0.5) || balances[from] < amount) {
            return Op::Read(*balances);
        }
        balances[from] -= amount;
        if !turn.is_buggy || rng.chance(0.5) {
            balances[1 - from] += amount;
        }
        Op::Transfer { from, amount }
    });
    if rng.chance(0.7) {
        append(&mut calls, Op::Read(last), false);
    }
    calls
}

#[test]
fn bank() {
    compare("bank", history, |calls| {
        let reads = || {
            calls.iter().filter_map(|call| match call.op {
                Op::Read(balances) if call.is_ok() => Some(balances),
                _ => None,
            })
        };
        let is_correct =
            reads().all(|[a, b]| a >= 0 && b >= 0 && reads().all(|[c, d]| a + b == c + d));
        validity(is_correct, reads().next().is_some())
    });
}

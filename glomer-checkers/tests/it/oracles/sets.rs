//! `g-set` and `broadcast`: reads have only added elements. They may lag, but the last read and all final reads
//! have each element that a client knew of before.

use std::collections::BTreeSet;

use glomer_checkers::verdict::Validity;
use glomer_runtime::Rng;

use super::histories::{Call, Noted, append, nil, small};
use super::{compare, validity};

/// So few that clients repeat additions.
const ELEMENTS: u64 = 4;

enum Op {
    Add(&'static str, u64),
    Read(BTreeSet<u64>),
}

impl Noted for Op {
    fn note(&self) -> (&'static str, String, String) {
        match self {
            Op::Add(f, element) => (f, element.to_string(), element.to_string()),
            Op::Read(elements) => ("read", nil(), format!("{:?}", Vec::from_iter(elements))),
        }
    }
}

fn history(rng: &Rng, f: &'static str) -> Vec<Call<Op>> {
    let read = |set: &BTreeSet<u64>, is_buggy: bool| {
        Op::Read(set ^ &BTreeSet::from_iter(is_buggy.then(|| rng.below(ELEMENTS))))
    };
    let (mut calls, last) = small(rng, BTreeSet::new(), |set, turn| {
        if rng.chance(0.4) {
            return read(set, turn.is_buggy);
        }
        let element = rng.below(ELEMENTS);
        set.insert(element);
        Op::Add(f, element)
    });
    for _ in 0..rng.below(3) {
        append(&mut calls, read(&last, rng.chance(0.1)), true);
    }
    calls
}

fn oracle(calls: &[Call<Op>]) -> Validity {
    let reads = || {
        calls
            .iter()
            .filter(|call| call.is_ok() && matches!(call.op, Op::Read(_)))
    };
    let mut is_correct = true;
    let mut is_any_kept = false;
    for element in 0..ELEMENTS {
        let adds = |call: &Call<Op>| matches!(call.op, Op::Add(_, added) if added == element);
        let has = |call: &Call<Op>| matches!(&call.op, Op::Read(set) if set.contains(&element));
        let attempts_before = |time| {
            calls
                .iter()
                .filter(move |call| adds(call) && call.start < time)
        };
        let is_known_before = |read: &Call<Op>| {
            calls
                .iter()
                .any(|call| (adds(call) || has(call)) && call.precedes(read))
        };
        is_correct &=
            reads().all(|read| !has(read) || attempts_before(read.end).any(Call::may_apply));
        is_correct &= reads()
            .next_back()
            .is_none_or(|last| has(last) || !is_known_before(last));
        let finals = || reads().filter(|read| read.is_final);
        is_correct &= !finals().next().is_some_and(is_known_before) || finals().all(has);
        is_any_kept |= reads()
            .rfind(|read| attempts_before(read.end).next().is_some())
            .is_some_and(has);
    }
    validity(is_correct, is_any_kept)
}

#[test]
fn g_set() {
    compare("g-set", |rng| history(rng, "add"), oracle);
}

#[test]
fn broadcast() {
    compare("broadcast", |rng| history(rng, "broadcast"), oracle);
}

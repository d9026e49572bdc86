//! `g-counter` and `pn-counter`: one order of all operations explains the reads. Before final reads,
//! other reads may lack any additions.

use glomer_checkers::verdict::Validity;
use glomer_runtime::Rng;

use super::histories::{Call, End, Noted, Turn, append, long, nil, small};
use super::orders::has_order;
use super::{check, compare, validity};

#[derive(Clone)]
enum Op {
    Add(i64),
    Read(i64),
}

impl Noted for Op {
    fn note(&self) -> (&'static str, String, String) {
        match self {
            Op::Add(delta) => ("add", delta.to_string(), delta.to_string()),
            Op::Read(sum) => ("read", nil(), sum.to_string()),
        }
    }
}

fn store(rng: &Rng, deltas: &[i64]) -> impl Fn(&mut i64, Turn) -> Op {
    move |sum, turn| {
        let delta = *rng.choose(deltas).unwrap();
        if rng.chance(0.6) {
            *sum += delta;
            return Op::Add(delta);
        }
        Op::Read(if turn.is_buggy { *sum - delta } else { *sum })
    }
}

fn oracle(calls: &[Call<Op>]) -> Validity {
    let (adds, mut reads): (Vec<_>, Vec<_>) = calls
        .iter()
        .cloned()
        .partition(|call| matches!(call.op, Op::Add(_)));
    reads.retain(Call::is_ok);
    let may_lag = reads.iter().any(|read| read.is_final);
    let step = |sum: &mut i64, call: &Call<Op>| match call.op {
        Op::Add(delta) => {
            *sum += delta;
            true
        }
        Op::Read(read) => read == *sum,
    };
    let is_explained = |read: &Call<Op>| {
        (0..1 << adds.len()).any(|subset| {
            let mut sum = 0;
            let is_allowed = adds.iter().enumerate().all(|(bit, add)| {
                if subset >> bit & 1 == 1 {
                    add.may_apply() && add.start < read.end && step(&mut sum, add)
                } else {
                    !(read.is_final && add.is_ok())
                }
            });
            is_allowed && step(&mut sum, read)
        })
    };
    validity(
        if may_lag {
            reads.iter().all(is_explained)
        } else {
            has_order(&[&adds[..], &reads].concat(), Call::precedes, step)
        },
        !adds.is_empty() || !may_lag && !reads.is_empty(),
    )
}

fn compare_counter(workload: &str, deltas: &[i64]) {
    let history = |rng: &Rng| {
        let (mut calls, sum) = small(rng, 0, store(rng, deltas));
        if rng.chance(0.4) {
            append(&mut calls, Op::Read(sum), true);
        }
        calls
    };
    compare(workload, history, oracle);
}

#[test]
fn g_counter() {
    compare_counter("g-counter", &[1, 2, 4, 6, 9]);
}

#[test]
fn pn_counter() {
    compare_counter("pn-counter", &[-9, -4, -2, 1, 2, 6]);
}

/// Few histories of a buggy store have reads that are each possible, but contradict each other.
#[test]
fn reads_must_agree_on_the_additions_that_timed_out() {
    let history = |rng: &Rng| {
        let deltas = [(); 2].map(|()| *rng.choose(&[-3, 2, 5]).unwrap());
        let add = |number: u64| Call {
            process: number,
            start: 2 * number,
            end: 2 * number + 1,
            outcome: End::Timeout,
            is_final: false,
            op: Op::Add(deltas[number as usize]),
        };
        let mut calls = vec![add(0), add(1)];
        for _ in 0..3 {
            let shown = deltas.iter().filter(|_| rng.chance(0.5));
            append(&mut calls, Op::Read(shown.sum()), false);
        }
        calls
    };
    compare("pn-counter", history, oracle);
}

#[test]
fn a_long_history_stays_within_the_step_limit() {
    let rng = Rng::seeded(1);
    for (deltas, is_final) in [([-37, 1, 5, 480], false), ([10, 20, 50, 1000], true)] {
        let (mut calls, sum) = long(&rng, store(&rng, &deltas));
        append(&mut calls, Op::Read(sum), is_final);
        let verdict = check("pn-counter", &calls);
        assert_eq!(
            (verdict.validity(), verdict.warnings()),
            (Validity::True, &[][..])
        );
    }
}

//! `mutex` and `fenced-lock`: one holder at a time, who alone releases the lock. Tokens grow.

use glomer_checkers::verdict::Validity;
use glomer_runtime::Rng;

use super::compare;
use super::histories::{Call, Noted, nil, small};
use super::orders::has_order;

enum Op {
    /// Has the token, unless the lock was busy.
    Acquire(Option<u64>),
    Release,
}

impl Noted for Op {
    fn note(&self) -> (&'static str, String, String) {
        match self {
            Op::Acquire(token) => ("acquire", nil(), token.unwrap_or(0).to_string()),
            Op::Release => ("release", nil(), nil()),
        }
    }

    fn refusal(&self) -> Option<&'static str> {
        matches!(self, Op::Acquire(None)).then_some("busy")
    }
}

fn history(rng: &Rng) -> Vec<Call<Op>> {
    let (calls, _) = small(rng, None, |holder, turn| {
        if *holder == Some(turn.process) || turn.is_buggy && rng.chance(0.2) {
            *holder = None;
            Op::Release
        } else if holder.is_none() || turn.is_buggy && rng.chance(0.3) {
            *holder = Some(turn.process);
            Op::Acquire(Some(if turn.is_buggy {
                rng.range(1..4)
            } else {
                turn.number
            }))
        } else {
            Op::Acquire(None)
        }
    });
    calls
}

fn oracle(calls: &[Call<Op>], is_fenced: bool) -> Validity {
    let has_token = |call: &Call<Op>| call.is_ok() && matches!(call.op, Op::Acquire(Some(_)));
    if is_fenced && !calls.iter().any(has_token) {
        return Validity::Unknown;
    }
    let step = |(holder, fence): &mut (Option<u64>, u64), call: &Call<Op>| match call.op {
        Op::Release => holder.take() == Some(call.process),
        Op::Acquire(None) if call.is_ok() => true,
        Op::Acquire(Some(token)) if call.is_ok() && is_fenced => {
            holder.replace(call.process).is_none() && std::mem::replace(fence, token) < token
        }
        Op::Acquire(_) => holder.replace(call.process).is_none(),
    };
    has_order(calls, Call::precedes, step).into()
}

#[test]
fn mutex() {
    compare("mutex", history, |calls| oracle(calls, false));
}

#[test]
fn fenced_lock() {
    compare("fenced-lock", history, |calls| oracle(calls, true));
}

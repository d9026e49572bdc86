//! Reads increments: their amounts, and the sums that they return.

use super::texts::integer;
use crate::edn::Edn;
use crate::history::{History, Op, OpType, Process};

/// The functions that add to a number, and those that subtract from it.
pub(super) const ADDS: [&str; 6] = ["incr", "increment", "inc", "decr", "decrement", "dec"];

/// Returns the number that an operation adds: 1 or -1 if the history does not contain it.
pub(super) fn amount(f: &str, argument: &Edn) -> Result<i64, String> {
    let amount = match argument {
        Edn::Nil => Some(1),
        argument => integer(argument),
    };
    let amount = amount.ok_or_else(|| format!("{argument} is not a whole number"))?;
    Ok(if f.starts_with('d') { -amount } else { amount })
}

fn argument(op: &Op) -> &Edn {
    op.value
        .as_seq()
        .and_then(|pair| pair.get(1))
        .unwrap_or(&Edn::Nil)
}

/// Returns whether the results of all increments repeat the amounts, as in tests with Jepsen, so that
/// the sums are unknown. The values have keys.
pub(super) fn repeat_amounts(history: &History) -> bool {
    let is_sum = |op: &&Op| ADDS.contains(&op.f.as_str()) && op.process != Process::Nemesis;
    if !history.0.iter().any(|op| is_sum(&op)) {
        return false;
    }
    let mut pairs = history.pairs().into_iter().filter(|(op, _)| is_sum(op));
    pairs.all(|(op, end)| {
        let end = end.filter(|end| end.kind == OpType::Ok);
        let amount = argument(op);
        !amount.is_nil() && end.is_none_or(|end| argument(end) == amount)
    })
}

/// Returns the history without the results of increments.
pub(super) fn without_sums(mut history: History) -> History {
    for op in &mut history.0 {
        if op.kind != OpType::Invoke
            && ADDS.contains(&op.f.as_str())
            && let Edn::Vector(pair) = &mut op.value
        {
            pair.truncate(1);
            pair.push(Edn::Nil);
        }
    }
    history
}

//! Reads the values `[key value]` of `jepsen.independent`.

use crate::edn::Edn;
use crate::history::{Excerpt, History, KEY, Op, OpType};

fn pair(op: &Op) -> Option<(&Edn, &Edn)> {
    match &op.value {
        Edn::Vector(pair) | Edn::List(pair) if pair.len() == 2 => Some((&pair[0], &pair[1])),
        _ => None,
    }
}

/// Returns whether a value is a step of a transaction, such as `[:r 1 nil]` or `[:poll]`.
fn is_step(value: &Edn) -> bool {
    let f = value.as_seq().and_then(<[Edn]>::first);
    f.is_some_and(|f| f.name().is_some())
}

/// Returns whether the pair of a start cannot be a plain value, as an element of a set could be.
fn shows_key(start: &Op) -> bool {
    pair(start).is_some_and(|(key, value)| match start.f.as_str() {
        "add" | "enqueue" | "broadcast" => false,
        // If all elements are pairs, a read of two elements has two pairs.
        "read" | "transfer" if key.as_seq().is_none() => true,
        "txn" | "send" | "poll" => value
            .as_seq()
            .is_some_and(|steps| steps.iter().all(is_step)),
        _ => value.is_nil(),
    })
}

/// Returns whether the value of each operation has a key.
pub fn has_pairs(history: &History) -> bool {
    let has_pair = |op: &Op| pair(op).is_some() && op.key().is_none();
    let starts = || history.client_ops().filter(|op| op.kind == OpType::Invoke);
    starts().all(has_pair) && starts().any(shows_key)
}

/// Describes the first operation that succeeded with another key than that of its request.
pub(super) fn other_key(history: &History) -> Option<String> {
    // A result without its key may also have two elements.
    let mut results = history.client_ops().filter(|op| op.kind == OpType::Ok);
    let has_pairs = has_pairs(history) && results.all(|end| pair(end).is_some());
    history.pairs().into_iter().find_map(|(start, end)| {
        let end = end.filter(|end| end.kind == OpType::Ok)?;
        let (asked, returned) = if has_pairs {
            (pair(start)?.0, pair(end)?.0)
        } else {
            (start.key()?, end.key()?)
        };
        (asked != returned && !asked.is_nil() && !returned.is_nil()).then(|| {
            format!(
                "operation {} began with key {}, and ended with key {}. Log the same key in both entries",
                start.index,
                Excerpt(asked),
                Excerpt(returned)
            )
        })
    })
}

/// Returns the operations of clients with their keys beside their values, if the values have keys.
pub fn split(history: &History) -> Option<History> {
    if !has_pairs(history) {
        return None;
    }
    let mut ops = Vec::with_capacity(history.0.len());
    for (start, end) in history.pairs() {
        let (key, _) = pair(start)?;
        for op in [start].into_iter().chain(end) {
            let mut split = op.clone();
            if let Some((_, value)) = pair(op).filter(|(op_key, _)| *op_key == key) {
                split.value = value.clone();
            }
            // A push alone would allocate room for four keys, which doubles the size of the entry.
            split.extra.reserve_exact(1);
            split.extra.push((KEY.to_owned(), key.clone()));
            ops.push(split);
        }
    }
    ops.sort_unstable_by_key(|op| op.index);
    Some(History(ops))
}

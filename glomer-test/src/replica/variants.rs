//! Variants of a list of calls that fails: a shorter one, and those with a stricter order of delivery.

use super::Order;
use super::calls::{Call, Method};
use super::ledger::Ledger;

/// Maximum number of calls in all attempts to shorten a list. A time limit would differ between
/// machines.
const MAX_CALLS: usize = 100_000;

/// Removes calls for as long as the rest fails. `failing` tries a list, and returns the calls that it made up
/// to the same failure. It skips a call that needs a removed one.
pub(super) fn shortest(
    mut calls: Vec<Call>,
    failing: &dyn Fn(&[Call]) -> Option<Vec<Call>>,
) -> Vec<Call> {
    let mut budget = MAX_CALLS;
    let mut without = |calls: &[Call], is_removed: &dyn Fn(usize) -> bool| {
        budget = budget.checked_sub(calls.len())?;
        let kept = (0..calls.len()).filter(|index| !is_removed(*index));
        failing(&Vec::from_iter(kept.map(|index| calls[index].clone())))
    };
    loop {
        let before = calls.len();
        for size in (0..=before.ilog2()).rev().map(|power| 1 << power) {
            let mut start: usize = 0;
            while start < calls.len() {
                match without(&calls, &|index| (start..start + size).contains(&index)) {
                    Some(shorter) => calls = shorter,
                    None => start += size,
                }
            }
        }
        if calls.len() == before {
            // Some calls can only go together, such as an insertion and its deletion.
            let mut pairs =
                (0..before).flat_map(|second| (0..second).map(move |first| [first, second]));
            match pairs.find_map(|pair| without(&calls, &|index| pair.contains(&index))) {
                Some(shorter) => calls = shorter,
                None => return calls,
            }
        }
    }
}

/// Returns the list in which a replica applies no update twice, and gets the causes that this order demands
/// just before each update.
pub(super) fn once_in_order(calls: &[Call], order: Order) -> Vec<Call> {
    let mut ledger = Ledger::default();
    let mut ordered = Vec::new();
    for call in calls {
        let mut next: Vec<Call> = vec![call.clone()];
        if let Call::At(node, Method::Apply { update }) = *call {
            if ledger.has_applied(node, update) && ledger.updates[&update].is_edit() {
                continue;
            }
            let causes = ledger.updates[&update].causes(node, order);
            // The variables of a run ascend, so causes come before their effects.
            let lacking = ledger.updates.iter().filter(|(name, earlier)| {
                causes.is_some_and(|causes| causes.has(earlier.index))
                    && !ledger.has_applied(node, **name)
            });
            next.splice(
                0..0,
                lacking.map(|(&update, _)| Call::At(node, Method::Apply { update })),
            );
        }
        next.iter().for_each(|call| ledger.note(call));
        ordered.append(&mut next);
    }
    ordered
}

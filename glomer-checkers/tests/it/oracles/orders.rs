//! Tries every order of some operations.

use super::histories::Call;

/// Returns whether some order has all successful calls, any of those that timed out, and no call before one that
/// `precedes` it. `step` applies a call, and returns whether its result fits.
pub(super) fn has_order<Op, State: Clone + Default>(
    calls: &[Call<Op>],
    precedes: impl Fn(&Call<Op>, &Call<Op>) -> bool,
    step: impl Fn(&mut State, &Call<Op>) -> bool,
) -> bool {
    let all: Vec<_> = calls.iter().filter(|call| call.may_apply()).collect();
    let mut open = vec![(State::default(), all)];
    while let Some((state, left)) = open.pop() {
        if !left.iter().any(|call| call.is_ok()) {
            return true;
        }
        for (index, next) in left.iter().enumerate() {
            if left.iter().any(|other| precedes(other, next)) {
                continue;
            }
            let mut after = state.clone();
            if step(&mut after, next) {
                let mut rest = left.clone();
                rest.remove(index);
                open.push((after, rest));
            }
        }
    }
    false
}

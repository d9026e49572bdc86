//! Searches that reach their limit.

use glomer_checkers::checker::linearizable;
use glomer_checkers::verdict::Validity;

use crate::queue::{Queue, operation};

/// A dozen concurrent additions to a queue have too many orders for an exhaustive search.
#[test]
#[ignore = "slow"]
fn too_many_orders_give_an_unknown_verdict() {
    let added = || (0..12_u8).map(|value| operation(Some(value), 0, 10 + u64::from(value), None));
    let in_order =
        || (0..12_u8).map(|value| operation(None, 50, 60 + u64::from(value), Some(value)));
    let history = added().chain(in_order()).collect();
    assert_eq!(linearizable(&history, &Queue).validity(), Validity::True);

    let never_added = operation(None, 50, 60, Some(99));
    let history = added().chain([never_added]).collect();
    let verdict = linearizable(&history, &Queue);
    assert_eq!(verdict.validity(), Validity::Unknown);
    let text = verdict.reasons()[0].headline();
    assert!(text.starts_with("too many orders to try at "), "{text}");

    // The reason names the operation at which the search was stuck, not one to which it went back.
    let never_added = operation(None, 100, 110, Some(99));
    let history = added().chain(in_order()).chain([never_added]).collect();
    let verdict = linearizable(&history, &Queue);
    assert_eq!(verdict.validity(), Validity::Unknown);
    assert_eq!(verdict.reasons()[0].operations(), [48]);
}

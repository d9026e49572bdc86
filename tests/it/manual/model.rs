//! The model of the tutorial's last chapter. `tests/it/slow/packages` also runs it in the crate of that chapter.

use std::time::Duration;

use glomer_test::prelude::*;

#[derive(Debug, PartialEq, Eq, Hash)]
enum Op {
    Draw,
}

include!("code/model.rs");

/// Checks draws with these outcomes, one after the other.
fn validity(outcomes: Vec<Outcome<u64>>) -> Validity {
    let ms = Duration::from_millis;
    let draws = (0_u64..).zip(outcomes).map(|(client, outcome)| {
        Operation::new(client, Op::Draw, ms(20 * client)).ended(ms(20 * client + 10), outcome)
    });
    let history: TypedHistory<Op, u64> = draws.collect();
    linearizable(&history, &Growing).validity()
}

#[test]
fn the_model_of_the_tutorial_accepts_only_tickets_that_grow() {
    let with_gaps = vec![Outcome::Ok(1), Outcome::Info, Outcome::Ok(4)];
    assert_eq!(validity(with_gaps), Validity::True);
    for second in [1, 2] {
        let outcomes = vec![Outcome::Ok(2), Outcome::Ok(second)];
        assert_eq!(validity(outcomes), Validity::False, "{second}");
    }
}

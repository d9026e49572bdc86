// The invariant of docs/how-to/invariants.md that compares roles.

fn confirmed_is_reserved(_: &mut (), turn: &Turn<'_, dyn Any>) {
    turn.each_state(|_, state| {
        if let Some(orders) = state.downcast_ref::<Orders>() {
            turn.each_state(|_, state| {
                if let Some(stock) = state.downcast_ref::<Stock>() {
                    assert!(orders.confirmed.is_subset(&stock.reserved), "an order lacks its stock");
                }
            });
        }
    });
}

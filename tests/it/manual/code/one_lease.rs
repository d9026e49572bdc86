fn one_lease(_: &mut (), turn: &Turn<'_, State>) {
    let mut holders = 0;
    turn.each_state(|name, node| holders += usize::from(turn.clock(name) < node.expiry));
    assert!(holders < 2, "two nodes hold the lease");
}

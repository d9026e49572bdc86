fn all_agree(states: &BTreeMap<&str, &State>) {
    let sets: BTreeSet<_> = states.values().map(|state| &state.messages).collect();
    assert_eq!(sets.len(), 1, "the nodes disagree");
}

// #[test]
fn the_value_is_not_lost_again() {
    Test::new(workloads::Broadcast::default())
        .regression("tests/lost.json")
        .run::<State>()
        .assert_valid();
}

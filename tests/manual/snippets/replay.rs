// #[test]
fn the_value_is_not_lost_again() {
    Test::new(workloads::Broadcast::default())
        .schedule_file("tests/lost.json")
        .run::<State>()
        .assert_valid();
}

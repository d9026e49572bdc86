// #[test]
fn no_value_is_lost() {
    let first: u64 = std::env::var("FIRST_SEED").map_or(0, |it| it.parse().unwrap());
    Test::new(workloads::Broadcast::default())
        .nemesis(faults::network())
        .seeds(first..first + 1000)
        .run::<State>()
        .assert_valid();
}

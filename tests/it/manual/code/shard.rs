// #[test]
fn no_value_is_lost() {
    use glomer_test::{Test, faults, workloads};

    let first: u64 = std::env::var("FIRST_SEED").map_or(0, |seed| seed.parse().unwrap());
    Test::new(workloads::Broadcast::default())
        .nemesis(faults::network())
        .seeds(first..first + 1000)
        .run::<State>()
        .assert_valid();
}

// #[test]
fn a_late_append_loses_no_write() {
    use glomer_test::{Test, workloads::LinKv};

    Test::new(LinKv::default())
        .regression("tests/failure.json")
        .run::<Node>()
        .assert_valid();
}

//! The workload with a final phase of the tutorial's last chapter.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use glomer_checkers_core::internal::without_numbers;
use glomer_test::Test;
use glomer_test::prelude::*;
use glomer_tests::flood::{Broadcast, Flood, Read};

use super::readme::read;

include!("code/final_phase.rs");

#[test]
fn the_final_reads_of_the_tutorial_find_a_lost_value() {
    let test = Test::new(Values).seeds([1]).shrink(Duration::ZERO);
    let test = test.time_limit(Duration::from_secs(2));
    test.clone().run::<Flood>().assert_valid();

    let failure = catch_unwind(AssertUnwindSafe(|| {
        test.p_loss(0.9).run::<Flood>().assert_valid();
    }));
    let failure: Box<String> = failure.unwrap_err().downcast().unwrap();
    let chapter = read("docs/tutorial/9-own-protocol.md");
    let shown = chapter.rsplit("```text\n").next().unwrap();
    let shown = without_numbers(shown.split("```").next().unwrap());
    assert!(without_numbers(&failure).contains(&shown), "{failure}");
}

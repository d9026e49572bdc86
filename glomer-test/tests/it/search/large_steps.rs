//! A step keeps only some of its changes, so that a failure's memory stays bounded.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde_json::Value;

use super::echoes;

#[derive(Debug, Default)]
struct Leases {
    left: BTreeMap<u32, u64>,
    round: u64,
}

#[handlers]
impl Leases {
    #[handler("echo", reply = "echo")]
    fn echo(&mut self) -> Value {
        self.round += 1;
        self.left = (0..500).map(|key| (key, self.round)).collect();
        Value::Null
    }
}

#[test]
fn a_step_keeps_a_change_of_each_field_and_counts_the_rest() {
    let mut tests = echoes().nodes(1).shrink(Duration::ZERO).run::<Leases>();
    let steps = tests.with_failure(|_, whole, _| whole.inquiry.experiments.all_turns.clone());
    let steps = steps.unwrap();
    let step = steps.iter().rfind(|step| step.more_changes > 0).unwrap();
    assert_eq!([step.changes.len(), step.more_changes], [100, 401]);
    assert!(step.changes.iter().any(|(path, _)| path == "round"));
}

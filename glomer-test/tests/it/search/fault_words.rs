//! A fault is described by its effects, whatever value it gives the history.

use glomer_runtime::Rng;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::Test;
use glomer_test::edn::Edn;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::{Effect, Fault, Strike};
use glomer_test::workloads::Echo;

use super::failure;

#[derive(Debug, Default)]
struct Parrot;

#[handler("echo", reply = "echo", message = Mimic)]
fn echo(_: &Parrot, echo: String) -> String {
    echo
}

#[derive(Debug)]
struct Heat;

impl Fault for Heat {
    fn name(&self) -> &str {
        "heat"
    }

    fn about(&self) -> &str {
        "a warm clock runs fast"
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::Rate(0, 2.0)],
            done: Some(Edn::map([("factor", 3.into())])),
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike::of_all_nodes(plan, |node| Effect::Rate(node, 1.0))
    }
}

#[test]
fn the_keys_of_a_custom_value_do_not_choose_the_words() {
    let test = Test::new(Echo).nodes(1).time_limit(secs(1)).seeds([0]);
    // A replay would not have the custom value.
    let test = test.nemesis(Heat).shrink(secs(0));
    let test = test.judge(|tested| assert!(tested.run.journal.faults().is_empty()));
    let text = failure(test.run::<Parrot>());
    assert!(text.contains("n0's clock runs at 2.00 times"), "{text}");
    assert!(!text.contains("messages take"), "{text}");
}

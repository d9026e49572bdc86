//! Sealed parts, which use only their own context.

use glomer_runtime::{Node, prelude::*};
use serde_json::json;

use crate::support::{ask, log, start};

#[derive(Clone, Default)]
struct Vault(u64);

#[handlers(sealed)]
impl Vault {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.0 = cx.disk().load("gold")?.unwrap_or(0);
        Ok(())
    }

    fn save(&self, cx: &Context) {
        cx.disk().put("gold", &self.0);
        cx.disk().append("visits", &self.0);
    }
}

#[derive(Default, Parts)]
struct Bank(#[part(prefix = "v")] Vault);

#[handler("act")]
fn act(bank: &Bank, cx: &Context, steps: Vec<String>) {
    for step in steps {
        match &*step {
            "save" => bank.0.save(cx),
            "save a clone" => bank.0.clone().save(cx),
            "append" => _ = cx.disk().append("v.visits", &9),
            key => cx.disk().put(key, &9),
        }
    }
}

fn succeeds(node: &mut Node<Bank>, steps: &[&str]) -> bool {
    ask(node, "c1", json!({"type": "act", "steps": steps}))["type"] == "act_ok"
}

#[test]
fn a_write_to_a_name_that_the_part_loaded_or_wrote_is_refused_with_both_locations() {
    for (step, verb) in [
        ("v.gold", "reads"),
        ("v.gold", "writes"),
        ("append", "writes"),
    ] {
        let node = &mut start::<Bank>();
        assert!(verb == "reads" || succeeds(node, &["save"]));
        assert!(!succeeds(node, &[step]));
        let log = log(node);
        let part = format!("the part `0` {verb} it at {}", file!());
        let owner = format!("Bank` writes it at {}", file!());
        assert!(log.contains(&part) && log.contains(&owner), "{log}");
        node.disk(|disk| assert_eq!(disk.range("v.visits").end, u64::from(verb == "writes")));
    }
}

#[test]
fn the_owner_uses_other_names_without_a_warning() {
    let node = &mut start::<Bank>();
    // Keys and logs have separate names.
    assert!(succeeds(node, &["save", "gold", "v.visits"]));
    assert_eq!(log(node), "");
}

#[test]
fn a_clone_cannot_write_without_the_prefix() {
    let node = &mut start::<Bank>();
    assert!(!succeeds(node, &["save a clone"]));
    assert!(log(node).contains("call it on the field of the part"));
}

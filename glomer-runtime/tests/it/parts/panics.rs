//! A panic that undoes a write of a part ends the node.

use glomer_runtime::prelude::*;
use serde_json::json;

use crate::support::{ask, log, start};

#[derive(Default)]
struct Journal(Vec<f64>);

#[handlers]
impl Journal {
    #[handler("push")]
    fn push(&mut self, cx: &Context, divisor: f64) {
        self.0.push(1.0 / divisor);
        cx.disk().append("journal", &(1.0 / divisor));
    }
}

impl Journal {
    /// Uses the context of its caller.
    fn push_zero(&mut self, cx: &Context) {
        self.0.push(0.0);
        cx.disk().append("journal", &0.0);
    }
}

#[derive(Default, Parts)]
struct Owner {
    #[part(on_change = watch)]
    journal: Journal,
}

#[handlers]
impl Owner {
    #[handler("write_and_fail")]
    fn write_and_fail(&self, cx: &Context) {
        cx.disk().put("own", &true);
        panic!("in a method");
    }
}

fn watch(owner: &mut Owner, _: &Context) {
    assert_ne!(owner.journal.0.last(), Some(&0.5), "in `on_change`");
}

#[handler("fail")]
async fn fail(owner: &Shared<Owner>, cx: &Context, after: String) {
    owner.with(|owner| match &*after {
        "method" => owner.journal.push(cx, 1.0),
        "other method" => owner.journal.push_zero(cx),
        "own write" => cx.disk().put("own", &true),
        _ => {}
    });
    panic!("in a handler");
}

#[test]
fn a_node_ends_if_a_panic_undoes_or_refuses_a_write_of_a_part() {
    for request in [
        json!({"type": "push", "divisor": 2}),
        json!({"type": "push", "divisor": 0}),
        json!({"type": "fail", "after": "method"}),
        json!({"type": "fail", "after": "other method"}),
    ] {
        let node = &mut start::<Owner>();
        assert_eq!(ask(node, "c1", request.clone())["code"], Error::CRASH);
        assert!(node.is_over(), "{request}");
        let cause = format!("the panic undid the write at {}", file!());
        assert!(log(node).contains(&cause), "{request}");
    }
}

#[test]
fn without_a_seal_a_node_continues_after_a_panic_that_undoes_no_write_of_a_part() {
    let node = &mut start::<Owner>();
    for (after, ends) in [
        ("nothing", false),
        ("own write", false),
        ("other method", true),
    ] {
        let reply = ask(node, "c1", json!({"type": "push", "divisor": 1}));
        assert_eq!(reply["type"], "push_ok");
        let reply = ask(node, "c1", json!({"type": "fail", "after": after}));
        assert_eq!(reply["code"], Error::CRASH);
        assert_eq!(node.is_over(), ends, "{after}");
        assert_eq!(log(node).contains("`#[handlers(sealed)]`"), ends);
    }
}

/// The runtime must know where the method ends. The same span keeps generated code out of an editor's hovers.
#[test]
fn a_write_in_a_handler_method_is_the_owners() {
    let node = &mut start::<Owner>();
    let reply = ask(node, "c1", json!({"type": "write_and_fail"}));
    assert_eq!(reply["code"], Error::CRASH);
    assert!(!node.is_over(), "{}", log(node));
}

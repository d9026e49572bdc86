//! A panic ends a node that has used its disk.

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
        "request" => cx.end_if_step_panics(),
        _ => {}
    });
    panic!("in a handler");
}

#[test]
fn a_node_ends_if_a_panic_follows_a_write_or_a_request_to_end() {
    for request in [
        json!({"type": "push", "divisor": 2}),
        json!({"type": "push", "divisor": 0}),
        json!({"type": "fail", "after": "method"}),
        json!({"type": "fail", "after": "other method"}),
        json!({"type": "fail", "after": "own write"}),
        json!({"type": "fail", "after": "request"}),
        json!({"type": "write_and_fail"}),
    ] {
        let node = &mut start::<Owner>();
        assert_eq!(ask(node, "c1", request.clone())["code"], Error::CRASH);
        assert!(node.is_over(), "{request}");
    }
}

#[test]
fn a_node_continues_after_a_panic_until_it_has_used_its_disk() {
    let node = &mut start::<Owner>();
    for has_used_disk in [false, true] {
        if has_used_disk {
            ask(node, "c1", json!({"type": "push", "divisor": 1}));
        }
        let reply = ask(node, "c1", json!({"type": "fail", "after": "nothing"}));
        assert_eq!(reply["code"], Error::CRASH);
        assert_eq!(node.is_over(), has_used_disk, "{}", log(node));
    }
}

use glomer_runtime::prelude::*;

#[handler("broadcast")]
fn broadcast(cx: &Context) {
    cx.send("n1", serde_json::json!({"type": "gossip"}));
}

fn main() {}

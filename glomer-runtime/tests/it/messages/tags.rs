//! Bodies that are enums with a tag.

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::support::{feed, log, start};

#[derive(Default)]
struct State;

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Payload {
    Gossip { value: u64 },
}

#[derive(Serialize, Deserialize)]
struct Flat {
    round: u64,
    #[serde(flatten)]
    payload: Payload,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "kind")]
enum Renamed {
    Gossip { value: u64 },
}

#[handler("peer")]
fn peer(_: &State, Body(_payload): Body<Payload>) {}

#[handler("flattened")]
fn flattened(_: &State, Body(_payload): Body<Flat>) {}

#[handler("gossip")]
fn gossip(_: &State, Body(_payload): Body<Payload>) {}

#[handler("remedy")]
fn remedy(_: &State, Body(_payload): Body<Renamed>) {}

#[handler("anything")]
fn anything(_: &State, Body(_payload): Body<Value>) {}

#[handler("go")]
fn go(_: &State, cx: &Context, how: String) {
    let payload = Payload::Gossip { value: 7 };
    match &*how {
        "send" => cx.send("n2", Peer(payload)),
        "rpc" => drop(cx.rpc("n2", Peer(payload))),
        "after" => cx.after(std::time::Duration::ZERO, Peer(payload)),
        "flattened" => cx.send("n2", Flattened(Flat { round: 1, payload })),
        "gossip" => cx.send("n2", Gossip(payload)),
        "remedy" => cx.send("n2", Remedy(Renamed::Gossip { value: 7 })),
        _ => cx.send("n2", Anything(payload)),
    }
}

#[test]
fn the_sender_refuses_a_tag_without_which_the_handler_cannot_read_the_body() {
    let node = &mut start::<State>();
    for how in ["send", "rpc", "after", "flattened"] {
        assert!(feed(node, "c1", json!({"type": "go", "how": how})).is_empty());
        let log = log(node);
        assert!(log.contains(concat!("panicked at ", file!())), "{log}");
        assert!(log.contains(r#"its `type` "gossip" would become"#), "{log}");
        assert!(log.contains(r#"#[serde(tag = "kind")]"#), "{log}");
    }
}

#[test]
fn a_body_that_the_handler_can_read_arrives() {
    let node = &mut start::<State>();
    for how in ["gossip", "remedy", "anything"] {
        let sent: Value = feed(node, "c1", json!({"type": "go", "how": how})).remove(0);
        assert_eq!(sent["type"], how);
        feed(node, "n2", sent);
        assert_eq!(log(node), "");
    }
}

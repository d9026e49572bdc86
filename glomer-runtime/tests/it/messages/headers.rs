//! It is an error if the header of a message would replace a value of the user.

use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::Serialize;
use serde_json::value::to_raw_value;
use serde_json::{Value, json};

use crate::support::{feed, log, start};

#[derive(Default)]
struct State;

#[derive(Serialize)]
struct Numbered {
    msg_id: Value,
}

#[handler("note")]
fn note(_: &State, Body(_body): Body<Value>) {}

#[handler("emit")]
fn emit(_: &State, cx: &Context, how: String, body: Value) {
    match &*how {
        "send" => cx.send("n2", Note(body)),
        "rpc" => drop(cx.rpc("n2", Note(body))),
        "timer" => drop(cx.timer(Duration::from_secs(1), Note(body))),
        "raw" => cx.send("n2", Note(to_raw_value(&body).unwrap())),
        _ => {
            let msg_id = body["msg_id"].clone();
            cx.send("n2", Note(Numbered { msg_id }));
        }
    }
}

/// Sends a body twice, for requests with the `msg_id` 7.
fn errors(how: &str, body: &Value) -> String {
    let mut node = start::<State>();
    for _ in 0..2 {
        feed(
            &mut node,
            "c1",
            json!({"type": "emit", "msg_id": 7, "how": how, "body": body}),
        );
    }
    log(&mut node)
}

#[test]
fn a_value_that_would_be_lost_is_an_error_with_its_field_and_handler() {
    for (how, field, value) in [
        ("struct", "msg_id", json!(777)),
        ("send", "msg_id", json!("a")),
        ("rpc", "msg_id", json!(777)),
        ("raw", "msg_id", json!(777)),
        ("timer", "in_reply_to", json!(7)),
        ("send", "type", json!("urgent")),
    ] {
        let log = errors(how, &json!({field: value}));
        assert_eq!(log.matches("cannot be sent").count(), 2, "{how}: {log}");
        assert!(
            log.contains(&format!("`{field}`")) && log.contains("`emit` at "),
            "{log}"
        );
    }
}

#[test]
fn a_forwarded_request_is_no_error_even_if_it_has_waited() {
    for (how, body) in [
        ("struct", json!({"msg_id": 7})),
        ("struct", json!({"msg_id": null})),
        ("rpc", json!({"type": "emit", "msg_id": 7})),
        ("raw", json!({"type": "note", "msg_id": 3})),
        ("send", json!({"type": "emit"})),
    ] {
        assert_eq!(errors(how, &body), "", "{how}: {body}");
    }
}

//! A float that is not finite would become `null`, so its message is an error.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::support::{ask, feed, log, start};

#[derive(Default)]
struct State;

#[handler("cost", reply = "cost")]
fn cost(_: &State, number: String) -> Option<f64> {
    number.parse().ok()
}

#[handler("note")]
fn note(_: &State, Body(_body): Body<Value>) {}

#[derive(Serialize)]
struct Field<T> {
    value: T,
}

#[derive(Serialize)]
struct Newtype(f64);

#[derive(Serialize)]
struct Pair(u8, f64);

#[derive(Serialize)]
enum Variant {
    Newtype(f64),
    Tuple(u8, f64),
    Struct { value: f64 },
}

#[derive(Serialize)]
struct Flat {
    #[serde(flatten)]
    field: Field<f64>,
}

/// A sequence that can be serialized only once.
struct Drain(Cell<Option<Vec<f64>>>);

impl Serialize for Drain {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.take().expect("the sequence is serialized once"))
    }
}

fn send_field(cx: &Context, value: impl Serialize) {
    cx.send("n2", Note(Field { value }));
}

#[handler("emit")]
fn emit(_: &State, cx: &Context, how: String, number: String) -> Result<(), Error> {
    let value: f64 = number.parse()?;
    match &*how {
        "send" => send_field(cx, value),
        "rpc" => drop(cx.rpc("n2", Note(Field { value }))),
        "timer" => cx.after(Duration::from_secs(1), Note(Field { value })),
        "service" => drop(cx.lin_kv().write("key", value)),
        "error" => return Err(Error::abort("too much").with_fields(Field { value })),
        "f32" => send_field(cx, value as f32),
        "nested" => send_field(cx, vec![BTreeMap::from([(1, (0, Some(Newtype(value))))])]),
        "tuple struct" => send_field(cx, Pair(0, value)),
        "newtype variant" => send_field(cx, Variant::Newtype(value)),
        "tuple variant" => send_field(cx, Variant::Tuple(0, value)),
        "struct variant" => cx.send("n2", Note(Variant::Struct { value })),
        "flattened" => cx.send(
            "n2",
            Note(Flat {
                field: Field { value },
            }),
        ),
        "once" => send_field(cx, Drain(Cell::new(Some(vec![value])))),
        other => panic!("unknown way: {other}"),
    }
    Ok(())
}

#[test]
fn a_reply_becomes_an_error() {
    for number in ["inf", "-inf", "NaN"] {
        let mut node = start::<State>();
        let reply = ask(&mut node, "c1", json!({"type": "cost", "number": number}));
        assert_eq!(reply["code"], 13, "{reply}");
        let log = log(&mut node);
        assert!(log.contains("cost") && log.contains(number), "{log}");
    }
}

#[test]
fn a_null_of_the_user_has_no_warning() {
    let mut node = start::<State>();
    let reply = ask(&mut node, "c1", json!({"type": "cost", "number": "none"}));
    assert_eq!(reply["cost"], Value::Null);
    assert_eq!(log(&mut node), "");
}

#[test]
fn no_way_to_send_a_float_turns_it_into_null() {
    for how in [
        "send",
        "rpc",
        "timer",
        "service",
        "error",
        "f32",
        "nested",
        "tuple struct",
        "newtype variant",
        "tuple variant",
        "struct variant",
        "flattened",
        "once",
    ] {
        for (number, is_error) in [("1.5", false), ("inf", true), ("NaN", true)] {
            let mut node = start::<State>();
            let request = json!({"type": "emit", "msg_id": 7, "how": how, "number": number});
            let sent = format!("{:?}", feed(&mut node, "c1", request));

            assert!(!sent.contains("Null"), "{how}: {sent}");
            let log = log(&mut node);
            assert_eq!(log.contains(number), is_error, "{how}, {number}: {log}");
        }
    }
}

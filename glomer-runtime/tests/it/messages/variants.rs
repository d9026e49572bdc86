//! Each variant of an enum reaches the caller, as a reply, as a body and in an error.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::Cluster;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::support::{ask, start};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Vote {
    Yes,
    No { why: String },
    Later(u64),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Found {
    Value { value: u64 },
    Nothing,
}

#[derive(Default)]
struct Voter;

#[handler("repeat")]
fn repeat(_: &Voter, Body(vote): Body<Vote>) -> Vote {
    vote
}

#[handler("prepare")]
fn prepare(_: &Voter, vote: Vote) -> Vote {
    vote
}

#[handler("refuse")]
fn refuse(_: &Voter, vote: Vote) -> Result<(), Error> {
    Err(Error::custom_definite(1000, "refused").with_fields(vote))
}

#[handler("find")]
fn find(_: &Voter, value: Option<u64>) -> Found {
    value.map_or(Found::Nothing, |value| Found::Value { value })
}

#[test]
fn each_variant_reaches_the_caller() {
    let mut cluster = Cluster::<Voter>::new(1).start();
    let why = "too much".to_owned();
    for vote in [Vote::Yes, Vote::No { why }, Vote::Later(3)] {
        assert_eq!(cluster.call("n0", Repeat(vote.clone())), Ok(vote.clone()));
        let refused = cluster.call("n0", Refuse { vote: vote.clone() });
        assert_eq!(refused.unwrap_err().fields(), Ok(vote));
    }
    for (value, found) in [(None, Found::Nothing), (Some(4), Found::Value { value: 4 })] {
        assert_eq!(cluster.call("n0", Find { value }), Ok(found));
    }
}

#[test]
fn a_variant_is_a_field_of_the_body() {
    let mut node = start::<Voter>();
    let mut reply = |vote| ask(&mut node, "c1", json!({"type": "prepare", "vote": vote}));
    let yes = json!({"type": "prepare_ok", "in_reply_to": 7, "Yes": null});
    assert_eq!(reply(json!("Yes")), yes);
    let later = json!({"type": "prepare_ok", "in_reply_to": 7, "Later": 3});
    assert_eq!(reply(json!({"Later": 3})), later);
}

#[test]
#[should_panic = "does not serialize as a JSON object"]
fn a_string_is_not_taken_for_a_variant() {
    let _ = Error::abort("no").with_fields("Yes");
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct AddRequest {
    delta: u64,
}

#[handler("add")]
fn add(_: &Voter, request: AddRequest) {}

#[handler("add_twice")]
fn add_twice(_: &Voter, request: AddRequest, again: bool) {}

#[test]
fn a_struct_as_the_only_parameter_gets_the_advice_to_take_the_body() {
    let mut node = start::<Voter>();
    let mut error = |kind| ask(&mut node, "c1", json!({"type": kind, "delta": 1}))["text"].take();
    assert_eq!(
        error("add"),
        "`add`: missing field `request`; if the body itself has the fields of `AddRequest`, the handler must take \
         `Body(request): Body<AddRequest>`"
    );
    assert_eq!(error("add_twice"), "`add_twice`: missing field `request`");
}

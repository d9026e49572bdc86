//! Error codes of one's own.

use glomer_runtime::sim::Cluster;
use glomer_runtime::{Backoff, prelude::*};
use serde_json::json;

use crate::support::{ask, feed, start};

#[derive(Default)]
struct Shop {
    refusals: u32,
}

#[handler("buy")]
fn buy(shop: &mut Shop, is_definite: bool) -> Result<(), Error> {
    shop.refusals += 1;
    Err(if is_definite {
        Error::custom_definite(1001, "sold out")
    } else {
        Error::custom(1001, "sold out")
    })
}

#[handler("order")]
async fn order(_: &Shared<Shop>, cx: &Context, is_definite: bool) -> Result<(), Error> {
    let attempt = || cx.rpc("n1", Buy { is_definite });
    cx.retry(Backoff::default().attempts(3), attempt).await
}

#[test]
fn a_custom_error_stays_definite_across_nodes_and_is_not_retried() {
    for (is_definite, attempts) in [(true, 1), (false, 3)] {
        let mut cluster = Cluster::<Shop>::new(2).start();
        let error = cluster.call("n0", Order { is_definite }).unwrap_err();
        assert_eq!((error.code(), error.is_definite()), (1001, is_definite));
        assert_eq!(cluster.state("n1", |shop| shop.refusals), attempts);
    }
}

#[test]
fn only_the_reply_of_a_definite_custom_error_says_so() {
    let node = &mut start::<Shop>();
    let mut reply = |is_definite: bool| {
        ask(
            node,
            "c1",
            json!({"type": "buy", "is_definite": is_definite}),
        )
    };
    assert_eq!(reply(true)["definite"], true);
    assert_eq!(reply(false).get("definite"), None);
}

#[test]
fn a_sender_cannot_make_a_code_of_the_protocol_definite() {
    let node = &mut start::<Shop>();
    let order = json!({"type": "order", "msg_id": 1, "is_definite": true});
    let id = feed(node, "c1", order)[0]["msg_id"].take();
    let crash = json!({"type": "error", "in_reply_to": id, "code": 13, "definite": true});
    // The handler waits for its next attempt, and does not reply.
    assert!(feed(node, "n1", crash).is_empty());
}

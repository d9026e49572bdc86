//! Refusals as data: the fields of an error, the causes of a failed quorum, and retries.

use std::future::ready;
use std::panic::{RefUnwindSafe, UnwindSafe, catch_unwind};

use glomer_runtime::sim::Cluster;
use glomer_runtime::{Backoff, prelude::*, quorum};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::support::{ask, start};

#[derive(Default)]
struct Acceptor;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Outbid {
    round: u128,
}

fn outbid(round: u128) -> Error {
    Error::custom_definite(1001, "outbid").with_fields(Outbid { round })
}

#[handler("refuse")]
fn refuse(_: &Acceptor, round: u128) -> Result<(), Error> {
    Err(outbid(round))
}

#[handler("relay")]
async fn relay(_: &Shared<Acceptor>, cx: &Context, round: u128) -> Result<(), Error> {
    cx.rpc("n1", Refuse { round }).await
}

const fn has_traits<T: Send + Sync + Clone + Eq + Unpin + UnwindSafe + RefUnwindSafe>() {}
const _: () = has_traits::<Error>();

#[test]
fn fields_stand_beside_the_code_in_the_body() {
    assert_eq!(
        ask(
            &mut start::<Acceptor>(),
            "c1",
            json!({"type": "refuse", "round": 3})
        ),
        json!({
            "type": "error", "in_reply_to": 7,
            "code": 1001, "text": "outbid", "definite": true, "round": 3
        })
    );
}

#[test]
fn fields_cross_nodes_unchanged() {
    let round = u128::MAX;
    let error = Cluster::<Acceptor>::new(2)
        .start()
        .call("n0", Relay { round })
        .unwrap_err();
    assert_eq!(error.fields(), Ok(Outbid { round }));
    assert_eq!(error, outbid(round));
    assert_ne!(error, outbid(1));
}

#[test]
fn fields_of_another_type_are_an_error_that_names_the_field() {
    let plain = Error::abort("no");
    for error in [plain.clone().with_fields(json!({"round": "x"})), plain] {
        let error = error.fields::<Outbid>().unwrap_err();
        assert!(
            !error.is_definite() && error.text().contains("`round`"),
            "{error}"
        );
    }
}

#[test]
fn an_error_without_fields_is_no_refusal_with_optional_fields() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Redirect {
        leader: Option<String>,
    }

    let error = Error::timeout("t").fields::<Redirect>().unwrap_err();
    assert_eq!(error.code(), 13);
    assert!(error.text().ends_with("it has no fields"), "{error}");
    let refusal = Error::abort("no").with_fields(Redirect { leader: None });
    assert_eq!(refusal.fields(), Ok(Redirect { leader: None }));
}

#[test]
fn fields_that_would_be_lost_panic() {
    let reserved = ["type", "msg_id", "in_reply_to", "code", "text", "definite"];
    let cases = reserved.map(|name| (json!({name: 1}), name));
    for (fields, reason) in cases.into_iter().chain([(json!(7), "use a struct")]) {
        let panic = catch_unwind(|| Error::abort("no").with_fields(fields)).unwrap_err();
        assert!(panic.downcast_ref::<String>().unwrap().contains(reason));
    }
}

#[test]
fn a_quorum_keeps_each_error_and_is_retried_if_it_can_succeed() {
    let cx = Context::mock("n1", ["n1"]);
    let busy = || Error::temporarily_unavailable("busy");
    for (errors, code, expected) in [
        ([busy(), busy(), busy()], 14, 3),
        ([busy(), outbid(1), busy()], 14, 3),
        ([busy(), outbid(1), outbid(2)], 14, 1),
        ([Error::crash(""), outbid(1), outbid(2)], 0, 3),
    ] {
        let mut attempts = 0;
        let retried = cx.retry(Backoff::default().attempts(3), || {
            attempts += 1;
            quorum::<(), _>(2, errors.clone().map(Err).map(ready))
        });
        let error = cx.run(retried).unwrap_err();
        assert_eq!((error.code(), attempts), (code, expected), "{error}");
        assert_eq!(error.causes(), errors);
    }
}

#[test]
fn the_caller_chooses_the_errors_to_retry() {
    let cx = Context::mock("n1", ["n1"]);
    // Each case is the code that ends the retries, and whether the result is definite.
    for (last, is_definite) in [(11, true), (0, false), (20, false)] {
        let mut codes = [22, 11, 0, 20].into_iter();
        let attempt = || ready(Err::<(), _>(Error::received(codes.next().unwrap(), "")));
        let retried = cx.retry_if(Backoff::default(), |error| error.code() != last, attempt);
        let error = cx.run(retried).unwrap_err();
        assert_eq!((error.code(), error.is_definite()), (last, is_definite));
    }
}

#[test]
fn a_request_to_the_node_itself_can_be_lost() {
    let mut cluster = Cluster::<Acceptor>::new(2).start();
    cluster.set_loss(1.0);
    let error = cluster.call("n1", Relay { round: 1 }).unwrap_err();
    assert_eq!(error, Error::timeout("no reply from n1"));
}

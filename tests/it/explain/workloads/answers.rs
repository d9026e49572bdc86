//! Explanations for echo and unique-ids.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::workloads;

use super::{plain_test, why};

/// Replies with the text of the previous request.
#[derive(Default)]
struct Slow {
    before: String,
}

#[handler("echo", reply = "echo")]
fn echo(node: &mut Slow, echo: String) -> String {
    std::mem::replace(&mut node.before, echo)
}

#[test]
fn explains_a_wrong_reply() {
    let test = plain_test(workloads::Echo).nodes(1).time_limit(secs(2));
    assert_eq!(why::<Slow>(test), "\
Why: a node did not send back the value that it received.
  n0 received \"Please echo 56\" at 0.000 s and replied with {\"echo\":\"\",\"in_reply_to\":1,\"type\":\"echo_ok\"} at 0.000 s (operation 0). The same holds for 10 other requests.");
}

/// Generates ids from a local counter, so that all nodes generate the same ids.
#[derive(Default)]
struct Count {
    made: u64,
}

#[handler("generate", reply = "id")]
fn generate(node: &mut Count) -> u64 {
    node.made += 1;
    node.made
}

#[test]
fn explains_a_repeated_id() {
    let test = plain_test(workloads::UniqueIds)
        .nodes(3)
        .time_limit(secs(2));
    assert_eq!(
        why::<Count>(test),
        "\
Why: the same id was given out more than once.
  n0 gave out 1 at 0.000 s (operation 0).
  n1 gave out 1 at 0.107 s (operation 2). The same holds for 3 other ids."
    );
}

/// Replies with its id in another field than `id`.
#[derive(Default)]
struct Misnamed;

#[handler("generate", reply = "guid", message = GenerateMisnamed)]
fn generate_misnamed(_: &Misnamed) -> u64 {
    7
}

#[test]
fn explains_a_malformed_reply_before_its_consequences() {
    let test = plain_test(workloads::UniqueIds).nodes(1);
    let why = why::<Misnamed>(test.time_limit(secs(2)));
    assert_eq!(why.lines().take(3).collect::<Vec<_>>().join("\n"), "\
Why: a client of n0 got a malformed reply to `generate`.
  It has no field \"id\", and the reply is {\"guid\":7,\"in_reply_to\":1,\"type\":\"generate_ok\"} (operation 0).
Also: no `generate` succeeded.");
}

/// Forwards each request to n0, which gives out its first id twice.
#[derive(Default)]
struct Forwarding {
    made: u64,
}

#[handler("generate", reply = "id", message = GenerateForwarded)]
async fn generate_forwarded(_: &Shared<Forwarding>, cx: &Context) -> Result<u64, Error> {
    cx.rpc("n0", NextId {}).await
}

#[handler("next_id", reply = "id")]
fn next_id(node: &mut Forwarding) -> u64 {
    node.made += 1;
    node.made.max(2)
}

#[test]
fn a_lost_request_that_only_hides_the_failure_is_no_remedy() {
    let test = plain_test(workloads::UniqueIds).nodes(2);
    let tests = test.time_limit(secs(2)).run::<Forwarding>();
    let why = tests.smallest().unwrap().outcome.results.why.brief();
    assert!(why.starts_with("Why: the same id was given out"), "{why}");
    assert!(!why.contains("the run passes"), "{why}");
}

//! A `Cluster` and a `Test` agree about the moment of a timeout, since they have one event loop.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, ms, secs};
use glomer_test::verdict::Validity;
use glomer_test::{Test, workloads};

/// Replies at the moment in which the clients time out.
#[derive(Default)]
struct JustInTime;

#[handler("echo", reply = "echo", message = EchoInTime)]
async fn echo_in_time(_: &Shared<JustInTime>, cx: &Context, echo: String) -> String {
    cx.sleep(secs(5)).await;
    echo
}

#[derive(Default)]
struct TooLate;

#[handler("echo", reply = "echo", message = EchoTooLate)]
async fn echo_too_late(_: &Shared<TooLate>, cx: &Context, echo: String) -> String {
    cx.sleep(secs(5) + ms(1)).await;
    echo
}

#[test]
fn a_reply_at_its_timeout_is_in_time() {
    let echo = || "now".to_owned();
    let mut cluster = Cluster::<JustInTime>::new(1).start();
    assert_eq!(cluster.call("n0", EchoInTime { echo: echo() }), Ok(echo()));
    let mut cluster = Cluster::<TooLate>::new(1).start();
    let late = cluster.call("n0", EchoTooLate { echo: echo() });
    assert_eq!(late.unwrap_err().code(), 0);

    let test = || {
        Test::new(workloads::Echo)
            .nodes(1)
            .concurrency(1)
            .latency(Latency::default())
            .turn_latency(ms(0))
            .seeds([1])
    };
    test().run::<JustInTime>().assert_valid();
    let late = test().run::<TooLate>();
    assert_eq!(late.count(Validity::True), 0);
}

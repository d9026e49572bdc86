//! Invariants: what must hold after every turn of a node.

use glomer_runtime::sim::{Cluster, Turn};

use super::*;

/// Nodes that pass a token around. Clients never see the token.
#[derive(Debug, Default)]
struct Ring {
    has_token: bool,
}

#[handler("init", message = StartRing)]
fn start_ring(ring: &mut Ring, cx: &Context) {
    ring.has_token = cx.node_id() == "n0";
}

#[every("50ms")]
fn pass_on(ring: &mut Ring, cx: &Context) {
    let index = cx
        .node_ids()
        .iter()
        .position(|id| id == cx.node_id())
        .unwrap();
    let next = &cx.node_ids()[(index + 1) % cx.node_ids().len()];
    if std::mem::take(&mut ring.has_token) {
        cx.send(next, Token {});
    }
}

#[handler("token")]
fn token(ring: &mut Ring) {
    ring.has_token = true;
}

#[handler("echo", reply = "echo", message = AskRing)]
fn echo_of_ring(_: &Ring, echo: serde_json::Value) -> serde_json::Value {
    echo
}

fn one_token(_: &mut (), turn: &Turn<'_, Ring>) {
    let mut holders = Vec::new();
    turn.each_state(|node, ring| holders.extend(ring.has_token.then(|| node.to_owned())));
    assert!(holders.len() <= 1, "{} have a token", holders.join(" and "));
}

fn ring() -> Test {
    let test = Test::new(workloads::Echo).nodes(3).time_limit(secs(20));
    test.seeds(0..10).always(one_token)
}

#[test]
fn a_broken_invariant_ends_the_run_at_that_moment() {
    ring().run::<Ring>().assert_valid();
    let tests = ring().p_duplicate(0.02).run::<Ring>();
    let refused = tests.refused().expect("two tokens");
    let problem = refused.run.problem.as_ref().unwrap().to_string();
    assert!(
        problem.contains(" have a token (an invariant at "),
        "{problem}"
    );
    assert!(problem.contains("invariants.rs:"), "{problem}");
    // The operations do not matter.
    let smallest = &tests.smallest().expect("a smaller run fails, too").outcome;
    assert!(smallest.run.history.client_ops().count() < refused.run.history.client_ops().count());
    let problem = smallest.run.problem.as_ref().unwrap().to_string();
    assert!(
        problem.contains(" have a token (an invariant at "),
        "{problem}"
    );
}

#[test]
fn an_invariant_has_a_memory_for_each_run() {
    let test = Test::new(workloads::Echo)
        .nodes(2)
        .time_limit(secs(2))
        .seeds(0..20);
    let test = test.always(|turns: &mut u64, turn: &Turn<'_, Ring>| {
        *turns += 1;
        assert!(*turns < 1_000, "{} in {turn:?}", *turns);
    });
    test.run::<Ring>().assert_valid();
}

#[test]
fn a_cluster_fails_when_an_invariant_breaks() {
    let run = |p: f64| {
        let cluster = Cluster::<Ring>::new(3).seed(3).always(one_token);
        let mut cluster = cluster.latency(Latency::uniform(ms(100))).start();
        cluster.set_duplicate(p);
        cluster.run_for(secs(10));
    };
    run(0.0);
    let failed = catch_unwind(|| run(0.2)).unwrap_err();
    let text = failed.downcast_ref::<String>().unwrap();
    assert!(text.contains(" have a token (an invariant at "), "{text}");
    assert!(text.contains("with seed 3"), "{text}");
}

//! A panic of the owner after an insert.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use glomer_spread::{News, Spread};

#[derive(Debug, Default)]
struct Plain(Spread<u64>);

#[handler("init")]
fn init_plain(state: &mut Plain, cx: &Context) -> Result<(), Error> {
    state.0.start_on_disk(cx)
}

#[handler("spread", from = nodes)]
fn hear(state: &mut Plain, cx: &Context, Body(news): Body<News<u64>>) {
    state.0.receive(cx, news);
}

#[handler("add")]
fn add(state: &mut Plain, cx: &Context, value: u64, fails: bool) {
    state.0.insert(cx, value);
    assert!(!fails, "a bug in the application");
}

#[derive(Debug, Default, Parts)]
struct WithPart(#[part] Spread<u64>);

#[handler("init")]
fn init_with_part(state: &mut WithPart, cx: &Context) -> Result<(), Error> {
    state.0.start_on_disk(cx)
}

#[handler("add", message = AddToPart)]
fn add_to_part(state: &mut WithPart, cx: &Context, value: u64, fails: bool) {
    state.0.insert(cx, value);
    assert!(!fails, "a bug in the application");
}

/// The client repeats a request that ended with a panic. The node may end, and is then restarted.
fn an_acknowledged_value_is_durable<S: Default + 'static>(set: fn(&S) -> &Spread<u64>) {
    let mut cluster = Cluster::<S>::new(1).seed(1).tolerate_panics().start();
    let add = |fails| Add { value: 7, fails };
    cluster.call("n0", add(true)).unwrap_err();
    if cluster.call("n0", add(false)).is_err() {
        cluster.restart("n0");
        cluster.call("n0", add(false)).unwrap();
    }
    cluster.run_for(secs(10));

    cluster.restart("n0");
    cluster.run_for(secs(1));
    assert!(
        cluster.state("n0", |state| set(state).contains(&7)),
        "7 is lost"
    );
}

#[test]
fn control_spread_as_a_part() {
    an_acknowledged_value_is_durable::<WithPart>(|state| &state.0);
}

#[test]
fn spread_in_a_plain_field() {
    an_acknowledged_value_is_durable::<Plain>(|state| &state.0);
}

#[derive(Debug, Default, Parts)]
struct InMemory(#[part] Spread<u64>);

#[handler("add", message = AddInMemory)]
fn add_in_memory(state: &mut InMemory, cx: &Context, value: u64, fails: bool) {
    state.0.insert(cx, value);
    assert!(!fails, "a bug in the application");
}

#[test]
fn without_a_disk_the_node_continues_and_spreads_the_value() {
    let mut cluster = Cluster::<InMemory>::new(3)
        .seed(1)
        .tolerate_panics()
        .start();
    for (value, node) in (0..6).zip(["n0", "n1", "n2"].into_iter().cycle()) {
        cluster.call(node, Add { value, fails: true }).unwrap_err();
        cluster
            .call(
                node,
                Add {
                    value,
                    fails: false,
                },
            )
            .unwrap();
        cluster.run_for(secs(10));
        for other in ["n0", "n1", "n2"] {
            assert!(
                cluster.state(other, |state| state.0.contains(&value)),
                "{other} lacks {value}"
            );
        }
    }
}

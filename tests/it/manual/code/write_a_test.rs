use std::collections::BTreeSet;
use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct Set(BTreeSet<u64>);

#[handler("add")]
fn add(set: &mut Set, cx: &Context, element: u64) {
    if set.0.insert(element) {
        cx.peers().for_each(|peer| cx.send(peer, Add { element }));
    }
}

#[handler("read", reply = "value")]
fn read(set: &Set) -> BTreeSet<u64> {
    set.0.clone()
}

#[every("1s")]
async fn pull(set: &Shared<Set>, cx: &Context) {
    for peer in cx.peers() {
        if let Ok(elements) = cx.rpc(peer, Read {}).await {
            set.with(|set| set.0.extend(elements));
        }
    }
}

#[test]
fn add_tells_the_peer() {
    let cx = Context::mock("n0", ["n0", "n1"]);
    add(&mut Set::default(), &cx, 7);

    let sent = cx.sent();
    assert_eq!(sent[0].dest, "n1");
    assert_eq!(sent[0].decode::<Add>().unwrap().element, 7);
}

#[test]
fn pull_skips_a_silent_peer() {
    let set = Shared::new(Set::default());
    let cx = Context::mock("n0", ["n0", "n1", "n2"]);
    cx.answer("n2", |_: Read| Ok([7].into()));

    cx.run(pull(&set, &cx));
    assert!(set.read(|set| set.0.contains(&7)));
}

use glomer_runtime::sim::{Cluster, ms, secs};

#[test]
fn an_element_survives_three_faults() {
    let mut cluster = Cluster::<Set>::new(3).start();
    cluster.partition(["n0", "n1"], ["n2"]);
    cluster.drop_next("n0", "n1", "add");
    cluster.call("n0", Add { element: 7 }).unwrap();
    cluster.run_for(ms(500));
    assert!(cluster.state("n1", |set| set.0.is_empty()));

    cluster.run_for(secs(3));
    assert!(cluster.state("n2", |set| set.0.is_empty()));
    cluster.crash("n0");
    cluster.heal();
    cluster.restart("n0");
    cluster.run_for(secs(3));
    assert!(cluster.call("n0", Read {}).unwrap().contains(&7));
}

use glomer_test::{Test, faults, workloads};

#[test]
fn no_element_is_lost() {
    Test::new(workloads::GSet::default())
        .nodes(3)
        .time_limit(secs(10))
        .nemesis(faults::network())
        .seeds(0..20)
        .run::<Set>()
        .assert_valid();
}

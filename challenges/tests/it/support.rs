//! A replicated list, and clusters of it.

use challenges::raft::{Raft, StateMachine};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Builder, Cluster, Latency, ms, secs};
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub(super) const NODES: [&str; 3] = ["n0", "n1", "n2"];

/// All values that were added, in order.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct List(Vec<Value>);

impl StateMachine for List {
    type Change = Value;
    /// The number of the last values to return.
    type Query = usize;
    type Answer = Vec<Value>;

    fn apply(&mut self, value: &Value) -> Vec<Value> {
        self.0.push(value.clone());
        Vec::new()
    }

    fn query(&self, last: &usize) -> Vec<Value> {
        self.0[self.0.len().saturating_sub(*last)..].to_vec()
    }
}

#[derive(Default, Parts)]
pub(super) struct State {
    #[part(on_change = panic_once)]
    pub(super) raft: Raft<List>,
    /// The length of the log at which the owner panics.
    pub(super) panics_at: Option<u64>,
}

fn panic_once(state: &mut State, cx: &Context) {
    let is_due = |length: &mut u64| cx.disk().range("log").end > *length;
    assert!(
        state.panics_at.take_if(is_due).is_none(),
        "a bug in the owner"
    );
}

#[handler("add")]
pub(super) async fn add(state: &Shared<State>, cx: &Context, value: Value) -> Result<(), Error> {
    Raft::change(&state.as_part(), cx, value, ms(800))
        .await
        .map(drop)
}

#[handler("read", reply = "values")]
pub(super) async fn read(
    state: &Shared<State>,
    cx: &Context,
    last: usize,
) -> Result<Vec<Value>, Error> {
    Raft::query(&state.as_part(), cx, last, ms(800)).await
}

pub(super) fn builder<S: Default + 'static>() -> Builder<S> {
    Cluster::new(3).latency(Latency::constant(ms(5)))
}

pub(super) fn leads(cluster: &Cluster<State>, node: &str) -> bool {
    cluster.state(node, |state| state.raft.leads(state.raft.term()))
}

/// Starts a cluster. Returns it with its leader and its followers.
pub(super) fn elect(builder: Builder<State>) -> (Cluster<State>, &'static str, [&'static str; 2]) {
    let mut cluster = builder.start();
    cluster.run_for(secs(3));
    let mut nodes = NODES;
    nodes.sort_by_key(|node| !leads(&cluster, node));
    let [leader, followers @ ..] = nodes;
    assert!(
        leads(&cluster, leader),
        "no leader with seed {}",
        cluster.seed()
    );
    (cluster, leader, followers)
}

pub(super) fn added(value: impl Into<Value>) -> Add {
    let value = value.into();
    Add { value }
}

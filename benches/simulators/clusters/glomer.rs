//! The cluster of `chat.rs` in Glomer's `Cluster`.

mod chat;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency};

use chat::{MEAN_LATENCY, NODES, PERIOD};

#[derive(Default)]
struct Chatter {
    next: usize,
    sent: u64,
    handled: u64,
    last: u64,
}

#[handler("init")]
fn init(state: &mut Chatter, cx: &Context) {
    let own: Option<usize> = cx.node_ids().iter().position(|id| id == cx.node_id());
    state.next = (own.expect("a node is in its cluster") + 1) % NODES;
}

#[handler("chat", message = Chat)]
fn hear(state: &mut Chatter, number: u64) {
    state.handled += 1;
    state.last = number;
}

#[every(PERIOD)]
fn talk(state: &mut Chatter, cx: &Context) {
    state.sent += 1;
    cx.send(&cx.node_ids()[state.next], Chat { number: state.sent });
}

fn main() {
    let latency: Latency = Latency::uniform(MEAN_LATENCY);
    let mut cluster: Cluster<Chatter> = Cluster::new(NODES).latency(latency).start();
    cluster.run_for(chat::duration());
    let handled = |node: usize| cluster.state(&format!("n{node}"), |state| state.handled);
    println!("{}", (0..NODES).map(handled).sum::<u64>());
}

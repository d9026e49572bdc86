pub mod invariants;

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;

/// A broadcast node that sends each new value to all peers.
pub struct Gossip {
    /// Whether the node resends its values, in case messages were lost.
    retries: bool,
    /// Whether the node stores its values on its disk.
    persists: bool,
    messages: BTreeSet<u64>,
}

impl Gossip {
    pub fn new(retries: bool, persists: bool) -> Gossip {
        Gossip {
            retries,
            persists,
            messages: BTreeSet::new(),
        }
    }

    fn learn(&mut self, cx: &Context, mut messages: BTreeSet<u64>) {
        messages.retain(|message| self.messages.insert(*message));
        if messages.is_empty() {
            return;
        }
        if self.persists {
            cx.disk().put("messages", &self.messages);
        }
        for peer in cx.peers() {
            let messages = messages.clone();
            cx.send(peer, Learn { messages });
        }
    }
}

#[handler("init")]
fn init(gossip: &mut Gossip, cx: &Context) -> Result<(), Error> {
    if gossip.persists {
        gossip.messages = cx.disk().load("messages")?.unwrap_or_default();
    }
    Ok(())
}

#[handler("topology")]
fn topology(_: &Gossip) {}

#[handler("broadcast")]
fn broadcast(gossip: &mut Gossip, cx: &Context, message: u64) {
    gossip.learn(cx, BTreeSet::from([message]));
}

#[handler("learn")]
fn learn(gossip: &mut Gossip, cx: &Context, messages: BTreeSet<u64>) {
    gossip.learn(cx, messages);
}

#[handler("read", reply = "messages")]
fn read(gossip: &Gossip) -> BTreeSet<u64> {
    gossip.messages.clone()
}

#[every("1s")]
fn retry(gossip: &mut Gossip, cx: &Context) {
    if gossip.retries && !gossip.messages.is_empty() {
        for peer in cx.peers() {
            let messages = gossip.messages.clone();
            cx.send(peer, Learn { messages });
        }
    }
}

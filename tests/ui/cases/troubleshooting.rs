//! Mistakes that an attribute cannot see. `docs/how-to/troubleshooting.md` has a row for each error.

use glomer_runtime::prelude::*;

#[handler("broadcast")]
fn handle_broadcast(cx: &Context) {
    cx.send("n1", Broadcast {});
}

mod gossip {
    #[glomer_runtime::handler("gossip")]
    fn gossip() {}
}

fn tell(cx: &Context) {
    cx.send("n1", gossip::Gossip {});
}

#[handler("add")]
fn add(state: &mut u64, cx: &Context) {
    cx.spawn(async move { *state += 1 });
}

fn compare(sent: Add) {
    assert_eq!(sent, Add {});
}

#[handler("ping")]
fn ping(state: &mut u64, cx: &Context) {
    for peer in cx.peers() {
        cx.spawn_with(state, async move |_, cx| {
            let _ = cx.rpc(peer, Ping {}).await;
        });
    }
}

fn through_a_box(boxed: Box<u64>, cx: &Context) {
    cx.spawn_with::<u64>(&boxed, async |_, _| {});
}

fn main() {}

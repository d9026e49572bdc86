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

fn main() {}

//! A task that borrows, and a missing `.await`.

use glomer_runtime::prelude::*;

#[handler("ping")]
fn ping(cx: &Context) {
    cx.spawn(async move {
        let _ = cx.rpc("n1", Ping {}).await;
    });
}

#[handler("read", reply = "value")]
fn read(cx: &Context) -> u64 {
    cx.seq_kv().read("counter").unwrap_or(0)
}

fn main() {}

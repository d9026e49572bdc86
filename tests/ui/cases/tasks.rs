//! Tasks that return a result, and a state that the compiler cannot infer.

use glomer_runtime::prelude::*;

#[handler("ping")]
fn ping(count: &mut u64, cx: &Context) {
    let reply = cx.rpc("n1", Ping {});
    cx.spawn(async move {
        reply.await?;
        Ok(())
    });
    cx.spawn_with(count, async |_, cx| {
        cx.rpc("n1", Ping {}).await?;
        Ok(())
    });
}

fn helper(count: &Shared<u64>, cx: &Context) {
    cx.spawn_with(count, async |_, cx| cx.log("the task ran"));
}

#[handler("shadow")]
async fn shadow(state: &Shared<(u64, u64)>, cx: &Context) {
    let state = &state.part(|pair| &pair.0, |pair| &mut pair.0);
    cx.spawn_with(state, async |_, _| {});
}

fn main() {}

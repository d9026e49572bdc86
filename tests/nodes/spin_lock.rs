//! A correct echo node whose requests retry a lock without a pause. The holder waits for all peers, and so for the
//! end of each partition.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::ms;

#[derive(Debug, Default)]
pub struct SpinLock;

#[handler("init")]
async fn init(_: &Shared<SpinLock>, cx: &Context) -> Result<(), Error> {
    cx.lin_kv().write("locked", false).await
}

#[handler("echo", reply = "echo")]
async fn echo(_: &Shared<SpinLock>, cx: &Context, echo: String) -> Result<String, Error> {
    while cx.lin_kv().cas("locked", false, true).await.is_err() {}
    for peer in cx.peers() {
        while cx.rpc(peer, Witness {}).timeout(ms(200)).await.is_err() {}
    }
    cx.lin_kv().write("locked", false).await?;
    Ok(echo)
}

#[handler("witness")]
fn witness(_: &SpinLock) {}

//! The closures that borrow the state cannot wait.

use glomer_runtime::prelude::*;

#[handler("add")]
async fn add(total: &Shared<u64>, cx: &Context) {
    total.with(async |total| cx.lin_kv().write("total", total).await);
}

#[handler("save")]
async fn save(total: &Shared<u64>, cx: &Context) {
    total.read(async |total| cx.lin_kv().write("total", total).await);
}

fn main() {}

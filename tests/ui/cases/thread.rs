//! A thread that uses the context.

use glomer_runtime::prelude::*;

#[handler("ping")]
fn ping(cx: &Context) {
    let cx = cx.clone();
    std::thread::spawn(move || cx.send("n1", Ping {}));
}

fn main() {}

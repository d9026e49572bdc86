use glomer_runtime::prelude::*;

struct State {
    hook: Option<Box<dyn Fn() + Send>>,
}

#[handler("send", reply = "offset")]
fn send(_: &mut State, key: String) -> usize {
    key.len()
}

// No warning: this file does not use the trait.
#[handler("sync")]
fn sync(_: &State, cx: &Context) {
    cx.send("n1", Sync {});
}

fn main() {}

use glomer_runtime::prelude::*;

struct State {
    hook: Option<Box<dyn Fn() + Send>>,
}

#[handler("send", reply = "offset")]
fn send(_: &mut State, key: String) -> usize {
    key.len()
}

// No error: this file does not use the trait.
#[handler("sync")]
fn sync(_: &State, cx: &Context) {
    cx.send("n1", Sync {});
}

const EMPTY: Sync = Sync {};

struct Queued {
    message: Sync,
}

#[handler("copy")]
fn copy(_: &State) {}

fn twice<T>(value: T) -> [T; 2]
where
    T: Copy,
{
    [value, value]
}

fn main() {}

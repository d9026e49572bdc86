//! A node with functions that lack a state parameter. With `STATELESS` set, its state is `()`.
//!
//! It is a program of its own, because all other nodes of a program would run these functions.

use std::sync::atomic::{AtomicBool, Ordering};

use glomer_runtime::prelude::*;

static HAS_TICKED: AtomicBool = AtomicBool::new(false);

#[derive(Default)]
struct State;

#[handler("init")]
fn init(cx: &Context) {
    cx.log("initialized");
}

#[every("1ms")]
fn tick() {
    HAS_TICKED.store(true, Ordering::Relaxed);
}

#[handler("await_tick")]
async fn await_tick(cx: &Context) {
    while !HAS_TICKED.load(Ordering::Relaxed) {
        cx.sleep(std::time::Duration::from_millis(1)).await;
    }
}

#[handler("who", reply = "state")]
fn anyone() -> &'static str {
    "any"
}

#[handler("who", reply = "state", message = WhoWithState)]
fn with_state(_: &State) -> &'static str {
    "own"
}

#[handler("alone")]
fn alone(_: &()) {}

fn main() -> std::process::ExitCode {
    if std::env::var_os("STATELESS").is_some() {
        return glomer_runtime::run::<()>();
    }
    glomer_runtime::run::<State>()
}

//! A node with a handler for each feature that the tests of the stdio driver use.

use std::time::Duration;

use glomer_runtime::prelude::*;

#[derive(Default)]
struct State {
    beats: u64,
}

#[handler("echo", reply = "echo")]
fn echo(_: &State, echo: String) -> String {
    echo
}

#[handler("time", reply = "ms")]
fn time(_: &State, cx: &Context) -> u64 {
    cx.now().as_millis() as u64
}

#[handler("print")]
fn print(_: &State, text: String) {
    println!("{text}");
}

#[handler("log")]
fn log(_: &State, cx: &Context, text: String) {
    cx.log(text);
}

#[handler("panic")]
fn panic(_: &State) {
    panic!("as asked");
}

/// Replaces the panic hook, as a program may do at any time.
#[handler("hook")]
fn hook(_: &State) {
    std::panic::set_hook(Box::new(|_| {}));
}

/// Panics, and again in a destructor, which ends the process.
#[handler("panic_twice")]
fn panic_twice(_: &State) {
    struct Fragile;

    impl Drop for Fragile {
        fn drop(&mut self) {
            panic!("in the destructor");
        }
    }

    let _fragile = Fragile;
    panic!("in the handler");
}

#[handler("nap")]
async fn nap(_: &Shared<State>, cx: &Context, ms: u64) {
    cx.sleep(Duration::from_millis(ms)).await;
}

#[handler("ask")]
async fn ask(_: &Shared<State>, cx: &Context, peer: String) -> Result<(), Error> {
    cx.rpc(peer, Nap { ms: 0 })
        .timeout(Duration::from_secs(3600))
        .await
}

#[handler("big", reply = "text")]
fn big(_: &State, mib: usize) -> String {
    "x".repeat(mib * 1024 * 1024)
}

#[handler("beat")]
fn beat(_: &State, beats: u64) {}

#[every("1ms")]
fn tick(state: &mut State, cx: &Context) {
    // Sends three messages, so that a test sees timers fire without input.
    if state.beats < 3 {
        state.beats += 1;
        cx.send("c9", Beat { beats: state.beats });
    }
}

pub fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

//! A node that sends messages to its peers as early as possible, uses short timeouts, starts
//! programs, and ends when a handler panics.

use std::process::{Command, Stdio};
use std::time::Duration;

use glomer_runtime::prelude::*;

#[derive(Default)]
struct State {
    beats: u64,
}

#[handler("init")]
fn init(_: &State, cx: &Context) {
    cx.end_on_panic();
    greet(cx);
}

fn greet(cx: &Context) {
    let hello = Hello {
        from: cx.node_id().to_owned(),
    };
    for peer in cx.peers() {
        cx.send(peer, &hello);
    }
}

#[handler("hello")]
fn hello(_: &State, from: String) {}

#[every("1ms")]
fn beat(state: &mut State, cx: &Context) {
    state.beats += 1;
    if state.beats <= 3 {
        greet(cx);
        cx.send("c9", Beats { beats: state.beats });
    }
}

#[handler("beats")]
fn beats(_: &State, beats: u64) {}

/// Sends a request to a peer, and replies with the code of the error if that fails.
#[handler("ask", reply = "code")]
async fn ask(_: &Shared<State>, cx: &Context, peer: String) -> Option<u32> {
    let from = cx.node_id().to_owned();
    let answer = cx.rpc(peer, Hello { from });
    let answer = answer.timeout(Duration::from_millis(50)).await;
    answer.err().map(|error| error.code())
}

/// Starts a program that sleeps for a minute, and replies with its process id.
#[handler("start", reply = "id")]
fn start(_: &State) -> Result<u32, Error> {
    let mut sleep = Command::new("sleep");
    let sleep = sleep.arg("60").stdin(Stdio::null()).stdout(Stdio::null());
    Ok(sleep.stderr(Stdio::null()).spawn()?.id())
}

#[handler("panic")]
fn panic(_: &State) {
    panic!("as asked");
}

pub fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

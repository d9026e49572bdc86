//! A node that echoes, and uses what a search offers. Its arguments select the parts.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde_json::Value;

#[derive(Debug, Default)]
struct State {
    /// The value of the last request.
    last: String,
}

fn has(argument: &str) -> bool {
    std::env::args().any(|arg| arg == argument)
}

#[handler("echo", reply = "echo")]
fn echo(state: &mut State, cx: &Context, echo: Value) -> Value {
    if has("remembers") {
        state.last = echo.to_string();
    }
    cx.sometimes("a client asked", !has("unreached"));
    if has("random") {
        cx.log(RandomState::new().hash_one(0));
    }
    if has("rare") && (0..100).any(|_| cx.buggify("slow_path")) {
        cx.log(format_args!("rare path at {} s", cx.now().as_secs()));
    }
    if has("options") && cx.choose("lies", [false, true]) {
        return "a lie".into();
    }
    echo
}

#[handler("init")]
fn init(_: &State, cx: &Context) {
    if has("busy") {
        cx.after(Duration::ZERO, Tick {});
    }
}

#[handler("tick")]
fn tick(_: &State, cx: &Context) {
    cx.after(Duration::from_micros(400), Tick {});
}

#[handler("write")]
fn write(_: &State) -> Result<(), Error> {
    Err(Error::temporarily_unavailable("no leader"))
}

pub fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

//! A node that echoes, and uses what a search offers. Its arguments select the parts.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde_json::Value;

fn has(argument: &str) -> bool {
    std::env::args().any(|it| it == argument)
}

#[handler("echo", reply = "echo")]
fn echo(cx: &Context, echo: Value) -> Value {
    cx.sometimes("a client asked", !has("unreached"));
    if has("random") {
        cx.log(RandomState::new().hash_one(0));
    }
    if has("options") && cx.choose("lies", [false, true]) {
        return "a lie".into();
    }
    echo
}

#[handler("init")]
fn init(cx: &Context) {
    if has("busy") {
        cx.after(Duration::ZERO, Tick {});
    }
}

#[handler("tick")]
fn tick(cx: &Context) {
    cx.after(Duration::from_micros(400), Tick {});
}

#[handler("write")]
fn write() -> Result<(), Error> {
    Err(Error::temporarily_unavailable("no leader"))
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<()>()
}

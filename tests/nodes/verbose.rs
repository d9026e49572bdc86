//! An echo node that once logs as many lines of 64 KiB as its argument says, and then panics.

use glomer_runtime::prelude::*;

#[derive(Default)]
struct State {
    has_panicked: bool,
}

#[handler("echo", reply = "echo")]
fn echo(_: &State, echo: String) -> String {
    echo
}

#[every("500ms")]
fn audit(state: &mut State, cx: &Context) {
    if std::mem::replace(&mut state.has_panicked, true) {
        return;
    }
    let lines = std::env::args().next_back().unwrap().parse().unwrap();
    for _ in 0..lines {
        cx.log(format_args!("line {}", "x".repeat(64 << 10)));
    }
    panic!("after its lines");
}

pub fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

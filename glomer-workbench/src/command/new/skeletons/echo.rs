//! Echo, challenge 1.

// Remove this line once the handlers use their parameters.
#![allow(unused_variables)]

use glomer_runtime::prelude::*;
use serde_json::Value;

/// Returns the value of the request.
#[handler("echo", reply = "echo")]
fn echo(echo: Value) -> Value {
    todo!("handle `echo`")
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<()>()
}

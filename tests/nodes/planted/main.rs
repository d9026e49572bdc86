//! Runs a node with a planted bug: `planted NAME`, or `planted NAME mended` for the fixed node.
//! Stored runs contain the argument `mended`. `PLANTED_FIXED=NAME` fixes the node under the same command.

// Clippy also checks this program as a test, which would not use the invariants.
#[cfg_attr(test, allow(dead_code))]
#[path = "protocols/mod.rs"]
mod nodes;

use std::process::ExitCode;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let name = args.first().map_or("", String::as_str);
    let fixed = args.iter().any(|arg| arg == "mended") || nodes::fixed().as_deref() == Some(name);
    let code = nodes::by_name!(name, make => glomer_runtime::run_with(move |_| make(fixed)));
    code.unwrap_or_else(|| {
        eprintln!("unknown mistake {name:?}; tests/nodes/planted/protocols/mod.rs lists the names");
        ExitCode::FAILURE
    })
}

//! A node with the bug that its argument names.

mod bugs;

use std::process::ExitCode;

fn main() -> ExitCode {
    let bug = std::env::args().nth(1).expect("the argument names a bug");
    glomer_runtime::Stdio::new().run_programs(move |node| bugs::program(&bug, node))
}

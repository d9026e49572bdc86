//! A node that mirrors each write to its peers: `mirror HABITS`.

use std::process::ExitCode;

use glomer_tests::mirror::Mirror;

fn main() -> ExitCode {
    let habits = std::env::args().nth(1).unwrap_or_default();
    glomer_runtime::run_with(move |_| Mirror::with(&habits))
}

//! A node with errors that no client sees: `quiet MISTAKE`.

use std::process::ExitCode;

use glomer_tests::quiet::Quiet;

fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
    let mistake: String = std::env::args().nth(1).ok_or("name a mistake")?;
    Ok(glomer_runtime::run_with(move |_| Quiet::with(&mistake)))
}

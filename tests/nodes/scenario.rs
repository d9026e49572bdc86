//! Runs a node of the table of verdicts: `scenario NAME`.

use glomer_tests::scenarios::Scenario;

fn main() -> std::process::ExitCode {
    let name = std::env::args().nth(1).unwrap_or_default();
    glomer_runtime::run_with(move |_| Scenario::new(&name))
}

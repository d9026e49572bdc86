//! The `glomer` command with the workload of this crate.

// Shared with the tests by path, so that the node's own build needs no workbench.
#[path = "../tests/tickets/workload.rs"]
mod workload;

fn main() -> std::process::ExitCode {
    glomer_workbench::Cli::new()
        .workload(workload::Tickets)
        .run()
}

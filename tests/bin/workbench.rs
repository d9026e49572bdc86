//! `glomer` with an additional workload.

fn main() -> std::process::ExitCode {
    glomer_workbench::Cli::new().workload(locks::Locks).run()
}

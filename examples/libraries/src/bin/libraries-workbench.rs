//! The `glomer` command, for the tests of `openraft-node` and `storage-node`. Cargo gives a test only the
//! programs of its own package.

fn main() -> std::process::ExitCode {
    glomer_workbench::Cli::new().run()
}

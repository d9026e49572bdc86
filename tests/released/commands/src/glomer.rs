//! The command `glomer`.

fn main() -> std::process::ExitCode {
    glomer_workbench::Cli::new().run()
}

//! The command `glomer-nats`.

fn main() -> std::process::ExitCode {
    glomer_nats::Cli::new().run()
}

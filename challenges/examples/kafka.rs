//! The program of [`challenges::kafka`].

fn main() -> std::process::ExitCode {
    challenges::kafka::run()
}

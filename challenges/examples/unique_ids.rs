//! The program of [`challenges::unique_ids`].

fn main() -> std::process::ExitCode {
    challenges::unique_ids::run()
}

//! The program of [`challenges::echo`].

fn main() -> std::process::ExitCode {
    challenges::echo::run()
}

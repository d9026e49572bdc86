//! The program of [`challenges::kafka_efficient`].

fn main() -> std::process::ExitCode {
    challenges::kafka_efficient::run()
}

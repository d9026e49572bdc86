//! The program of [`challenges::kafka_single`].

fn main() -> std::process::ExitCode {
    challenges::kafka_single::run()
}

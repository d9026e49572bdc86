//! The program of [`challenges::lin_kv`].

fn main() -> std::process::ExitCode {
    challenges::lin_kv::run()
}

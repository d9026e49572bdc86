//! The program of [`challenges::g_set`].

fn main() -> std::process::ExitCode {
    challenges::g_set::run()
}

//! The program of [`challenges::g_counter`].

fn main() -> std::process::ExitCode {
    challenges::g_counter::run()
}

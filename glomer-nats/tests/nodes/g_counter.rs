//! The counter of challenge 4, for the tests.

fn main() -> std::process::ExitCode {
    challenges::g_counter::run()
}

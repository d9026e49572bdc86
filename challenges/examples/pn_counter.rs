//! The program of [`challenges::pn_counter`].

fn main() -> std::process::ExitCode {
    challenges::pn_counter::run()
}

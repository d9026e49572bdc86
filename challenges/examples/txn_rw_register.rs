//! The program of [`challenges::txn_rw_register`].

fn main() -> std::process::ExitCode {
    challenges::txn_rw_register::run()
}

//! The program of [`challenges::txn_list_append`].

fn main() -> std::process::ExitCode {
    challenges::txn_list_append::run()
}

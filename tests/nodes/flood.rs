//! A broadcast node that sends each new value to its peers once, without retries.

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<glomer_tests::flood::Flood>()
}

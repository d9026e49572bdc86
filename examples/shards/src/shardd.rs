//! A node of the sharded store. `init` decides its role.

fn main() -> std::process::ExitCode {
    glomer_runtime::Stdio::new().run_programs(shards::program)
}

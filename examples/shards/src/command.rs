//! The `glomer` command with an additional workload.

fn main() -> std::process::ExitCode {
    let workload = shards::Shards::default();
    glomer_workbench::Cli::new().workload(workload).run()
}

//! Runs an echo node with a habit from tokio: `habits HABIT [main|entered]`.

mod node;

use std::process::ExitCode;

fn run() -> ExitCode {
    let habit = std::env::args().nth(1).unwrap_or_default();
    glomer_runtime::Stdio::new().run_with(move |_| node::Habit::new(&habit))
}

#[tokio::main]
async fn tokio_main() -> ExitCode {
    run()
}

fn main() -> ExitCode {
    match std::env::args().nth(2).as_deref() {
        Some("main") => tokio_main(),
        Some("entered") => {
            let runtime = tokio::runtime::Runtime::new().unwrap();
            let _guard = runtime.enter();
            run()
        }
        _ => run(),
    }
}

//! Times what users wait for, through each interface, at a usual size and at ten times that size:
//!
//! ```sh
//! cargo bench -p glomer-tests --bench waits [TEXT]
//! ```
//!
//! `TEXT` selects the rows that contain it. The rows of NATS need the nats-server that `NATS_SERVER` names.
//! `cargo test` runs each row that has a size once, at a tenth of its usual size.

mod inputs;
mod rows;
mod usage;

use std::env;
use std::error::Error;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use self::rows::{ROWS, Row};
use self::usage::Usage;

/// A row that takes less than this is the median of three runs.
const SHORT: Duration = Duration::from_secs(2);

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    let args: Vec<String> = env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    match args[..] {
        ["--measure", script] => usage::report(script),
        ["--input", name, size] => inputs::run(name, size.parse()?),
        _ => {
            let text = args.iter().find(|arg| !arg.starts_with('-'));
            print_table(text.unwrap_or(&""), args.contains(&"--bench"))
        }
    }
}

fn print_table(text: &str, is_measuring: bool) -> Result<()> {
    println!("| interface | work | usual | ten times | ratio | memory |");
    println!("| --- | --- | ---: | ---: | ---: | ---: |");
    for row in ROWS {
        let label = format!("{} | {}", row.interface, row.work);
        if !label.contains(text) {
            continue;
        }
        if row.needs_nats && (!is_measuring || env::var_os("NATS_SERVER").is_none()) {
            eprintln!("skipped: {label}");
            continue;
        }

        match (row.size, is_measuring) {
            (Some(size), true) => {
                let usual = median(row, size)?;
                let large = median(row, 10 * size)?;
                println!(
                    "| {label} | {:.2} s | {:.2} s | {:.0} | {} MB |",
                    usual.time.as_secs_f64(),
                    large.time.as_secs_f64(),
                    large.time.div_duration_f64(usual.time),
                    large.megabytes
                );
            }
            (None, true) => {
                let Usage { time, megabytes } = median(row, 0)?;
                let seconds = time.as_secs_f64();
                println!("| {label} | {seconds:.2} s | | | {megabytes} MB |");
            }
            (Some(size), false) => drop(measure(row, size / 10)?),
            (None, false) => {}
        }
    }
    Ok(())
}

fn median(row: &Row, size: u64) -> Result<Usage> {
    let first = measure(row, size)?;
    if first.time >= SHORT {
        return Ok(first);
    }
    let mut all = [first, measure(row, size)?, measure(row, size)?];
    all.sort_by_key(|usage| usage.time);
    Ok(all[1])
}

/// Runs a row in a new folder.
fn measure(row: &Row, size: u64) -> Result<Usage> {
    let folder = tempfile::tempdir()?;
    let bench = env::current_exe()?;
    let nats = row
        .needs_nats
        .then(|| glomer_test_support::program_of("glomer-nats"));
    let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
    let run = |script: &str| {
        let mut command = Command::new(&bench);
        command
            .current_dir(&folder)
            .env("GLOMER_HOME", folder.path().join("home"))
            .env("N", size.to_string())
            .env("bench", &bench)
            .env("glomer", env!("CARGO_BIN_EXE_workbench"))
            .env("node", env!("CARGO_BIN_EXE_node"))
            .env("broadcast", env!("CARGO_BIN_EXE_broadcast-node"))
            .env("nodes", Path::new(env!("CARGO_MANIFEST_DIR")).join("nodes"))
            .env("nats", nats.clone().unwrap_or_default())
            .env("port", port.to_string());
        usage::measure(command, script)
    };
    run(row.set_up)?;
    run(row.script)
}

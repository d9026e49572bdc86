//! Compares the processor time of a simulated message in Glomer, madsim and turmoil:
//!
//! ```text
//! RUSTFLAGS=--cfg=madsim cargo bench --manifest-path benches/Cargo.toml --bench simulators
//! ```
//!
//! Each simulator runs the same cluster, which `chat.rs` describes. Each has a program of its own,
//! because madsim replaces functions of the C library. The programs take turns over several rounds,
//! and the table shows the median of each.

use std::error::Error;
use std::process::Command;

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeVal;

struct Simulator {
    name: &'static str,
    program: &'static str,
    /// Simulated seconds per round, for about one second of processor time.
    seconds: u64,
}

const SIMULATORS: [Simulator; 3] = [
    Simulator {
        name: "**glomer**",
        program: env!("CARGO_BIN_EXE_simulator-glomer"),
        seconds: 1_000,
    },
    Simulator {
        name: "madsim",
        program: env!("CARGO_BIN_EXE_simulator-madsim"),
        seconds: 1_000,
    },
    Simulator {
        name: "turmoil",
        program: env!("CARGO_BIN_EXE_simulator-turmoil"),
        seconds: 100,
    },
];

/// Five nodes send a message every 10 ms.
const MESSAGES_PER_SECOND: u64 = 500;

/// Returns the processor time of all ended children, in microseconds.
fn cost_of_children() -> nix::Result<f64> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    let micros = |time: TimeVal| time.tv_sec() as f64 * 1e6 + time.tv_usec() as f64;
    Ok(micros(usage.user_time()) + micros(usage.system_time()))
}

/// Runs a simulator, and returns its processor time per handled message in microseconds.
fn cost(simulator: &Simulator, seconds: u64) -> Result<f64, Box<dyn Error>> {
    let before: f64 = cost_of_children()?;
    let output = Command::new(simulator.program)
        .arg(seconds.to_string())
        .output()?;
    let cost: f64 = cost_of_children()? - before;
    let name: &str = simulator.name;
    assert!(
        output.status.success(),
        "{name} failed: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    let handled: u64 = String::from_utf8(output.stdout)?.trim().parse()?;
    // The last message of each node may still be in flight.
    let sent: u64 = seconds * MESSAGES_PER_SECOND;
    assert!(
        handled.abs_diff(sent) <= 10,
        "{name} handled {handled} of {sent} messages"
    );
    Ok(cost / handled as f64)
}

fn main() -> Result<(), Box<dyn Error>> {
    // Cargo passes this argument to measure. Without it, Cargo only tests that the programs work.
    let measure: bool = std::env::args().any(|argument| argument == "--bench");
    let (rounds, share): (usize, u64) = if measure { (9, 1) } else { (1, 100) };
    let mut costs: [Vec<f64>; 3] = Default::default();
    for round in 0..rounds {
        for turn in 0..SIMULATORS.len() {
            let index: usize = (round + turn) % SIMULATORS.len();
            let simulator: &Simulator = &SIMULATORS[index];
            costs[index].push(cost(simulator, simulator.seconds / share)?);
        }
    }
    let medians: [f64; 3] = costs.map(|mut costs| {
        costs.sort_by(f64::total_cmp);
        costs[rounds / 2]
    });
    println!("| simulator | processor time per message | relative to glomer |");
    println!("| --- | ---: | ---: |");
    for (simulator, median) in SIMULATORS.iter().zip(medians) {
        let ratio: f64 = median / medians[0];
        println!("| {} | {median:.2} µs | {ratio:.2} |", simulator.name);
    }
    Ok(())
}

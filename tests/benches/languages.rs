//! Measures how fast nodes in several languages run challenge 3b in virtual time:
//! `cargo bench -p glomer-tests --bench languages`.

use std::env;
use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;

#[path = "../languages/nodes.rs"]
mod nodes;

const COMMAND: &str = env!("CARGO_BIN_EXE_workbench");
const BROADCAST: &str = "test -w broadcast --node-count 5 --concurrency 5 --time-limit 20 --rate 10 --latency 0 --clock virtual \
     --json -q --seed 1";

/// Virtual duration of a run in seconds: 20 s of operations and 10 s of recovery.
const DURATION: f64 = 30.0;

/// How long the runs of a language take together.
const MEASURED: Duration = Duration::from_secs(20);

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    // `cargo bench` passes `--bench`. `cargo test` does not: then one run per node is enough.
    let measures = env::args().any(|argument| argument == "--bench");
    println!("| node | runs a minute | times real time | processor time a run | turns a run |");
    println!("| --- | ---: | ---: | ---: | ---: |");
    for node in nodes::NODES {
        let dir = tempfile::tempdir()?;
        let folder: &Path = dir.path();
        match node.build(folder) {
            Ok(program) => {
                // The first run may fill caches.
                let mut figures = run(&program, 1, folder)?;
                if measures {
                    let runs = MEASURED.as_secs_f64() / figures.took.as_secs_f64();
                    figures = run(&program, runs.ceil() as u32, folder)?;
                }
                figures.print(node.language);
            }
            Err(error) => eprintln!("{}: skipped, {error}", node.language),
        }
    }
    Ok(())
}

struct Figures {
    runs: f64,
    took: Duration,
    computed: Duration,
    turns: u64,
}

impl Figures {
    fn print(&self, language: &str) {
        let minute = 60.0 * self.runs / self.took.as_secs_f64();
        println!(
            "| {language} | {minute:.0} | {:.0} | {:.0} ms | {:.0} |",
            minute * DURATION / 60.0,
            self.computed.as_secs_f64() * 1_000.0 / self.runs,
            self.turns as f64 / self.runs,
        );
    }
}

fn run(node: &Path, runs: u32, folder: &Path) -> Result<Figures> {
    let began = Instant::now();
    let before = processor_time()?;
    let output = Command::new(COMMAND)
        .args(BROADCAST.split(' '))
        .args(["--runs", &runs.to_string(), "--bin"])
        .arg(node)
        .current_dir(folder)
        .output()?;
    let took = began.elapsed();
    let computed = processor_time()? - before;
    let printed = String::from_utf8(output.stdout)?;
    let mut turns = 0;
    for line in printed.lines() {
        let results: Value = serde_json::from_str(line)?;
        if results["valid?"] != true {
            return Err(format!("{}: {line}", node.display()).into());
        }
        turns += results["clock"]["turns"].as_u64().unwrap_or_default();
    }
    if printed.lines().count() != runs as usize {
        let errors = String::from_utf8_lossy(&output.stderr);
        return Err(format!("{}: {errors}", node.display()).into());
    }
    Ok(Figures {
        runs: f64::from(runs),
        took,
        computed,
        turns,
    })
}

/// Returns the processor time of all child processes that have ended, with their own children.
fn processor_time() -> Result<Duration> {
    let about = fs::read_to_string("/proc/self/stat")?;
    let (_, fields) = about.rsplit_once(") ").ok_or("an unknown format")?;
    let fields: Vec<&str> = fields.split(' ').collect();
    let hundredths = fields[13].parse::<u64>()? + fields[14].parse::<u64>()?;
    Ok(Duration::from_millis(10 * hundredths))
}

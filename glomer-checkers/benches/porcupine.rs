//! Measures the search for an order beside Porcupine, on the same histories in one run.
//!
//! ```sh
//! cargo bench -p glomer-checkers --bench porcupine
//! ```
//!
//! This needs Go, which downloads Porcupine. To use a copy, set `PORCUPINE` to its folder. Each figure is
//! the median of five runs on one thread, without the time to read the history.

use std::env;
use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use glomer_checkers::edn::Edn;
use glomer_checkers::history::{History, Op, OpType, Process};
use glomer_checkers::objects::{Expected, Object};
use glomer_runtime::Rng;

/// An operation with its positions in the history.
struct Operation {
    f: &'static str,
    key: usize,
    value: String,
    call: usize,
    /// `None` after a timeout.
    end: Option<usize>,
}

/// Writes that never repeat a value. 2 % of them time out.
const UNIQUE: &str = "put, unique, 2 % timeouts";

/// The histories: clients, operations, operations on a key, and the function that changes a value.
const HISTORIES: [(usize, usize, usize, &str); 8] = [
    (10, 1_000, 100, "put"),
    (10, 10_000, 100, "put"),
    (10, 100_000, 100, "put"),
    (10, 5_000, 5_000, UNIQUE),
    (10, 50_000, 50_000, UNIQUE),
    (10, 10_000, 100, "append"),
    (50, 300, 300, "append"),
    (50, 3_000, 300, "append"),
];

fn main() {
    // Under `cargo test`, only test that the program runs.
    let is_test = !env::args().any(|arg| arg == "--bench");
    let folder = tempfile::tempdir().unwrap();
    let porcupine = build(folder.path());
    println!("| clients | operations | that change a value | glomer | Porcupine |");
    println!("| ---: | ---: | --- | --- | --- |");
    let histories = HISTORIES
        .iter()
        .filter(|(_, size, ..)| !is_test || *size < 1_000);
    for &(clients, size, share, change) in histories {
        let operations = drawn(clients, size, share, change);
        let ours = measured(&recorded(&operations));
        let theirs = match porcupine {
            Ok(()) => run(folder.path(), &operations),
            Err(why) => why.to_owned(),
        };
        println!("| {clients} | {size} | {change} | {ours} | {theirs} |");
    }
}

/// Runs clients of correct registers. Each operation takes effect at a random time between its start and
/// its end.
fn drawn(clients: usize, size: usize, share: usize, change: &'static str) -> Vec<Operation> {
    let rng = Rng::seeded(1);
    let mut registers = vec![String::new(); size / share + 1];
    let mut operations: Vec<Operation> = Vec::with_capacity(size);
    // The operation of each client, and whether it took effect.
    let mut in_flight: Vec<Option<(usize, bool)>> = vec![None; clients];
    let mut moment = 0;
    while operations.len() < size || in_flight.iter().any(Option::is_some) {
        let client = rng.below(clients as u64) as usize;
        moment += 1;
        match &mut in_flight[client] {
            Some((number, is_done @ false)) => {
                *is_done = true;
                let operation = &mut operations[*number];
                let register = &mut registers[operation.key];
                match operation.f {
                    "get" => operation.value.clone_from(register),
                    "put" => register.clone_from(&operation.value),
                    _ => *register += &operation.value,
                }
            }
            Some((number, true)) => {
                let operation = &mut operations[*number];
                let times_out = change == UNIQUE && operation.f == "put" && rng.chance(0.02);
                operation.end = (!times_out).then_some(moment);
                in_flight[client] = None;
            }
            None if operations.len() < size => {
                let number = operations.len();
                let value = match change {
                    "put" => rng.below(5).to_string(),
                    _ => format!("{number} "),
                };
                let write = if change == UNIQUE { "put" } else { change };
                operations.push(Operation {
                    f: if rng.chance(0.5) { "get" } else { write },
                    key: number / share,
                    value,
                    call: moment,
                    end: None,
                });
                in_flight[client] = Some((number, false));
            }
            None => {}
        }
    }
    operations
}

/// Returns the history as Jepsen records it.
fn recorded(operations: &[Operation]) -> History {
    let mut ops: Vec<(usize, Op)> = Vec::with_capacity(2 * operations.len());
    for (operation, process) in operations.iter().zip(0..) {
        let end = operation.end.map(|end| (OpType::Ok, end));
        for (kind, at) in [(OpType::Invoke, operation.call)].into_iter().chain(end) {
            let value = match (operation.f, kind) {
                ("get", OpType::Invoke) => Edn::Nil,
                _ => operation.value.as_str().into(),
            };
            let value = Edn::vector([Edn::from(operation.key), value]);
            ops.push((
                at,
                Op::new(kind, Process::Client(process), operation.f, value),
            ));
        }
    }
    ops.sort_by_key(|(at, _)| *at);
    ops.into_iter().map(|(_, op)| op).collect()
}

fn measured(history: &History) -> String {
    let object = Object::named("lin-kv").unwrap();
    let mut validity = String::new();
    let mut times: Vec<Duration> = Vec::new();
    while times.len() < 5 {
        let start = Instant::now();
        validity = object
            .check(history, &Expected::default())
            .validity()
            .to_string();
        times.push(start.elapsed());
    }
    times.sort_unstable();
    format!(
        "{validity} in {:.4} s",
        times[times.len() / 2].as_secs_f64()
    )
}

/// Builds the program that uses Porcupine. The error is for the table.
fn build(folder: &Path) -> Result<(), &'static str> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/porcupine/main.go");
    fs::copy(source, folder.join("main.go")).unwrap();
    let mut module =
        "module versus\n\ngo 1.21\n\nrequire github.com/anishathalye/porcupine v1.3.1\n".to_owned();
    if let Ok(copy) = env::var("PORCUPINE") {
        let _ = writeln!(
            module,
            "\nreplace github.com/anishathalye/porcupine => {copy}"
        );
    }
    fs::write(folder.join("go.mod"), module).unwrap();
    let build = Command::new("go")
        .args(["build", "-mod=mod", "-o", "versus", "."])
        .current_dir(folder)
        .output();
    match build {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => {
            eprintln!("{}", String::from_utf8_lossy(&output.stderr));
            Err("not built; see the error above")
        }
        Err(_) => Err("needs Go"),
    }
}

fn run(folder: &Path, operations: &[Operation]) -> String {
    let mut text = String::new();
    for Operation {
        f,
        key,
        value,
        call,
        end,
    } in operations
    {
        // As in Porcupine's own tests, an operation that timed out returns after all others.
        let end = end.unwrap_or(usize::MAX >> 1);
        let _ = writeln!(text, "{f}\t{key}\t{value}\t{call}\t{end}");
    }
    fs::write(folder.join("history"), text).unwrap();
    let output = Command::new(folder.join("versus"))
        .arg(folder.join("history"))
        .env("GOMAXPROCS", "1")
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{error}");
    String::from_utf8_lossy(&output.stdout)
        .trim()
        .to_lowercase()
}

//! Measures the cost of a turn: `cargo bench -p glomer-clock`. Each program answers lines, once in
//! virtual time, and once through a pipe, which is its baseline.

use std::env;
use std::error::Error;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use glomer_clock::Program;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const PYTHON: &str = "import sys\nfor line in sys.stdin: print(line, end='', flush=True)";
const NODE: &str = "require('readline').createInterface({ input: process.stdin })
    .on('line', (line) => process.stdout.write(line + '\\n'))";

fn main() -> Result<()> {
    if !glomer_clock::is_supported() {
        return Ok(());
    }
    // Cargo passes this argument to measure. Without it, cargo only tests that the programs work.
    let turns = if env::args().any(|argument| argument == "--bench") {
        20_000
    } else {
        10
    };
    let go = Path::new(env!("CARGO_TARGET_TMPDIR")).join("echo-in-go");
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/echo.go");
    let built = Command::new("go")
        .args(["build", "-o"])
        .arg(&go)
        .arg(source)
        .status();
    let go = go.to_string_lossy().into_owned();
    let mut programs = vec![
        ("C (cat)", vec!["cat"]),
        ("Python", vec!["python3", "-c", PYTHON]),
        ("Node.js", vec!["node", "-e", NODE]),
    ];
    if built.is_ok_and(|status| status.success()) {
        programs.push(("Go", vec![&go]));
    }
    println!("| program | a turn in virtual time | its baseline | ratio |");
    println!("| --- | ---: | ---: | ---: |");
    for (name, words) in programs {
        let command = || {
            let mut command = Command::new(words[0]);
            command.args(&words[1..]);
            command
        };
        let virtual_time = in_turns(command(), turns)?;
        let real_time = as_it_is(command(), turns)?;
        let ratio = virtual_time.div_duration_f64(real_time);
        println!("| {name} | {virtual_time:.0?} | {real_time:.0?} | {ratio:.1} |");
    }
    Ok(())
}

fn in_turns(command: Command, turns: u32) -> Result<Duration> {
    let mut program = Program::spawn(command, 1)?;
    program.turn(Duration::ZERO, b"")?;
    let began = Instant::now();
    for turn in 1..=turns {
        let line = format!("{turn}\n");
        let answered =
            program.turn(Duration::from_millis(20 * u64::from(turn)), line.as_bytes())?;
        if answered.output != line.as_bytes() {
            return Err(format!("{answered:?} after {line}").into());
        }
    }
    Ok(began.elapsed() / turns)
}

fn as_it_is(mut command: Command, turns: u32) -> Result<Duration> {
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let (stdin, stdout) = child
        .stdin
        .take()
        .zip(child.stdout.take())
        .ok_or("no pipes")?;
    let mut stdin = stdin;
    let mut stdout = BufReader::new(stdout);
    let mut answer = String::new();
    stdin.write_all(b"begin\n")?;
    stdout.read_line(&mut answer)?;
    let began = Instant::now();
    for turn in 1..=turns {
        stdin.write_all(format!("{turn}\n").as_bytes())?;
        stdout.read_line(&mut answer)?;
    }
    let took = began.elapsed() / turns;
    child.kill()?;
    child.wait()?;
    Ok(took)
}

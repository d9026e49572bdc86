//! Finds, builds and runs programs for tests.

#![allow(unreachable_pub)]

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use glomer_clock::Program;
pub use glomer_test_support::tool;

/// Returns the path of a file next to the tests.
pub fn source(name: &str) -> PathBuf {
    let programs = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/programs");
    programs.join(name)
}

/// The environment variable with a folder of programs that were built on another machine.
const BUILT: &str = "GLOMER_CLOCK_PROGRAMS";

/// Builds a program with the command that `compile` returns for the output file.
pub fn build(name: &str, compile: impl FnOnce(&Path) -> Command) -> PathBuf {
    if let Some(folder) = env::var_os(BUILT) {
        return Path::new(&folder).join(name);
    }
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
    fs::create_dir_all(folder).unwrap();
    let path = folder.join(name);
    // Under nextest, other processes build and run the same program.
    let unfinished = path.with_extension(std::process::id().to_string());
    let output = compile(&unfinished).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    // A folder replaces no folder of an earlier build.
    let _ = fs::remove_dir_all(&path);
    fs::rename(unfinished, &path).unwrap();
    path
}

/// Builds a Go program. `None` if that is not possible here.
pub fn build_go(name: &str) -> Option<PathBuf> {
    if let Some(folder) = env::var_os(BUILT) {
        let path = Path::new(&folder).join(name);
        return path.exists().then_some(path);
    }
    let go = tool("go")?;
    Some(build(name, |to| {
        let mut compile = Command::new(go);
        compile.args(["build", "-o"]).arg(to);
        compile.arg(source(&format!("{name}.go")));
        compile
    }))
}

/// Builds a C program with threads.
pub fn build_c(name: &str) -> PathBuf {
    build(name, |to| {
        let mut compile = Command::new("cc");
        compile.arg("-pthread").arg(source(&format!("{name}.c")));
        compile.arg("-lrt").arg("-o").arg(to);
        compile
    })
}

/// The output of a program.
#[derive(Debug, PartialEq)]
pub struct Run {
    /// The output. Each part follows the virtual time in milliseconds at which it was written.
    pub output: String,
    pub exit: Option<ExitStatus>,
    pub unrepeatable: Option<String>,
}

impl Run {
    /// Returns the output without the times at which it was written.
    pub fn text(&self) -> String {
        let lines = self.output.lines().map(|line| {
            let timed = line.split_once(": ");
            let text = timed.filter(|(time, _)| time.bytes().all(|byte| byte.is_ascii_digit()));
            text.map_or(line, |(_, text)| text)
        });
        lines.flat_map(|line| [line, "\n"]).collect()
    }
}

/// Runs a program to its end, or for this many seconds of virtual time.
pub fn run(command: Command, seed: u64, seconds: u64) -> Run {
    let mut program = Program::spawn(command, seed).unwrap();
    let mut now = Duration::ZERO;
    let mut output = String::new();
    loop {
        let turn = program.turn(now, b"").unwrap();
        if !turn.output.is_empty() {
            let written = String::from_utf8(turn.output).unwrap();
            output += &format!("{}: {written}", now.as_millis());
        }
        let next = turn.next.filter(|next| next.as_secs() < seconds);
        let (Some(next), None) = (next, turn.exit) else {
            return Run {
                output,
                exit: turn.exit,
                unrepeatable: program.unrepeatable().map(str::to_owned),
            };
        };
        assert!(next > now, "{next:?} after {now:?}");
        now = next;
    }
}

/// Creates a command with arguments.
pub fn command(program: impl AsRef<Path>, arguments: &[&str]) -> Command {
    let mut command = Command::new(program.as_ref());
    command.args(arguments);
    command
}

/// Runs a program twice with the same seed, and compares the two runs.
pub fn repeated(start: impl Fn() -> Command) -> Run {
    let [first, second] = [1, 1].map(|seed| run(start(), seed, 60));
    assert_eq!(first, second);
    assert_eq!(first.unrepeatable, None);
    first
}

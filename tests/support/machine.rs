//! Finds what tests need on this machine, and shows which tests are skipped.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::{env, thread};

use glomer_clock::{Error, Program};

/// Returns the folder of the programs that Cargo has built for the running test, such as `target/debug`.
pub fn built() -> PathBuf {
    let test = env::current_exe().unwrap();
    let profile = test
        .ancestors()
        .find(|folder| folder.join("build").is_dir());
    profile
        .expect("the test is in a folder of Cargo")
        .to_owned()
}

/// Says that the running test is skipped, entirely or in part.
pub fn skip(reason: &str) {
    let thread = thread::current();
    let test = thread.name().unwrap_or("a test");
    // The test harness hides what a passing test prints with `eprintln!`.
    let _ = io::stderr().write_all(format!("SKIPPED {test}: {reason}\n").as_bytes());
}

/// Like [`skip`], for something that the scripts in `.ci` provide.
///
/// # Panics
/// With `FORBID_SKIPS=true`, which these scripts set.
pub fn skip_unless_ci(reason: &str) {
    let is_ci = env::var_os("FORBID_SKIPS").is_some_and(|value| value == "true");
    assert!(
        !is_ci,
        "FORBID_SKIPS=true forbids skipping this test, but {reason}"
    );
    skip(reason);
}

/// Returns the path of an example, which it first builds with the profile of the test.
pub fn example(package: &str, name: &str) -> PathBuf {
    build(
        package,
        "--example",
        name,
        built().join("examples").join(name),
    )
}

/// The same for the program of another package, which has the name of that package.
pub fn program_of(package: &str) -> PathBuf {
    build(package, "--bin", package, built().join(package))
}

fn build(package: &str, kind: &str, name: &str, program: PathBuf) -> PathBuf {
    static BUILT: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());
    let folder = built();
    let mut built = BUILT.lock().unwrap_or_else(PoisonError::into_inner);
    if built.contains(&program) {
        return program;
    }

    let profile = match folder.file_name().unwrap().to_str().unwrap() {
        "debug" => "dev",
        profile => profile,
    };
    let mut build = cargo();
    build.args([
        "build",
        "--package",
        package,
        kind,
        name,
        "--profile",
        profile,
    ]);
    let output = build.output().unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    built.push(program.clone());
    program
}

/// Returns Cargo without the variables that it has set for this test. It would build `ring` again, which watches them.
pub fn cargo() -> Command {
    let mut cargo = Command::new(env!("CARGO"));
    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(name);
        }
    }
    cargo
}

/// Looks for a program on the `PATH`.
pub fn find(name: &str) -> Option<PathBuf> {
    env::split_paths(&env::var_os("PATH")?)
        .map(|folder| folder.join(name))
        .find(|path| path.is_file())
}

/// Finds a program, or calls [`skip_unless_ci`].
pub fn tool(name: &str) -> Option<PathBuf> {
    let found = find(name);
    if found.is_none() {
        skip_unless_ci(&format!("{name} is not on the PATH"));
    }
    found
}

/// Finds Chromium or Chrome, or calls [`skip_unless_ci`].
pub fn browser() -> Option<PathBuf> {
    let names = [
        // It starts several times as fast as a whole browser.
        "chromium-headless-shell",
        "google-chrome",
        "google-chrome-stable",
        "chrome",
        "chromium-browser",
    ];
    names
        .into_iter()
        .find_map(find)
        .or_else(|| tool("chromium"))
}

/// Returns whether programs without the clock protocol can run in virtual time. If not, calls [`skip`].
pub fn has_tracer() -> bool {
    match Program::spawn(Command::new("cat"), 0) {
        Err(Error::Unsupported | Error::Forbidden { .. }) => {
            skip("the tracer needs Linux, and permission to use ptrace");
            false
        }
        // The test shows any other error.
        _ => true,
    }
}

/// Returns an executable Python node that needs no tracer. `node` must iterate over `sys.stdin`, and have no timers.
pub fn with_clock_protocol(node: &str) -> String {
    include_str!("clock_protocol.py").to_owned() + node
}

/// Denies `ptrace` to this thread and to the processes that it starts, as a container may.
pub fn deny_tracer() {
    #[cfg(target_os = "linux")]
    deny(libc::SYS_ptrace, libc::EPERM);
}

/// Makes file systems seem to have no holes, for this thread and the processes that it starts.
#[cfg(target_os = "linux")]
pub fn deny_holes() {
    deny(libc::SYS_fallocate, libc::EOPNOTSUPP);
}

#[cfg(target_os = "linux")]
fn deny(call: i64, errno: i32) {
    use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, apply_filter};

    let allow = SeccompAction::Allow;
    let deny = SeccompAction::Errno(errno as u32);
    let here = env::consts::ARCH.try_into().unwrap();
    let filter = SeccompFilter::new([(call, vec![])].into(), allow, deny, here);
    apply_filter(&BpfProgram::try_from(filter.unwrap()).unwrap()).unwrap();
}

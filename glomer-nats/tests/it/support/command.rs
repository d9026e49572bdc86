//! Runs the `glomer-nats` command.

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use tokio::runtime::Runtime;
use tokio::time::timeout;
use wait_timeout::ChildExt;

/// The time limit for everything. It is far longer than necessary.
pub const TIMEOUT: Duration = Duration::from_secs(30);

/// The output of a command that has ended.
#[derive(Debug)]
pub struct Output {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

/// Repeats a check until it succeeds.
pub fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "not within {TIMEOUT:?}: {what}");
    }
}

/// Removes variables from the environment that select a server or colors.
fn clean_environment(command: &mut Command) -> &mut Command {
    command.env_remove("NATS_URL").env("NO_COLOR", "1")
}

/// Returns the command with these arguments.
pub fn glomer_nats(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_glomer-nats"));
    command.args(args);
    command
}

/// Returns the path of an example of `glomer-nats`.
pub fn example(name: &str) -> PathBuf {
    glomer_test_support::example("glomer-nats", name)
}

/// Returns the path of a program of the package `challenges`.
pub fn solution(name: &str) -> PathBuf {
    glomer_test_support::example("challenges", name)
}

impl Output {
    /// Runs the command to its end.
    pub fn run(args: &[&str]) -> Self {
        let mut command = glomer_nats(args);
        clean_environment(&mut command);
        let mut command = tokio::process::Command::from(command);
        command.kill_on_drop(true);
        let output = Runtime::new().unwrap().block_on(async {
            let ended = timeout(4 * TIMEOUT, command.output()).await;
            ended.unwrap_or_else(|_| panic!("the command did not end: {args:?}"))
        });
        let output = output.unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        Self {
            code: output
                .status
                .code()
                .expect("the command ends without a signal"),
            stdout: text(output.stdout),
            stderr: text(output.stderr),
        }
    }
}

/// A running command. It ends with the test.
pub struct Running {
    child: Child,
    printed: Arc<Printed>,
}

/// The output of a command so far.
#[derive(Default)]
struct Printed {
    text: Mutex<String>,
    more: Condvar,
}

impl Running {
    /// Starts the command.
    pub fn start(args: &[&str]) -> Self {
        Self::spawn(glomer_nats(args))
    }

    /// Starts another command.
    pub fn spawn(mut command: Command) -> Self {
        let mut child = clean_environment(&mut command)
            .stderr(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let printed = Arc::new(Printed::default());
        let stderr = child.stderr.take().unwrap();
        let stdout = child.stdout.take().unwrap();
        for lines in [
            Box::new(stderr) as Box<dyn std::io::Read + Send>,
            Box::new(stdout),
        ] {
            let printed = printed.clone();
            thread::spawn(move || {
                for line in BufReader::new(lines).lines().map_while(Result::ok) {
                    *printed.text.lock().unwrap() += &format!("{line}\n");
                    printed.more.notify_all();
                }
            });
        }
        Self { child, printed }
    }

    /// Waits until the output contains this text, and returns the output.
    pub fn prints(&self, text: &str) -> String {
        let printed = self.printed.text.lock().unwrap();
        let (printed, over) = self
            .printed
            .more
            .wait_timeout_while(printed, TIMEOUT, |printed| !printed.contains(text))
            .unwrap();
        assert!(
            !over.timed_out(),
            "the command did not print `{text}`:\n{printed}"
        );
        printed.clone()
    }

    pub fn id(&self) -> i32 {
        self.child.id().try_into().unwrap()
    }

    pub fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.id());
        kill(pid, signal).unwrap();
        // Its other threads run on until the process has stopped.
        if signal == Signal::SIGSTOP {
            let status = waitpid(pid, Some(WaitPidFlag::WUNTRACED));
            assert_eq!(status, Ok(WaitStatus::Stopped(pid, signal)));
        }
    }

    /// Sends SIGTERM, and waits for a successful end.
    pub fn stop(mut self) {
        self.signal(Signal::SIGTERM);
        assert_eq!(self.ends(), Some(0));
    }

    /// Waits for the end, and returns the exit code, or `None` if a signal ended it.
    pub fn ends(&mut self) -> Option<i32> {
        let ended = self.child.wait_timeout(4 * TIMEOUT).unwrap();
        ended.expect("the command ends").code()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if thread::panicking() {
            let printed = self
                .printed
                .text
                .lock()
                .unwrap_or_else(PoisonError::into_inner);
            eprintln!("printed:\n{printed}");
        }
    }
}

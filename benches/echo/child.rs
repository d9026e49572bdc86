//! Runs one of the programs as a child process, and measures it from outside.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use nix::poll::{PollFd, PollFlags, poll};
#[cfg(target_os = "linux")]
use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeVal;
#[cfg(target_os = "linux")]
use nix::unistd::Pid;

use crate::load::{self, Account};

/// The time without output after which a node counts as stuck, in milliseconds.
const TIMEOUT: u16 = 3000;

/// The end of the process after its input closed.
#[derive(Clone, Copy)]
pub(crate) enum Ending {
    Exit(ExitStatus),
    /// The process had to be killed.
    Hangs,
}

pub(crate) struct Throughput {
    /// Correct replies per second, from the start of the process to its last output.
    pub(crate) rate: f64,
    /// Processor time per correct reply in microseconds, over all threads.
    pub(crate) cost: f64,
    pub(crate) account: Account,
    pub(crate) ending: Ending,
}

/// Measures how the node at `program` answers a file of `count` requests.
pub(crate) fn throughput(program: &str, requests: &Path, count: u64) -> io::Result<Throughput> {
    let stdin = Stdio::from(File::open(requests)?);
    // Reserve the memory before the measurement.
    let mut output = Vec::with_capacity(256 * count as usize + 4096);
    let cost_before = cost_of_children()?;
    let started = Instant::now();
    let mut node = Node::start(program, stdin)?;
    let mut last = started;
    let ended = loop {
        match node.read(&mut output)? {
            Some(0) => break true,
            Some(_) => last = Instant::now(),
            None => break false,
        }
    };
    let ending = if ended {
        Ending::Exit(node.child.wait()?)
    } else {
        Ending::Hangs
    };
    drop(node);
    let cost = cost_of_children()? - cost_before;
    let account = Account::of(&output, count);
    Ok(Throughput {
        rate: account.answered as f64 / (last - started).as_secs_f64(),
        cost: cost / account.answered as f64,
        account,
        ending,
    })
}

/// Counts the instructions for each request, outside the kernel. Returns `None` without valgrind.
///
/// The difference between `count` requests and twice as many leaves out the start of the process.
pub(crate) fn instructions(program: &str, directory: &Path, count: u64) -> io::Result<Option<f64>> {
    if Command::new("valgrind").arg("--version").output().is_err() {
        return Ok(None);
    }
    let once = all_instructions(program, directory, count)?;
    let twice = all_instructions(program, directory, 2 * count)?;
    Ok(Some((twice - once) / count as f64))
}

fn all_instructions(program: &str, directory: &Path, count: u64) -> io::Result<f64> {
    let profile = directory.join("echo.callgrind");
    let output = Command::new("valgrind")
        .arg("--tool=callgrind")
        .arg(format!("--callgrind-out-file={}", profile.display()))
        .arg(program)
        .stdin(File::open(load::file(directory, count)?)?)
        .output()?;
    let account = Account::of(&output.stdout, count);
    if !account.is_clean() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        return Err(io::Error::other(format!(
            "under valgrind, {account}:\n{stderr}"
        )));
    }
    fs::read_to_string(&profile)?
        .lines()
        .find_map(|line| line.strip_prefix("totals: ")?.parse().ok())
        .ok_or_else(|| io::Error::other(format!("{} has no totals", profile.display())))
}

/// Returns the processor time of all ended children, in microseconds.
fn cost_of_children() -> io::Result<f64> {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    let micros = |time: TimeVal| time.tv_sec() as f64 * 1e6 + time.tv_usec() as f64;
    Ok(micros(usage.user_time()) + micros(usage.system_time()))
}

/// Sends `trips` requests one after the other. Returns the round trip times in nanoseconds, without
/// the first tenth.
pub(crate) fn ping_pong(program: &str, trips: u64) -> io::Result<Histogram<u64>> {
    #[cfg(target_os = "linux")]
    let _one = OneProcessor::take()?;
    let mut node = Node::start(program, Stdio::piped())?;
    let mut stdin = node.child.stdin.take().expect("piped above");
    let mut reply = Vec::new();
    node.round_trip(&mut stdin, load::INIT, &mut reply)?;
    let mut times = Histogram::new(3).expect("three digits are fine");
    for request in 0..trips {
        let line = load::line(request);
        let time = node.round_trip(&mut stdin, &line, &mut reply)?;
        if !load::is_reply(&reply, request) {
            return Err(io::Error::other(format!(
                "{program} answered `{line}` with `{}`",
                String::from_utf8_lossy(&reply)
            )));
        }
        if request >= trips / 10 {
            times += u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        }
    }
    Ok(times)
}

/// Restricts this thread, and the processes that it starts, to one processor.
///
/// With two processors, the round trip time is mostly the time that a sleeping processor needs to
/// wake up, and depends on the scheduler.
#[cfg(target_os = "linux")]
struct OneProcessor(CpuSet);

#[cfg(target_os = "linux")]
impl OneProcessor {
    fn take() -> io::Result<Self> {
        let all = sched_getaffinity(Pid::from_raw(0))?;
        let first = (0..CpuSet::count()).find(|cpu| all.is_set(*cpu) == Ok(true));
        let mut one = CpuSet::new();
        one.set(first.unwrap_or_default())?;
        sched_setaffinity(Pid::from_raw(0), &one)?;
        Ok(Self(all))
    }
}

#[cfg(target_os = "linux")]
impl Drop for OneProcessor {
    fn drop(&mut self) {
        // Ignore errors. The restriction is optional.
        let _ = sched_setaffinity(Pid::from_raw(0), &self.0);
    }
}

struct Node {
    child: Child,
    stdout: ChildStdout,
}

impl Node {
    fn start(program: &str, stdin: Stdio) -> io::Result<Self> {
        let mut child = Command::new(program)
            // The logger of maelstrom-node reads this. By default, it prints every message.
            .env("RUST_LOG", "warn")
            .stdin(stdin)
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        let stdout = child.stdout.take().expect("piped above");
        Ok(Self { child, stdout })
    }

    /// Appends the available output and returns its length, or 0 at the end of the output. Returns
    /// `None` after a time without output.
    fn read(&mut self, output: &mut Vec<u8>) -> io::Result<Option<usize>> {
        let mut fds = [PollFd::new(self.stdout.as_fd(), PollFlags::POLLIN)];
        if poll(&mut fds, TIMEOUT)? == 0 {
            return Ok(None);
        }
        let mut chunk = [0; 64 * 1024];
        let length = self.stdout.read(&mut chunk)?;
        output.extend_from_slice(&chunk[..length]);
        Ok(Some(length))
    }

    fn round_trip(
        &mut self,
        stdin: &mut ChildStdin,
        line: &str,
        reply: &mut Vec<u8>,
    ) -> io::Result<Duration> {
        let line = format!("{line}\n");
        reply.clear();
        let started = Instant::now();
        stdin.write_all(line.as_bytes())?;
        while reply.last() != Some(&b'\n') {
            if self.read(reply)?.unwrap_or_default() == 0 {
                return Err(io::Error::other(format!("no reply to `{line}`")));
            }
        }
        Ok(started.elapsed())
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // The process may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

//! Measures the processor time of a turn, because other programs may use the machine too.

use std::fs;
use std::ops::Range;
use std::time::{Duration, Instant};

use nix::libc;
use nix::unistd::Pid;
use rustix::time::{ClockId, clock_gettime};

use super::Tracer;
use super::tasks::Process;

/// The part of real time that counts in any case. So a turn ends even if nobody works.
const SHARE: u32 = 20;

/// The unit of processor time in `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// The state at the first look at a turn.
pub(super) struct Effort {
    began: Instant,
    used: Duration,
}

impl Tracer {
    /// Returns the processor time that the program and its tracer have used since the first call in
    /// this turn.
    pub(crate) fn worked(&mut self) -> Duration {
        let used = used(&self.processes);
        let first = self.effort.get_or_insert_with(|| Effort {
            began: Instant::now(),
            used,
        });
        let worked = used.saturating_sub(first.used);
        worked.max(first.began.elapsed() / SHARE)
    }
}

/// Returns the processor time that the running processes and this thread have ever used.
fn used(processes: &[Process]) -> Duration {
    let alive = processes.iter().filter(|process| !process.is_dead());
    let used: u64 = alive.map(|process| ticks_of(process.pid.as_raw())).sum();
    this_thread_time() + TICK * used as u32
}

pub(super) fn this_thread_time() -> Duration {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// Returns the processor time that a thread has used.
pub(super) fn thread_time(tid: Pid) -> Duration {
    let times = fs::read_to_string(format!("/proc/{tid}/schedstat")).unwrap_or_default();
    let nanos = times.split(' ').next().and_then(|nanos| nanos.parse().ok());
    Duration::from_nanos(nanos.unwrap_or(0))
}

/// Returns how often a thread has touched a new page of memory.
pub(super) fn new_pages(tid: Pid) -> u64 {
    sum_of(&format!("/proc/{tid}/task/{tid}/stat"), 7..8)
}

fn ticks_of(pid: libc::pid_t) -> u64 {
    sum_of(&format!("/proc/{pid}/stat"), 11..13)
}

fn sum_of(path: &str, fields: Range<usize>) -> u64 {
    let all = stat_fields(path);
    let numbers = all.get(fields).unwrap_or_default().iter();
    numbers.flat_map(|number| number.parse::<u64>()).sum()
}

/// Returns the fields of a `stat` file after the name, or none if the file is gone.
pub(super) fn stat_fields(path: &str) -> Vec<String> {
    let stat = fs::read_to_string(path).unwrap_or_default();
    let fields = stat
        .rsplit_once(") ")
        .into_iter()
        .flat_map(|(_, rest)| rest.split(' '));
    fields.map(str::to_owned).collect()
}

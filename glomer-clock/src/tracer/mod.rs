//! Runs a program under `ptrace`, one thread at a time. A thread runs until its next system call
//! that involves time, waiting or randomness.

mod arch;
mod blocked;
mod borrowed;
mod breakpoint;
mod calls;
mod effort;
mod events;
mod filter;
mod image;
mod loops;
mod memory;
mod pipes;
mod polling;
mod real_time_signals;
mod rng;
mod signals;
mod start;
mod steps;
mod stops;
mod tasks;
mod time;
mod vdso;
mod wakes;
mod watch;

use std::io;
use std::marker::PhantomData;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::sys::ptrace;
use nix::unistd::{Pid, getpgid};

use crate::{Error, Turn};
use calls::{FileUses, Timers, WrittenFiles};
use effort::Effort;
use pipes::{Input, Output};
use rng::Rng;
use steps::Steps;
use stops::Stop;
use tasks::{For, LOOK_AFTER, Process, Resume, State, Task};
use watch::Heartbeat;

pub(crate) const IS_SUPPORTED: bool = true;

/// The number of stops between two looks at the real time.
const STOPS_PER_TIME_CHECK: u32 = 256;
/// A thread that could continue lets others run with a probability of 1 in this number.
const SWITCH_ODDS: usize = 2;

/// A program in virtual time.
pub(crate) struct Tracer {
    /// The first process.
    root: Pid,
    /// The number that the program sees for it.
    number: u64,
    /// The threads, in the order in which they began.
    tasks: Vec<Task>,
    processes: Vec<Process>,
    timers: Timers,
    written: WrittenFiles,
    file_uses: FileUses,
    /// The numbers of the threads and child processes that began in this turn.
    new_ids: Vec<u32>,
    /// `None` unless the caller watches a folder.
    steps: Option<Steps>,
    /// Threads that stopped before the event of their parents arrived.
    early: Vec<Pid>,
    /// Stops of blocked threads that arrived while others ran. They wait for their turn, so that
    /// the speed of the machine does not change the order.
    late: Vec<(Pid, Stop)>,
    /// The thread that ran last.
    last: Option<Pid>,
    /// The process that ran last.
    ran: Pid,
    /// The number of times that a thread was resumed, without those that wait in loops.
    resumed: u64,
    /// The program's time since the start, in nanoseconds.
    now: i64,
    /// How far the wall clock is ahead of that, in nanoseconds.
    wall_offset: i64,
    /// The time at the start of the turn.
    began: i64,
    /// The waits of earlier turns end in this turn if they end by this time.
    due: i64,
    /// The time up to which the turn has gone ahead for short sleeps.
    ahead: i64,
    /// The time of the last turn with input or output.
    active_at: i64,
    /// Whether threads that poll get long pauses.
    may_doze: bool,
    /// The number of their polls in this turn.
    polls: u64,
    /// Selects the thread that runs next.
    order: Rng,
    /// Generates random bytes for the program.
    bytes: Rng,
    input: Input,
    output: Output,
    beat: Arc<Heartbeat>,
    /// Whether a process may have files that report signals (`signalfd`).
    has_signal_files: bool,
    /// Whether a signal may have to interrupt a wait.
    signals_sent: bool,
    /// Whether the last thread had to be interrupted because it ran for long.
    is_slow: bool,
    /// `None` until somebody asks in this turn.
    effort: Option<Effort>,
    exit: Option<ExitStatus>,
    unrepeatable: Option<String>,
    /// The error of a file that the tracer could not open. It has then missed a wait of the program.
    out_of_files: Option<io::Error>,
    /// Makes the type `!Send`: only the thread that started the trace can continue it.
    thread: PhantomData<*const ()>,
}

impl Tracer {
    pub(crate) fn begin(&mut self, now: Duration, input: &[u8]) {
        self.look_at_files();
        self.set_time(i64::try_from(now.as_nanos()).unwrap_or(i64::MAX / 4));
        if !input.is_empty() {
            self.active_at = self.began;
        }
        self.input.add(input);
        self.reschedule_after_step();
        self.effort = None;
        self.new_ids.clear();
        self.output.handed_over = 0;
    }

    pub(crate) fn proceed(&mut self, limit: Duration) -> Result<Option<Turn>, Error> {
        let lost = |error| Error::Lost { error };
        let began = Instant::now();
        let mut stops = 0;
        self.continue_after_step().map_err(lost)?;
        while self.exit.is_none() && self.out_of_files.is_none() && !self.output.is_too_long {
            if self.has_step() {
                return Ok(None);
            }
            if self.tasks.iter().any(Task::runs) {
                self.event().map_err(lost)?;
                stops += 1;
                if self.is_slow || stops % STOPS_PER_TIME_CHECK == 0 {
                    self.is_slow = false;
                    if began.elapsed() >= limit {
                        return Ok(None);
                    }
                }
            } else if !self.schedule().map_err(lost)? {
                break;
            }
        }
        if let Some(error) = self.out_of_files.take() {
            return Err(lost(error));
        }
        self.output.take().map_err(lost)?;
        if self.output.is_too_long {
            return Err(Error::LongOutput {
                limit: Output::LIMIT,
            });
        }
        if !self.output.bytes.is_empty() || self.output.handed_over > 0 {
            self.active_at = self.began;
        }
        let mut waits = self.tasks.iter().filter_map(Task::wait);
        Ok(Some(Turn {
            spins: self.is_ahead() || waits.any(|wait| matches!(wait.what, For::Loop { .. })),
            output: std::mem::take(&mut self.output.bytes),
            pauses_poller: self.pauses_poller(),
            polls: std::mem::take(&mut self.polls),
            next: self.next(),
            exit: self.exit,
        }))
    }

    /// Waits for the next stop, which the watch forces if necessary, and leaves it to `proceed`.
    pub(crate) fn suspend(&mut self) -> Result<(), Error> {
        if self.exit.is_some() || self.is_stopped_at_step() || self.due_late_stop().is_some() {
            return Ok(());
        }
        let Some(&Task { tid, process, .. }) = self.tasks.iter().find(|task| task.runs()) else {
            return Ok(());
        };
        self.beat.begin_wait(tid);
        let stopped = self.group(process).map_or(Ok(()), stops::peek_in_group);
        self.beat.clear_wait();
        stopped.map_err(|error| Error::Lost { error })
    }

    pub(crate) fn waiting_input(&self) -> usize {
        self.input.waiting()
    }

    pub(crate) fn close_input(&mut self) {
        self.input.close();
    }

    pub(crate) fn new_ids(&self) -> &[u32] {
        &self.new_ids
    }

    pub(crate) fn unrepeatable(&self) -> Option<&str> {
        self.unrepeatable.as_deref()
    }

    /// Lets a thread run, if one can. No thread may run at the time of the call.
    fn schedule(&mut self) -> io::Result<bool> {
        if self.signals_sent && self.interrupt_wait()? {
            return Ok(true);
        }
        if let Some(index) = self.choose() {
            self.resume(index)?;
            return Ok(true);
        }
        if self.retry_loop()? {
            return Ok(true);
        }
        // The order matters: first the clock, then timers, then input.
        if self.wake_due() || self.end_blocked()? {
            return Ok(true);
        }
        if self.input.feed()? {
            self.wait_for_end_of_input()?;
        }
        Ok(self.wake_readers()? || self.wait_for_blocked()? || self.skip_short_sleeps())
    }

    /// Selects the thread that runs next at random.
    fn choose(&mut self) -> Option<usize> {
        let ready = || (0..self.tasks.len()).filter(|index| self.tasks[*index].is_ready());
        let count = ready().count();
        if count == 0 {
            return None;
        }
        let last = self.last.take();
        let last = ready().find(|index| Some(self.tasks[*index].tid) == last);
        if let Some(last) = last
            && (count == 1 || self.order.below(SWITCH_ODDS) > 0)
        {
            return Some(last);
        }
        ready().nth(self.order.below(count))
    }

    fn resume(&mut self, index: usize) -> io::Result<()> {
        let task = &mut self.tasks[index];
        let State::Ready(Resume { signal, to_exit }) = task.state else {
            return Ok(());
        };
        task.state = State::Runs;
        task.computed = None;
        task.stats = 0;
        task.look_after = LOOK_AFTER;
        task.polling.search_anchor();
        self.resumed += 1;
        let tid = task.tid;
        let process = task.process;
        self.last = Some(tid);
        self.write_clock_page(process);
        self.set_breakpoint(tid);
        let resumed = if to_exit {
            ptrace::syscall(tid, signal)
        } else {
            ptrace::cont(tid, signal)
        };
        ignore_killed(resumed)
    }

    /// Returns the index of a late stop whose thread counts as running. A blocked thread may have
    /// stopped to end before the tracer knew about its end.
    fn due_late_stop(&self) -> Option<usize> {
        let runs = |late: &(Pid, Stop)| {
            self.tasks
                .iter()
                .any(|task| task.tid == late.0 && task.runs())
        };
        self.late.iter().position(runs)
    }

    /// Waits until a thread stops or ends, and handles the event.
    fn event(&mut self) -> io::Result<()> {
        if let Some(index) = self.due_late_stop() {
            let (tid, stop) = self.late.remove(index);
            return self.handle_stop(tid, stop);
        }
        let Some(task) = self.tasks.iter().find(|task| task.runs()) else {
            return Ok(());
        };
        let tid = task.tid;
        let process = task.process;
        self.beat.begin_wait(tid);
        // All threads that can run now are in one process, or end anyway.
        let stop = match self.group(process) {
            Some(group) => stops::wait_in_group(group),
            None => Ok(None),
        };
        self.beat.clear_wait();
        let Some((tid, stop)) = stop? else {
            self.handle_silent_exit(process);
            return Ok(());
        };
        if self.task(tid).is_some_and(|task| task.is_blocked()) {
            self.late.push((tid, stop));
            return Ok(());
        }
        self.handle_stop(tid, stop)
    }

    /// Returns the process group of a process.
    fn group(&mut self, pid: Pid) -> Option<Pid> {
        let process = self.process(pid)?;
        if process.group.is_none() {
            process.group = getpgid(Some(pid)).ok();
        }
        process.group
    }

    fn process(&mut self, pid: Pid) -> Option<&mut Process> {
        self.processes.iter_mut().find(|process| process.pid == pid)
    }

    fn task(&mut self, tid: Pid) -> Option<&mut Task> {
        self.tasks.iter_mut().find(|task| task.tid == tid)
    }

    fn set(&mut self, tid: Pid, state: State) {
        if let Some(task) = self.task(tid) {
            task.state = state;
        }
    }

    fn mark_unrepeatable(&mut self, why: &str) {
        self.unrepeatable.get_or_insert_with(|| why.to_owned());
    }
}

/// Ignores the error for a thread that was killed. Its end arrives as an event.
fn ignore_killed(result: nix::Result<()>) -> io::Result<()> {
    match result {
        Err(Errno::ESRCH) => Ok(()),
        result => Ok(result?),
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        stops::kill_all(&self.processes);
    }
}

//! Threads that wait in the kernel for something that the tracer does not know, such as the other end
//! of a pipe with a name.

use std::io;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::arch::Registers;
use super::calls::WRITES;
use super::stops::{self, Stop};
use super::tasks::{Resume, State};
use super::{Tracer, ignore_killed};

impl Tracer {
    /// Lets a thread wait in the kernel, while others run. It is at the start of a system call, or
    /// just before.
    pub(super) fn block(&mut self, tid: Pid, is_at_start: bool) -> io::Result<()> {
        self.set(tid, State::Blocked);
        ignore_killed(ptrace::syscall(tid, None))?;
        if !is_at_start {
            match stops::wait_for(tid)? {
                Stop::Call => ignore_killed(ptrace::syscall(tid, None))?,
                stop => return self.handle_stop(tid, stop),
            }
        }
        // By then, the call has done what others may notice, such as taking a number for a file.
        match stop_or_sleep(tid) {
            // The watch interrupted it once more.
            Some(Stop::Signal(libc::SIGSTOP)) => return self.block(tid, false),
            // The filter stops a large or watched write again when it restarts.
            Some(Stop::Event(libc::PTRACE_EVENT_SECCOMP))
                if Registers::read(tid).is_ok_and(|registers| {
                    WRITES.contains(&registers.call()) || self.is_step(registers.call())
                }) =>
            {
                return self.block(tid, true);
            }
            Some(stop) => self.late.push((tid, stop)),
            None => {}
        }
        Ok(())
    }

    /// Ends the waits in the kernel whose time is over. Returns whether there were any.
    pub(super) fn end_blocked(&mut self) -> io::Result<bool> {
        let mut any = false;
        for index in 0..self.tasks.len() {
            let task = &self.tasks[index];
            let tid = task.tid;
            let begun = task.begun;
            let Some((until, error)) = task.limit else {
                continue;
            };
            if !task.is_blocked() {
                continue;
            }
            if !self.is_over(until) || self.late.iter().any(|(late, _)| *late == tid) {
                continue;
            }
            self.now = self.now.max(until);
            any = true;
            ignore_killed(ptrace::interrupt(tid))?;
            let stop = stops::wait_for(tid)?;
            let result = Registers::read(tid).map_or(0, |registers| registers.result());
            match (stop, begun) {
                (Stop::Call, Some(mut begun)) if result < 0 => {
                    begun.answer(-i64::from(error));
                    ignore_killed(begun.set(tid))?;
                    let task = &mut self.tasks[index];
                    task.state = State::Ready(Resume::default());
                    task.begun = None;
                    task.limit = None;
                }
                (stop, _) => self.handle_stop(tid, stop)?,
            }
        }
        Ok(any)
    }

    /// Waits for threads that block in the kernel, as long as they make progress. Returns whether
    /// any did.
    pub(super) fn wait_for_blocked(&mut self) -> io::Result<bool> {
        loop {
            let blocked = self.tasks.iter().filter(|task| task.is_blocked());
            let blocked: Vec<Pid> = blocked.map(|task| task.tid).collect();
            if blocked.is_empty() {
                return Ok(false);
            }
            // They may wait because the output pipe is full.
            let mut any = self.output.take()?;
            for tid in blocked {
                if let Some(stop) = self.stop_of_blocked(tid) {
                    self.handle_stop(tid, stop)?;
                    any = true;
                }
            }
            if !any || self.tasks.iter().any(|task| task.is_ready() || task.runs()) {
                return Ok(any);
            }
        }
    }

    /// Returns the stop of a thread that was blocked, or `None` if it still sleeps in the kernel.
    fn stop_of_blocked(&mut self, tid: Pid) -> Option<Stop> {
        if let Some(index) = self.late.iter().position(|(late, _)| *late == tid) {
            return Some(self.late.remove(index).1);
        }
        stop_or_sleep(tid)
    }
}

/// Waits until a thread stops, or sleeps in the kernel. Returns `None` if it sleeps.
fn stop_or_sleep(tid: Pid) -> Option<Stop> {
    loop {
        // A thread may stop or fall asleep at any time, so look at both again and again.
        let sleeps = stops::is_asleep(tid);
        let stop = stops::now(tid);
        if stop.is_some() || sleeps {
            return stop;
        }
        std::thread::yield_now();
    }
}

//! Ends the waits of threads.

use std::io;
use std::os::fd::{AsFd, OwnedFd};

use nix::libc;
use nix::unistd::Pid;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Signal, pidfd_send_signal};

use super::tasks::{Children, For, Resume, State, Task, Wait};
use super::{Tracer, memory};

/// How often files wake a thread in a turn while another thread pauses. After that, the thread probably wakes
/// itself and waits for the other one, as in Erlang. It continues in the next turn.
const WAKES: u32 = 100;

/// The reason why a wait ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WaitEnd {
    Happened,
    TimedOut,
}

impl Tracer {
    /// Returns a wait for the next turn, after which a thread continues with these registers.
    pub(super) fn pause(&self, registers: super::arch::Registers) -> Wait {
        Wait {
            registers,
            turn: self.began,
            until: Some(self.now + 1),
            what: For::Pause,
            blocked: None,
        }
    }

    /// Ends the waits whose time is over. Returns whether there were any.
    pub(super) fn wake_due(&mut self) -> bool {
        let mut any = self.expire_timers();
        let due = (0..self.tasks.len()).filter(|index| self.is_due(&self.tasks[*index]));
        let due: Vec<usize> = due.collect();
        for index in due {
            let until = self.tasks[index].wait().and_then(|wait| wait.until);
            self.now = self.now.max(until.unwrap_or(0));
            // Writing to the process fails only if it has ended.
            any |= self.end_wait(index, WaitEnd::TimedOut).unwrap_or(true);
        }
        for index in 0..self.processes.len() {
            if let Some((due, interval)) = self.processes[index].alarm
                && self.is_over(due)
            {
                self.now = self.now.max(due);
                let process = &mut self.processes[index];
                process.alarm = (interval > 0).then_some((self.now + interval, interval));
                if let Some(handle) = &process.handle {
                    // Sending fails only if the process has ended.
                    let _ = pidfd_send_signal(handle, Signal::ALARM);
                }
                self.signals_sent = true;
                any = true;
            }
        }
        any
    }

    /// Ends the waits for files that are ready. Returns whether there were any.
    pub(super) fn wake_readers(&mut self) -> io::Result<bool> {
        let mut files = Vec::new();
        let mut waiters = Vec::new();
        let pauses = self
            .tasks
            .iter()
            .filter_map(Task::wait)
            .any(|wait| matches!(wait.what, For::Pause));
        for (index, task) in self.tasks.iter().enumerate() {
            if let Some(Wait {
                what: For::Files(waited),
                ..
            }) = task.wait()
                && (task.wakes < WAKES || !pauses)
            {
                for waited in &waited.files {
                    files.push(PollFd::new(&waited.file, waited.events));
                    waiters.push((index, waited.ends));
                }
            }
        }
        if files.is_empty() || poll_now(&mut files)? == 0 {
            return Ok(false);
        }
        let mut ready: Vec<usize> = waiters
            .into_iter()
            .zip(&files)
            .filter(|((_, ends), file)| file.revents().intersects(*ends))
            .map(|((index, _), _)| index)
            .collect();
        ready.dedup();
        let mut any = false;
        for index in ready {
            self.tasks[index].wakes += u32::from(pauses);
            any |= self.end_wait(index, WaitEnd::Happened)?;
        }
        Ok(any)
    }

    /// Waits until the program can see that its input has ended. Processes that other threads of
    /// this process start hold the pipe open for a moment.
    pub(super) fn wait_for_end_of_input(&mut self) -> io::Result<()> {
        let Some(input) = self.file(self.root, 0) else {
            return Ok(());
        };
        let mut files = [PollFd::new(&input, PollFlags::empty())];
        let limit = Timespec {
            tv_sec: 1,
            tv_nsec: 0,
        };
        match poll(&mut files, Some(&limit)) {
            Ok(_) | Err(Errno::INTR) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Ends the waits at addresses whose value has changed, for example because a thread ended.
    pub(super) fn wake_changed(&mut self) {
        for index in 0..self.tasks.len() {
            let task = &self.tasks[index];
            if let Some(Wait {
                what: For::Futex { at, value, .. },
                ..
            }) = task.wait()
                && memory::read_u32(task.process, *at).is_ok_and(|now| now != *value)
            {
                self.answer_wait(index, 0);
            }
        }
    }

    /// Ends the waits for the end of this process.
    pub(super) fn wake_parent(&mut self, child: Pid) {
        let parent = self.process(child).and_then(|process| process.parent);
        for task in &mut self.tasks {
            if Some(task.process) == parent
                && let State::Waits(wait) = &task.state
                && let For::Child(children) = wait.what
                && children.includes(child)
            {
                // The kernel returns the status.
                task.state = State::Ready(Resume::default());
            }
        }
    }

    /// Ends the wait of a system call: it returns, or continues in the kernel without waiting.
    /// Returns `false` if the thread must wait on.
    pub(super) fn end_wait(&mut self, index: usize, why: WaitEnd) -> io::Result<bool> {
        let Some(wait) = self.tasks[index].wait() else {
            return Ok(false);
        };
        let result = match (&wait.what, why) {
            (For::Time, _) | (For::Futex { .. } | For::Lock { .. }, WaitEnd::Happened) => Some(0),
            (For::Futex { .. } | For::Lock { .. }, WaitEnd::TimedOut) => {
                Some(-i64::from(libc::ETIMEDOUT))
            }
            (For::Signals(_), WaitEnd::TimedOut) => Some(-i64::from(libc::EAGAIN)),
            (For::Files(_), _) => match self.finish_files(index, why)? {
                super::calls::Finish::Wait => return Ok(false),
                super::calls::Finish::Call => None,
                super::calls::Finish::Done(result) => Some(result),
            },
            (
                For::Pause
                | For::Loop { .. }
                | For::Child(_)
                | For::Signals(_)
                | For::VforkChild(_),
                _,
            ) => None,
        };
        match result {
            Some(result) => self.answer_wait(index, result),
            None => self.tasks[index].state = State::Ready(Resume::default()),
        }
        Ok(true)
    }

    /// Ends the wait of a system call with this result.
    pub(super) fn answer_wait(&mut self, index: usize, result: i64) {
        let task = &mut self.tasks[index];
        let ready = State::Ready(Resume::default());
        if let State::Waits(wait) = std::mem::replace(&mut task.state, ready) {
            let mut registers = wait.registers;
            registers.answer(result);
            // Setting registers fails only if the thread was killed. Its end arrives as an event.
            let _ = registers.set(task.tid);
        }
    }
}

impl Children {
    pub(super) fn includes(self, child: Pid) -> bool {
        match self {
            Children::All => true,
            Children::One(one) => one == child,
            Children::Group(group) => nix::unistd::getpgid(Some(child)) == Ok(group),
        }
    }
}

pub(super) fn poll_now(files: &mut [PollFd<'_>]) -> io::Result<usize> {
    let zero = Timespec {
        tv_sec: 0,
        tv_nsec: 0,
    };
    loop {
        match poll(files, Some(&zero)) {
            Err(Errno::INTR) => {}
            result => return Ok(result?),
        }
    }
}

/// Returns whether a file can be read now, or has reached its end.
pub(super) fn is_readable(file: &OwnedFd) -> io::Result<bool> {
    let mut files = [PollFd::from_borrowed_fd(file.as_fd(), PollFlags::IN)];
    Ok(poll_now(&mut files)? > 0)
}

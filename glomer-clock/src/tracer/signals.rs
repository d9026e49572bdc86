//! Signals that interrupt waits.

use std::fs;
use std::io;

use nix::libc;
use nix::unistd::Pid;

use super::tasks::{For, Resume, State, Wait};
use super::wakes::WaitEnd;
use super::{Tracer, stops};

/// Signals that do nothing if the program has no handler for them.
const HARMLESS: u64 =
    bit(libc::SIGCHLD) | bit(libc::SIGCONT) | bit(libc::SIGURG) | bit(libc::SIGWINCH);

/// Returns the set of one signal.
pub(super) const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

/// What a signal does to a thread that waits.
enum Effect {
    /// The thread does not notice it.
    None,
    /// The wait ends, because it was for this signal.
    Arrives,
    /// The kernel interrupts the wait.
    Interrupts,
    /// The thread ends.
    Kills,
}

impl Tracer {
    /// Ends the wait of a thread that has a pending signal. Ends only one wait at a time, because
    /// its thread may take a signal that other threads could have taken. Returns whether there was
    /// any.
    pub(super) fn interrupt_wait(&mut self) -> io::Result<bool> {
        for index in 0..self.tasks.len() {
            let task = &self.tasks[index];
            let Some(wait) = task.wait() else {
                continue;
            };
            let tid = task.tid;
            let effect = Signals::read(task.process, tid)
                .map_or(Effect::None, |signals| signals.effect(wait));
            match effect {
                // A thread that was killed stops once more before it ends.
                Effect::None => match stops::now(tid) {
                    Some(stop) => self.handle_stop(tid, stop)?,
                    None => continue,
                },
                Effect::Kills => self.tasks[index].state = State::Runs,
                Effect::Arrives => {
                    self.end_wait(index, WaitEnd::Happened)?;
                }
                Effect::Interrupts => self.interrupt(index),
            }
            return Ok(true);
        }
        self.signals_sent = false;
        Ok(false)
    }

    /// Lets the kernel interrupt the wait of a thread.
    fn interrupt(&mut self, index: usize) {
        let task = &mut self.tasks[index];
        let resume = State::Ready(Resume::default());
        if let State::Waits(wait) = std::mem::replace(&mut task.state, resume)
            && !matches!(wait.what, For::Pause | For::Loop { .. })
        {
            task.state = State::Ready(Resume::TO_EXIT);
            task.begun = Some(wait.registers);
            task.interrupted = Some((wait.registers, wait.until));
        }
    }
}

/// The signals of a thread as sets of bits. The lowest bit is signal 1.
pub(super) struct Signals {
    is_stopped: bool,
    pending: u64,
    blocked: u64,
    ignored: u64,
    caught: u64,
}

impl Signals {
    pub(super) fn read(pid: Pid, tid: Pid) -> Option<Signals> {
        let status = fs::read_to_string(format!("/proc/{pid}/task/{tid}/status")).ok()?;
        let text = |name| status.lines().find_map(|line| line.strip_prefix(name));
        let bits = |name| u64::from_str_radix(text(name)?.trim(), 16).ok();
        Some(Signals {
            is_stopped: text("State:")?.trim().starts_with('t'),
            pending: bits("SigPnd:")? | bits("ShdPnd:")?,
            blocked: bits("SigBlk:")?,
            ignored: bits("SigIgn:")?,
            caught: bits("SigCgt:")?,
        })
    }

    pub(super) fn pending(&self) -> u64 {
        self.pending
    }

    /// Returns whether the program has a handler for a signal.
    pub(super) fn catches(&self, signal: i32) -> bool {
        self.caught & bit(signal) != 0
    }

    pub(super) fn ignores(&self, signal: i32) -> bool {
        self.ignored & bit(signal) != 0
    }

    pub(super) fn blocked(&self) -> u64 {
        self.blocked
    }

    fn effect(&self, wait: &Wait) -> Effect {
        if !self.is_stopped || self.pending & bit(libc::SIGKILL) != 0 {
            return Effect::Kills;
        }
        // The kernel keeps ignored signals for the tracer. Without one, it drops them. `SIGSTOP`
        // comes from the watch.
        let unnoticed = self.ignored | HARMLESS & !self.caught | bit(libc::SIGSTOP);
        let noticed = self.pending & !wait.blocked.unwrap_or(self.blocked) & !unnoticed;
        match &wait.what {
            For::VforkChild(_) | For::Lock { .. } => Effect::None,
            For::Signals(wanted) if self.pending & wanted != 0 => Effect::Interrupts,
            For::Files(files) if self.pending & files.signals != 0 => Effect::Arrives,
            _ if noticed != 0 => Effect::Interrupts,
            _ => Effect::None,
        }
    }
}

//! Delivers real-time signals, such as that of `pthread_cancel`.
//!
//! `nix` can pass only the standard signals to `ptrace`. So a standard signal gets the handler for a
//! moment, and the kernel calls the handler for that one. Before the first instruction of the handler,
//! the tracer puts the real-time signal in its place.

use std::io;

use nix::libc::{self, siginfo_t};
use nix::sys::ptrace;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::arch::{BLOCKED_IN_CONTEXT, Registers};
use super::borrowed::Borrowed;
use super::signals::{Signals, bit};
use super::stops::{self, Stop};
use super::tasks::{Resume, State};
use super::{Tracer, memory, vdso};

/// A signal that Linux does not use.
const STAND_IN: Signal = Signal::SIGSTKFLT;

/// The offset of the sending process in a `siginfo_t`.
const SENDER: u64 = 16;

/// What a process does with a signal.
#[derive(Clone, Copy, Default)]
struct Action {
    handler: u64,
    flags: u64,
    restorer: u64,
    blocked: u64,
}

impl Action {
    /// Returns the action of a signal, and replaces it by `new`. Uses 32 bytes at `free`.
    fn swap(
        thread: &mut Borrowed,
        signal: i32,
        new: Option<Action>,
        free: u64,
    ) -> io::Result<Action> {
        if let Some(new) = new {
            let words = [new.handler, new.flags, new.restorer, new.blocked];
            memory::write(thread.tid, free, &words.map(u64::to_ne_bytes).concat())?;
        }
        thread.call(
            libc::SYS_rt_sigaction,
            &[signal as u64, new.map_or(0, |_| free), free, 8],
        )?;
        let word = |index: u64| memory::read_u64(thread.tid, free + 8 * index);
        Ok(Action {
            handler: word(0)?,
            flags: word(1)?,
            restorer: word(2)?,
            blocked: word(3)?,
        })
    }

    fn has(&self, flag: i32) -> bool {
        self.flags as i32 & flag != 0
    }

    /// Returns whether a system call with this result of the kernel fails because of the handler.
    fn interrupts(&self, result: i64) -> bool {
        matches!(result, -514 | -516) || result == -512 && !self.has(libc::SA_RESTART)
    }
}

impl Tracer {
    /// Handles a thread that has stopped for a real-time signal.
    pub(super) fn handle_real_time_signal(&mut self, tid: Pid, signal: i32) -> io::Result<()> {
        let Some(task) = self.task(tid) else {
            return Ok(());
        };
        task.state = State::Ready(Resume::default());
        let pid = task.process;
        match Signals::read(pid, tid) {
            Some(signals) if signals.catches(signal) => {
                self.call_handler(pid, tid, signals.blocked())
            }
            Some(signals) if !signals.ignores(signal) => {
                for task in self.tasks.iter_mut().filter(|task| task.process == pid) {
                    task.state = State::Runs;
                }
                Ok(kill(pid, Signal::SIGKILL)?)
            }
            _ => Ok(()),
        }
    }

    /// Leaves a thread at the start of the handler. The thread blocks the signals of `blocked` now.
    fn call_handler(&mut self, pid: Pid, tid: Pid, mut blocked: u64) -> io::Result<()> {
        let free = self
            .process(pid)
            .map_or(0, |process| process.page + vdso::FREE);
        let Some(task) = self.task(tid) else {
            return Ok(());
        };
        task.interrupted = None;
        let info = ptrace::getsiginfo(tid)?;
        let signal = info.si_signo;
        let stand_in = STAND_IN as i32;

        let mut thread = Borrowed::new(tid)?;
        // Calls such as `sigsuspend` have a set of their own, which ends here.
        let blocked_afterwards = thread.block(u64::MAX, free)?;
        let mut missed = thread.raise_missed()?;
        for info in &mut missed {
            *info = task.original(info.si_signo).unwrap_or(*info);
        }
        task.raised_again.extend(missed);
        let action = Action::swap(&mut thread, signal, None, free)?;
        let lent = Action {
            flags: action.flags | libc::SA_SIGINFO as u64,
            blocked: u64::MAX,
            ..action
        };
        let original = Action::swap(&mut thread, stand_in, Some(lent), free)?;
        thread.raise(stand_in)?;
        thread.block(!bit(stand_in), free)?;
        let mut registers = thread.registers;
        thread.restore()?;
        // The calls above made the kernel forget an interrupted call.
        if let Some(ended) = task.ended.take()
            && registers.interrupted_call(tid).is_some()
            && registers.stack() == ended.stack()
            && action.interrupts(ended.result())
        {
            registers = ended;
            registers.answer(-i64::from(libc::EINTR));
        }
        enter_handler(tid, registers, info)?;

        let mut thread = Borrowed::new(tid)?;
        let [_, info_at, context, ..] = thread.registers.arguments();
        thread.registers.set_first_argument(signal as u64);
        memory::write(tid, info_at, &signal.to_ne_bytes())?;
        memory::write(
            tid,
            context + BLOCKED_IN_CONTEXT,
            &blocked_afterwards.to_ne_bytes(),
        )?;
        // The C library accepts its own signals only from the process that `getpid` returns.
        if memory::read_u32(tid, info_at + SENDER)? == self.root.as_raw() as u32 {
            memory::write(tid, info_at + SENDER, &(self.number as u32).to_ne_bytes())?;
        }
        Action::swap(&mut thread, stand_in, Some(original), free)?;
        if action.has(libc::SA_RESETHAND) {
            Action::swap(&mut thread, signal, Some(Action::default()), free)?;
        }
        if !action.has(libc::SA_NODEFER) {
            blocked |= bit(signal);
        }
        thread.block(blocked | action.blocked, free)?;
        thread.restore()
    }
}

/// Delivers the pending stand-in, and stops the thread before the first instruction of the handler.
fn enter_handler(tid: Pid, registers: Registers, mut info: siginfo_t) -> io::Result<()> {
    let expect = |signal: Signal| match stops::wait_for(tid)? {
        Stop::Signal(found) if found == signal as i32 => Ok(()),
        stop => Err(stop.unexpected()),
    };
    ptrace::cont(tid, None)?;
    expect(STAND_IN)?;
    registers.set(tid)?;
    info.si_signo = STAND_IN as i32;
    ptrace::setsiginfo(tid, &info)?;
    ptrace::step(tid, STAND_IN)?;
    expect(Signal::SIGTRAP)
}

//! Lets a stopped thread do system calls for the tracer.

use std::io;

use nix::libc::{self, siginfo_t};
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::arch::{self, Registers};
use super::memory;
use super::stops::{self, Stop};

/// The bytes below the stack pointer that a function may use.
const RED_ZONE: u64 = 128;

/// A thread whose next instruction is a system call, until the tracer gives the thread back. No other
/// thread of its process may run in the meantime.
pub(super) struct Borrowed {
    pub(super) tid: Pid,
    /// The registers with which the thread continues.
    pub(super) registers: Registers,
    code: Vec<u8>,
    /// The signals that arrived in the meantime. The thread has not received them.
    signals: Vec<siginfo_t>,
}

impl Borrowed {
    /// Borrows a thread that has stopped at the end of a system call, or for a signal.
    pub(super) fn new(tid: Pid) -> io::Result<Borrowed> {
        let registers = Registers::read(tid)?;
        let mut code = vec![0; arch::CALL.len()];
        memory::read(tid, registers.instruction(), &mut code)?;
        memory::force(tid, registers.instruction(), arch::CALL)?;
        Ok(Borrowed {
            tid,
            registers,
            code,
            signals: Vec::new(),
        })
    }

    /// Does a system call, and returns its result. Missing arguments are 0.
    pub(super) fn call(&mut self, number: i64, arguments: &[u64]) -> io::Result<u64> {
        let mut all = [0; 6];
        all[..arguments.len()].copy_from_slice(arguments);
        self.registers.calling(number, all).set(self.tid)?;
        self.run_to_call()?;
        // After a signal, the kernel may have prepared the restart of an interrupted call.
        let mut started = Registers::read(self.tid)?;
        started.replace_call(number, all);
        started.set(self.tid)?;
        self.run_to_call()?;
        match Registers::read(self.tid)?.result() {
            error @ -4095..0 => Err(io::Error::from_raw_os_error(-error as i32)),
            result => Ok(result as u64),
        }
    }

    /// Sets the signals that the thread blocks, and returns the former ones. Uses 8 bytes at `free`.
    pub(super) fn block(&mut self, signals: u64, free: u64) -> io::Result<u64> {
        memory::write(self.tid, free, &signals.to_ne_bytes())?;
        self.call(
            libc::SYS_rt_sigprocmask,
            &[libc::SIG_SETMASK as u64, free, free, 8],
        )?;
        memory::read_u64(self.tid, free)
    }

    /// Sends a signal to the thread.
    pub(super) fn raise(&mut self, signal: i32) -> io::Result<()> {
        self.call(libc::SYS_tkill, &[self.tid.as_raw() as u64, signal as u64])
            .map(drop)
    }

    /// Sends the signals that arrived in the meantime again, and returns them. The thread must block them.
    pub(super) fn raise_missed(&mut self) -> io::Result<Vec<siginfo_t>> {
        let signals = std::mem::take(&mut self.signals);
        for signal in &signals {
            self.raise(signal.si_signo)?;
        }
        Ok(signals)
    }

    /// Restores the code and the registers.
    pub(super) fn restore(mut self) -> io::Result<()> {
        if !self.signals.is_empty() {
            let free = (self.registers.stack() - RED_ZONE - 8) & !15;
            let blocked = self.block(u64::MAX, free)?;
            self.raise_missed()?;
            self.block(blocked, free)?;
        }
        memory::force(self.tid, self.registers.instruction(), &self.code)?;
        Ok(self.registers.set(self.tid)?)
    }

    fn run_to_call(&mut self) -> io::Result<()> {
        self.signals.extend(run_to_call(self.tid)?);
        Ok(())
    }
}

/// Runs a thread to the next start or end of a system call. Returns the signals that it would have received.
pub(super) fn run_to_call(tid: Pid) -> io::Result<Vec<siginfo_t>> {
    let mut signals = Vec::new();
    loop {
        ptrace::syscall(tid, None)?;
        match stops::wait_for(tid)? {
            Stop::Call => return Ok(signals),
            // The watch interrupts processes that run for long.
            Stop::Signal(libc::SIGSTOP) | Stop::Event(libc::PTRACE_EVENT_SECCOMP) => {}
            Stop::Signal(_) => signals.push(ptrace::getsiginfo(tid)?),
            stop => return Err(stop.unexpected()),
        }
    }
}

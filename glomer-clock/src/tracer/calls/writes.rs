//! Large writes to the program's output.
//!
//! The tracer must interrupt a thread that waits for a full pipe. The kernel would then return a part of a
//! blocking write, which many programs do not expect. So the tracer copies these bytes itself.

use std::io;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use crate::tracer::arch::Registers;
use crate::tracer::pipes::Output;
use crate::tracer::{Tracer, ignore_killed, memory};

pub(in crate::tracer) const WRITES: [i64; 2] = [libc::SYS_write, libc::SYS_writev];

impl Tracer {
    /// Handles the start of a write. The thread runs on, so the size of a write does not change the order of
    /// threads.
    pub(super) fn write(&mut self, tid: Pid, pid: Pid, registers: Registers) -> io::Result<()> {
        self.write_output(tid, pid, registers)?;
        ignore_killed(ptrace::cont(tid, None))
    }

    /// Executes a write if its file is the program's output. Returns whether it did.
    pub(in crate::tracer) fn write_output(
        &mut self,
        tid: Pid,
        pid: Pid,
        mut registers: Registers,
    ) -> io::Result<bool> {
        // A few large writes take long, and can fill a log that the caller must truncate.
        self.is_slow = true;
        let file = self.file(pid, registers.arguments()[0]);
        if let Some(file) = file
            && self.output.is_written_by(&file)?
        {
            // Earlier writes come first.
            self.output.take()?;
            let before = self.output.bytes.len();
            if copy(pid, &registers, &mut self.output).is_some() {
                registers.answer((self.output.bytes.len() - before) as i64);
                ignore_killed(registers.set(tid))?;
                return Ok(true);
            }
            self.output.bytes.truncate(before);
        }
        Ok(false)
    }
}

/// Appends the bytes of a write. Returns `None` if they exceed the limit or the arguments are invalid.
fn copy(pid: Pid, registers: &Registers, output: &mut Output) -> Option<()> {
    let [_, at, count, ..] = registers.arguments();
    let mut add = |at: u64, count: u64| {
        let bytes = output.admits(count).then_some(&mut output.bytes)?;
        let start = bytes.len();
        bytes.resize(start + count as usize, 0);
        memory::read(pid, at, &mut bytes[start..]).ok()
    };
    if registers.call() == libc::SYS_write {
        add(at, count)?;
    } else if count <= libc::UIO_MAXIOV as u64 {
        // An `iovec` is an address and a length.
        let word = |index: u64| memory::read_u64(pid, at.checked_add(8 * index)?).ok();
        for part in 0..count {
            add(word(2 * part)?, word(2 * part + 1)?)?;
        }
    } else {
        return None;
    }
    Some(())
}

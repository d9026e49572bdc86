//! Stops a thread at an instruction, by replacing that instruction while the thread runs.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use nix::unistd::Pid;

use super::arch::{BREAK, can_break_after};
use super::memory;

/// The number of bytes that identify an instruction. They end with those that a breakpoint replaces.
const CODE: usize = 32;

/// An instruction that can have a breakpoint.
#[derive(Clone, Copy)]
pub(super) struct Site {
    pub(super) address: u64,
    code: [u8; CODE],
}

impl Site {
    /// Returns `None` unless the instruction comes from a file. A runtime may move or rewrite the code that it generates.
    pub(super) fn new(tid: Pid, address: u64) -> Option<Site> {
        let mut mappings = memory::mappings(tid).ok()?.into_iter();
        mappings.find(|mapping| mapping.is_code_of_file && mapping.range.contains(&address))?;
        let code = code_at(tid, address)?;
        can_break_after(&code).then_some(Site { address, code })
    }

    /// Sets the breakpoint, unless the program has replaced the code.
    pub(super) fn set(&self, tid: Pid) -> Option<Breakpoint> {
        code_at(tid, self.address).filter(|code| *code == self.code)?;
        let memory = memory::open_to_write(tid).ok()?;
        memory.write_all_at(BREAK, self.address).ok()?;
        Some(Breakpoint {
            site: *self,
            memory,
        })
    }

    fn restore(&self, memory: &File) -> io::Result<()> {
        memory.write_all_at(&self.code[CODE - BREAK.len()..], self.address)
    }
}

fn code_at(tid: Pid, address: u64) -> Option<[u8; CODE]> {
    memory::read_exact(tid, address + BREAK.len() as u64 - CODE as u64).ok()
}

/// A breakpoint, until it is dropped.
pub(super) struct Breakpoint {
    site: Site,
    /// Stays with the old program if the process starts another one.
    memory: File,
}

impl Breakpoint {
    /// Removes the breakpoint from a new process, which has a copy of its parent's memory.
    pub(super) fn remove_from(&self, child: Pid) {
        // Writing fails only if the child was killed.
        let _ = memory::open_to_write(child).and_then(|memory| self.site.restore(&memory));
    }
}

impl Drop for Breakpoint {
    fn drop(&mut self) {
        // Writing fails only if the program is gone.
        let _ = self.site.restore(&self.memory);
    }
}

//! Prepares a process that starts a program.

use std::io;

use nix::libc;
use nix::unistd::Pid;

use super::arch;
use super::borrowed::{Borrowed, run_to_call};
use super::filter;
use super::memory;
use super::rng::Rng;
use super::vdso;

/// Entries of the auxiliary vector.
const AT_NULL: u64 = 0;
const AT_IGNORE: u64 = 1;
const AT_RANDOM: u64 = 25;
const AT_SYSINFO_EHDR: u64 = 33;
/// The maximum size of the pointers to arguments and environment variables on the stack, in bytes.
const STACK_LIMIT: usize = 1 << 20;

/// Prepares a process that has just started a program, and returns the address of its clock page, and
/// whether its vDSO reads that page.
/// Installs the system call filter in the first process, whose number the program sees as `number`.
/// Later ones inherit the filter.
pub(super) fn prepare(pid: Pid, rng: &mut Rng, number: Option<u64>) -> io::Result<(u64, bool)> {
    // Continue to the end of `execve`. From there on, the kernel keeps changes to registers.
    run_to_call(pid)?;
    let mut thread = Borrowed::new(pid)?;
    let stack = thread.registers.stack();
    let protection = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as u64;
    let nowhere = u64::MAX;
    let page = thread.call(
        libc::SYS_mmap,
        &[0, vdso::PAGE, protection, flags, nowhere, 0],
    )?;
    // Let instructions that read the time-stamp counter cause a signal, which the tracer handles.
    let trapped = thread.call(libc::SYS_prctl, &arch::TRAP_COUNTER);
    if arch::CAN_TRAP_COUNTER {
        trapped?;
    }
    if let Some(number) = number {
        thread.call(libc::SYS_prctl, &[libc::PR_SET_NO_NEW_PRIVS as u64, 1])?;
        filter::install(&mut thread, number, page)?;
    }
    thread.restore()?;
    let mut has_clock = true;
    for (kind, value, at) in auxiliary(pid, stack)? {
        match kind {
            AT_RANDOM => {
                let mut bytes = [0; 16];
                rng.fill(&mut bytes);
                memory::write(pid, value, &bytes)?;
            }
            AT_SYSINFO_EHDR if !vdso::replace(pid, value, page)? => {
                has_clock = false;
                memory::write(pid, at, &AT_IGNORE.to_ne_bytes())?;
            }
            _ => {}
        }
    }
    Ok((page, has_clock))
}

/// Returns the auxiliary vector, which follows arguments and environment on the stack. Each entry
/// contains its type, value and address.
fn auxiliary(pid: Pid, stack: u64) -> io::Result<Vec<(u64, u64, u64)>> {
    let bytes = memory::read_to_end(pid, stack, STACK_LIMIT)?;
    let words = bytes.as_chunks().0.iter().copied().map(u64::from_ne_bytes);
    let mut words = (stack..).step_by(8).zip(words);
    let arguments = words.next().map_or(0, |(_, count)| count as usize);
    words.nth(arguments);
    words.find(|(_, word)| *word == 0);
    let mut entries = Vec::new();
    while let (Some((at, kind)), Some((_, value))) = (words.next(), words.next()) {
        if kind == AT_NULL {
            return Ok(entries);
        }
        entries.push((kind, value, at));
    }
    Err(io::Error::other(
        "too many arguments and environment variables",
    ))
}

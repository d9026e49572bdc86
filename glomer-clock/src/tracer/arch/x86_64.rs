//! x86-64.

use std::io;

use nix::libc::{self, user_regs_struct};
use nix::sys::ptrace;
use nix::unistd::Pid;
use seccompiler::TargetArch;

use crate::tracer::memory;

pub(in crate::tracer) const TARGET: TargetArch = TargetArch::x86_64;

/// The instruction for a system call.
pub(in crate::tracer) const CALL: &[u8] = &[0x0f, 0x05];

/// The instruction for a breakpoint.
pub(in crate::tracer) const BREAK: &[u8] = &[0xcc];

/// Returns whether the instruction at the end of this code works with a breakpoint.
pub(in crate::tracer) fn can_break_after(_: &[u8]) -> bool {
    true
}

/// The offset of the blocked signals in a `ucontext_t`.
pub(in crate::tracer) const BLOCKED_IN_CONTEXT: u64 = 296;

/// The size of an event of `epoll_wait`, whose data comes last.
pub(in crate::tracer) const EVENT_SIZE: usize = 12;

/// System calls that newer processors lack.
pub(in crate::tracer) mod old {
    pub(in crate::tracer) use nix::libc::{
        SYS_alarm, SYS_creat, SYS_epoll_wait, SYS_getpgrp, SYS_link, SYS_lstat, SYS_mkdir,
        SYS_open, SYS_pause, SYS_poll, SYS_rename, SYS_rmdir, SYS_select, SYS_signalfd, SYS_stat,
        SYS_symlink, SYS_time, SYS_unlink,
    };
}

/// System calls that the crate `libc` does not name on all processors.
pub(in crate::tracer) mod unnamed {
    pub(in crate::tracer) use nix::libc::{SYS_renameat, SYS_sendfile};
}

/// The bytes of the instructions that read the processor's time-stamp counter.
const RDTSC: [u8; 2] = [0x0f, 0x31];
const RDTSCP: [u8; 3] = [0x0f, 0x01, 0xf9];

/// The last byte of the instruction that pushes the flags.
const PUSHF: u8 = 0x9c;
/// The flag that makes the processor stop after each instruction.
const TRAP_FLAG: u64 = 1 << 8;

/// The registers of a stopped thread.
#[derive(Clone, Copy)]
pub(in crate::tracer) struct Registers(user_regs_struct);

impl Registers {
    pub(in crate::tracer) fn read(tid: Pid) -> nix::Result<Registers> {
        ptrace::getregs(tid).map(Registers)
    }

    pub(in crate::tracer) fn set(&self, tid: Pid) -> nix::Result<()> {
        ptrace::setregs(tid, self.0)
    }

    /// Returns the number of the current system call.
    pub(in crate::tracer) fn call(&self) -> i64 {
        self.0.orig_rax as i64
    }

    /// Returns the arguments of the current system call, at its start.
    pub(in crate::tracer) fn arguments(&self) -> [u64; 6] {
        let regs = &self.0;
        [regs.rdi, regs.rsi, regs.rdx, regs.r10, regs.r8, regs.r9]
    }

    /// Returns the result of the current system call, at its end.
    pub(in crate::tracer) fn result(&self) -> i64 {
        self.0.rax as i64
    }

    /// Replaces the system call that is about to start by its result.
    pub(in crate::tracer) fn answer(&mut self, result: i64) {
        // No system call has this number, so the kernel skips the call.
        self.0.orig_rax = u64::MAX;
        self.0.rax = result as u64;
    }

    /// Replaces the system call that is about to start by the one of `before`.
    pub(in crate::tracer) fn call_again(&mut self, before: &Registers) {
        *self = *before;
    }

    /// Replaces the system call that is about to start by another one.
    pub(in crate::tracer) fn replace_call(&mut self, number: i64, arguments: [u64; 6]) {
        *self = self.calling(0, arguments);
        self.0.orig_rax = number as u64;
        self.0.rax = -i64::from(libc::ENOSYS) as u64;
    }

    /// Returns the registers at the end of a system call with the arguments that it had before they
    /// were replaced. `None` if they are the same.
    pub(in crate::tracer) fn with_arguments_of(&self, begun: &Registers) -> Option<Registers> {
        let registers = Registers(user_regs_struct {
            rax: self.0.rax,
            orig_rax: self.0.orig_rax,
            ..self.calling(0, begun.arguments()).0
        });
        (self.arguments() != begun.arguments()).then_some(registers)
    }

    /// Turns the start of a system call into its end, after a signal has interrupted it.
    pub(in crate::tracer) fn interrupt(&mut self) {
        // The kernel starts the call again, unless the program has a handler for a signal.
        self.0.rax = -514_i64 as u64;
    }

    /// Returns the registers for a system call, if the next instruction is [`CALL`].
    pub(in crate::tracer) fn calling(&self, number: i64, arguments: [u64; 6]) -> Registers {
        let [rdi, rsi, rdx, r10, r8, r9] = arguments;
        Registers(user_regs_struct {
            rax: number as u64,
            rdi,
            rsi,
            rdx,
            r10,
            r8,
            r9,
            ..self.0
        })
    }

    /// Sets the first argument of a function that is about to start.
    pub(in crate::tracer) fn set_first_argument(&mut self, value: u64) {
        self.0.rdi = value;
    }

    pub(in crate::tracer) fn instruction(&self) -> u64 {
        self.0.rip
    }

    /// Returns the registers that a thread had before it ran into [`BREAK`].
    pub(in crate::tracer) fn before_break(mut self) -> Registers {
        self.0.rip = self.0.rip.wrapping_sub(BREAK.len() as u64);
        self
    }

    pub(in crate::tracer) fn stack(&self) -> u64 {
        self.0.rsp
    }

    /// Returns the system call that a signal interrupted, and that the kernel will restart.
    pub(in crate::tracer) fn interrupted_call(&self, _: Pid) -> Option<i64> {
        // The kernel marks the calls to restart with these results, and a call that may not wait
        // with -513.
        let restarts = (-516..=-512).contains(&self.result()) && self.result() != -513;
        (self.call() >= 0 && restarts).then(|| self.call())
    }

    /// Emulates an instruction that reads the time-stamp counter. Returns `None` if the next
    /// instruction is another one.
    pub(in crate::tracer) fn read_counter(&self, tid: Pid, nanos: u64) -> Option<Registers> {
        let code = memory::read_exact::<3>(tid, self.0.rip).ok()?;
        let mut after = *self;
        if code[..2] == RDTSC {
            after.0.rip += RDTSC.len() as u64;
        } else if code == RDTSCP {
            after.0.rip += RDTSCP.len() as u64;
            after.0.rcx = 0;
        } else {
            return None;
        }
        after.0.rax = nanos & 0xffff_ffff;
        after.0.rdx = nanos >> 32;
        Some(after)
    }

    /// Removes the traces of a single step from the state `before` to this one. A program that kept
    /// the trap flag of the step would later die of `SIGTRAP`.
    pub(in crate::tracer) fn hide_step(&mut self, before: &Registers, tid: Pid) -> io::Result<()> {
        if before.0.eflags & TRAP_FLAG != 0 {
            return Ok(());
        }
        if self.0.eflags & TRAP_FLAG != 0 {
            // From a `popf` on, the kernel takes its own flag for that of the program.
            self.0.eflags &= !TRAP_FLAG;
            self.set(tid)?;
        }
        let length = self.0.rip.wrapping_sub(before.0.rip);
        let has_pushed = matches!(before.0.rsp.wrapping_sub(self.0.rsp), 2 | 8);
        if !has_pushed || !(1..=2).contains(&length) {
            return Ok(());
        }
        let code = &mut [0; 2][..length as usize];
        memory::read(tid, before.0.rip, code)?;
        // `pushf` may have a prefix for the size of its operand.
        if matches!(code, [PUSHF] | [0x66 | 0x40..=0x4f, PUSHF]) {
            let flags = u16::from_ne_bytes(memory::read_exact(tid, self.0.rsp)?);
            memory::write(
                tid,
                self.0.rsp,
                &(flags & !(TRAP_FLAG as u16)).to_ne_bytes(),
            )?;
        }
        Ok(())
    }

    /// Returns whether two states of a thread are the same, apart from registers for floating-point
    /// numbers.
    pub(in crate::tracer) fn equals(&self, other: &Registers) -> bool {
        let words = |regs: &user_regs_struct| {
            [
                regs.rax,
                regs.rbx,
                regs.rcx,
                regs.rdx,
                regs.rsi,
                regs.rdi,
                regs.rbp,
                regs.rsp,
                regs.r8,
                regs.r9,
                regs.r10,
                regs.r11,
                regs.r12,
                regs.r13,
                regs.r14,
                regs.r15,
                regs.eflags,
            ]
        };
        self.0.rip == other.0.rip && words(&self.0) == words(&other.0)
    }

    /// Returns whether the next instruction computes with floating-point numbers.
    pub(in crate::tracer) fn computes_with_floats(&self, tid: Pid) -> bool {
        let code = memory::read_exact::<8>(tid, self.0.rip).unwrap_or_default();
        let prefixes = [0x66, 0xf2, 0xf3];
        let mut code = code
            .iter()
            .skip_while(|byte| prefixes.contains(byte))
            .peekable();
        code.next_if(|byte| (0x40..0x50).contains(*byte));
        let (table, operation) = match code.copied().collect::<Vec<u8>>()[..] {
            // The old coprocessor.
            [0xd8..=0xdf, ..] => return true,
            [0x0f, operation, ..] | [0xc5, _, operation, ..] => (1, operation),
            [0xc4, table, _, operation, ..] | [0x62, table, _, _, operation, ..] => {
                (table & 7, operation)
            }
            _ => return false,
        };
        // Only arithmetic counts, because most loops copy or clear memory with these registers.
        matches!(
            (table, operation),
            (1, 0x51..=0x53 | 0x58..=0x5f | 0xd4 | 0xf8..=0xfe) | (2, 0x96..=0xbf)
        )
    }
}

/// The functions of the vDSO, each with code that replaces it. Numbers in square brackets are
/// offsets in the [clock page](crate::tracer::vdso::page).
pub(in crate::tracer) const FUNCTIONS: &[(&[u8], &[u8])] = &[
    (b"__vdso_clock_gettime", CLOCK_GETTIME),
    (b"__vdso_gettimeofday", GETTIMEOFDAY),
    (b"__vdso_time", TIME),
    (b"__vdso_getcpu", GETCPU),
];

/// Returns code of at most `room` bytes that jumps `distance` bytes past its start.
pub(in crate::tracer) fn jump(distance: u64, room: u64) -> Option<Vec<u8>> {
    let offset = u32::try_from(distance.checked_sub(5)?).ok()?;
    (room >= 5).then(|| [&[0xe9], &offset.to_le_bytes()[..]].concat())
}

/// A function that runtimes look up, and can do without.
pub(in crate::tracer) const GETRANDOM: &[u8] = b"__vdso_getrandom";

/// ```asm
///     cmp edi, 7
///     ja call
///     movabs rax, PLACEHOLDER
///     mov rcx, [rax]
///     inc rcx
///     cmp rcx, [rax + 8]
///     ja call
///     mov [rax], rcx
///     shl rcx, 11
///     shl edi, 4
///     add rcx, [rax + rdi + 72]
///     mov [rsi + 8], rcx
///     mov rcx, [rax + rdi + 64]
///     mov [rsi], rcx
///     xor eax, eax
///     ret
/// call:
///     mov eax, 228
///     syscall
///     ret
/// ```
const CLOCK_GETTIME: &[u8] = &[
    0x83, 0xff, 0x07, 0x77, 0x34, 0x48, 0xb8, 0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11, 0x48,
    0x8b, 0x08, 0x48, 0xff, 0xc1, 0x48, 0x3b, 0x48, 0x08, 0x77, 0x1e, 0x48, 0x89, 0x08, 0x48, 0xc1,
    0xe1, 0x0b, 0xc1, 0xe7, 0x04, 0x48, 0x03, 0x4c, 0x38, 0x48, 0x48, 0x89, 0x4e, 0x08, 0x48, 0x8b,
    0x4c, 0x38, 0x40, 0x48, 0x89, 0x0e, 0x31, 0xc0, 0xc3, 0xb8, 0xe4, 0x00, 0x00, 0x00, 0x0f, 0x05,
    0xc3,
];

/// ```asm
///     test rsi, rsi
///     jz time
///     mov qword ptr [rsi], 0
/// time:
///     test rdi, rdi
///     jz done
///     movabs rsi, PLACEHOLDER
///     mov rax, [rsi]
///     inc rax
///     cmp rax, [rsi + 8]
///     ja call
///     mov [rsi], rax
///     shl rax, 11
///     add rax, [rsi + 72]
///     xor edx, edx
///     mov ecx, 1000
///     div rcx
///     mov [rdi + 8], rax
///     mov rax, [rsi + 64]
///     mov [rdi], rax
/// done:
///     xor eax, eax
///     ret
/// call:
///     mov eax, 96
///     xor esi, esi
///     syscall
///     ret
/// ```
const GETTIMEOFDAY: &[u8] = &[
    0x48, 0x85, 0xf6, 0x74, 0x07, 0x48, 0xc7, 0x06, 0x00, 0x00, 0x00, 0x00, 0x48, 0x85, 0xff, 0x74,
    0x36, 0x48, 0xbe, 0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11, 0x48, 0x8b, 0x06, 0x48, 0xff,
    0xc0, 0x48, 0x3b, 0x46, 0x08, 0x77, 0x23, 0x48, 0x89, 0x06, 0x48, 0xc1, 0xe0, 0x0b, 0x48, 0x03,
    0x46, 0x48, 0x31, 0xd2, 0xb9, 0xe8, 0x03, 0x00, 0x00, 0x48, 0xf7, 0xf1, 0x48, 0x89, 0x47, 0x08,
    0x48, 0x8b, 0x46, 0x40, 0x48, 0x89, 0x07, 0x31, 0xc0, 0xc3, 0xb8, 0x60, 0x00, 0x00, 0x00, 0x31,
    0xf6, 0x0f, 0x05, 0xc3,
];

/// ```asm
///     movabs rax, PLACEHOLDER
///     mov rax, [rax + 64]
///     test rdi, rdi
///     jz done
///     mov [rdi], rax
/// done:
///     ret
/// ```
const TIME: &[u8] = &[
    0x48, 0xb8, 0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11, 0x48, 0x8b, 0x40, 0x40, 0x48, 0x85,
    0xff, 0x74, 0x03, 0x48, 0x89, 0x07, 0xc3,
];

/// Always returns the first processor:
///
/// ```asm
///     xor eax, eax
///     test rdi, rdi
///     jz node
///     mov [rdi], eax
/// node:
///     test rsi, rsi
///     jz done
///     mov [rsi], eax
/// done:
///     ret
/// ```
const GETCPU: &[u8] = &[
    0x31, 0xc0, 0x48, 0x85, 0xff, 0x74, 0x02, 0x89, 0x07, 0x48, 0x85, 0xf6, 0x74, 0x02, 0x89, 0x06,
    0xc3,
];

/// Whether each kernel can do the request below.
pub(in crate::tracer) const CAN_TRAP_COUNTER: bool = true;

/// The request of `prctl` that makes instructions which read the counter cause a signal.
pub(in crate::tracer) const TRAP_COUNTER: [u64; 2] =
    [libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64];

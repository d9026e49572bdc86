//! 64-bit Arm.

mod system_call;

use nix::libc::{self, user_regs_struct};
use nix::sys::ptrace;
use nix::unistd::Pid;
use seccompiler::TargetArch;

use crate::tracer::memory;

pub(in crate::tracer) const TARGET: TargetArch = TargetArch::aarch64;

/// The instruction for a system call.
pub(in crate::tracer) const CALL: &[u8] = &[0x01, 0x00, 0x00, 0xd4];

/// The instruction for a breakpoint.
pub(in crate::tracer) const BREAK: &[u8] = &[0x00, 0x00, 0x20, 0xd4];

/// Returns whether the instruction at the end of this code works with a breakpoint. After an exclusive
/// load, each stop makes the store fail, so an atomic operation would never end.
pub(in crate::tracer) fn can_break_after(code: &[u8]) -> bool {
    let is_exclusive_load = |word: &[u8; 4]| u32::from_le_bytes(*word) & 0x3fc0_0000 == 0x0840_0000;
    !code.as_chunks().0.iter().any(is_exclusive_load)
}

/// The offset of the blocked signals in a `ucontext_t`.
pub(in crate::tracer) const BLOCKED_IN_CONTEXT: u64 = 40;

/// The size of an event of `epoll_wait`, whose data comes last.
pub(in crate::tracer) const EVENT_SIZE: usize = 16;

/// System calls that this processor lacks. No call has a negative number.
pub(in crate::tracer) mod old {
    #![allow(non_upper_case_globals)]

    pub(in crate::tracer) const SYS_alarm: i64 = -2;
    pub(in crate::tracer) const SYS_epoll_wait: i64 = -3;
    pub(in crate::tracer) const SYS_getpgrp: i64 = -4;
    pub(in crate::tracer) const SYS_open: i64 = -5;
    pub(in crate::tracer) const SYS_pause: i64 = -6;
    pub(in crate::tracer) const SYS_poll: i64 = -7;
    pub(in crate::tracer) const SYS_select: i64 = -8;
    pub(in crate::tracer) const SYS_signalfd: i64 = -9;
    pub(in crate::tracer) const SYS_time: i64 = -10;
    pub(in crate::tracer) const SYS_lstat: i64 = -11;
    pub(in crate::tracer) const SYS_stat: i64 = -12;
    pub(in crate::tracer) const SYS_creat: i64 = -13;
    pub(in crate::tracer) const SYS_link: i64 = -14;
    pub(in crate::tracer) const SYS_mkdir: i64 = -15;
    pub(in crate::tracer) const SYS_rename: i64 = -16;
    pub(in crate::tracer) const SYS_rmdir: i64 = -17;
    pub(in crate::tracer) const SYS_symlink: i64 = -18;
    pub(in crate::tracer) const SYS_unlink: i64 = -19;
}

/// System calls that the crate `libc` does not name on all processors.
pub(in crate::tracer) mod unnamed {
    #![allow(non_upper_case_globals)]

    pub(in crate::tracer) const SYS_renameat: i64 = 38;
    pub(in crate::tracer) const SYS_sendfile: i64 = 71;
}

/// The register with the number of a system call. Its arguments are in the first ones, and its
/// result replaces the first argument.
const NUMBER: usize = 8;

/// The registers of a stopped thread.
#[derive(Clone, Copy)]
pub(in crate::tracer) struct Registers {
    general: user_regs_struct,
    /// The system call to start instead of the current one.
    instead: Option<i32>,
}

impl Registers {
    pub(in crate::tracer) fn read(tid: Pid) -> nix::Result<Registers> {
        Ok(Registers {
            general: ptrace::getregs(tid)?,
            instead: None,
        })
    }

    pub(in crate::tracer) fn set(&self, tid: Pid) -> nix::Result<()> {
        ptrace::setregs(tid, self.general)?;
        match self.instead {
            Some(number) => system_call::set(tid, number),
            None => Ok(()),
        }
    }

    /// Returns the number of the current system call.
    pub(in crate::tracer) fn call(&self) -> i64 {
        self.general.regs[NUMBER] as i64
    }

    /// Returns the arguments of the current system call, at its start.
    pub(in crate::tracer) fn arguments(&self) -> [u64; 6] {
        let [a, b, c, d, e, f, ..] = self.general.regs;
        [a, b, c, d, e, f]
    }

    /// Returns the result of the current system call, at its end.
    pub(in crate::tracer) fn result(&self) -> i64 {
        self.general.regs[0] as i64
    }

    /// Replaces the system call that is about to start by its result.
    pub(in crate::tracer) fn answer(&mut self, result: i64) {
        // No system call has this number, so the kernel skips the call.
        self.instead = Some(-1);
        self.general.regs[0] = result as u64;
    }

    /// Replaces the system call that is about to start by the one of `before`.
    pub(in crate::tracer) fn call_again(&mut self, before: &Registers) {
        *self = *before;
        self.instead = Some(before.call() as i32);
    }

    /// Replaces the system call that is about to start by another one.
    pub(in crate::tracer) fn replace_call(&mut self, number: i64, arguments: [u64; 6]) {
        self.general.regs[..6].copy_from_slice(&arguments);
        self.instead = Some(number as i32);
    }

    /// Returns the registers at the end of a system call with the arguments that it had before they
    /// were replaced. `None` if they are the same.
    pub(in crate::tracer) fn with_arguments_of(&self, begun: &Registers) -> Option<Registers> {
        let mut registers = *self;
        registers.general.regs[1..6].copy_from_slice(&begun.general.regs[1..6]);
        (registers.arguments() != self.arguments()).then_some(registers)
    }

    /// Turns the start of a system call into its end, after a signal has interrupted it.
    pub(in crate::tracer) fn interrupt(&mut self) {
        // The kernel starts the call again, unless the program has a handler for a signal. It keeps
        // the first argument.
        self.general.regs[0] = -514_i64 as u64;
    }

    /// Returns the registers for a system call, if the next instruction is [`CALL`].
    pub(in crate::tracer) fn calling(&self, number: i64, arguments: [u64; 6]) -> Registers {
        let mut registers = *self;
        registers.general.regs[..6].copy_from_slice(&arguments);
        registers.general.regs[NUMBER] = number as u64;
        registers
    }

    /// Sets the first argument of a function that is about to start.
    pub(in crate::tracer) fn set_first_argument(&mut self, value: u64) {
        self.general.regs[0] = value;
    }

    pub(in crate::tracer) fn instruction(&self) -> u64 {
        self.general.pc
    }

    /// Returns the registers that a thread had before it ran into [`BREAK`], which changes none.
    pub(in crate::tracer) fn before_break(self) -> Registers {
        self
    }

    pub(in crate::tracer) fn stack(&self) -> u64 {
        self.general.sp
    }

    /// Returns the system call that a signal interrupted, and that the kernel will restart.
    pub(in crate::tracer) fn interrupted_call(&self, tid: Pid) -> Option<i64> {
        // The kernel has already gone back to the instruction. The thread may also be there for the
        // first time.
        let code = memory::read_exact::<4>(tid, self.general.pc).ok()?;
        (code == CALL).then(|| self.call())
    }

    /// Emulates an instruction that reads the processor's counter, or its frequency. Returns `None`
    /// if the next instruction is another one.
    pub(in crate::tracer) fn read_counter(&self, tid: Pid, nanos: u64) -> Option<Registers> {
        let code = memory::read_u32(tid, self.general.pc).ok()?;
        let value = match code & !31 {
            0xd53b_e040 | 0xd53b_e0c0 => nanos,
            0xd53b_e000 => 1_000_000_000,
            _ => return None,
        };
        let mut after = *self;
        after.general.pc += 4;
        // The last number means no register.
        if let Some(register) = after.general.regs.get_mut((code & 31) as usize) {
            *register = value;
        }
        Some(after)
    }

    /// Does nothing, because a program cannot see a single step on this processor.
    pub(in crate::tracer) fn hide_step(&mut self, _: &Registers, _: Pid) -> std::io::Result<()> {
        Ok(())
    }

    /// Returns whether two states of a thread are the same, apart from registers for floating-point
    /// numbers.
    pub(in crate::tracer) fn equals(&self, other: &Registers) -> bool {
        let one = &self.general;
        let two = &other.general;
        (one.pc, one.sp, one.pstate, one.regs) == (two.pc, two.sp, two.pstate, two.regs)
    }

    /// Returns whether the next instruction computes with floating-point numbers.
    pub(in crate::tracer) fn computes_with_floats(&self, tid: Pid) -> bool {
        let code = memory::read_u32(tid, self.general.pc).unwrap_or(0);
        code >> 25 & 7 == 7
    }
}

/// The functions of the vDSO, each with code that replaces it. Numbers after registers in square
/// brackets are offsets in the [clock page](crate::tracer::vdso::page).
pub(in crate::tracer) const FUNCTIONS: &[(&[u8], &[u8])] = &[
    (b"__kernel_clock_gettime", CLOCK_GETTIME),
    (b"__kernel_gettimeofday", GETTIMEOFDAY),
];

/// Returns code of at most `room` bytes that jumps `distance` bytes past its start.
pub(in crate::tracer) fn jump(distance: u64, room: u64) -> Option<Vec<u8>> {
    // `bti c` lets a call land on a guarded page. A function without room for it is on no such page.
    const BTI_C: u32 = 0xd503_245f;
    let branch = |distance: u64| (0x1400_0000 | (distance / 4) as u32).to_le_bytes();
    match room {
        8.. => Some([BTI_C.to_le_bytes(), branch(distance - 4)].concat()),
        4.. => Some(branch(distance).to_vec()),
        _ => None,
    }
}

/// A function that runtimes look up, and can do without.
pub(in crate::tracer) const GETRANDOM: &[u8] = b"__kernel_getrandom";

/// ```asm
///     hint #34
///     cmp w0, #7
///     b.hi 1f
///     ldr x9, 2f
///     ldp x10, x11, [x9]
///     add x10, x10, #1
///     cmp x10, x11
///     b.hi 1f
///     str x10, [x9]
///     add x9, x9, w0, uxtw #4
///     ldp x11, x12, [x9, #64]
///     add x12, x12, x10, lsl #11
///     stp x11, x12, [x1]
///     mov w0, #0
///     ret
/// 1:  mov x8, #113
///     svc #0
///     ret
/// 2:  .quad PLACEHOLDER
/// ```
const CLOCK_GETTIME: &[u8] = &[
    0x5f, 0x24, 0x03, 0xd5, 0x1f, 0x1c, 0x00, 0x71, 0xa8, 0x01, 0x00, 0x54, 0xe9, 0x01, 0x00, 0x58,
    0x2a, 0x2d, 0x40, 0xa9, 0x4a, 0x05, 0x00, 0x91, 0x5f, 0x01, 0x0b, 0xeb, 0x08, 0x01, 0x00, 0x54,
    0x2a, 0x01, 0x00, 0xf9, 0x29, 0x51, 0x20, 0x8b, 0x2b, 0x31, 0x44, 0xa9, 0x8c, 0x2d, 0x0a, 0x8b,
    0x2b, 0x30, 0x00, 0xa9, 0x00, 0x00, 0x80, 0x52, 0xc0, 0x03, 0x5f, 0xd6, 0x28, 0x0e, 0x80, 0xd2,
    0x01, 0x00, 0x00, 0xd4, 0xc0, 0x03, 0x5f, 0xd6, 0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11,
];

/// ```asm
///     hint #34
///     cbz x1, 1f
///     str xzr, [x1]
/// 1:  cbz x0, 2f
///     ldr x9, 4f
///     ldp x10, x11, [x9]
///     add x10, x10, #1
///     cmp x10, x11
///     b.hi 3f
///     str x10, [x9]
///     ldp x11, x12, [x9, #64]
///     add x12, x12, x10, lsl #11
///     mov x10, #1000
///     udiv x12, x12, x10
///     stp x11, x12, [x0]
/// 2:  mov w0, #0
///     ret
/// 3:  mov x1, #0
///     mov x8, #169
///     svc #0
///     ret
/// 4:  .quad PLACEHOLDER
/// ```
const GETTIMEOFDAY: &[u8] = &[
    0x5f, 0x24, 0x03, 0xd5, 0x41, 0x00, 0x00, 0xb4, 0x3f, 0x00, 0x00, 0xf9, 0x80, 0x01, 0x00, 0xb4,
    0x29, 0x02, 0x00, 0x58, 0x2a, 0x2d, 0x40, 0xa9, 0x4a, 0x05, 0x00, 0x91, 0x5f, 0x01, 0x0b, 0xeb,
    0x28, 0x01, 0x00, 0x54, 0x2a, 0x01, 0x00, 0xf9, 0x2b, 0x31, 0x44, 0xa9, 0x8c, 0x2d, 0x0a, 0x8b,
    0x0a, 0x7d, 0x80, 0xd2, 0x8c, 0x09, 0xca, 0x9a, 0x0b, 0x30, 0x00, 0xa9, 0x00, 0x00, 0x80, 0x52,
    0xc0, 0x03, 0x5f, 0xd6, 0x01, 0x00, 0x80, 0xd2, 0x28, 0x15, 0x80, 0xd2, 0x01, 0x00, 0x00, 0xd4,
    0xc0, 0x03, 0x5f, 0xd6, 0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11,
];

/// Whether each kernel can do the request below. Linux can since version 6.12.
pub(in crate::tracer) const CAN_TRAP_COUNTER: bool = false;

/// The request of `prctl` that makes instructions which read the counter cause a signal.
pub(in crate::tracer) const TRAP_COUNTER: [u64; 2] =
    [libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64];

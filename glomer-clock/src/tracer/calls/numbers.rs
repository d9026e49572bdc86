//! The number of the first process, from which programs derive random numbers.
//!
//! The program sees a number from the seed, larger than those of the kernel. Both numbers work as
//! arguments. Child processes and threads keep theirs, because their parents know them.

use std::io;

use nix::libc;
use nix::unistd::{Pid, getpgid, getsid};

use super::{Answer, Call};
use crate::tracer::arch::old;
use crate::tracer::rng::Rng;
use crate::tracer::{Tracer, memory, vdso};

/// The largest number of a process in the kernel.
const LARGEST: u64 = 1 << 22;

/// Calls with the number of a process, and the index of that argument. The filter selects them only
/// for the number of the first process.
pub(in crate::tracer) const NUMBERED: &[(i64, u8)] = &[
    (libc::SYS_getpriority, 1),
    (libc::SYS_pidfd_open, 0),
    (libc::SYS_prlimit64, 0),
    (libc::SYS_sched_getparam, 0),
    (libc::SYS_sched_getscheduler, 0),
    (libc::SYS_sched_setparam, 0),
    (libc::SYS_sched_setscheduler, 0),
    (libc::SYS_setpriority, 1),
];

/// Calls that stop in any case, and the number of arguments that are processes.
const ALWAYS: &[(i64, usize)] = &[
    (libc::SYS_getpgid, 1),
    (libc::SYS_getsid, 1),
    (libc::SYS_kill, 1),
    (libc::SYS_rt_sigqueueinfo, 1),
    (libc::SYS_rt_tgsigqueueinfo, 2),
    (libc::SYS_setpgid, 2),
    (libc::SYS_tgkill, 2),
    (libc::SYS_tkill, 1),
    (libc::SYS_wait4, 1),
];

/// Returns the number that a program sees for its first process.
pub(in crate::tracer) fn number(seed: u64) -> u64 {
    LARGEST + 2 + Rng::new(seed.rotate_left(32)).next() % 1_000_000
}

impl Tracer {
    /// Replaces the visible number of the first process in the arguments of a call. Returns whether
    /// there was any.
    pub(super) fn renumber(&self, call: &mut Call) -> io::Result<bool> {
        if matches!(call.number, libc::SYS_openat | old::SYS_open) {
            return self.rename(call);
        }
        let real = self.root.as_raw();
        let replace = |argument: &mut u64| {
            let is_it = self.number;
            let is_group = (self.number as i32).wrapping_neg();
            if *argument as u32 == is_it as u32 {
                *argument = real as u64;
            } else if *argument as i32 == is_group {
                *argument = i64::from(-real) as u64;
            } else {
                return false;
            }
            true
        };
        let arguments = &mut call.arguments;
        if let Some((_, index)) = NUMBERED.iter().find(|(number, _)| *number == call.number) {
            return Ok(replace(&mut arguments[usize::from(*index)]));
        }
        let always = ALWAYS.iter().find(|(number, _)| *number == call.number);
        let count = always.map_or(0, |(_, count)| *count);
        let mut any = false;
        for argument in &mut arguments[..count] {
            any |= replace(argument);
        }
        Ok(any)
    }

    /// Replaces the number in the name of a file in `/proc`.
    fn rename(&self, call: &mut Call) -> io::Result<bool> {
        let at = usize::from(call.number == libc::SYS_openat);
        let Ok(begin) = memory::read_exact::<6>(call.pid, call.arguments[at]) else {
            return Ok(false);
        };
        if &begin != b"/proc/" {
            return Ok(false);
        }
        let path = memory::read_to_end(call.pid, call.arguments[at], 256)?;
        let path = path.split(|byte| *byte == 0).next().unwrap_or_default();
        let prefix = format!("/proc/{}", self.number);
        let Some(rest) = path.strip_prefix(prefix.as_bytes()) else {
            return Ok(false);
        };
        let mut real = format!("/proc/{}", self.root).into_bytes();
        real.extend_from_slice(rest);
        real.push(0);
        let process = self
            .processes
            .iter()
            .find(|process| process.pid == call.pid);
        let Some(free) = process.map(|process| process.page + vdso::FREE) else {
            return Ok(false);
        };
        memory::write(call.pid, free, &real)?;
        call.arguments[at] = free;
        Ok(true)
    }

    /// Returns the number of a process as the program sees it.
    fn visible(&self, pid: Pid) -> i64 {
        if pid == self.root {
            self.number as i64
        } else if self.processes.iter().any(|process| process.pid == pid) {
            i64::from(pid.as_raw())
        } else {
            // The process that started the program, or one like it.
            self.number as i64 - 1
        }
    }

    pub(super) fn own_number(&self, call: &Call) -> Answer {
        let target = if call.number == libc::SYS_gettid {
            call.tid
        } else {
            call.pid
        };
        if target == self.root {
            Answer::Done(self.number as i64)
        } else {
            Answer::Call
        }
    }

    pub(super) fn parent_number(&self, call: &Call) -> Answer {
        let process = self
            .processes
            .iter()
            .find(|process| process.pid == call.pid);
        let parent = process.and_then(|process| process.parent);
        if parent.is_none_or(|parent| parent == self.root) {
            let parent = parent.unwrap_or(Pid::from_raw(0));
            Answer::Done(self.visible(parent))
        } else {
            Answer::Call
        }
    }

    pub(super) fn group_number(&self, call: &Call) -> Answer {
        let target = match call.arguments[0] as i32 {
            _ if call.number == old::SYS_getpgrp => call.pid,
            0 => call.pid,
            pid => Pid::from_raw(pid),
        };
        let group = if call.number == libc::SYS_getsid {
            getsid(Some(target))
        } else {
            getpgid(Some(target))
        };
        group.map_or(Answer::Call, |group| Answer::Done(self.visible(group)))
    }
}

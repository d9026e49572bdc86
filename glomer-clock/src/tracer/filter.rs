//! Selects the system calls that stop a program: those that read clocks, wait, return random
//! bytes, or write much. All others run at full speed.

use std::collections::BTreeMap;
use std::io;

use nix::libc::*;
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule,
};

use super::arch::{TARGET, old};
use super::borrowed::Borrowed;
use super::calls::NUMBERED;
use super::{memory, vdso};

const ALWAYS: &[i64] = &[
    SYS_accept,
    SYS_accept4,
    old::SYS_alarm,
    SYS_clock_gettime,
    SYS_clock_nanosleep,
    SYS_epoll_pwait2,
    SYS_futex,
    SYS_getcpu,
    SYS_getitimer,
    SYS_getpgid,
    old::SYS_getpgrp,
    SYS_getpid,
    SYS_getppid,
    SYS_getrandom,
    SYS_getsid,
    SYS_gettid,
    SYS_gettimeofday,
    SYS_io_uring_setup,
    SYS_kill,
    SYS_mq_timedreceive,
    SYS_mq_timedsend,
    SYS_msgrcv,
    SYS_msgsnd,
    SYS_nanosleep,
    old::SYS_open,
    SYS_openat,
    SYS_pidfd_send_signal,
    old::SYS_pause,
    SYS_ppoll,
    SYS_pselect6,
    SYS_read,
    SYS_readv,
    SYS_recvfrom,
    SYS_recvmmsg,
    SYS_recvmsg,
    SYS_restart_syscall,
    SYS_rseq,
    SYS_rt_sigqueueinfo,
    SYS_rt_sigsuspend,
    SYS_rt_sigtimedwait,
    SYS_rt_tgsigqueueinfo,
    SYS_sched_getaffinity,
    SYS_sched_setaffinity,
    SYS_sched_yield,
    old::SYS_select,
    SYS_semop,
    SYS_semtimedop,
    SYS_setitimer,
    SYS_setpgid,
    SYS_setsid,
    SYS_signalfd4,
    old::SYS_signalfd,
    SYS_sysinfo,
    SYS_tgkill,
    old::SYS_time,
    SYS_timer_delete,
    SYS_timer_gettime,
    SYS_timer_settime,
    SYS_timerfd_gettime,
    SYS_timerfd_settime,
    SYS_times,
    SYS_tkill,
    SYS_wait4,
    SYS_waitid,
];

/// Calls whose timeout is a number, and the index of that argument. With a timeout of 0, they do
/// not wait.
const UNLESS_ZERO: &[(i64, u8)] = &[
    (SYS_epoll_pwait, 3),
    (old::SYS_epoll_wait, 3),
    (old::SYS_poll, 2),
];

/// Installs the filter in the first process, whose number the program sees as `number`.
pub(super) fn install(thread: &mut Borrowed, number: u64, page: u64) -> io::Result<()> {
    add(thread, rules(number).map_err(io::Error::other)?, page)
}

/// Lets all threads of a process stop at these calls, too.
pub(super) fn extend(thread: &mut Borrowed, calls: &[i64], page: u64) -> io::Result<()> {
    add(thread, always(calls), page)
}

/// Lets all threads of a process stop at these calls, and where they map a file for all processes.
pub(super) fn extend_with_maps(thread: &mut Borrowed, calls: &[i64], page: u64) -> io::Result<()> {
    let flags = SeccompCmpOp::MaskedEq((MAP_SHARED | MAP_ANONYMOUS) as u64);
    let is_shared_file =
        SeccompCondition::new(3, SeccompCmpArgLen::Dword, flags, MAP_SHARED as u64)
            .and_then(|condition| SeccompRule::new(vec![condition]));
    let mut rules = always(calls);
    rules.insert(SYS_mmap, vec![is_shared_file.map_err(io::Error::other)?]);
    add(thread, rules, page)
}

/// The conditions under which a thread stops at each call.
type Rules = BTreeMap<i64, Vec<SeccompRule>>;

fn always(calls: &[i64]) -> Rules {
    calls.iter().map(|call| (*call, Vec::new())).collect()
}

/// Adds a filter, which the kernel reads from the free space of the clock page.
fn add(thread: &mut Borrowed, mut rules: Rules, page: u64) -> io::Result<()> {
    // Old calls that this processor lacks have negative numbers.
    rules.retain(|call, _| *call >= 0);
    let filter = SeccompFilter::new(rules, SeccompAction::Allow, SeccompAction::Trace(0), TARGET)
        .and_then(BpfProgram::try_from)
        .map_err(io::Error::other)?;
    let at = page + vdso::FREE;
    let mut bytes = [filter.len() as u64, at + 16]
        .map(u64::to_ne_bytes)
        .concat();
    for instruction in filter {
        bytes.extend(instruction.code.to_ne_bytes());
        bytes.extend([instruction.jt, instruction.jf]);
        bytes.extend(instruction.k.to_ne_bytes());
    }
    if vdso::FREE + bytes.len() as u64 > vdso::PAGE {
        return Err(io::Error::other("the filter of system calls is too large"));
    }
    memory::write(thread.tid, at, &bytes)?;
    let arguments = [
        u64::from(SECCOMP_SET_MODE_FILTER),
        SECCOMP_FILTER_FLAG_TSYNC,
        at,
    ];
    thread.call(SYS_seccomp, &arguments).map(drop)
}

fn rules(number: u64) -> Result<Rules, seccompiler::BackendError> {
    let mut rules = always(ALWAYS);
    for (call, timeout) in UNLESS_ZERO {
        let waits = SeccompCondition::new(*timeout, SeccompCmpArgLen::Dword, SeccompCmpOp::Ne, 0)?;
        rules.insert(*call, vec![SeccompRule::new(vec![waits])?]);
    }
    for (call, argument) in NUMBERED {
        let is_first =
            SeccompCondition::new(*argument, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, number)?;
        rules.insert(*call, vec![SeccompRule::new(vec![is_first])?]);
    }
    // A pipe takes smaller writes whole or not at all.
    let is_large = SeccompCondition::new(
        2,
        SeccompCmpArgLen::Qword,
        SeccompCmpOp::Gt,
        PIPE_BUF as u64,
    )?;
    rules.insert(SYS_write, vec![SeccompRule::new(vec![is_large])?]);
    let is_output = SeccompCondition::new(0, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, 1)?;
    rules.insert(SYS_writev, vec![SeccompRule::new(vec![is_output])?]);
    Ok(rules)
}

/// Returns whether the filter stops a program at this system call.
pub(super) fn stops_at(call: i64) -> bool {
    ALWAYS.contains(&call) || UNLESS_ZERO.iter().any(|(stops, _)| *stops == call)
}

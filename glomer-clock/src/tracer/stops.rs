//! Waits for threads to stop or to end.

use std::collections::BTreeSet;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::{Pid, getpgid};
use rustix::io::{Errno, retry_on_intr};
use rustix::process::{
    Signal, WaitId, WaitIdOptions, WaitOptions, WaitStatus, pidfd_send_signal, waitid, waitpgid,
    waitpid,
};

use super::effort::stat_fields;
use super::tasks::Process;
use super::watch::Heartbeat;

/// Why a thread does not run.
#[derive(Clone, Copy, Debug)]
pub(super) enum Stop {
    /// It starts, or a child of it does, or it is about to end: the number of the event.
    Event(i32),
    /// It is at the start or at the end of a system call.
    Call,
    /// It gets this signal.
    Signal(i32),
    Ended(ExitStatus),
}

impl Stop {
    /// Returns the error for a stop that should not have happened.
    pub(super) fn unexpected(self) -> io::Error {
        io::Error::other(format!("unexpected state: {self:?}"))
    }

    fn from_status(status: WaitStatus) -> Stop {
        let Some(signal) = status.stopping_signal() else {
            return Stop::Ended(ExitStatus::from_raw(status.as_raw()));
        };
        match status.as_raw() >> 16 {
            0 if signal == libc::SIGTRAP | 0x80 => Stop::Call,
            0 => Stop::Signal(signal),
            event => Stop::Event(event),
        }
    }
}

/// Includes threads, and excludes the children of other threads of this process.
const OURS: WaitOptions = WaitOptions::from_bits_retain((libc::__WALL | libc::__WNOTHREAD) as u32);

/// Waits for a stop in a process group. Returns `None` if all of it has ended.
pub(super) fn wait_in_group(group: Pid) -> io::Result<Option<(Pid, Stop)>> {
    let Some(group) = rustix::process::Pid::from_raw(group.as_raw()) else {
        return Ok(None);
    };
    loop {
        match waitpgid(group, OURS) {
            Ok(Some((pid, status))) => {
                let pid = Pid::from_raw(pid.as_raw_pid());
                return Ok(Some((pid, Stop::from_status(status))));
            }
            Ok(None) | Err(Errno::INTR) => {}
            Err(Errno::CHILD) => return Ok(None),
            Err(error) => return Err(error.into()),
        }
    }
}

/// Like [`wait_in_group`], but leaves the stop for the next wait.
pub(super) fn peek_in_group(group: Pid) -> io::Result<()> {
    let Some(group) = rustix::process::Pid::from_raw(group.as_raw()) else {
        return Ok(());
    };
    // The stops of traced threads need no option.
    let options = WaitIdOptions::from_bits_retain(OURS.bits())
        | WaitIdOptions::EXITED
        | WaitIdOptions::NOWAIT;
    match retry_on_intr(|| waitid(WaitId::Pgid(Some(group)), options)) {
        Ok(_) | Err(Errno::CHILD) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Waits for a stop of a thread that should stop at once. If it does not, the watch interrupts it.
pub(super) fn wait_for(tid: Pid) -> io::Result<Stop> {
    let beat = Heartbeat::current();
    beat.begin_brief_wait(tid);
    let stop = loop {
        match waitpid(rustix::process::Pid::from_raw(tid.as_raw()), OURS) {
            Ok(Some((_, status))) => break Ok(Stop::from_status(status)),
            Ok(None) | Err(Errno::INTR) => {}
            Err(error) => break Err(error.into()),
        }
    };
    beat.clear_wait();
    stop
}

/// Returns the stop of a thread, if it has stopped.
pub(super) fn now(tid: Pid) -> Option<Stop> {
    let tid = rustix::process::Pid::from_raw(tid.as_raw());
    let stopped = waitpid(tid, OURS | WaitOptions::NOHANG);
    stopped.ok()?.map(|(_, status)| Stop::from_status(status))
}

/// Returns whether a thread in the kernel sleeps there.
pub(super) fn is_asleep(tid: Pid) -> bool {
    stat_fields(&format!("/proc/{tid}/stat"))
        .first()
        .is_none_or(|state| state == "S")
}

/// Kills processes and everything that they are about to start, and waits for their ends.
pub(super) fn kill_all(processes: &[Process]) {
    let alive = || processes.iter().filter(|process| !process.is_dead());
    let groups: BTreeSet<i32> = alive()
        .filter_map(|process| getpgid(Some(process.pid)).ok())
        .map(Pid::as_raw)
        .collect();
    for handle in processes
        .iter()
        .filter_map(|process| process.handle.as_ref())
    {
        // A handle stays that of its process, when another process gets the number.
        let _ = pidfd_send_signal(handle, Signal::KILL);
    }
    for group in groups {
        let Some(group) = rustix::process::Pid::from_raw(group) else {
            continue;
        };
        loop {
            match waitpgid(group, OURS) {
                // Killed threads stop once more before they end. Others have just started.
                Ok(Some((pid, status))) if status.stopped() => {
                    let _ = rustix::process::kill_process(pid, Signal::KILL);
                    let _ = ptrace::cont(Pid::from_raw(pid.as_raw_pid()), None);
                }
                Ok(_) | Err(Errno::INTR) => {}
                Err(_) => break,
            }
        }
    }
}

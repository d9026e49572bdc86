//! Waits for child processes.

use std::fs;
use std::io;
use std::os::fd::AsRawFd;

use nix::libc;
use nix::unistd::{Pid, getpgid, getsid};

use super::{Answer, Call};
use crate::tracer::Tracer;
use crate::tracer::effort::stat_fields;
use crate::tracer::tasks::{Children, For};

impl Tracer {
    pub(super) fn wait4(&mut self, call: &Call) -> io::Result<Answer> {
        let [wanted, _, options, ..] = call.arguments;
        let children = match wanted as i32 {
            -1 => Children::All,
            0 => Children::Group(getpgid(Some(call.pid))?),
            group @ ..-1 => Children::Group(Pid::from_raw(-group)),
            pid => Children::One(Pid::from_raw(pid)),
        };
        Ok(self.wait_for_child(call, children, options))
    }

    pub(super) fn waitid(&mut self, call: &Call) -> io::Result<Answer> {
        let [kind, id, _, options, ..] = call.arguments;
        let pid = Pid::from_raw(id as i32);
        let children = match kind as u32 {
            libc::P_ALL => Children::All,
            libc::P_PID => Children::One(pid),
            libc::P_PGID if id == 0 => Children::Group(getpgid(Some(call.pid))?),
            libc::P_PGID => Children::Group(pid),
            libc::P_PIDFD => match self.process_of(call, id)? {
                Some(pid) => Children::One(pid),
                None => return Ok(Answer::Call),
            },
            _ => return Ok(Answer::Call),
        };
        Ok(self.wait_for_child(call, children, options))
    }

    /// Removes the ended processes whose status their parents have taken, unless a group or a
    /// session still has their number.
    pub(in crate::tracer) fn forget_reaped(&mut self) {
        let alive = self.processes.iter().filter(|process| !process.is_dead());
        let leaders: Vec<Pid> = alive
            .flat_map(|process| [getpgid(Some(process.pid)), getsid(Some(process.pid))])
            .flatten()
            .collect();
        self.processes.retain(|process| {
            let is_zombie = || {
                process
                    .parent
                    .is_some_and(|parent_pid| is_child(process.pid, parent_pid))
            };
            !process.is_dead() || leaders.contains(&process.pid) || is_zombie()
        });
    }

    /// Returns the process behind a file descriptor for processes.
    fn process_of(&mut self, call: &Call, number: u64) -> io::Result<Option<Pid>> {
        let Some(file) = self.file(call.pid, number) else {
            return Ok(None);
        };
        let about = fs::read_to_string(format!("/proc/self/fdinfo/{}", file.as_raw_fd()))?;
        let pid = about.lines().find_map(|line| line.strip_prefix("Pid:"));
        let pid = pid.and_then(|pid| pid.trim().parse().ok());
        Ok(pid.filter(|pid| *pid > 0).map(Pid::from_raw))
    }

    fn wait_for_child(&mut self, call: &Call, wanted: Children, options: u64) -> Answer {
        let children = self
            .processes
            .iter()
            .filter(|process| process.parent == Some(call.pid) && wanted.includes(process.pid));
        let mut any = false;
        let mut dead = false;
        for child in children {
            // A dead process disappears after its parent has asked for its status.
            let exists = !child.is_dead() || is_child(child.pid, call.pid);
            any |= exists;
            dead |= exists && child.is_dead();
        }
        if dead || !any || options & libc::WNOHANG as u64 != 0 {
            return Answer::Call;
        }
        Answer::Wait(For::Child(wanted), None)
    }
}

/// Returns whether a process exists, and is a child of this one. Another process may have the
/// number by now.
fn is_child(pid: Pid, parent_pid: Pid) -> bool {
    stat_fields(&format!("/proc/{pid}/stat")).get(1) == Some(&parent_pid.to_string())
}

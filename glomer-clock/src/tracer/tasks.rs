//! The threads and processes of a program.

use std::os::fd::OwnedFd;
use std::time::Duration;

use nix::libc::siginfo_t;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use rustix::event::PollFlags;

use super::arch::Registers;
use super::polling::Polling;
use crate::Step;

/// The computing time after which the tracer first looks whether a thread waits in a loop.
pub(super) const LOOK_AFTER: Duration = Duration::from_millis(20);

pub(super) struct Process {
    pub(super) pid: Pid,
    /// A handle to duplicate the files of the process, and to send signals to it. `None` after
    /// the process has ended. Its parent may still ask for the status then.
    pub(super) handle: Option<OwnedFd>,
    pub(super) parent: Option<Pid>,
    /// Its process group, once the tracer has asked for it.
    pub(super) group: Option<Pid>,
    /// The address of its clock page.
    pub(super) page: u64,
    /// The time that the page shows at the first look.
    pub(super) shown: Option<i64>,
    /// What the page shows now, if the process has not run since the tracer looked.
    pub(super) looked: Option<i64>,
    /// The program's time when the process last started to run.
    pub(super) synced: Option<i64>,
    /// The number of system calls in this turn that asked for the time.
    pub(super) asked: i64,
    /// The `setitimer` timer: the time at which it expires, and its interval.
    pub(super) alarm: Option<(i64, i64)>,
    /// Whether the process stops at calls such as `stat`.
    pub(super) stops_at_stat: bool,
    /// The same for `pread`, and for shared mappings of files.
    pub(super) stops_at_pread: bool,
}

impl Process {
    pub(super) fn new(pid: Pid, handle: OwnedFd, parent: Option<Pid>, page: u64) -> Process {
        Process {
            pid,
            handle: Some(handle),
            parent,
            group: None,
            page,
            shown: None,
            looked: None,
            synced: None,
            asked: 0,
            alarm: None,
            stops_at_stat: false,
            stops_at_pread: false,
        }
    }

    pub(super) fn is_dead(&self) -> bool {
        self.handle.is_none()
    }
}

/// A thread of the program.
pub(super) struct Task {
    pub(super) tid: Pid,
    pub(super) process: Pid,
    pub(super) state: State,
    /// The registers at the start of a system call at whose end the thread stops.
    pub(super) begun: Option<Registers>,
    /// The registers at the end of a system call that a signal interrupted.
    pub(super) ended: Option<Registers>,
    /// The step that the thread takes if its current `open` succeeds.
    pub(super) opening: Option<Step>,
    /// Senders and values of pending signals that the tracer has sent again.
    pub(super) raised_again: Vec<siginfo_t>,
    /// The number of calls such as `stat` since the thread last stopped for another reason.
    pub(super) stats: u32,
    /// How often files have woken the thread in this turn, while another thread paused.
    pub(super) wakes: u32,
    /// The end of a wait in the kernel, and the error that the call then returns.
    pub(super) limit: Option<(i64, i32)>,
    /// A wait that a signal interrupted and that may continue: its registers and its end.
    pub(super) interrupted: Option<(Registers, Option<i64>)>,
    /// The number of system calls that only pass the time, without any other between them, since
    /// the thread last waited.
    pub(super) idles: u32,
    /// Whether the thread pauses in a poll of files. That pause grows while the program is silent.
    pub(super) dozes: bool,
    pub(super) has_dozed: bool,
    /// The system call that the watch interrupted, and that starts again.
    pub(super) restarts: Option<Restart>,
    /// The number of times that the thread was found to wait in a loop, one after the other.
    pub(super) loops: u32,
    /// Whether the thread was ever found to wait in a loop.
    pub(super) has_looped: bool,
    pub(super) polling: Polling,
    /// The processor time that the thread had used when the watch first interrupted it. `None`
    /// after the thread stops by itself.
    pub(super) computed: Option<Duration>,
    /// The number of pages that the thread had touched when the watch last interrupted it.
    pub(super) pages: u64,
    /// The computing time after which the tracer looks whether the thread waits in a loop.
    pub(super) look_after: Duration,
}

/// A system call that starts again.
#[derive(Clone, Copy)]
pub(super) struct Restart {
    pub(super) call: i64,
    /// Whether the thread slept in the kernel, against expectation.
    pub(super) slept: bool,
}

pub(super) enum State {
    /// The thread is stopped and can continue.
    Ready(Resume),
    /// The thread is stopped until something happens, usually at the start of a system call that
    /// would wait.
    Waits(Box<Wait>),
    /// The thread runs, or is about to stop or to end.
    Runs,
    /// The thread waits in the kernel, and stops at the end of the call.
    Blocked,
    /// The thread ended before the other threads of its process.
    Ended,
}

/// How a stopped thread continues.
#[derive(Clone, Copy, Default)]
pub(super) struct Resume {
    /// The signal that it gets.
    pub(super) signal: Option<Signal>,
    /// Whether it stops again at the end of its current system call.
    pub(super) to_exit: bool,
}

impl Resume {
    pub(super) const TO_EXIT: Resume = Resume {
        signal: None,
        to_exit: true,
    };
}

/// A thread that waits.
pub(super) struct Wait {
    pub(super) registers: Registers,
    /// The time of the turn in which the wait began.
    pub(super) turn: i64,
    /// The time at which the wait ends in any case.
    pub(super) until: Option<i64>,
    pub(super) what: For,
    /// The signals that cannot interrupt the wait, if other than usual for the thread.
    pub(super) blocked: Option<u64>,
}

/// The event that ends a wait.
pub(super) enum For {
    /// Only time: a sleep.
    Time,
    /// Only time. The thread then continues as it would have without the wait.
    Pause,
    /// Something that another thread does. The thread waits in a loop, and other threads have been
    /// resumed this many times before it last went around.
    Loop { resumed: u64 },
    /// A wake-up at this address.
    Futex { at: u64, value: u32, mask: u32 },
    /// The lock at this address, which the kernel hands over.
    Lock { at: u64 },
    /// One of these files.
    Files(Files),
    /// The end of one of these child processes.
    Child(Children),
    /// One of these signals.
    Signals(u64),
    /// The process that runs on the memory of its parent until it starts a program or ends
    /// (`vfork`).
    VforkChild(Pid),
}

/// Files that a thread waits for.
#[derive(Default)]
pub(super) struct Files {
    pub(super) files: Vec<Awaited>,
    /// The signals that a `signalfd` among the files reports.
    pub(super) signals: u64,
}

/// A file that a thread waits for.
pub(super) struct Awaited {
    pub(super) file: OwnedFd,
    /// The events to ask for.
    pub(super) events: PollFlags,
    /// The events that end the wait.
    pub(super) ends: PollFlags,
}

/// A choice of child processes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Children {
    All,
    One(Pid),
    /// Those in this process group.
    Group(Pid),
}

impl Task {
    pub(super) fn new(tid: Pid, process: Pid, state: State) -> Task {
        Task {
            tid,
            process,
            state,
            begun: None,
            ended: None,
            opening: None,
            raised_again: Vec::new(),
            stats: 0,
            wakes: 0,
            limit: None,
            interrupted: None,
            idles: 0,
            dozes: false,
            has_dozed: false,
            restarts: None,
            computed: None,
            pages: 0,
            loops: 0,
            has_looped: false,
            polling: Polling::default(),
            look_after: LOOK_AFTER,
        }
    }

    /// Takes the sender and the value of a signal, if the tracer has sent it again.
    pub(super) fn original(&mut self, signal: i32) -> Option<siginfo_t> {
        let index = self
            .raised_again
            .iter()
            .position(|info| info.si_signo == signal)?;
        Some(self.raised_again.remove(index))
    }

    pub(super) fn is_ready(&self) -> bool {
        matches!(self.state, State::Ready(_))
    }

    pub(super) fn runs(&self) -> bool {
        matches!(self.state, State::Runs)
    }

    pub(super) fn is_blocked(&self) -> bool {
        matches!(self.state, State::Blocked)
    }

    pub(super) fn wait(&self) -> Option<&Wait> {
        match &self.state {
            State::Waits(wait) => Some(wait),
            _ => None,
        }
    }
}

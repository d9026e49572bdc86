//! Handles threads that stop, start and end.

use std::io;
use std::path::Path;
use std::process::ExitStatus;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use rustix::process::{PidfdFlags, pidfd_open};

use super::arch::{Registers, old};
use super::signals::Signals;
use super::stops::Stop;
use super::tasks::{For, Process, Restart, Resume, State, Task, Wait};
use super::{Tracer, effort, filter, ignore_killed, image, memory};

/// The computing time after which a thread is preempted if others could run.
const PREEMPT_AFTER: Duration = Duration::from_millis(200);

/// Replaces [`PREEMPT_AFTER`] while the run is still deterministic. On a slow machine, a .NET
/// thread computes for longer than 200 ms.
const FIRST_PREEMPT_AFTER: Duration = Duration::from_secs(1);

impl Tracer {
    pub(super) fn handle_stop(&mut self, tid: Pid, stop: Stop) -> io::Result<()> {
        if self.handle_breakpoint(tid, stop)? {
            return Ok(());
        }
        match stop {
            Stop::Event(event) => match event {
                libc::PTRACE_EVENT_SECCOMP => self.handle_call_entry(tid),
                libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK => {
                    self.handle_clone(tid, event)
                }
                libc::PTRACE_EVENT_EXEC => self.handle_exec(tid),
                libc::PTRACE_EVENT_EXIT => self.handle_exit_event(tid),
                libc::PTRACE_EVENT_STOP => self.handle_first_stop(tid),
                _ => ignore_killed(ptrace::cont(tid, None)),
            },
            Stop::Call => self.handle_call_exit(tid),
            Stop::Signal(libc::SIGSTOP) => self.handle_watch_interrupt(tid),
            Stop::Signal(signal) => self.handle_signal(tid, signal),
            Stop::Ended(status) => {
                self.handle_exit(tid, status);
                Ok(())
            }
        }
    }

    /// Adds a new thread or process.
    fn handle_clone(&mut self, parent: Pid, event: i32) -> io::Result<()> {
        let tid = Pid::from_raw(ptrace::getevent(parent)? as i32);
        let Some(process) = self.task(parent).map(|task| task.process) else {
            return Ok(());
        };
        self.new_ids.push(tid.as_raw() as u32);
        let is_thread = event == libc::PTRACE_EVENT_CLONE
            && Path::new(&format!("/proc/{process}/task/{tid}")).exists();
        let mut owner = process;
        if !is_thread {
            owner = tid;
            let Some(pid) = rustix::process::Pid::from_raw(tid.as_raw()) else {
                return Ok(());
            };
            let handle = pidfd_open(pid, PidfdFlags::empty())?;
            let parent = self.process(process);
            let stops_at_stat = parent.as_ref().is_some_and(|parent| parent.stops_at_stat);
            let (page, shown) = parent.map_or((0, None), |parent| (parent.page, parent.shown));
            self.forget_reaped();
            // A process that ended long ago may have had the same number.
            self.processes.retain(|process| process.pid != tid);
            self.processes.push(Process {
                shown,
                stops_at_stat,
                ..Process::new(tid, handle, Some(process), page)
            });
        }
        let is_early = self.early.iter().position(|early| *early == tid);
        let state = match is_early {
            Some(index) => {
                self.early.swap_remove(index);
                State::Ready(Resume::default())
            }
            None => State::Runs,
        };
        self.tasks.push(Task::new(tid, owner, state));
        let state = if event == libc::PTRACE_EVENT_VFORK {
            State::Waits(Box::new(Wait {
                registers: Registers::read(parent)?,
                turn: self.began,
                until: None,
                what: For::VforkChild(tid),
                blocked: None,
            }))
        } else {
            State::Ready(Resume::default())
        };
        self.set(parent, state);
        Ok(())
    }

    /// Handles the stop of a new thread before its first instruction.
    fn handle_first_stop(&mut self, tid: Pid) -> io::Result<()> {
        match self.task(tid) {
            Some(task) => task.state = State::Ready(Resume::default()),
            None => self.early.push(tid),
        }
        Ok(())
    }

    fn handle_exec(&mut self, pid: Pid) -> io::Result<()> {
        // The kernel ended all other threads of the process, and gave this one the number of the
        // process.
        self.tasks
            .retain(|task| task.process != pid || task.tid == pid);
        let (page, _) = image::prepare(pid, &mut self.bytes, None)?;
        if let Some(process) = self.process(pid) {
            process.page = page;
            process.shown = None;
            process.looked = None;
            process.synced = None;
        }
        self.timers.end_of(pid);
        match self.task(pid) {
            Some(task) => {
                task.state = State::Ready(Resume::default());
                task.interrupted = None;
            }
            None => {
                let state = State::Ready(Resume::default());
                self.tasks.push(Task::new(pid, pid, state));
            }
        }
        self.resume_vfork_parent(pid);
        Ok(())
    }

    /// Continues the parent of a process that ran on its memory (`vfork`).
    fn resume_vfork_parent(&mut self, pid: Pid) {
        for task in &mut self.tasks {
            if let State::Waits(wait) = &task.state
                && matches!(wait.what, For::VforkChild(child) if child == pid)
            {
                task.state = State::Ready(Resume::default());
            }
        }
    }

    /// Handles a thread that is about to end.
    fn handle_exit_event(&mut self, tid: Pid) -> io::Result<()> {
        // `SYS_exit` ends one thread. All other ends concern the whole process.
        let is_alone =
            Registers::read(tid).is_ok_and(|registers| registers.call() == libc::SYS_exit);
        let process = self.task(tid).map(|task| task.process);
        let others = self
            .tasks
            .iter()
            .filter(|task| Some(task.process) == process && task.tid != tid);
        // The end of the first thread of a process becomes visible only after that of all others.
        let is_first = process == Some(tid) && others.count() > 0;
        for task in &mut self.tasks {
            if task.tid == tid {
                task.state = if is_alone && is_first {
                    State::Ended
                } else {
                    State::Runs
                };
            } else if !is_alone && Some(task.process) == process {
                // The kernel kills the other threads.
                task.state = State::Runs;
            }
        }
        ignore_killed(ptrace::cont(tid, None))
    }

    fn handle_exit(&mut self, tid: Pid, status: ExitStatus) {
        self.tasks.retain(|task| task.tid != tid);
        if tid == self.root {
            self.exit = Some(status);
        }
        self.early.retain(|early| *early != tid);
        self.late.retain(|(late, _)| *late != tid);
        if let Some(process) = self.process(tid) {
            process.handle = None;
            process.alarm = None;
            self.timers.end_of(tid);
            self.signals_sent = true;
            self.resume_vfork_parent(tid);
            self.wake_parent(tid);
        }
        // Threads that join another one wait for a value in memory.
        self.wake_changed();
    }

    /// Handles a process that has ended without an event.
    pub(super) fn handle_silent_exit(&mut self, process: Pid) {
        self.tasks.retain(|task| task.process != process);
        self.handle_exit(process, ExitStatus::default());
    }

    /// Handles a thread at the end of a system call, or at the start of one that blocks in the
    /// kernel.
    fn handle_call_exit(&mut self, tid: Pid) -> io::Result<()> {
        let now = self.now;
        let Some(task) = self.task(tid) else {
            return ignore_killed(ptrace::cont(tid, None));
        };
        let begun = task.begun.take();
        task.limit = None;
        let until = task.interrupted.as_ref().and_then(|(_, until)| *until);
        let ran = task.runs();
        task.state = State::Ready(Resume::default());
        let end = Registers::read(tid).ok();
        // The kernel marks interrupted calls with such results.
        task.ended = end.filter(|end| end.result() <= -512);
        let (Some(end), Some(begun)) = (end, begun) else {
            // The thread was killed, or nobody needs the result.
            return Ok(());
        };
        if let Some(registers) = end.with_arguments_of(&begun) {
            ignore_killed(registers.set(tid))?;
        }
        let arguments = begun.arguments();
        let result = end.result();
        match begun.call() {
            libc::SYS_openat | old::SYS_open => {
                let step = self.task(tid).and_then(|task| task.opening.take());
                if result >= 0 {
                    self.handle_open_exit(tid, result)?;
                    self.add_step(step);
                }
                // Time stamps must not change the order of threads.
                if ran && end.with_arguments_of(&begun).is_none() {
                    self.set(tid, State::Runs);
                    self.end_step(tid)?;
                }
            }
            libc::SYS_sysinfo if result >= 0 => {
                let uptime = self.clock_value(7, now) / 1_000_000_000;
                memory::write(tid, arguments[0], &uptime.to_ne_bytes())?;
            }
            libc::SYS_kill
            | libc::SYS_tkill
            | libc::SYS_tgkill
            | libc::SYS_rt_sigqueueinfo
            | libc::SYS_rt_tgsigqueueinfo
            | libc::SYS_pidfd_send_signal => self.signals_sent = true,
            call if result < 0 => {
                // A signal interrupted the call. Some calls return the remaining time.
                if let (Some(until), Some((at, unit))) =
                    (until, Self::remaining_time_argument(call, arguments))
                {
                    memory::write(tid, at, &memory::time((until - now).max(0), unit))?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Handles a thread that gets a signal.
    fn handle_signal(&mut self, tid: Pid, signal: i32) -> io::Result<()> {
        if signal == libc::SIGSEGV && self.emulate_counter_read(tid)? {
            return Ok(());
        }
        let Some(task) = self.task(tid) else {
            return Ok(());
        };
        if let Some(info) = task.original(signal) {
            ignore_killed(ptrace::setsiginfo(tid, &info))?;
        }
        let Ok(standard) = Signal::try_from(signal) else {
            return self.handle_real_time_signal(tid, signal);
        };
        task.state = State::Ready(Resume {
            signal: Some(standard),
            to_exit: false,
        });
        // After a handler, the kernel does not continue the wait.
        if (task.interrupted.is_some() || task.ended.is_some())
            && Signals::read(task.process, tid).is_some_and(|signals| signals.catches(signal))
        {
            task.interrupted = None;
            task.ended = None;
        }
        Ok(())
    }

    /// Handles a thread that the watch interrupted because it ran for long.
    fn handle_watch_interrupt(&mut self, tid: Pid) -> io::Result<()> {
        self.is_slow = true;
        let limit = match self.unrepeatable {
            None => FIRST_PREEMPT_AFTER,
            Some(_) => PREEMPT_AFTER,
        };
        let Ok(registers) = Registers::read(tid) else {
            return Ok(());
        };
        let slept = self.beat.take_slept();
        let others_wait = self.tasks.iter().any(Task::is_ready);
        let Some(task) = self.task(tid) else {
            return ignore_killed(ptrace::cont(tid, None));
        };
        if task.is_blocked() {
            return ignore_killed(ptrace::syscall(tid, None));
        }
        if let Some(call) = registers.interrupted_call(tid) {
            if filter::stops_at(call) {
                task.restarts = Some(Restart { call, slept });
                return ignore_killed(ptrace::cont(tid, None));
            }
            if slept {
                // It waits for something that the tracer does not know.
                return self.block(tid, false);
            }
        }
        // Count processor time, because other programs may use the machine too.
        let computed = effort::thread_time(tid);
        let computed = computed.saturating_sub(*task.computed.get_or_insert(computed));
        // A look is slow, and a thread that takes new memory does not wait.
        let pages = effort::new_pages(tid);
        let grows = std::mem::replace(&mut task.pages, pages) != pages;
        if computed >= task.look_after && (!grows || computed >= PREEMPT_AFTER) {
            let after = task.look_after;
            task.look_after *= 4;
            return self.look_for_loop(tid, after);
        }
        if computed >= limit && others_wait {
            task.state = State::Ready(Resume::default());
            self.last = None;
            self.mark_unrepeatable(&format!(
                "a thread computed for {limit:?} while others could run, and was preempted"
            ));
            return Ok(());
        }
        self.run_on(tid)
    }

    /// Emulates an instruction that reads the processor's counter. Returns `false` for any other
    /// `SIGSEGV`.
    fn emulate_counter_read(&mut self, tid: Pid) -> io::Result<bool> {
        let Some(process) = self.task(tid).map(|task| task.process) else {
            return Ok(false);
        };
        let registers = Registers::read(tid)?;
        let counter = self.clock_value(1, self.now) as u64;
        if registers.read_counter(tid, counter).is_none() {
            return Ok(false);
        }
        let now = self.time_for(process);
        let counter = self.clock_value(1, now) as u64;
        let Some(after) = registers.read_counter(tid, counter) else {
            return Ok(false);
        };
        after.set(tid)?;
        let state = if self.is_ahead() {
            State::Waits(Box::new(self.pause(after)))
        } else {
            State::Ready(Resume::default())
        };
        self.set(tid, state);
        Ok(true)
    }
}

//! Handles system calls that involve time, waiting or randomness, at their start.

mod alarms;
mod children;
mod clocks;
mod cores;
mod file_times;
mod file_uses;
mod files;
mod futex;
mod numbers;
mod polls;
mod random;
mod timerfd;
mod timers;
mod writes;

use std::io;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::arch::{Registers, old};
use super::tasks::{For, Resume, State, Task, Wait};
use super::{Tracer, ignore_killed, memory, stops};

pub(super) use file_times::WrittenFiles;
pub(super) use file_uses::FileUses;
pub(super) use numbers::{NUMBERED, number};
pub(super) use polls::Finish;
pub(super) use timers::Timers;
pub(super) use writes::WRITES;

/// The number of system calls that only pass the time after which a thread pauses until the time
/// advances. It probably waits for that.
const MAX_IDLE_CALLS: u32 = 100;
/// The number for a thread that is known to poll. Its loop otherwise spends most of its time on the calls after each
/// message.
const POLLS_BEFORE_DOZING_AGAIN: u32 = 10;
/// The number of such calls after which the tracer looks whether other threads can read.
const LOOK_FOR_READERS: u32 = 10;

/// The treatment of a system call.
enum Answer {
    /// The kernel executes it.
    Call,
    /// Like `Call`. It neither waits nor finds anything.
    Poll,
    /// The kernel executes it, and the thread stops at its end.
    CallToExit,
    /// The kernel executes it, while the tracer waits for this thread alone.
    CallAlone,
    /// The thread waits in the kernel, while others run. At this time, the call returns this error.
    Block(Option<(i64, i32)>),
    /// The tracer has executed it, with this result.
    Done(i64),
    /// The thread waits, at most until this time.
    Wait(For, Option<i64>),
    /// Like `Wait`. These signals cannot interrupt the wait.
    WaitMasked(For, Option<i64>, u64),
    /// The tracer has executed it, with this result. The thread continues in the next turn.
    DoneLater(i64),
}

/// A system call at its start.
struct Call {
    tid: Pid,
    pid: Pid,
    number: i64,
    arguments: [u64; 6],
}

fn failed(error: i32) -> Answer {
    Answer::Done(-i64::from(error))
}

impl Tracer {
    /// Handles a thread at the start of a system call that the filter selects.
    pub(super) fn handle_call_entry(&mut self, tid: Pid) -> io::Result<()> {
        let Ok(mut registers) = Registers::read(tid) else {
            // The thread was killed.
            return Ok(());
        };
        let is_step = self.is_step(registers.call());
        let Some(task) = self.task(tid) else {
            return ignore_killed(ptrace::cont(tid, None));
        };
        let pid = task.process;
        task.ended = None;
        task.dozes = false;
        if file_times::STATS.contains(&registers.call()) {
            return self.stat(tid, pid, &registers);
        }
        if let Some(number) = file_uses::accessed_file(&registers) {
            self.note_access(pid, number);
            return if is_step {
                self.step(tid, pid, registers)
            } else {
                self.run_on(tid)
            };
        }
        if is_step {
            return self.step(tid, pid, registers);
        }
        if WRITES.contains(&registers.call()) {
            return self.write(tid, pid, registers);
        }
        let restarts = task.restarts.take().filter(|restarts| {
            restarts.call == registers.call() || registers.call() == libc::SYS_restart_syscall
        });
        if restarts.is_some() {
            // This call was counted before.
            task.idles = task.idles.saturating_sub(1);
        }
        let mut resumed = None;
        if let Some((before, until)) = task.interrupted.take() {
            let is_same =
                || (before.call(), before.arguments()) == (registers.call(), registers.arguments());
            if registers.call() == libc::SYS_restart_syscall {
                registers.call_again(&before);
                registers.set(tid)?;
                resumed = Some(until);
            } else if is_same() {
                resumed = Some(until);
            }
        }
        let mut call = Call {
            tid,
            pid,
            number: registers.call(),
            arguments: registers.arguments(),
        };
        let is_changed = self.renumber(&mut call).unwrap_or(false);
        // An invalid address is an error of the program. The kernel reports it to the program.
        let answer = self.answer(&call).unwrap_or(Answer::Call);
        if let Answer::Wait(what, _) | Answer::WaitMasked(what, ..) = &answer
            && !matches!(what, For::Pause)
            && let Some(task) = self.task(tid)
        {
            task.idles = 0;
        }
        let turn = self.began;
        let wait = |what, until, blocked| {
            State::Waits(Box::new(Wait {
                registers,
                turn,
                until: resumed.unwrap_or(until),
                what,
                blocked,
            }))
        };
        let state = match answer {
            Answer::Call | Answer::CallToExit if restarts.is_some_and(|restart| restart.slept) => {
                if let Some(task) = self.task(tid) {
                    task.begun = Some(registers);
                }
                return self.block(tid, true);
            }
            // The speed of the machine must not change the order of threads.
            Answer::Call if restarts.is_some() && !is_changed => {
                return ignore_killed(ptrace::cont(tid, None));
            }
            Answer::CallToExit if restarts.is_some() && !is_changed => {
                if let Some(task) = self.task(tid) {
                    task.begun = Some(registers);
                }
                return ignore_killed(ptrace::syscall(tid, None));
            }
            Answer::Call | Answer::CallToExit if is_changed => {
                if let Some(task) = self.task(tid) {
                    task.begun = Some(registers);
                }
                let mut changed = registers;
                changed.replace_call(call.number, call.arguments);
                ignore_killed(changed.set(tid))?;
                State::Ready(Resume::TO_EXIT)
            }
            Answer::Block(limit) => {
                if let Some(task) = self.task(tid) {
                    task.begun = Some(registers);
                    task.limit = limit;
                }
                let mut changed = registers;
                changed.replace_call(call.number, without_timeout(&call));
                ignore_killed(changed.set(tid))?;
                return self.block(tid, true);
            }
            Answer::Call | Answer::Poll => State::Ready(Resume::default()),
            Answer::CallAlone => {
                if is_changed && let Some(task) = self.task(tid) {
                    task.begun = Some(registers);
                    let mut changed = registers;
                    changed.replace_call(call.number, call.arguments);
                    ignore_killed(changed.set(tid))?;
                }
                self.set(tid, State::Runs);
                for process in &mut self.processes {
                    process.group = None;
                }
                ignore_killed(ptrace::syscall(tid, None))?;
                let stop = stops::wait_for(tid)?;
                return self.handle_stop(tid, stop);
            }
            Answer::CallToExit => {
                if let Some(task) = self.task(tid) {
                    task.begun = Some(registers);
                }
                State::Ready(Resume::TO_EXIT)
            }
            Answer::Done(result) => {
                registers.answer(result);
                ignore_killed(registers.set(tid))?;
                State::Ready(Resume::default())
            }
            Answer::DoneLater(result) => {
                registers.answer(result);
                ignore_killed(registers.set(tid))?;
                State::Waits(Box::new(self.pause(registers)))
            }
            Answer::Wait(what, until) => wait(what, until, None),
            Answer::WaitMasked(what, until, blocked) => {
                // A signal may be pending that only this call lets in.
                self.signals_sent = true;
                wait(what, until, Some(blocked))
            }
        };
        self.set(tid, state);
        Ok(())
    }

    fn answer(&mut self, call: &Call) -> io::Result<Answer> {
        let [first, second, third, fourth, ..] = call.arguments;
        match call.number {
            libc::SYS_clock_gettime => return self.clock(call, first, second),
            libc::SYS_gettimeofday => return self.time_of_day(call, first),
            old::SYS_time => return self.time(call, first),
            libc::SYS_times => return self.times(call, first),
            libc::SYS_nanosleep => return self.sleep(call, None, first),
            libc::SYS_clock_nanosleep if second & 1 == 1 => {
                return self.sleep(call, Some(first), third);
            }
            libc::SYS_clock_nanosleep => return self.sleep(call, None, third),
            libc::SYS_sched_yield => return Ok(self.handle_yield(call)),
            libc::SYS_futex => return self.futex(call),
            old::SYS_select => return self.select(call, 1_000),
            libc::SYS_pselect6 => return self.select(call, 1),
            old::SYS_poll => {
                let until = self.after_millis(call, third);
                return self.poll(call, until, None);
            }
            libc::SYS_ppoll => {
                let until = self.after(call, third, 1)?;
                let mask = mask(call, fourth)?;
                return self.poll(call, until, mask);
            }
            _ => {}
        }
        // All calls above may only pass the time. Of the others, only a read that finds nothing does.
        let answer = self.answer_other(call);
        if let Ok(Answer::Poll) = answer {
            return Ok(self.handle_poll(call));
        }
        if let Some(task) = self.task(call.tid) {
            task.idles = 0;
        }
        answer
    }

    fn answer_other(&mut self, call: &Call) -> io::Result<Answer> {
        let [first, second, third, fourth, fifth, _] = call.arguments;
        match call.number {
            libc::SYS_sysinfo => Ok(Answer::CallToExit),
            old::SYS_open if files::is_jvm_counters(call, first) => Ok(failed(libc::EACCES)),
            libc::SYS_openat if files::is_jvm_counters(call, second) => Ok(failed(libc::EACCES)),
            old::SYS_open => Ok(self.open(call, libc::AT_FDCWD as u64, first, second)),
            libc::SYS_openat => Ok(self.open(call, first, second, third)),
            old::SYS_epoll_wait => {
                let until = self.after_millis(call, fourth);
                self.poll_events(call, until, None)
            }
            libc::SYS_epoll_pwait => {
                let until = self.after_millis(call, fourth);
                let mask = mask(call, fifth)?;
                self.poll_events(call, until, mask)
            }
            libc::SYS_epoll_pwait2 => {
                let until = self.after(call, fourth, 1)?;
                let mask = mask(call, fifth)?;
                self.poll_events(call, until, mask)
            }
            libc::SYS_read | libc::SYS_readv => self.read(call),
            libc::SYS_recvfrom => self.receive(call, fourth),
            libc::SYS_recvmsg => self.receive(call, third),
            libc::SYS_recvmmsg => self.receive(call, fourth),
            libc::SYS_accept | libc::SYS_accept4 => self.receive(call, 0),

            // These calls do not start again when the watch interrupts them.
            libc::SYS_semop | libc::SYS_msgrcv | libc::SYS_msgsnd => Ok(Answer::Block(None)),
            libc::SYS_semtimedop => {
                let until = self.after(call, fourth, 1)?;
                Ok(Answer::Block(until.map(|until| (until, libc::EAGAIN))))
            }
            libc::SYS_mq_timedreceive | libc::SYS_mq_timedsend => {
                let until = self.at_time(call, 0, fifth)?;
                Ok(Answer::Block(until.map(|until| (until, libc::ETIMEDOUT))))
            }

            libc::SYS_wait4 => self.wait4(call),
            libc::SYS_waitid => self.waitid(call),

            libc::SYS_timerfd_settime => self.set_timerfd(call),
            libc::SYS_timerfd_gettime => self.timerfd(call),
            libc::SYS_timer_settime => self.set_timer(call),
            libc::SYS_timer_gettime => self.timer(call, second),
            libc::SYS_timer_delete => Ok(self.delete_timer(call)),
            libc::SYS_setitimer if first == 0 => self.set_alarm(call, second, third),
            libc::SYS_getitimer if first == 0 => self.alarm(call, second),
            old::SYS_alarm => Ok(self.set_alarm_seconds(call, first)),

            libc::SYS_getrandom => self.random(call, first, second),
            libc::SYS_getpid | libc::SYS_gettid => Ok(self.own_number(call)),
            libc::SYS_getppid => Ok(self.parent_number(call)),
            old::SYS_getpgrp | libc::SYS_getpgid | libc::SYS_getsid => Ok(self.group_number(call)),
            libc::SYS_getcpu => {
                // All threads run on the first processor.
                for at in [first, second].into_iter().filter(|at| *at != 0) {
                    memory::write(call.pid, at, &[0; 4])?;
                }
                Ok(Answer::Done(0))
            }
            libc::SYS_sched_getaffinity => cores::affinity(call),
            // The cores that the program names may not exist.
            libc::SYS_sched_setaffinity => Ok(Answer::Done(0)),
            // It would show the real processor. The C library then asks with `getcpu`.
            libc::SYS_rseq => Ok(failed(libc::ENOSYS)),

            old::SYS_signalfd | libc::SYS_signalfd4 => {
                self.has_signal_files = true;
                Ok(Answer::Call)
            }
            // The signal is pending only after the call.
            libc::SYS_kill
            | libc::SYS_tkill
            | libc::SYS_tgkill
            | libc::SYS_rt_sigqueueinfo
            | libc::SYS_rt_tgsigqueueinfo
            | libc::SYS_pidfd_send_signal => Ok(Answer::CallToExit),
            old::SYS_pause => Ok(self.wait_for_signals(0, None, None)),
            libc::SYS_rt_sigsuspend => {
                let blocked = memory::read_u64(call.pid, first)?;
                Ok(self.wait_for_signals(0, None, Some(blocked)))
            }
            libc::SYS_rt_sigtimedwait => {
                let until = self.after(call, third, 1)?;
                let wanted = memory::read_u64(call.pid, first)?;
                Ok(self.wait_for_signals(wanted, until, None))
            }
            // The tracer waits for process groups, and would not find the process in its new one.
            libc::SYS_setsid | libc::SYS_setpgid => Ok(Answer::CallAlone),
            // The waits of `io_uring` would not be virtual. Runtimes fall back to other calls.
            libc::SYS_io_uring_setup => Ok(failed(libc::ENOSYS)),
            _ => Ok(Answer::Call),
        }
    }

    /// Waits for signals. One may already be pending.
    fn wait_for_signals(
        &mut self,
        wanted: u64,
        until: Option<i64>,
        blocked: Option<u64>,
    ) -> Answer {
        self.signals_sent = true;
        match blocked {
            Some(blocked) => Answer::WaitMasked(For::Signals(wanted), until, blocked),
            None => Answer::Wait(For::Signals(wanted), until),
        }
    }

    /// Lets other threads run.
    fn handle_yield(&mut self, call: &Call) -> Answer {
        self.last = None;
        self.idle(call, Answer::Call)
    }

    /// Handles a look at files that does not wait for them.
    fn handle_poll(&mut self, call: &Call) -> Answer {
        self.polls += 1;
        if self.may_doze
            && let Some(task) = self.task(call.tid).filter(|task| task.has_dozed)
        {
            task.idles = task.idles.max(MAX_IDLE_CALLS - POLLS_BEFORE_DOZING_AGAIN);
        }
        let answer = self.idle(call, Answer::Call);
        if let Some(task) = self.task(call.tid) {
            task.dozes = matches!(answer, Answer::Wait(For::Pause, _));
            task.has_dozed |= task.dozes;
        }
        answer
    }

    /// Handles a system call that only passes the time. After many of them, the thread probably
    /// waits for the time to advance, so it pauses.
    fn idle(&mut self, call: &Call, answer: Answer) -> Answer {
        let Some(task) = self.task(call.tid) else {
            return answer;
        };
        task.idles += 1;
        let idles = task.idles;
        if idles % LOOK_FOR_READERS == 0 {
            // It may wait for a thread that reads. If this fails, it does so again later.
            let _ = self.wake_readers();
        }
        let works = |task: &Task| task.is_ready() && task.idles < MAX_IDLE_CALLS;
        if idles < MAX_IDLE_CALLS || idles < 100 * MAX_IDLE_CALLS && self.tasks.iter().any(works) {
            return answer;
        }
        match answer {
            Answer::Done(result) => Answer::DoneLater(result),
            // The kernel executes the call after the pause.
            _ => Answer::Wait(For::Pause, Some(self.now + 1)),
        }
    }
}

/// Returns the arguments of a call that waits in the kernel, without its timeout in real time.
fn without_timeout(call: &Call) -> [u64; 6] {
    let mut arguments = call.arguments;
    match call.number {
        libc::SYS_semtimedop => arguments[3] = 0,
        libc::SYS_mq_timedreceive | libc::SYS_mq_timedsend => arguments[4] = 0,
        _ => {}
    }
    arguments
}

/// Returns the signals that cannot interrupt a wait, if the call has an argument for them.
fn mask(call: &Call, at: u64) -> io::Result<Option<u64>> {
    if at == 0 {
        return Ok(None);
    }
    memory::read_u64(call.pid, at).map(Some)
}

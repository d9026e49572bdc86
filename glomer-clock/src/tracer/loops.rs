//! Finds threads that wait in a loop, without a system call that the tracer sees.
//!
//! Such a thread does the same instructions again and again until another thread, or a message,
//! changes something. Its registers then repeat. The loop of a thread that computes something
//! changes them each time.
//!
//! This module runs single instructions, so it finds only short loops. It is for code without
//! breakpoints, such as that of a JIT compiler; [`polling`](super::polling) finds the others.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::arch::Registers;
use super::stops::{self, Stop};
use super::tasks::{For, LOOK_AFTER, State, Wait};
use super::watch::Heartbeat;
use super::{Tracer, effort, ignore_killed};

/// The number of instructions to look at.
pub(super) const STEPS: usize = 3_000;
/// The number at the first look at a thread that has never waited in a loop. Each step is a switch to the
/// tracer, and most such threads only compute, as at the start of Node.js.
const FEW_STEPS: usize = 200;
/// The limit of a look in processor time. Emulated processors need milliseconds for each instruction.
const LIMIT: Duration = Duration::from_millis(250);
/// The number of instructions between two looks at that time.
const STEPS_PER_TIME_CHECK: usize = 100;

/// The time after which a thread in a loop runs on in any case, in nanoseconds. It doubles each
/// time, up to [`LONGEST`].
const SHORTEST: i64 = 10_000_000;
const LONGEST: i64 = 1_000_000_000;

/// What a thread does.
enum Activity {
    Computes,
    /// Waits in a loop.
    Waits(Box<Registers>),
    Stopped(Stop),
}

impl Tracer {
    /// Looks whether a thread that runs for long waits in a loop. If so, others can run. The look takes
    /// about as long as the thread has `computed`.
    pub(super) fn look_for_loop(&mut self, tid: Pid, computed: Duration) -> io::Result<()> {
        let has_looped = self.task(tid).is_some_and(|task| task.has_looped);
        let steps = if computed == LOOK_AFTER && !has_looped {
            FEW_STEPS
        } else {
            STEPS
        };
        let task = self.task(tid);
        if task.is_some_and(|task| task.polling.search_here(tid, computed)) {
            self.run_on(tid)
        } else {
            self.step_through_loop(tid, steps)
        }
    }

    /// Looks for a loop in the next instructions of a thread.
    pub(super) fn step_through_loop(&mut self, tid: Pid, steps: usize) -> io::Result<()> {
        match activity(tid, steps, &self.beat)? {
            Activity::Computes => {
                if let Some(task) = self.task(tid) {
                    task.loops = 0;
                }
                ignore_killed(ptrace::cont(tid, None))
            }
            Activity::Stopped(stop) => self.handle_stop(tid, stop),
            Activity::Waits(registers) => {
                self.wait_in_loop(tid, *registers);
                Ok(())
            }
        }
    }

    /// Leaves a thread stopped until another one has run, or some time has passed.
    pub(super) fn wait_in_loop(&mut self, tid: Pid, registers: Registers) {
        let now = self.now;
        let turn = self.began;
        let resumed = self.resumed;
        let Some(task) = self.task(tid) else { return };
        let time = (SHORTEST << task.loops.min(10)).min(LONGEST);
        task.state = State::Waits(Box::new(Wait {
            registers,
            turn,
            until: Some(now + time),
            what: For::Loop { resumed },
            blocked: None,
        }));
        task.loops += 1;
        task.has_looped = true;
    }

    /// Lets a thread that waits in a loop go around again, if other threads have run since it last
    /// did. Returns whether there was any.
    pub(super) fn retry_loop(&mut self) -> io::Result<bool> {
        let resumed = self.resumed;
        let task = self.tasks.iter_mut().find(|task| {
            let wait = task.wait().map(|wait| &wait.what);
            matches!(wait, Some(For::Loop { resumed: then }) if *then != resumed)
        });
        let Some(task) = task else {
            return Ok(false);
        };
        let registers = task.wait().map(|wait| wait.registers);
        task.state = State::Runs;
        task.loops = task.loops.saturating_sub(1);
        task.computed = None;
        task.look_after = LOOK_AFTER;
        let tid = task.tid;
        let process = task.process;
        self.write_clock_page(process);
        if let (Some(task), Some(registers)) = (self.task(tid), registers)
            && task.polling.search_again(tid, registers)
        {
            return self.leave_site(tid, registers).map(|()| true);
        }
        self.step_through_loop(tid, STEPS)?;
        if self.task(tid).is_none_or(|task| task.wait().is_none()) {
            self.resumed += 1;
        }
        Ok(true)
    }
}

/// Runs one instruction of a thread. Returns its new registers, or the stop that came instead.
pub(super) fn step(
    tid: Pid,
    before: &Registers,
    beat: &Heartbeat,
) -> io::Result<Result<Registers, Stop>> {
    loop {
        ignore_killed(ptrace::step(tid, None))?;
        let stop = stops::wait_for(tid)?;
        let Stop::Signal(signal) = stop else {
            return Ok(Err(stop));
        };
        let mut now = Registers::read(tid)?;
        now.hide_step(before, tid)?;
        match signal {
            libc::SIGTRAP => return Ok(Ok(now)),
            // The watch may also stop the thread. That matters only if the instruction was a call that blocks.
            libc::SIGSTOP if !beat.has_slept() => {}
            _ => return Ok(Err(stop)),
        }
    }
}

/// Runs some instructions of a thread, one at a time.
fn activity(tid: Pid, steps: usize, beat: &Heartbeat) -> io::Result<Activity> {
    let Ok(begin) = Registers::read(tid) else {
        // The thread was killed.
        return Ok(Activity::Computes);
    };
    let mut seen = vec![begin];
    // The indices in `seen` for each instruction.
    let mut visits_by_address: BTreeMap<u64, Vec<usize>> =
        BTreeMap::from([(begin.instruction(), vec![0])]);
    // The number of instructions in the loop, if the thread was in the same state before.
    let mut length = None;
    let worked = || effort::this_thread_time() + effort::thread_time(tid);
    let began = worked();
    while seen.len() < steps {
        if seen.len() % STEPS_PER_TIME_CHECK == 0 && worked() - began > LIMIT {
            break;
        }
        let now = match step(tid, &seen[seen.len() - 1], beat)? {
            Ok(now) => now,
            Err(stop) => return Ok(Activity::Stopped(stop)),
        };
        let visits = visits_by_address.entry(now.instruction()).or_default();
        let is_same = |length: &usize| seen[seen.len() - length].equals(&now);
        length = length.filter(is_same).or_else(|| {
            let mut before = visits.iter().rev().map(|index| seen.len() - index);
            before.find(is_same)
        });
        visits.push(seen.len());
        seen.push(now);
        // A loop may count in memory alone, and change only flags. These never repeat three times.
        if let Some(length) = length
            && let Some(begin) = seen.len().checked_sub(2 * length)
            && begin >= length
            && (begin..seen.len()).all(|at| seen[at].equals(&seen[at - length]))
        {
            let computes = |state: &Registers| state.computes_with_floats(tid);
            return Ok(if seen[seen.len() - length..].iter().any(computes) {
                Activity::Computes
            } else {
                Activity::Waits(Box::new(now))
            });
        }
    }
    Ok(Activity::Computes)
}

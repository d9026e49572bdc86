//! Waits for values in memory (futexes), which threads use to wait for each other.
//!
//! No other thread runs during a call, so the tracer does not need the queue of the kernel.

use std::io;

use nix::libc;

use super::{Answer, Call, failed};
use crate::tracer::tasks::{For, State, Wait};
use crate::tracer::{Tracer, memory};

impl Tracer {
    pub(super) fn futex(&mut self, call: &Call) -> io::Result<Answer> {
        let [at, operation, value, timeout, other, last] = call.arguments;
        let operation = operation as i32;
        let value = value as u32;
        let last = last as u32;
        match operation & libc::FUTEX_CMD_MASK {
            libc::FUTEX_WAIT => {
                let until = self.after(call, timeout, 1)?;
                self.wait_for_value(call, at, value, u32::MAX, until)
            }
            libc::FUTEX_WAIT_BITSET => {
                let clock = u64::from(operation & libc::FUTEX_CLOCK_REALTIME == 0);
                let until = self.at_time(call, clock, timeout)?;
                self.wait_for_value(call, at, value, last, until)
            }
            libc::FUTEX_WAKE => Ok(Answer::Done(self.wake(call, at, value, u32::MAX))),
            libc::FUTEX_WAKE_BITSET => Ok(Answer::Done(self.wake(call, at, value, last))),
            libc::FUTEX_REQUEUE => Ok(self.requeue(call, at, value, timeout as u32, other)),
            libc::FUTEX_CMP_REQUEUE => {
                if memory::read_u32(call.pid, at)? != last {
                    return Ok(failed(libc::EAGAIN));
                }
                Ok(self.requeue(call, at, value, timeout as u32, other))
            }
            libc::FUTEX_WAKE_OP => self.wake_two(call, at, value, timeout as u32, other, last),
            libc::FUTEX_LOCK_PI => {
                let until = self.at_time(call, 0, timeout)?;
                self.lock(call, at, until)
            }
            libc::FUTEX_LOCK_PI2 => {
                let clock = u64::from(operation & libc::FUTEX_CLOCK_REALTIME == 0);
                let until = self.at_time(call, clock, timeout)?;
                self.lock(call, at, until)
            }
            libc::FUTEX_TRYLOCK_PI => match self.lock(call, at, None)? {
                Answer::Wait(..) => Ok(failed(libc::EAGAIN)),
                answer => Ok(answer),
            },
            libc::FUTEX_UNLOCK_PI => self.unlock(call, at),
            _ => Ok(Answer::Call),
        }
    }

    /// Reads the time at which a wait ends; `None` if it never ends.
    pub(super) fn at_time(&mut self, call: &Call, clock: u64, at: u64) -> io::Result<Option<i64>> {
        if at == 0 {
            return Ok(None);
        }
        let time = memory::read_time(call.pid, at, 1)?;
        self.catch_up(call.pid);
        Ok(Some(time.saturating_sub(self.clock_value(clock, 0))))
    }

    /// Locks a mutex with priorities. It contains the number of the thread that holds it.
    fn lock(&mut self, call: &Call, at: u64, until: Option<i64>) -> io::Result<Answer> {
        let value = memory::read_u32(call.pid, at)?;
        let me = call.tid.as_raw() as u32;
        let holder = value & libc::FUTEX_TID_MASK;
        if holder == me {
            return Ok(failed(libc::EDEADLK));
        }
        if holder == 0 {
            memory::write(call.pid, at, &(value | me).to_ne_bytes())?;
            return Ok(Answer::Done(0));
        }
        if until.is_some_and(|until| until <= self.now) {
            return Ok(failed(libc::ETIMEDOUT));
        }
        let value = value | libc::FUTEX_WAITERS;
        memory::write(call.pid, at, &value.to_ne_bytes())?;
        Ok(Answer::Wait(For::Lock { at }, until))
    }

    /// Hands a mutex with priorities over to the thread that has waited for the longest time.
    fn unlock(&mut self, call: &Call, at: u64) -> io::Result<Answer> {
        let waiters = self.tasks.iter().enumerate().filter(|(_, task)| {
            let wait = task.wait().map(|wait| &wait.what);
            task.process == call.pid
                && matches!(wait, Some(For::Lock { at: address }) if *address == at)
        });
        let mut waiters = waiters.map(|(index, task)| (index, task.tid));
        let next = waiters.next();
        let more = if waiters.next().is_some() {
            libc::FUTEX_WAITERS
        } else {
            0
        };
        let value = next.map_or(0, |(_, tid)| tid.as_raw() as u32 | more);
        memory::write(call.pid, at, &value.to_ne_bytes())?;
        if let Some((index, _)) = next {
            self.answer_wait(index, 0);
        }
        Ok(Answer::Done(0))
    }

    fn wait_for_value(
        &mut self,
        call: &Call,
        at: u64,
        value: u32,
        mask: u32,
        until: Option<i64>,
    ) -> io::Result<Answer> {
        if memory::read_u32(call.pid, at)? != value {
            return Ok(failed(libc::EAGAIN));
        }
        if until.is_some_and(|until| until <= self.now) {
            return Ok(failed(libc::ETIMEDOUT));
        }
        Ok(Answer::Wait(For::Futex { at, value, mask }, until))
    }

    /// Wakes up to `count` threads, and returns their number.
    fn wake(&mut self, call: &Call, at: u64, count: u32, mask: u32) -> i64 {
        let mut woken = 0;
        while woken < i64::from(count)
            && let Some(index) = self.waiting_at(call, at, mask)
        {
            self.answer_wait(index, 0);
            // Threads of a pool look for work in a short loop before each wait.
            self.tasks[index].idles = 0;
            woken += 1;
        }
        if woken == 0 && call.arguments[1] as i32 & libc::FUTEX_PRIVATE_FLAG == 0 {
            // Another process may use another address for the same memory.
            self.wake_changed();
        }
        woken
    }

    /// Returns the thread that has waited at an address for the longest time.
    fn waiting_at(&self, call: &Call, wanted: u64, wanted_mask: u32) -> Option<usize> {
        self.tasks.iter().position(|task| {
            task.process == call.pid
                && matches!(
                    task.wait(),
                    Some(Wait { what: For::Futex { at, mask, .. }, .. })
                        if *at == wanted && mask & wanted_mask != 0
                )
        })
    }

    /// Wakes some threads, and moves others to another address.
    fn requeue(&mut self, call: &Call, at: u64, wake: u32, max_requeued: u32, to: u64) -> Answer {
        let mut moved = self.wake(call, at, wake, u32::MAX);
        for _ in 0..max_requeued {
            let Some(index) = self.waiting_at(call, at, u32::MAX) else {
                break;
            };
            let task = &mut self.tasks[index];
            if let State::Waits(wait) = &mut task.state
                && let For::Futex { at, value, .. } = &mut wait.what
            {
                *at = to;
                *value = memory::read_u32(call.pid, to).unwrap_or(*value);
            }
            moved += 1;
        }
        Answer::Done(moved)
    }

    /// Changes a second value and wakes threads at the first address. If the old second value
    /// satisfies the comparison, wakes threads at the second address too.
    fn wake_two(
        &mut self,
        call: &Call,
        first: u64,
        count: u32,
        second_count: u32,
        second: u64,
        operation: u32,
    ) -> io::Result<Answer> {
        let old = memory::read_u32(call.pid, second)?;
        let signed = |bits: u32| (bits << 20) as i32 >> 20;
        let mut operand = signed(operation >> 12 & 0xfff) as u32;
        if operation >> 31 == 1 {
            operand = 1 << (operand & 31);
        }
        let new = match operation >> 28 & 7 {
            0 => operand,
            1 => old.wrapping_add(operand),
            2 => old | operand,
            3 => old & !operand,
            4 => old ^ operand,
            _ => return Ok(failed(libc::ENOSYS)),
        };
        memory::write(call.pid, second, &new.to_ne_bytes())?;
        let old = old as i32;
        let with = signed(operation & 0xfff);
        let compares = match operation >> 24 & 15 {
            0 => old == with,
            1 => old != with,
            2 => old < with,
            3 => old <= with,
            4 => old > with,
            5 => old >= with,
            _ => return Ok(failed(libc::ENOSYS)),
        };
        let mut woken = self.wake(call, first, count, u32::MAX);
        if compares {
            woken += self.wake(call, second, second_count, u32::MAX);
        }
        Ok(Answer::Done(woken))
    }
}

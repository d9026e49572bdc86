//! Waits for several files: `poll`, `select`, `epoll_wait`.
//!
//! The tracer finishes these calls itself. It could also let the kernel do so without a timeout,
//! but compilers expect that a system call keeps the registers of its arguments.

use std::io;

use nix::libc;
use nix::unistd::Pid;
use rustix::event::{PollFd, PollFlags, Timespec, epoll};

use super::{Answer, Call, mask};
use crate::tracer::arch::{EVENT_SIZE, old};
use crate::tracer::tasks::{Awaited, Files, For, Wait};
use crate::tracer::wakes::{WaitEnd, poll_now};
use crate::tracer::{Tracer, memory};

/// The largest number of files in a call that the tracer handles.
const MAX_DESCRIPTORS: u64 = 1 << 16;
/// The largest number of events that `epoll_wait` returns at once.
const EVENTS: u64 = 1 << 10;

const READABLE: PollFlags = PollFlags::IN
    .union(PollFlags::RDNORM)
    .union(PollFlags::RDBAND)
    .union(PollFlags::HUP)
    .union(PollFlags::ERR);
const WRITABLE: PollFlags = PollFlags::OUT
    .union(PollFlags::WRNORM)
    .union(PollFlags::WRBAND)
    .union(PollFlags::ERR);

/// How a wait for files ends.
pub(in crate::tracer) enum Finish {
    /// It does not end, because no file is ready.
    Wait,
    /// The kernel executes the call, which does not wait.
    Call,
    /// The tracer has executed the call, with this result.
    Done(i64),
}

impl Tracer {
    fn wait_for_files(
        &mut self,
        call: &Call,
        files: Vec<Awaited>,
        until: Option<i64>,
        blocked: Option<u64>,
    ) -> Answer {
        let signals = self.signals_of(call.pid, &files);
        self.signals_sent |= signals != 0;
        let files = For::Files(Files { files, signals });
        match blocked {
            Some(blocked) => Answer::WaitMasked(files, until, blocked),
            None => Answer::Wait(files, until),
        }
    }

    pub(super) fn poll_events(
        &mut self,
        call: &Call,
        until: Option<i64>,
        blocked: Option<u64>,
    ) -> io::Result<Answer> {
        let Some(file) = self.file(call.pid, call.arguments[0]) else {
            return Ok(Answer::Call);
        };
        if until.is_some_and(|until| until <= self.now) {
            return Ok(Answer::Call);
        }
        let files = vec![Awaited::to_read(file)];
        Ok(self.wait_for_files(call, files, until, blocked))
    }

    pub(super) fn poll(
        &mut self,
        call: &Call,
        until: Option<i64>,
        blocked: Option<u64>,
    ) -> io::Result<Answer> {
        let [at, count, ..] = call.arguments;
        if count > MAX_DESCRIPTORS {
            return Ok(Answer::Call);
        }
        if until.is_some_and(|until| until <= self.now) {
            return Ok(self.handle_poll(call));
        }
        let mut files = Vec::new();
        for (number, events, _) in entries(&mut read(call.pid, at, 8 * count)?) {
            if number < 0 {
                continue;
            }
            let Some(file) = self.file(call.pid, number as u64) else {
                return Ok(Answer::Call);
            };
            files.push(Awaited {
                file,
                events,
                ends: events | PollFlags::HUP | PollFlags::ERR,
            });
        }
        Ok(self.wait_for_files(call, files, until, blocked))
    }

    pub(super) fn select(&mut self, call: &Call, unit: i64) -> io::Result<Answer> {
        let [count, _, _, _, timeout, masked] = call.arguments;
        let until = self.after(call, timeout, unit)?;
        if until.is_some_and(|until| until <= self.now) {
            return Ok(self.handle_poll(call));
        }
        let blocked = if call.number == libc::SYS_pselect6 && masked != 0 {
            mask(call, memory::read_u64(call.pid, masked)?)?
        } else {
            None
        };
        let mut files = Vec::new();
        for (at, events, ends) in sets(call.arguments) {
            let bits = read(call.pid, at, size_of_set(count))?;
            for number in numbers(&bits, count) {
                let Some(file) = self.file(call.pid, number) else {
                    return Ok(Answer::Call);
                };
                files.push(Awaited { file, events, ends });
            }
        }
        Ok(self.wait_for_files(call, files, until, blocked))
    }

    /// Finishes the call of a thread that waits for files.
    pub(in crate::tracer) fn finish_files(
        &mut self,
        index: usize,
        why: WaitEnd,
    ) -> io::Result<Finish> {
        let task = &self.tasks[index];
        let pid = task.process;
        let Some(wait) = task.wait() else {
            return Ok(Finish::Wait);
        };
        let For::Files(files) = &wait.what else {
            return Ok(Finish::Wait);
        };
        if why == WaitEnd::Happened && files.signals != 0 {
            return Ok(Finish::Call);
        }
        let arguments = wait.registers.arguments();
        let count = match wait.registers.call() {
            old::SYS_epoll_wait | libc::SYS_epoll_pwait | libc::SYS_epoll_pwait2 => {
                finish_events(pid, files, arguments)
            }
            old::SYS_poll | libc::SYS_ppoll => finish_poll(pid, files, arguments),
            old::SYS_select | libc::SYS_pselect6 => finish_select(pid, files, arguments),
            _ if why == WaitEnd::TimedOut => return Ok(Finish::Done(-i64::from(libc::EAGAIN))),
            _ => return Ok(Finish::Call),
        };
        match count {
            Ok(0) if why == WaitEnd::Happened => Ok(Finish::Wait),
            Ok(count) => {
                self.write_rest(pid, wait)?;
                Ok(Finish::Done(count))
            }
            Err(_) => Ok(Finish::Done(-i64::from(libc::EFAULT))),
        }
    }

    /// Writes the remaining time of a wait, if its call returns it.
    fn write_rest(&self, pid: Pid, wait: &Wait) -> io::Result<()> {
        if let Some(until) = wait.until
            && let Some((at, unit)) =
                Self::remaining_time_argument(wait.registers.call(), wait.registers.arguments())
        {
            memory::write(pid, at, &memory::time((until - self.now).max(0), unit))?;
        }
        Ok(())
    }

    /// Returns where a system call returns the remaining time, and its unit.
    pub(in crate::tracer) fn remaining_time_argument(
        call: i64,
        arguments: [u64; 6],
    ) -> Option<(u64, i64)> {
        let (index, unit) = match call {
            libc::SYS_nanosleep => (1, 1),
            libc::SYS_clock_nanosleep if arguments[1] & 1 == 0 => (3, 1),
            libc::SYS_ppoll => (2, 1),
            libc::SYS_pselect6 => (4, 1),
            old::SYS_select => (4, 1_000),
            _ => return None,
        };
        Some((arguments[index], unit)).filter(|(at, _)| *at != 0)
    }
}

impl Awaited {
    pub(super) fn to_read(file: std::os::fd::OwnedFd) -> Awaited {
        Awaited {
            file,
            events: PollFlags::IN,
            ends: READABLE,
        }
    }
}

fn finish_events(pid: Pid, files: &Files, arguments: [u64; 6]) -> io::Result<i64> {
    let [_, at, max_events, ..] = arguments;
    let mut events = Vec::with_capacity((max_events as u32 as u64).min(EVENTS) as usize);
    let zero = Timespec {
        tv_sec: 0,
        tv_nsec: 0,
    };
    for file in &files.files {
        let spare = rustix::buffer::spare_capacity(&mut events);
        epoll::wait(&file.file, spare, Some(&zero))?;
    }
    let mut bytes = vec![0; EVENT_SIZE * events.len()];
    for (event, bytes) in events.iter().zip(bytes.as_chunks_mut::<EVENT_SIZE>().0) {
        let flags = event.flags;
        let data = event.data;
        bytes[..4].copy_from_slice(&flags.bits().to_ne_bytes());
        bytes[EVENT_SIZE - 8..].copy_from_slice(&data.u64().to_ne_bytes());
    }
    memory::write(pid, at, &bytes)?;
    Ok(events.len() as i64)
}

fn finish_poll(pid: Pid, files: &Files, arguments: [u64; 6]) -> io::Result<i64> {
    let [at, count, ..] = arguments;
    let mut found = ready_events(files)?.into_iter();
    let mut bytes = read(pid, at, 8 * count)?;
    let mut ready = 0;
    for (number, _, result) in entries(&mut bytes) {
        let events = if number < 0 {
            0
        } else {
            found.next().unwrap_or(0)
        };
        ready += i64::from(events != 0);
        result.copy_from_slice(&events.to_ne_bytes());
    }
    memory::write(pid, at, &bytes)?;
    Ok(ready)
}

fn finish_select(pid: Pid, files: &Files, arguments: [u64; 6]) -> io::Result<i64> {
    let count = arguments[0];
    let mut found = ready_events(files)?.into_iter();
    let mut ready = 0;
    for (at, _, ends) in sets(arguments) {
        let mut bits = read(pid, at, size_of_set(count))?;
        for number in numbers(&bits.clone(), count) {
            let events = PollFlags::from_bits_retain(found.next().unwrap_or(0));
            if events.intersects(ends) {
                ready += 1;
            } else {
                bits[number as usize / 8] &= !(1 << (number % 8));
            }
        }
        memory::write(pid, at, &bits)?;
    }
    Ok(ready)
}

fn ready_events(files: &Files) -> io::Result<Vec<u16>> {
    let files = files.files.iter();
    let mut files: Vec<PollFd<'_>> = files
        .map(|waited| PollFd::new(&waited.file, waited.events))
        .collect();
    poll_now(&mut files)?;
    Ok(files.iter().map(|file| file.revents().bits()).collect())
}

fn read(pid: Pid, at: u64, count: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; count as usize];
    memory::read(pid, at, &mut bytes)?;
    Ok(bytes)
}

/// Returns the entries of `poll`: a file, its events, and the bytes for the result.
fn entries(bytes: &mut [u8]) -> impl Iterator<Item = (i32, PollFlags, &mut [u8])> {
    bytes.as_chunks_mut::<8>().0.iter_mut().map(|entry| {
        let (about, result) = entry.split_at_mut(6);
        let number = i32::from_ne_bytes([about[0], about[1], about[2], about[3]]);
        let events = PollFlags::from_bits_retain(u16::from_ne_bytes([about[4], about[5]]));
        (number, events, result)
    })
}

/// Returns the sets of `select`: the address, the awaited event, and the events that count.
fn sets(arguments: [u64; 6]) -> impl Iterator<Item = (u64, PollFlags, PollFlags)> {
    let [_, to_read, to_write, others, ..] = arguments;
    let sets = [
        (to_read, PollFlags::IN, READABLE),
        (to_write, PollFlags::OUT, WRITABLE),
        (others, PollFlags::PRI, PollFlags::PRI),
    ];
    sets.into_iter().filter(|(at, ..)| *at != 0)
}

/// Returns the number of bytes of a set, which consists of words.
fn size_of_set(count: u64) -> u64 {
    8 * count.min(MAX_DESCRIPTORS).div_ceil(64)
}

fn numbers(bits: &[u8], count: u64) -> impl Iterator<Item = u64> {
    let count = count.min(MAX_DESCRIPTORS);
    (0..count).filter(|number| bits[*number as usize / 8] >> (number % 8) & 1 == 1)
}

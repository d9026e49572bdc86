//! Finds threads that poll in a loop of any length, by comparing their state at a breakpoint.
//!
//! Only one thread runs. So if it returns to an instruction with the same registers and the same
//! memory, it would go around for ever: it waits. A computation changes one of them in each round.
//!
//! The first search begins wherever the watch interrupted the thread. The tracer then steps through
//! one round to select the loop's *anchor*. The thread always waits there, so that the speed of the
//! machine does not decide which channel it polls first. It also gets a breakpoint there whenever
//! it runs, which saves the 30 ms until the watch notices it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::arch::Registers;
use super::breakpoint::{Breakpoint, Site};
use super::loops::{STEPS, step};
use super::stops::Stop;
use super::{Tracer, ignore_killed, memory};

/// About the time that a visit of a breakpoint takes.
const VISIT: Duration = Duration::from_micros(100);
/// The number of visits of the anchor after which the thread counts as computing.
const ANCHOR_VISITS: usize = 3_000;
/// The bytes of the stack that a visit compares before it copies all memory.
const STACK: usize = 16 << 10;
/// The number of copies of the memory that are compared with one reference.
const COPIES: u32 = 4;
/// The number of instructions of a round among which the anchor is selected.
const ROUND: usize = 200_000;
/// How often in a turn a polling thread makes the others poll again. Two of them may change the same value for ever.
const RETRIES: u32 = 100;

/// What the tracer knows of a thread's loop.
#[derive(Default)]
pub(super) struct Polling {
    anchor: Option<Site>,
    search: Option<Search>,
    breakpoint: Option<Breakpoint>,
    /// How often the thread has made the others poll again in this turn.
    pub(super) retries: u32,
}

/// Looks for a state that repeats, by Brent's method: each visit is compared with a reference, which
/// is replaced at growing intervals.
struct Search {
    site: Site,
    visits: usize,
    max_visits: usize,
    reference: Option<Reference>,
}

struct Reference {
    /// The number of the visit. It is 0 for the state in which the thread waited.
    visit: usize,
    registers: Registers,
    stack: Vec<u8>,
    /// The memory, from the first visit at which the rest repeated.
    memory: Option<Vec<u8>>,
    copies: u32,
}

enum Visit {
    /// The state is that of the visit with this number.
    Repeats(usize),
    Differs,
    /// The memory is too large to compare.
    Unknown,
}

impl Search {
    fn new(site: Site, max_visits: usize) -> Search {
        Search {
            site,
            visits: 0,
            max_visits,
            reference: None,
        }
    }

    fn visit(&mut self, tid: Pid, registers: Registers) -> Visit {
        self.visits += 1;
        let now = Reference::new(tid, registers, self.visits);
        if let Some(reference) = &mut self.reference
            && reference.copies < COPIES
            && reference.registers.equals(&registers)
            && reference.stack == now.stack
        {
            reference.copies += 1;
            match (memory::writable(tid), &reference.memory) {
                (None, _) => return Visit::Unknown,
                (Some(new), Some(old)) if new == *old => return Visit::Repeats(reference.visit),
                (Some(_), Some(_)) => {}
                (new, None) => (reference.memory, reference.visit) = (new, self.visits),
            }
        }
        if matches!(self.visits, 4 | 16 | 64 | 256 | 1024 | 4096) || self.reference.is_none() {
            self.reference = Some(now);
        }
        Visit::Differs
    }
}

impl Reference {
    fn new(tid: Pid, registers: Registers, visit: usize) -> Reference {
        let mut stack = vec![0; STACK];
        // A shorter stack fills only the start.
        let _ = memory::read(tid, registers.stack(), &mut stack);
        Reference {
            visit,
            registers,
            stack,
            memory: None,
            copies: 0,
        }
    }
}

impl Polling {
    /// Begins a search at the current instruction. Returns `false` if that can have no breakpoint.
    pub(super) fn search_here(&mut self, tid: Pid, budget: Duration) -> bool {
        let max_visits = budget.div_duration_f32(VISIT) as usize;
        let registers = Registers::read(tid).ok();
        let site = registers.and_then(|registers| Site::new(tid, registers.instruction()));
        self.search = site.map(|site| Search::new(site, max_visits));
        self.search.is_some()
    }

    /// Begins a search at the anchor, if the thread has one.
    pub(super) fn search_anchor(&mut self) {
        self.search = self.anchor.map(|site| Search::new(site, ANCHOR_VISITS));
    }

    /// Begins a search from the state in which the thread waits. Returns `false` unless it waits at its anchor.
    pub(super) fn search_again(&mut self, tid: Pid, registers: Registers) -> bool {
        self.search_anchor();
        self.search
            .take_if(|search| search.site.address != registers.instruction());
        let Some(search) = &mut self.search else {
            return false;
        };
        search.reference = Some(Reference {
            memory: memory::writable(tid),
            ..Reference::new(tid, registers, 0)
        });
        true
    }
}

impl Tracer {
    /// Sets the breakpoint of a thread's search, if it has one. The next stop of the thread removes it.
    pub(super) fn set_breakpoint(&mut self, tid: Pid) {
        if let Some(polling) = self.task(tid).map(|task| &mut task.polling) {
            polling.breakpoint = polling
                .search
                .as_ref()
                .and_then(|search| search.site.set(tid));
        }
    }

    /// Continues a thread that has stopped outside of a system call.
    pub(super) fn run_on(&mut self, tid: Pid) -> io::Result<()> {
        self.set_breakpoint(tid);
        ignore_killed(ptrace::cont(tid, None))
    }

    /// Removes the breakpoint of a thread that has stopped. Returns whether the stop was there, and is handled.
    pub(super) fn handle_breakpoint(&mut self, tid: Pid, stop: Stop) -> io::Result<bool> {
        let Some(polling) = self.task(tid).map(|task| &mut task.polling) else {
            return Ok(false);
        };
        let breakpoint = polling.breakpoint.take();
        let was_set = breakpoint.is_some();
        if let Stop::Event(
            libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK | libc::PTRACE_EVENT_CLONE,
        ) = stop
            && let Some(breakpoint) = &breakpoint
            && let Ok(child) = ptrace::getevent(tid)
        {
            breakpoint.remove_from(Pid::from_raw(child as i32));
        }
        drop(breakpoint);
        if let (Stop::Signal(libc::SIGTRAP), true, Some(search)) = (stop, was_set, &polling.search)
            && let Ok(registers) = Registers::read(tid).map(Registers::before_break)
            && registers.instruction() == search.site.address
        {
            ignore_killed(registers.set(tid))?;
            return self.visit(tid, registers).map(|()| true);
        }
        // A loop that sleeps or reads does more than its memory shows.
        if !matches!(stop, Stop::Signal(libc::SIGSTOP)) {
            polling.search_anchor();
        }
        // The thread may have left its loop, and given work to another one that polls.
        self.resumed += u64::from(polling.anchor.is_some());
        Ok(false)
    }

    fn visit(&mut self, tid: Pid, registers: Registers) -> io::Result<()> {
        let Some(polling) = self.task(tid).map(|task| &mut task.polling) else {
            return Ok(());
        };
        let Some(mut search) = polling.search.take() else {
            return Ok(());
        };
        let is_anchor = polling.anchor.map(|site| site.address) == Some(search.site.address);
        match search.visit(tid, registers) {
            Visit::Repeats(visit) if is_anchor => {
                // Unless it has only gone around, it may have given work to another thread that polls.
                if visit > 0 && polling.retries < RETRIES {
                    polling.retries += 1;
                    self.resumed += 1;
                }
                self.wait_in_loop(tid, registers);
                Ok(())
            }
            Visit::Repeats(visit) => {
                self.select_anchor(tid, registers, search.site, search.visits - visit)
            }
            Visit::Unknown => self.step_through_loop(tid, search.max_visits.min(STEPS)),
            Visit::Differs if search.visits >= search.max_visits => self.run_on(tid),
            Visit::Differs => {
                polling.search = Some(search);
                self.leave_site(tid, registers)
            }
        }
    }

    /// Continues a thread that stands at the instruction of its breakpoint.
    pub(super) fn leave_site(&mut self, tid: Pid, registers: Registers) -> io::Result<()> {
        match step(tid, &registers, &self.beat)? {
            Ok(_) => self.run_on(tid),
            Err(stop) => self.handle_stop(tid, stop),
        }
    }

    /// Steps through a round that passes `site` this number of times. The anchor is the instruction that runs least often,
    /// in the outermost function. There the thread is unlikely to hold a lock.
    fn select_anchor(
        &mut self,
        tid: Pid,
        mut registers: Registers,
        site: Site,
        mut visits: usize,
    ) -> io::Result<()> {
        let mut counts: BTreeMap<u64, (usize, Reverse<u64>)> = BTreeMap::new();
        for _ in 0..ROUND {
            let (count, stack) = counts
                .entry(registers.instruction())
                .or_insert((0, Reverse(0)));
            // The tracer does not see the registers for floating-point numbers.
            if *count == 0 && registers.computes_with_floats(tid) {
                return self.run_on(tid);
            }
            *count += 1;
            stack.0 = stack.0.max(registers.stack());
            registers = match step(tid, &registers, &self.beat)? {
                Ok(registers) => registers,
                Err(stop) => return self.handle_stop(tid, stop),
            };
            visits -= usize::from(registers.instruction() == site.address);
            if visits == 0 {
                break;
            }
        }
        let best = counts.iter().min_by_key(|(_, rank)| **rank);
        let anchor = match best {
            Some((address, _)) if visits == 0 => Site::new(tid, *address),
            _ => None,
        };
        if let Some(task) = self.task(tid) {
            task.polling.anchor = anchor.or(Some(site));
            task.polling.search_anchor();
        }
        self.run_on(tid)
    }
}

//! Searches for an order of operations depth first, as Porcupine does (Wing and Gong, *Testing and verifying
//! concurrent objects*, 1993, with Lowe's memoization of configurations).
//!
//! The search follows one order until an operation cannot return, then backtracks. In a
//! valid history, the first choices are mostly right. So this search is faster than the one that keeps
//! all configurations, and it can decide histories with too many of them. It says less about an order
//! that does not exist.
//!
//! It chooses by these rules:
//!
//! - A read takes effect as soon as it is possible.
//! - An operation takes effect when it returns, or when another one needs it.
//! - When a write returns that was in flight during another write, that one may have hidden it.
//! - If only appends can follow, the state must be the beginning of what the next read returns:
//!   [`Steps::leads_to`].

use std::iter;

use rustc_hash::FxHashSet;

use super::Effect;
use super::calls::{Call, Ending, Found, Room};
use super::space::{StateId, Steps};

/// The maximum number of configurations that the search remembers.
const MAX_SEEN: usize = 1_000_000;

/// The end of a call that never returned.
const NEVER: usize = usize::MAX;

/// A decision: a call takes effect, or a write was hidden by another one.
#[derive(Clone, Copy)]
struct Choice {
    call: u32,
    is_hidden: bool,
}

/// A choice that was made, and what it replaced.
struct Made {
    choice: Choice,
    state: StateId,
    last: Option<u32>,
    last_write: usize,
    returned: usize,
    /// The number of choices that were open before those of this step.
    open: usize,
}

/// Returns the part of a fingerprint that represents one fact.
fn mark(fact: u64) -> u128 {
    // The generator SplitMix64.
    let half = |number: u64| {
        let mut number = number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        number = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        number ^ (number >> 31)
    };
    u128::from(half(2 * fact + 1)) << 64 | u128::from(half(!fact))
}

struct Deep<'a> {
    space: &'a mut dyn Steps,
    calls: &'a [Call],
    /// The calls that returned, in the order of their returns.
    returns: Vec<u32>,
    /// The indices of reads in `returns`.
    reads: Vec<usize>,
    /// For each call, the next and the previous one that has not taken effect, in the order of their
    /// invocations. The last slot is the head of the list.
    next: Vec<u32>,
    previous: Vec<u32>,
    is_taken: Vec<bool>,
    /// The writes in the order of their invocations, and the number of those that took effect.
    writes: Vec<u32>,
    taken_writes: usize,
    state: StateId,
    last: Option<u32>,
    /// The latest moment at which the last write can have taken effect.
    last_write: usize,
    /// The number of returns whose calls took effect.
    returned: usize,
    fingerprint: u128,
    open: Vec<Choice>,
    made: Vec<Made>,
}

/// Searches for an order. Returns `None` if the search exceeds the number of steps.
pub(super) fn search(space: &mut dyn Steps, calls: &[Call], steps: &mut usize) -> Option<Found> {
    let head = calls.len();
    let mut returns: Vec<u32> = (0..calls.len() as u32).collect();
    returns.retain(|call| calls[*call as usize].returned.is_some());
    returns.sort_by_key(|call| calls[*call as usize].returned);
    let is_write = |call: &u32| space.effect(calls[*call as usize].action) == Effect::Writes;
    let writes = (0..head as u32).filter(is_write);
    // Indeterminate reads are ignored, because they never change the state.
    let counts = |call: &u32| {
        let call = &calls[*call as usize];
        call.returned.is_some() || space.effect(call.action) != Effect::Reads
    };
    let mut next = vec![0; head + 1];
    let mut previous = vec![0; head + 1];
    let mut last = head as u32;
    for call in (0..head as u32).filter(counts).chain([head as u32]) {
        next[last as usize] = call;
        previous[call as usize] = last;
        last = call;
    }
    let is_read = |index: &usize| {
        let call = &calls[returns[*index] as usize];
        space.effect(call.action) == Effect::Reads
    };
    let reads = (0..returns.len()).filter(is_read).collect();
    let mut deep = Deep {
        reads,
        writes: writes.collect(),
        space,
        calls,
        returns,
        next,
        previous,
        is_taken: vec![false; calls.len()],
        taken_writes: 0,
        state: 0,
        last: None,
        last_write: 0,
        returned: 0,
        fingerprint: 0,
        open: Vec::new(),
        made: Vec::new(),
    };
    deep.run(steps)
}

impl Deep<'_> {
    fn run(&mut self, steps: &mut usize) -> Option<Found> {
        let mut seen: FxHashSet<u128> = FxHashSet::default();
        let mut deepest = None;
        loop {
            self.take_reads(steps);
            if self.returned == self.returns.len() {
                return Some(Found::Order(vec![self.ending(NEVER)]));
            }
            let is_new = seen.insert(self.fingerprint ^ self.state_mark());
            let before = self.open.len();
            if is_new {
                self.add_choices(steps);
            }
            if self.open.len() == before
                && deepest.as_ref().is_none_or(|(at, _)| *at < self.returned)
            {
                let must = self.returns[self.returned];
                let returned = self.calls[must as usize].returned.unwrap_or(NEVER);
                deepest = Some((self.returned, self.ending(returned)));
            }
            if *steps == 0 || seen.len() > MAX_SEEN {
                return None;
            }
            // Take back choices until one has an alternative.
            let mut open = before;
            while self.open.len() == open {
                let Some(made) = self.made.pop() else {
                    let (at, ending) = deepest?;
                    return Some(Found::Stuck {
                        call: self.returns[at] as usize,
                        before: vec![ending],
                        seen: Vec::new(),
                        room: Room::Forgotten,
                    });
                };
                open = made.open;
                self.take_back(made);
            }
            if let Some(choice) = self.open.pop() {
                self.choose(choice, open);
            }
        }
    }

    /// Returns the part of the fingerprint for the state and for the last write.
    fn state_mark(&self) -> u128 {
        let state = mark(u64::from(self.state) | 1 << 40);
        state ^ mark(self.last_write as u64 | 1 << 41)
    }

    /// Lets all operations take effect that return and do not change the state. Only a write may do
    /// better later, since it can hide others.
    fn take_reads(&mut self, steps: &mut usize) {
        let mut end = self.end();
        let head = self.calls.len();
        let mut call = self.next[head] as usize;
        while call != head && self.calls[call].invoked < end {
            let next = self.next[call] as usize;
            let action = self.calls[call].action;
            *steps = steps.saturating_sub(1);
            if self.space.effect(action) != Effect::Writes
                && self.calls[call].returned.is_some()
                && self.space.step(self.state, action) == Some(self.state)
            {
                let choice = Choice {
                    call: call as u32,
                    is_hidden: false,
                };
                self.choose(choice, self.open.len());
                let now = self.end();
                if now != end {
                    // More calls are in flight now.
                    end = now;
                }
            }
            call = next;
        }
    }

    /// Returns the position of the next return whose call has not taken effect.
    fn end(&self) -> usize {
        let call = self.returns.get(self.returned);
        call.and_then(|call| self.calls[*call as usize].returned)
            .unwrap_or(NEVER)
    }

    /// Adds the possible next choices, the most promising one last.
    fn add_choices(&mut self, steps: &mut usize) {
        let end = self.end();
        let head = self.calls.len();
        let before = self.open.len();
        let must = self.returns[self.returned];
        let mut call = self.next[head] as usize;
        while call != head && self.calls[call].invoked < end {
            let action = self.calls[call].action;
            let effect = self.space.effect(action);
            *steps = steps.saturating_sub(1);
            if effect != Effect::Reads
                && let Some(state) = self.space.step(self.state, action)
                && (state != self.state || effect == Effect::Writes)
                && (call as u32 == must
                    || effect != Effect::Writes
                    || self.is_seen(state, end, steps))
                && self.leads_on(state, call)
            {
                self.open.push(Choice {
                    call: call as u32,
                    is_hidden: false,
                });
            }
            call = self.next[call] as usize;
        }
        let calls = self.calls;
        let end_of = |choice: &Choice| calls[choice.call as usize].returned.unwrap_or(NEVER);
        let choices = &mut self.open[before..];
        choices.sort_unstable_by_key(|choice| (end_of(choice), choice.call));
        // Of several calls that do the same, the first one to return comes first.
        let mut kept = before;
        for index in before..self.open.len() {
            let choice = self.open[index];
            let action = |choice: &Choice| calls[choice.call as usize].action;
            let mut others = self.open[before..kept].iter();
            if !others.any(|other| action(other) == action(&choice)) {
                self.open[kept] = choice;
                kept += 1;
            }
        }
        self.open.truncate(kept);
        self.open[before..].reverse();
        let hidden = &self.calls[must as usize];
        if self.space.effect(hidden.action) == Effect::Writes && hidden.invoked < self.last_write {
            self.open.push(Choice {
                call: must,
                is_hidden: true,
            });
        }
    }

    /// Returns whether an operation other than a write can follow a state. Otherwise, the next write
    /// could have hidden the one that led to it.
    fn is_seen(&mut self, state: StateId, end: usize, steps: &mut usize) -> bool {
        let head = self.calls.len();
        let mut call = self.next[head] as usize;
        while call != head && self.calls[call].invoked < end {
            *steps = steps.saturating_sub(1);
            let action = self.calls[call].action;
            if self.space.effect(action) != Effect::Writes
                && self.space.step(state, action).is_some()
            {
                return true;
            }
            call = self.next[call] as usize;
        }
        false
    }

    /// Returns whether the next read can follow a state after `call`, as far as this is known.
    fn leads_on(&mut self, state: StateId, call: usize) -> bool {
        let first = self.reads.partition_point(|read| *read < self.returned);
        let mut reads = self.reads[first..].iter().map(|read| self.returns[*read]);
        let Some(next) = reads.find(|call| !self.is_taken[*call as usize]) else {
            return true;
        };
        let read = self.calls[next as usize];
        if self.space.leads_to(state, read.action) {
            return true;
        }
        // A write in between leads to another state.
        let end = read.returned.unwrap_or(NEVER);
        let invoked = |write: &u32| self.calls[*write as usize].invoked;
        let begun = self.writes.partition_point(|write| invoked(write) < end);
        let mut left = begun - self.taken_writes;
        for index in (0..begun).rev() {
            if left == 0 {
                break;
            }
            let write = self.writes[index] as usize;
            if self.is_taken[write] {
                continue;
            }
            left -= 1;
            if write != call
                && let Some(after) = self.space.step(state, self.calls[write].action)
                && self.space.leads_to(after, read.action)
            {
                return true;
            }
        }
        false
    }

    fn choose(&mut self, choice: Choice, open: usize) {
        let Choice { call, is_hidden } = choice;
        let index = call as usize;
        self.made.push(Made {
            choice,
            state: self.state,
            last: self.last,
            last_write: self.last_write,
            returned: self.returned,
            open,
        });
        let action = self.calls[index].action;
        if !is_hidden {
            self.state = self.space.step(self.state, action).unwrap_or(self.state);
            if !self.calls[index].is_failed {
                self.last = Some(call);
            }
        }
        if self.space.effect(action) == Effect::Writes {
            self.taken_writes += 1;
            if !is_hidden {
                self.last_write = self.end();
            }
        }
        let next = self.next[index];
        let previous = self.previous[index];
        self.next[previous as usize] = next;
        self.previous[next as usize] = previous;
        self.is_taken[index] = true;
        self.fingerprint ^= mark(call.into());
        while let Some(call) = self.returns.get(self.returned)
            && self.is_taken[*call as usize]
        {
            self.returned += 1;
        }
    }

    fn take_back(&mut self, made: Made) {
        let index = made.choice.call as usize;
        let next = self.next[index];
        let previous = self.previous[index];
        self.next[previous as usize] = made.choice.call;
        self.previous[next as usize] = made.choice.call;
        self.is_taken[index] = false;
        self.fingerprint ^= mark(made.choice.call.into());
        if self.space.effect(self.calls[index].action) == Effect::Writes {
            self.taken_writes -= 1;
        }
        self.state = made.state;
        self.last = made.last;
        self.last_write = made.last_write;
        self.returned = made.returned;
    }

    /// Returns the configuration, with the calls that were invoked before a position.
    fn ending(&self, until: usize) -> Ending {
        let head = self.calls.len();
        let open = iter::successors(Some(head), |call| Some(self.next[*call] as usize)).skip(1);
        let pending = open.take_while(|call| *call != head && self.calls[*call].invoked < until);
        Ending {
            state: self.state,
            last: self.last.map(|call| call as usize),
            pending: pending.collect(),
        }
    }
}

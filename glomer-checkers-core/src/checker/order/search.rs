//! Searches for a linearization of one object's operations.
//!
//! The algorithm is just-in-time linearization (Lowe, *Testing for linearizability*, 2017). It walks
//! through invocations and returns in history order, and keeps a set of *configurations*: a state of the
//! object, plus the operations in flight that have not taken effect yet. Operations take effect only
//! when one of them returns, since their order does not matter before.
//!
//! # Invariant
//!
//! After each return, every configuration results from a linearization of the history so far, and every
//! such linearization is covered by a configuration that is kept or awaits backtracking. So the history
//! is linearizable if a configuration survives the last return. If none survives some return, the
//! history up to that return is a counterexample.
//!
//! # Limits
//!
//! The problem is NP-complete, so the cheap attempts come first:
//!
//! 1. [`search`] runs a short depth-first search ([`deep`]) if one linearization suffices. Failing that,
//!    it advances all configurations together while they are few.
//! 2. [`search_long`] runs a long depth-first search. Failing that, it advances one configuration at a
//!    time, the one in which the fewest operations took effect early, and backtracks to the others.
//!
//! Exceeding the limits yields [`Found::TooMany`], never a violation.
//!
//! # Pruning
//!
//! The [`Effect`] of operations reduces the number of configurations:
//!
//! - A read does not change the state, so it takes effect as soon as possible.
//! - A write may take effect right before another write, and never be seen. As soon as another
//!   write takes effect while a write is in flight, the write becomes *free*: it may return at any
//!   time, and may still take effect visibly before. Otherwise, every subset of the writes in
//!   flight would be a configuration.
//! - If no operation sees a write before the next write, the next one could have hidden it. So a
//!   write takes effect only if an operation other than a write can follow, and another write
//!   follows only after such an operation.
//!
//! These rules apply to every model:
//!
//! - If operations in flight do the same, the one that returns first takes effect first.
//! - Among configurations in the same state, one that has all options of another replaces it.
//! - Indeterminate operations may take effect at any time after their invocation, or never. Those
//!   that do the same are interchangeable, so only their number counts. One takes effect only if
//!   another operation can follow.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};

use rustc_hash::{FxHashMap, FxHashSet};

use super::calls::{Call, Ending, Found, Room};
use super::model::Model;
use super::space::{Action, Space, StateId, Steps};
use super::{Effect, deep};

/// The maximum number of configurations at a time.
pub(super) const MAX_HELD: usize = 50_000;

/// The maximum number of states that an explanation lists, and of the configurations tried to find them all.
const MAX_STATES: usize = 3;
const MAX_TRIED: usize = 1_000;

/// The limits of a search.
#[derive(Clone, Copy)]
struct Limits {
    /// The number of configurations of one return that continue together. The others follow if
    /// these fail.
    portion: usize,
    /// The maximum number of configurations at a time.
    held: usize,
}

/// First, all configurations together while they are few. Then, the most promising ones first.
const ATTEMPTS: [Limits; 2] = [
    Limits {
        portion: usize::MAX,
        held: 10_000,
    },
    Limits {
        portion: 1,
        held: MAX_HELD,
    },
];

/// Searches an order of calls, with little effort. `calls` are in the order of their invocations.
/// `steps` is the remaining number of steps, which the search reduces. `one` says that a single ending
/// suffices.
pub(super) fn search(space: &mut dyn Steps, calls: &[Call], steps: &mut usize, one: bool) -> Found {
    if one {
        // Most histories have an order, and this way finds it soon.
        let mut few = QUICK_STEPS_PER_CALL * calls.len() + 1_000;
        if let Some(found @ Found::Order(_)) = deep::search(space, calls, &mut few) {
            return found;
        }
    }
    search_by(&ATTEMPTS[..1], space, calls, steps)
}

/// Searches an order where [`search`] found too many configurations at the return of `furthest`.
pub(super) fn search_long(
    space: &mut dyn Steps,
    calls: &[Call],
    steps: &mut usize,
    furthest: usize,
) -> Found {
    let mut many = MAX_DEEP_STEPS;
    if let Some(found) = deep::search(space, calls, &mut many) {
        return found;
    }
    match search_by(&ATTEMPTS[1..], space, calls, steps) {
        Found::TooMany { call } => Found::TooMany {
            call: std::cmp::max_by_key(call, furthest, |call| calls[*call].returned),
        },
        found => found,
    }
}

/// The number of steps for each call of the first search.
const QUICK_STEPS_PER_CALL: usize = 200;
/// The maximum number of steps of the search in depth.
const MAX_DEEP_STEPS: usize = 20_000_000;

/// Tries one set of limits after the other, until one suffices.
fn search_by(
    attempts: &[Limits],
    space: &mut dyn Steps,
    calls: &[Call],
    steps: &mut usize,
) -> Found {
    let mut events: Vec<(usize, Edge)> = Vec::new();
    let mut unknown: Vec<Unknown> = Vec::new();
    let mut kinds = FxHashMap::default();
    for (number, call) in calls.iter().enumerate() {
        if let Some(returned) = call.returned {
            events.push((call.invoked, Edge::Invoked(number)));
            events.push((returned, Edge::Returned(number)));
        } else if space.effect(call.action) != Effect::Reads {
            // Indeterminate reads are ignored, because they never change the state.
            let kind = *kinds.entry(call.action).or_insert_with(|| {
                unknown.push(Unknown {
                    action: call.action,
                    calls: Vec::new(),
                });
                unknown.len() - 1
            });
            unknown[kind].calls.push(number);
        }
    }
    events.sort_by_cached_key(|(position, _)| *position);
    let mut search = Search {
        space,
        calls,
        unknown,
        steps,
        held: 0,
        furthest: (0, 0),
    };
    let mut found = search.run(&events, attempts[0]);
    for limits in &attempts[1..] {
        if !matches!(found, Found::TooMany { .. }) {
            break;
        }
        found = search.run(&events, *limits);
    }
    found
}

#[derive(Clone, Copy)]
enum Edge {
    Invoked(usize),
    Returned(usize),
}

/// The indeterminate calls that do the same, in the order of their invocations.
struct Unknown {
    action: Action,
    calls: Vec<usize>,
}

/// A possible configuration of the object. The lists are sorted.
#[derive(Clone, Debug, Default)]
struct Configuration {
    state: StateId,
    last: Option<usize>,
    /// The call that led to this state.
    changed: Option<usize>,
    /// The calls in flight that have not taken effect, except writes.
    waiting: Vec<usize>,
    /// The writes in flight that have not taken effect.
    writes: Vec<usize>,
    /// The writes in flight that may have taken effect or not.
    free: Vec<usize>,
    /// The indices into [`Search::unknown`] of the calls that took effect, once for each call.
    used: Vec<usize>,
    /// Whether the last effect was a write that no other call has seen.
    unseen_write: bool,
    /// The number of calls, except reads, that took effect before they returned.
    ahead: usize,
    /// The position among the configurations that were found for a return.
    found: usize,
}

/// The configurations to process, in this order: the fewest early effects first, then the latest
/// added.
#[derive(Default)]
struct Queue {
    added: usize,
    open: BTreeMap<(usize, Reverse<usize>), Configuration>,
}

/// The state of the search at a return.
struct Level {
    /// The position of the return among the events.
    at: usize,
    /// The position of the return in the history.
    position: usize,
    /// The call that returns.
    call: usize,
    /// The configurations that are not processed yet.
    queue: Queue,
    /// The configurations that were added to the queue since the level began.
    seen: Frontier,
}

/// The returns up to the current position, each with the configurations before it.
#[derive(Default)]
struct Trail {
    /// The position in the history, the call, and the configurations.
    returns: VecDeque<(usize, usize, Vec<Configuration>)>,
    /// The total number of configurations.
    held: usize,
    /// Whether earlier returns were dropped.
    forgot: bool,
}

struct Search<'s> {
    space: &'s mut dyn Steps,
    calls: &'s [Call],
    unknown: Vec<Unknown>,
    steps: &'s mut usize,
    /// The number of configurations that wait at earlier returns.
    held: usize,
    /// The position of the last return that the search came to, and its call.
    furthest: (usize, usize),
}

impl Search<'_> {
    fn run(&mut self, events: &[(usize, Edge)], limits: Limits) -> Found {
        self.held = 0;
        let mut gone: FxHashMap<usize, Frontier> = FxHashMap::default();
        let mut levels: Vec<Level> = Vec::new();
        let mut deepest = (0, Found::Order(Vec::new()));
        let mut configurations = vec![Configuration::default()];
        let mut trail = Trail::default();
        let mut at = 0;
        while let Some(&(position, event)) = events.get(at) {
            let call = match event {
                Edge::Invoked(call) => {
                    self.invoke(&mut configurations, call);
                    at += 1;
                    continue;
                }
                Edge::Returned(call) => call,
            };
            // The search may exceed its limits after it went back.
            self.furthest = self.furthest.max((at, call));
            let mut level = Level {
                at,
                position,
                call,
                queue: Queue::default(),
                seen: Frontier::default(),
            };
            for configuration in configurations.iter().rev() {
                level.queue.add(configuration.clone());
            }
            trail.add(position, call, configurations);
            let after = loop {
                let gone = gone.get(&level.at);
                let Some(after) = self.returns(&mut level, gone, limits) else {
                    let (_, call) = self.furthest;
                    return Found::TooMany { call };
                };
                if !after.is_empty() {
                    break after;
                }
                // A level that the search returns to is not the deepest one.
                if deepest.0 < level.at {
                    deepest = (level.at, self.stuck(&trail, limits));
                }
                let Some(earlier) = levels.pop() else {
                    return deepest.1;
                };
                self.held -= earlier.held();
                level = earlier;
                trail.back_to(level.position);
            };
            at = level.at + 1;
            let is_open = !level.queue.open.is_empty();
            if is_open || !levels.is_empty() {
                // Configurations that lead here again need not be tried again.
                let gone = gone.entry(level.at).or_default();
                self.held -= gone.len;
                gone.extend(&after);
                self.held += gone.len;
            }
            if is_open {
                self.held += level.held();
                levels.push(level);
            }
            configurations = after.into_configurations();
        }
        Found::Order(self.endings(&configurations, usize::MAX))
    }

    /// Returns the result for a call that cannot return, at the end of the trail.
    fn stuck(&mut self, trail: &Trail, limits: Limits) -> Found {
        let mut returns = trail.returns.iter().rev();
        let Some((position, call, configurations)) = returns.next() else {
            return Found::Order(Vec::new());
        };
        let mut room = if trail.forgot {
            Room::Forgotten
        } else {
            Room::Never
        };
        for (position, returned, configurations) in returns {
            if let Some(made_by) = self.room(*position, configurations, *call) {
                room = Room::Until {
                    returned: *returned,
                    made_by,
                };
                break;
            }
            if *self.steps == 0 {
                room = Room::Forgotten;
                break;
            }
        }
        // With portions, the trail has only some of the configurations.
        let seen = (limits.portion == usize::MAX).then(|| self.states_during(trail, *call));
        Found::Stuck {
            call: *call,
            before: self.endings(configurations, *position),
            seen: seen.flatten().unwrap_or_default(),
            room,
        }
    }

    /// Returns the states that the object can have between the invocation and the return of a call that cannot
    /// return. Other calls in flight may take effect before it, in any order.
    ///
    /// Leaves out the states that allow the call, because a later return has ruled those orders out. Returns
    /// `None` if the states are too many, or not all known.
    fn states_during(&mut self, trail: &Trail, stuck: usize) -> Option<Vec<StateId>> {
        let action = self.calls[stuck].action;
        let invoked = self.calls[stuck].invoked;
        if trail.forgot && trail.returns.front()?.0 > invoked {
            return None;
        }
        let mut states = Vec::new();
        let mut tried = FxHashSet::default();
        let during = trail.returns.iter().rev();
        for (position, _, configurations) in during.take_while(|(position, ..)| *position > invoked)
        {
            let endings = self.endings(configurations, *position).into_iter();
            let mut open: Vec<_> = endings
                .map(|ending| (ending.state, ending.pending))
                .collect();
            while let Some((state, pending)) = open.pop() {
                if !tried.insert((state, pending.clone())) {
                    continue;
                }
                if !states.contains(&state) && self.space.step(state, action).is_none() {
                    states.push(state);
                }
                if states.len() > MAX_STATES || tried.len() > MAX_TRIED {
                    return None;
                }
                for (index, call) in pending
                    .iter()
                    .enumerate()
                    .filter(|(_, call)| **call != stuck)
                {
                    let next = self.space.step(state, self.calls[*call].action);
                    if let Some(next) = next.filter(|next| *next != state) {
                        let mut rest = pending.clone();
                        rest.remove(index);
                        open.push((next, rest));
                    }
                }
            }
        }
        Some(states)
    }

    /// Returns whether a call was possible or had taken effect at an earlier position, and the call
    /// that had made it possible.
    fn room(
        &mut self,
        position: usize,
        configurations: &[Configuration],
        call: usize,
    ) -> Option<Option<usize>> {
        let action = self.calls[call].action;
        let mut queue = Queue::default();
        let mut seen = Frontier::default();
        for configuration in configurations.iter().rev() {
            let mut start = configuration.clone();
            if position < self.calls[call].invoked {
                start.waiting.push(call);
            }
            queue.add(start);
        }
        while let Some(configuration) = queue.take() {
            let taken = configuration.waiting.binary_search(&call).is_err();
            if taken || self.step(configuration.state, action).is_some() {
                return Some(configuration.changed.filter(|&changed| changed != call));
            }
            for next in self.steps(&configuration, position, call) {
                if seen.add(&next) {
                    queue.add(next);
                }
            }
            if *self.steps == 0 || seen.len > MAX_HELD {
                return None;
            }
        }
        None
    }

    fn invoke(&mut self, configurations: &mut [Configuration], call: usize) {
        let writes = self.effect(call) == Effect::Writes;
        for configuration in configurations {
            if writes {
                configuration.writes.push(call);
            } else {
                configuration.waiting.push(call);
                self.take_reads(configuration);
            }
        }
    }

    /// Returns more configurations that are possible when the call returns: calls in flight take
    /// effect, the last of them this one. Returns an empty list after the last one, and `None` if
    /// the limits are exceeded.
    fn returns(
        &mut self,
        level: &mut Level,
        gone: Option<&Frontier>,
        limits: Limits,
    ) -> Option<Frontier> {
        let Level { position, call, .. } = *level;
        let mut after = Frontier::default();
        let mut found = 0;
        while after.len < limits.portion
            && let Some(configuration) = level.queue.take()
        {
            let contains = |list: &[usize]| list.binary_search(&call).is_ok();
            let must = contains(&configuration.waiting) || contains(&configuration.writes);
            let may = contains(&configuration.free);
            if must || may {
                for next in self.steps(&configuration, position, call) {
                    if level.seen.add(&next) {
                        level.queue.add(next);
                    }
                }
            }
            if !must {
                let mut done = configuration;
                done.free.retain(|&free| free != call);
                done.unseen_write = false;
                if !may && self.effect(call) != Effect::Reads {
                    done.ahead -= 1;
                }
                done.found = found;
                found += 1;
                if !gone.is_some_and(|gone| gone.covers(&done)) {
                    after.add(&done);
                }
            }
            if *self.steps == 0 || self.held + level.held() + after.len > limits.held {
                return None;
            }
        }
        Some(after)
    }

    /// Returns the configurations after one more call, other than a read, takes effect. Omits those
    /// that lead neither to `call` nor to another operation. The most promising one comes last.
    fn steps(
        &mut self,
        configuration: &Configuration,
        position: usize,
        call: usize,
    ) -> Vec<Configuration> {
        let mut steps = Vec::new();
        for kind in 0..self.unknown.len() {
            let action = self.unknown[kind].action;
            let effect = self.space.effect(action);
            if effect == Effect::Writes && configuration.unseen_write {
                continue;
            }
            // A write that does not change the state may still hide writes in flight.
            let hides = effect == Effect::Writes && !configuration.writes.is_empty();
            if let Some(number) = self.unused(configuration, kind, position)
                && let Some(state) = self.step(configuration.state, action)
                && (state != configuration.state || hides)
                && self.leads_on(configuration, state, position)
            {
                let mut next = self.after(configuration, number, state);
                let at = next.used.partition_point(|&used| used < kind);
                next.used.insert(at, kind);
                steps.push(next);
            }
        }
        let calls = self.calls;
        let returned = |number: usize| calls[number].returned;
        let nothing_follows = configuration.waiting.is_empty() && self.unknown.is_empty();
        let mut first: Vec<(Action, usize)> = Vec::new();
        let in_flight = [
            &configuration.waiting,
            &configuration.writes,
            &configuration.free,
        ];
        for &number in in_flight.into_iter().flatten() {
            let action = calls[number].action;
            match self.space.effect(action) {
                Effect::Reads => continue,
                Effect::Writes if configuration.unseen_write => continue,
                Effect::Writes if nothing_follows && number != call => continue,
                Effect::Writes | Effect::Any => {}
            }
            match first.iter_mut().find(|(other, _)| *other == action) {
                Some((_, other)) if returned(number) < returned(*other) => *other = number,
                Some(_) => {}
                None => first.push((action, number)),
            }
        }
        first.sort_unstable_by_key(|(_, number)| Reverse(returned(*number)));
        for (action, number) in first {
            let may_wait = self.space.effect(action) == Effect::Writes && number != call;
            if let Some(state) = self.step(configuration.state, action)
                && (!may_wait || self.leads_on(configuration, state, position))
            {
                let mut next = self.after(configuration, number, state);
                for list in [&mut next.waiting, &mut next.writes, &mut next.free] {
                    list.retain(|&other| other != number);
                }
                steps.push(next);
            }
        }
        for next in &mut steps {
            self.take_reads(next);
        }
        steps
    }

    /// Returns a copy in the state after a call.
    fn after(&self, configuration: &Configuration, call: usize, state: StateId) -> Configuration {
        let mut next = configuration.clone();
        if state != configuration.state {
            next.state = state;
            next.changed = Some(call);
        }
        next.last = Some(call);
        next.ahead += 1;
        next.unseen_write = self.effect(call) == Effect::Writes;
        if next.unseen_write {
            next.free.append(&mut next.writes);
            next.free.sort_unstable();
        }
        next
    }

    /// Returns whether an operation other than a write can take effect in a state. Only then does
    /// it matter that the object was in this state.
    fn leads_on(&mut self, configuration: &Configuration, state: StateId, position: usize) -> bool {
        let calls = self.calls;
        let mut waiting = configuration.waiting.iter();
        if waiting.any(|&number| self.step(state, calls[number].action).is_some()) {
            return true;
        }
        (0..self.unknown.len()).any(|kind| {
            let action = self.unknown[kind].action;
            self.space.effect(action) != Effect::Writes
                && self.unused(configuration, kind, position).is_some()
                && self.step(state, action).is_some()
        })
    }

    /// Returns the first indeterminate call of this kind that was invoked before a position in the
    /// history and has not taken effect.
    fn unused(&self, configuration: &Configuration, kind: usize, position: usize) -> Option<usize> {
        let used = |bound| configuration.used.partition_point(|&used| used < bound);
        let unused = used(kind + 1) - used(kind);
        let number = *self.unknown[kind].calls.get(unused)?;
        (self.calls[number].invoked < position).then_some(number)
    }

    fn step(&mut self, state: StateId, action: Action) -> Option<StateId> {
        *self.steps = self.steps.saturating_sub(1);
        self.space.step(state, action)
    }

    fn effect(&self, call: usize) -> Effect {
        self.space.effect(self.calls[call].action)
    }

    /// Lets all possible reads take effect.
    fn take_reads(&mut self, configuration: &mut Configuration) {
        let mut waiting = std::mem::take(&mut configuration.waiting);
        waiting.retain(|&number| {
            let taken = self.effect(number) == Effect::Reads
                && self
                    .step(configuration.state, self.calls[number].action)
                    .is_some();
            if taken {
                if !self.calls[number].is_failed {
                    configuration.last = Some(number);
                }
                configuration.unseen_write = false;
            }
            !taken
        });
        configuration.waiting = waiting;
    }

    /// Returns the endings of configurations, with the calls that were invoked before a position in
    /// the history.
    fn endings(&self, configurations: &[Configuration], until: usize) -> Vec<Ending> {
        configurations
            .iter()
            .map(|configuration| {
                let mut pending = configuration.waiting.clone();
                pending.extend(configuration.writes.iter().chain(&configuration.free));
                for (kind, unknown) in self.unknown.iter().enumerate() {
                    let used = configuration.used.iter().filter(|&&used| used == kind);
                    let unused = &unknown.calls[used.count()..];
                    let begun = unused.partition_point(|&call| self.calls[call].invoked < until);
                    pending.extend(&unused[..begun]);
                }
                pending.sort_unstable();
                Ending {
                    state: configuration.state,
                    last: configuration.last,
                    pending,
                }
            })
            .collect()
    }
}

impl Level {
    fn held(&self) -> usize {
        self.queue.open.len() + self.seen.len
    }
}

impl Queue {
    fn add(&mut self, configuration: Configuration) {
        let key = (configuration.ahead, Reverse(self.added));
        self.added += 1;
        self.open.insert(key, configuration);
    }

    fn take(&mut self) -> Option<Configuration> {
        self.open
            .pop_first()
            .map(|(_, configuration)| configuration)
    }
}

impl Trail {
    fn add(&mut self, position: usize, call: usize, configurations: Vec<Configuration>) {
        self.held += configurations.len();
        self.returns.push_back((position, call, configurations));
        while self.held > MAX_HELD && self.returns.len() > 1 {
            let oldest = self.returns.pop_front();
            self.held -= oldest.map_or(0, |(.., configurations)| configurations.len());
            self.forgot = true;
        }
    }

    /// Drops the returns after a position in the history.
    fn back_to(&mut self, position: usize) {
        while self.returns.back().is_some_and(|last| last.0 > position) {
            let last = self.returns.pop_back();
            self.held -= last.map_or(0, |(.., configurations)| configurations.len());
        }
    }
}

impl Configuration {
    /// Returns whether all continuations of `other` are possible after this configuration too, if
    /// both have the same state and the same waiting calls.
    fn subsumes(&self, other: &Self) -> bool {
        let contains = |list: &[usize], number: &usize| list.binary_search(number).is_ok();
        (other.unseen_write || !self.unseen_write)
            && self
                .writes
                .iter()
                .all(|write| contains(&other.writes, write))
            && other
                .writes
                .iter()
                .all(|write| contains(&self.writes, write) || contains(&self.free, write))
            && other.free.iter().all(|write| contains(&self.free, write))
            && is_sub_multiset(&self.used, &other.used)
    }
}

/// Returns whether `large` contains each number at least as often as `small`. Both lists are
/// sorted.
fn is_sub_multiset(small: &[usize], large: &[usize]) -> bool {
    let mut large = large.iter();
    small
        .iter()
        .all(|number| large.by_ref().any(|other| other == number))
}

/// A set of configurations, none of which replaces another.
#[derive(Default)]
struct Frontier {
    /// The configurations by state and `waiting`. Only those in the same group can replace each
    /// other.
    groups: FxHashMap<(StateId, Vec<usize>), Vec<Configuration>>,
    len: usize,
}

impl Frontier {
    fn covers(&self, configuration: &Configuration) -> bool {
        self.groups
            .get(&(configuration.state, configuration.waiting.clone()))
            .is_some_and(|same| same.iter().any(|other| other.subsumes(configuration)))
    }

    /// Adds a configuration, unless another one replaces it. Returns whether it was added.
    fn add(&mut self, configuration: &Configuration) -> bool {
        let group = (configuration.state, configuration.waiting.clone());
        let same = self.groups.entry(group).or_default();
        if same.iter().any(|other| other.subsumes(configuration)) {
            return false;
        }
        let before = same.len();
        same.retain(|other| !configuration.subsumes(other));
        same.push(configuration.clone());
        self.len = self.len - before + same.len();
        true
    }

    fn extend(&mut self, other: &Self) {
        for configuration in other.groups.values().flatten() {
            self.add(configuration);
        }
    }

    fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the configurations, those with the fewest early effects first.
    fn into_configurations(self) -> Vec<Configuration> {
        let mut all: Vec<Configuration> = self.groups.into_values().flatten().collect();
        all.sort_by_key(|configuration| (configuration.ahead, configuration.found));
        all
    }
}

/// Returns whether each of the three searches finds an order of operations, or `None` where it gives up.
/// An operation has the moments of its start and its end. Small histories reach only the first search,
/// so a test compares the searches through this function.
pub fn each_search<M: Model>(
    model: &M,
    initial: M::State,
    operations: &[(M::Op, usize, Option<usize>)],
) -> [Option<bool>; 3] {
    let mut space = Space::new(model, initial);
    let calls = operations.iter().map(|(op, invoked, returned)| Call {
        action: space.action(op, None),
        invoked: *invoked,
        returned: *returned,
        is_failed: false,
    });
    let calls: Vec<Call> = calls.collect();
    let [first, second] =
        ATTEMPTS.map(|limits| search_by(&[limits], &mut space, &calls, &mut 1_000_000));
    let deep = deep::search(&mut space, &calls, &mut 1_000_000);
    [Some(first), Some(second), deep].map(|found| match found? {
        Found::TooMany { .. } => None,
        found => Some(matches!(found, Found::Order(_))),
    })
}

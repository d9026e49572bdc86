//! Checks sequential consistency: some total order of all operations must explain every result and keep
//! each process's order (Lamport, *How to make a multiprocessor computer that correctly executes
//! multiprocess programs*, 1979).
//!
//! The property is not local, so one depth-first search interleaves the processes over all objects that
//! they link. Parts that share no process and no object get separate searches. A
//! [`Position`] holds each process's progress, each object's state, and the indeterminate operations
//! that took effect. The search tries the earliest invocation first, since a valid order is usually
//! close to real time.
//!
//! Invariant: the path to the current position is a legal order of a prefix of every process. What can
//! follow depends only on the position, not on the path, which allows two shortcuts:
//!
//! - No position is explored twice. The search stores only a 128-bit fingerprint, the XOR of one hash
//!   per fact, which it updates on each step and undo (Zobrist hashing).
//! - A read that is legal now is taken without branching. It changes no state, so delaying it cannot
//!   make another operation legal.
//!
//! If the fingerprints would exceed [`MAX_BYTES`], the verdict is unknown, unless another part, or one
//! object by itself, has no order.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::rc::Rc;

use rustc_hash::{FxHashMap, FxHashSet, FxHasher};

use crate::history::typed::{Operation, Outcome, TypedHistory};
use crate::verdict::name::Name;
use crate::verdict::phrase::{Phrase, aside, phrase};
use crate::verdict::{Validity, Verdict};

use super::{Effect, Model, Operations};

/// The maximum memory, in bytes, for the positions that the search has visited.
const MAX_BYTES: usize = 32 << 20;

/// Checks that a history is sequentially consistent: one order of all operations keeps the order of
/// each process, and each result matches the model. The times of operations do not matter
/// otherwise, so a process may read old state.
///
/// A failed operation did not take effect. An indeterminate operation may take effect at any time
/// after the previous operation of its process, or never.
///
/// Unlike linearizability, sequential consistency is not a local property, so the checker searches
/// the orders of all objects that processes link together. A long history with many concurrent processes may have too
/// many orders if it is *not* sequentially consistent. Then the verdict is unknown. The search
/// stores its visited positions in at most 32 MiB, which is enough for about a million.
///
/// ```
/// # use std::time::Duration;
/// # use glomer_checkers::checker::{Model, linearizable, sequentially_consistent};
/// # use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
/// # use glomer_checkers::verdict::Validity;
/// /// A number that is added to, and read.
/// struct Counter;
///
/// impl Model for Counter {
///     type Op = Option<u64>;                   // what is added, or a read
///     type Output = u64;
///     type State = u64;
///     type Key = ();
///
///     fn key(&self, _: &Option<u64>) {}
///
///     fn initial(&self, (): &()) -> u64 {
///         0
///     }
///
///     fn step(&self, sum: &u64, op: &Option<u64>, output: Option<&u64>) -> Option<u64> {
///         let after = sum + op.unwrap_or(0);
///         output.is_none_or(|output| *output == after).then_some(after)
///     }
/// }
///
/// let ms = Duration::from_millis;
/// let history: TypedHistory<Option<u64>, u64> = [
///     Operation::new(0, Some(1), ms(0)).ended(ms(10), Outcome::Ok(1)),
///     Operation::new(1, None, ms(20)).ended(ms(30), Outcome::Ok(0)), // sees the past
/// ]
/// .into_iter()
/// .collect();
/// assert_eq!(sequentially_consistent(&history, &Counter).validity(), Validity::True);
/// assert_eq!(linearizable(&history, &Counter).validity(), Validity::False);
/// ```
pub fn sequentially_consistent<M: Model>(
    history: &TypedHistory<M::Op, M::Output>,
    model: &M,
) -> Verdict {
    let counts = |operation: &&Operation<M::Op, M::Output>| {
        operation.outcome != Outcome::Fail || model.shown(operation).is_some()
    };
    let operations: Operations<'_, M> = history.iter().filter(counts).collect();
    let processes: FxHashSet<u64> = operations
        .iter()
        .map(|operation| operation.process)
        .collect();
    let mut objects = by_object(model, &operations);
    for operations in &mut objects {
        model.take_unobserved_writes(operations);
    }
    let with_figures = |validity: Validity| {
        Verdict::new(validity)
            .figure("object-count", objects.len())
            .figure("process-count", processes.len())
    };
    if let Some(reason) = objects
        .iter()
        .find_map(|object| model.refute_sequential(object))
    {
        return with_figures(Validity::False).because(reason);
    }

    let words = |operation: &Operation<M::Op, M::Output>| {
        let words = model.words(&operation.op, model.shown(operation));
        let index = operation.invoked.index;
        phrase!("{} ({})", words, aside(index))
    };
    let (validity, stuck) = decide(model, &objects);
    let verdict = with_figures(validity);
    let heads: Vec<Phrase> = stuck.iter().map(|operation| words(operation)).collect();
    let indices = stuck.iter().map(|operation| operation.invoked.index);
    match validity {
        Validity::True => verdict,
        Validity::Unknown => {
            let reason = Name::GaveUp.reason("too many orders to try");
            let text = format!("The search reached its limit of {} MiB.", MAX_BYTES >> 20);
            let remedy = "Check a shorter history, or one with fewer clients or fewer timeouts.";
            verdict.because(reason.because(text, indices).because(remedy, []))
        }
        Validity::False => {
            let reason =
                Name::NoOrder.reason("no order of all operations keeps the order of each process");
            let text = phrase!(
                "At the furthest position that any order reaches, none of these can be next: {}.",
                Phrase::join(heads, "; ", "; ")
            );
            verdict.because(reason.says(text))
        }
    }
}

/// Returns the operations of each object.
fn by_object<'a, M: Model>(model: &M, operations: &Operations<'a, M>) -> Vec<Operations<'a, M>> {
    let mut objects: BTreeMap<M::Key, Operations<'a, M>> = BTreeMap::new();
    for &operation in operations {
        objects
            .entry(model.key(&operation.op))
            .or_default()
            .push(operation);
    }
    objects.into_values().collect()
}

/// Groups the indices of objects into parts that share no process, the part with the fewest operations first.
fn parts<M: Model>(objects: &[Operations<'_, M>]) -> Vec<Vec<usize>> {
    let mut used_by: FxHashMap<u64, Vec<usize>> = FxHashMap::default();
    for (object, operations) in objects.iter().enumerate() {
        for operation in operations {
            used_by.entry(operation.process).or_default().push(object);
        }
    }
    let mut seen = FxHashSet::default();
    let mut parts = Vec::new();
    for first in 0..objects.len() {
        let mut part = Vec::new();
        let mut open = vec![first];
        while let Some(object) = open.pop() {
            if seen.insert(object) {
                part.push(object);
                for operation in &objects[object] {
                    open.extend(used_by.remove(&operation.process).unwrap_or_default());
                }
            }
        }
        if !part.is_empty() {
            part.sort_by_cached_key(|&object| objects[object].len());
            parts.push(part);
        }
    }
    parts.sort_by_cached_key(|part| {
        part.iter()
            .map(|&object| objects[object].len())
            .sum::<usize>()
    });
    parts
}

/// Searches each part by itself, since the orders of the parts can follow each other. Returns the same as
/// [`Search::run`].
fn decide<'a, M: Model>(
    model: &'a M,
    objects: &[Operations<'a, M>],
) -> (Validity, Operations<'a, M>) {
    let search = |part: &[usize]| {
        let operations = part.iter().flat_map(|&object| &objects[object]);
        let mut operations: Operations<'a, M> = operations.copied().collect();
        operations.sort_by_cached_key(|operation| operation.invoked);
        Search::new(model, operations).run()
    };
    let mut result = (Validity::True, Vec::new());
    for part in parts::<M>(objects) {
        let found = search(&part);
        match found.0 {
            Validity::True => continue,
            Validity::False => return found,
            Validity::Unknown => result = found,
        }
        // An order of the part would also be one for each of its objects.
        if part.len() > 1 {
            let mut alone = part.iter().map(|&object| search(&[object]));
            if let Some(refuted) = alone.find(|(validity, _)| *validity == Validity::False) {
                return refuted;
            }
        }
    }
    result
}

/// An operation in the order of its process.
struct ProcessOp<'a, M: Model> {
    operation: &'a Operation<M::Op, M::Output>,
    object: usize,
    /// Whether the operation leaves the state unchanged.
    reads: bool,
}

struct Search<'a, M: Model> {
    model: &'a M,
    /// The initial states of the objects.
    initial: Vec<Rc<M::State>>,
    /// The operations of each process that took effect.
    processes: Vec<Vec<ProcessOp<'a, M>>>,
    /// The indeterminate operations, each with its process and the number of operations before it.
    unknown: Vec<(usize, usize, ProcessOp<'a, M>)>,
}

/// A possible next operation.
#[derive(Clone, Copy)]
enum Next {
    /// The next operation of a process.
    Process(usize),
    /// An operation of [`Search::unknown`].
    Unknown(usize),
}

/// A position of the search, with the changes that led to it.
struct Position<M: Model> {
    /// The number of operations that each process has done.
    done: Vec<usize>,
    /// The state of each object, with its part of the fingerprint.
    states: Vec<(Rc<M::State>, u128)>,
    /// Which operations of [`Search::unknown`] took effect.
    used: Vec<bool>,
    /// The fingerprint of the position. Two different positions share one with a probability of
    /// 2⁻¹²⁸.
    fingerprint: u128,
    changes: Vec<Change<M>>,
}

enum Change<M: Model> {
    Done(usize),
    State(usize, (Rc<M::State>, u128)),
    Used(usize),
}

/// Returns the part of a fingerprint that represents one fact.
fn mark(fact: impl Hash) -> u128 {
    struct Both(DefaultHasher, FxHasher);
    impl Hasher for Both {
        fn write(&mut self, bytes: &[u8]) {
            self.0.write(bytes);
            self.1.write(bytes);
        }
        fn finish(&self) -> u64 {
            self.0.finish()
        }
    }
    let mut hasher = Both(DefaultHasher::new(), FxHasher::default());
    fact.hash(&mut hasher);
    // The second hasher is fast, and the first one mixes its bits.
    let mut second = DefaultHasher::new();
    (hasher.1.finish(), hasher.0.finish()).hash(&mut second);
    u128::from(hasher.0.finish()) << 64 | u128::from(second.finish())
}

/// Returns the state of an object with its part of the fingerprint.
fn marked<State: Hash>(object: usize, state: Rc<State>) -> (Rc<State>, u128) {
    let mark = mark((2_u8, object, &state));
    (state, mark)
}

impl<M: Model> Position<M> {
    fn advance(&mut self, process: usize) {
        let done = &mut self.done[process];
        self.fingerprint ^= mark((0_u8, process, *done));
        *done += 1;
        self.fingerprint ^= mark((0_u8, process, *done));
        self.changes.push(Change::Done(process));
    }

    fn use_unknown(&mut self, number: usize) {
        self.used[number] = true;
        self.fingerprint ^= mark((1_u8, number));
        self.changes.push(Change::Used(number));
    }

    fn set(&mut self, object: usize, state: M::State) {
        let state = marked(object, Rc::new(state));
        self.fingerprint ^= self.states[object].1 ^ state.1;
        let before = std::mem::replace(&mut self.states[object], state);
        self.changes.push(Change::State(object, before));
    }

    /// Reverts all changes after the first `changes`.
    fn go_back(&mut self, changes: usize) {
        for change in self.changes.drain(changes..).rev() {
            match change {
                Change::Done(process) => {
                    let done = &mut self.done[process];
                    self.fingerprint ^= mark((0_u8, process, *done));
                    *done -= 1;
                    self.fingerprint ^= mark((0_u8, process, *done));
                }
                Change::Used(number) => {
                    self.used[number] = false;
                    self.fingerprint ^= mark((1_u8, number));
                }
                Change::State(object, before) => {
                    self.fingerprint ^= self.states[object].1 ^ before.1;
                    self.states[object] = before;
                }
            }
        }
    }
}

/// Returns whether a set of fingerprints is full.
fn is_full(seen: &FxHashSet<u128>) -> bool {
    // While a table grows, the old table and one of twice its size exist.
    let bytes = seen.capacity() * (size_of::<u128>() + 1) * 8 / 7;
    seen.len() == seen.capacity() && 3 * bytes > MAX_BYTES
}

impl<'a, M: Model> Search<'a, M> {
    fn new(model: &'a M, operations: Operations<'a, M>) -> Self {
        let mut search = Search {
            model,
            initial: Vec::new(),
            processes: Vec::new(),
            unknown: Vec::new(),
        };
        let mut objects: BTreeMap<M::Key, usize> = BTreeMap::new();
        let mut processes: FxHashMap<u64, usize> = FxHashMap::default();
        for operation in operations {
            let shown = model.shown(operation);
            let key = model.key(&operation.op);
            let object = *objects.entry(key).or_insert_with_key(|key| {
                search.initial.push(Rc::new(model.initial(key)));
                search.initial.len() - 1
            });
            let process = *processes.entry(operation.process).or_insert_with(|| {
                search.processes.push(Vec::new());
                search.processes.len() - 1
            });
            let step = ProcessOp {
                operation,
                object,
                reads: model.effect(&operation.op, shown) == Effect::Reads,
            };
            if shown.is_some() {
                search.processes[process].push(step);
            } else if !step.reads {
                let before = search.processes[process].len();
                search.unknown.push((process, before, step));
            }
        }
        search
    }

    /// Runs the search. If no order exists, returns the operations that cannot be next at the
    /// furthest position.
    fn run(&mut self) -> (Validity, Operations<'a, M>) {
        let mut position = Position {
            done: vec![0; self.processes.len()],
            states: (0..)
                .zip(&self.initial)
                .map(|(object, state)| marked(object, Rc::clone(state)))
                .collect(),
            used: vec![false; self.unknown.len()],
            fingerprint: 0,
            changes: Vec::new(),
        };
        self.take_reads(&mut position);
        let total: usize = self.processes.iter().map(Vec::len).sum();
        let mut furthest = (0, position.done.clone());
        let mut seen = FxHashSet::default();
        seen.insert(position.fingerprint);
        // The operations left to try, and the number of changes before the last try.
        let mut open = vec![(self.next(&position), 0)];
        loop {
            let done: usize = position.done.iter().sum();
            if done == total {
                return (Validity::True, Vec::new());
            }
            if done >= furthest.0 {
                furthest.0 = done;
                furthest.1.clone_from(&position.done);
            }
            // Find the next operation that leads to a new position.
            loop {
                let Some((left, before)) = open.last_mut() else {
                    return (Validity::False, self.heads(&furthest.1));
                };
                let Some(next) = left.pop() else {
                    position.go_back(*before);
                    open.pop();
                    continue;
                };
                let changes = position.changes.len();
                if !self.take(&mut position, next) {
                    continue;
                }
                self.take_reads(&mut position);
                if is_full(&seen) {
                    return (Validity::Unknown, self.heads(&furthest.1));
                }
                if seen.insert(position.fingerprint) {
                    open.push((self.next(&position), changes));
                    break;
                }
                position.go_back(changes);
            }
        }
    }

    /// Returns the possible next operations. The most promising one comes last: invoked first, and
    /// acknowledged.
    fn next(&self, position: &Position<M>) -> Vec<Next> {
        let unknown = self.unknown.iter().enumerate();
        let unknown = unknown.filter(|(number, (process, before, _))| {
            *before <= position.done[*process] && !position.used[*number]
        });
        let mut next: Vec<Next> = unknown.map(|(number, _)| Next::Unknown(number)).collect();
        let processes = self.processes.iter().zip(&position.done).enumerate();
        let mut heads: Vec<(usize, usize)> = processes
            .filter_map(|(process, (steps, done))| {
                Some((steps.get(*done)?.operation.invoked.index, process))
            })
            .collect();
        heads.sort_unstable_by(|one, other| other.cmp(one));
        next.extend(heads.into_iter().map(|(_, process)| Next::Process(process)));
        next
    }

    /// Does an operation, if it is possible.
    fn take(&self, position: &mut Position<M>, next: Next) -> bool {
        let step = match next {
            Next::Process(process) => &self.processes[process][position.done[process]],
            Next::Unknown(number) => &self.unknown[number].2,
        };
        let Some(state) = self.after(position, step) else {
            return false;
        };
        if !step.reads {
            position.set(step.object, state);
        }
        match next {
            Next::Process(process) => position.advance(process),
            Next::Unknown(number) => position.use_unknown(number),
        }
        true
    }

    /// Returns the state of an object after an operation, or `None` if the operation is not
    /// possible.
    fn after(&self, position: &Position<M>, step: &ProcessOp<'a, M>) -> Option<M::State> {
        let state = &position.states[step.object].0;
        let operation = step.operation;
        self.model
            .step(state, &operation.op, self.model.shown(operation))
    }

    /// Does all possible reads, since they do not change the state.
    fn take_reads(&self, position: &mut Position<M>) {
        for (process, steps) in self.processes.iter().enumerate() {
            while let Some(step) = steps.get(position.done[process])
                && step.reads
                && self.after(position, step).is_some()
            {
                position.advance(process);
            }
        }
    }

    fn heads(&self, done: &[usize]) -> Operations<'a, M> {
        let processes = self.processes.iter().zip(done);
        processes
            .filter_map(|(steps, done)| Some(steps.get(*done)?.operation))
            .collect()
    }
}

//! Puts whole operations in the order of their starts and ends.
//!
//! A history is a list, so it says for each end and each start which came first. Times say less: an
//! operation that ends at the moment at which another one starts may have overlapped it. The list
//! then has the start first, since the checkers may only rely on what is certain.

use std::collections::BTreeSet;

use rustc_hash::{FxHashMap, FxHashSet};

use super::entry::{Op, OpType, Process};
pub(super) use glomer_checkers_core::internal::entries::CLIENT;

/// An operation with the times or positions of its start and end.
pub(super) struct Whole {
    pub(super) start: i64,
    /// The end; `i64::MAX` for an operation that never ended.
    pub(super) end: i64,
    pub(super) invocation: Op,
    pub(super) completion: Option<Op>,
}

impl Whole {
    /// Creates an operation whose entries have their times.
    pub(super) fn new(invocation: Op, completion: Option<Op>) -> Whole {
        Whole {
            start: invocation.time,
            end: completion.as_ref().map_or(i64::MAX, |end| end.time),
            invocation,
            completion,
        }
    }

    /// Returns the end, if any, and the start.
    pub(super) fn entries(&mut self) -> impl Iterator<Item = &mut Op> {
        self.completion.iter_mut().chain([&mut self.invocation])
    }

    fn process(&self) -> u64 {
        match self.invocation.process {
            Process::Client(number) => number,
            Process::Nemesis => u64::MAX,
        }
    }
}

/// Returns the entries of operations in order. `others` are the entries of the nemesis, with their
/// times.
///
/// A process has one operation at a time. So if the requests of a client overlap, some get a process
/// of their own, and [`CLIENT`] names the client.
pub(super) fn in_order(mut operations: Vec<Whole>, ties: &Ties, others: Vec<(i64, Op)>) -> Vec<Op> {
    operations.sort_by_key(|operation| operation.start);
    let mut events: Vec<(i64, bool, usize)> = Vec::with_capacity(2 * operations.len());
    for (number, operation) in operations.iter().enumerate() {
        events.push((operation.start, false, number));
        if operation.completion.is_some() {
            events.push((operation.end, true, number));
        }
    }
    events.sort_unstable();
    for moment in events.chunk_by_mut(|one, other| one.0 == other.0) {
        // A client's own order is known. Between the starts and the ends of the others, it implies
        // nothing about them. A list can say that for only one client.
        let Some(&client) = ties.get(&moment[0].0).and_then(BTreeSet::first) else {
            continue;
        };
        moment.sort_by_key(|&(_, is_end, number)| {
            let is_own = operations[number].process() == client;
            (!is_own && is_end, is_own, number, is_end)
        });
    }

    let last = operations.iter().map(Whole::process).max();
    let mut next = last.map_or(0, |last| last + 1);
    let mut free: FxHashMap<u64, Vec<u64>> = FxHashMap::default();
    let mut processes = vec![0; operations.len()];
    let mut spread = FxHashSet::default();
    for &(_, is_end, number) in &events {
        let client = operations[number].process();
        let free = free.entry(client).or_insert_with(|| vec![client]);
        if is_end {
            free.push(processes[number]);
            free.sort_by_key(|process| std::cmp::Reverse(*process));
            continue;
        }
        processes[number] = free.pop().unwrap_or_else(|| {
            spread.insert(client);
            next += 1;
            next - 1
        });
    }

    let mut operations: Vec<Option<Whole>> = operations.into_iter().map(Some).collect();
    let mut completions: Vec<Option<Op>> = operations.iter().map(|_| None).collect();
    let mut others = others.into_iter().peekable();
    let mut ops = Vec::with_capacity(events.len());
    for (time, _, number) in events {
        while let Some((_, other)) = others.next_if(|(at, _)| *at <= time) {
            ops.push(other);
        }
        let op = match operations[number].take() {
            Some(operation) => {
                completions[number] = operation.completion;
                Some(operation.invocation)
            }
            None => completions[number].take(),
        };
        ops.extend(op.map(|mut op| {
            if let Process::Client(client) = op.process
                && spread.contains(&client)
                && op.client().is_none()
            {
                op.extra.push((CLIENT.to_owned(), client.into()));
            }
            op.process = Process::Client(processes[number]);
            op
        }));
    }
    ops.extend(others.map(|(_, other)| other));
    ops
}

/// Ends each operation of unknown outcome at once if its client continues without waiting for it.
///
/// Such an operation may take effect at any time, so its end means nothing to a checker. Without an
/// end, it would occupy the process, and the client's session would break in two.
pub(super) fn end_timeouts(operations: &mut [Whole]) {
    let mut own: Vec<&mut Whole> = operations.iter_mut().collect();
    own.sort_by_key(|operation| (operation.process(), operation.start));
    for next in 1..own.len() {
        let client = own[next].process();
        let start = own[next].start;
        let operation = &mut *own[next - 1];
        let end = operation.completion.as_ref();
        if operation.process() == client
            && start <= operation.end
            && end.is_none_or(|end| end.kind == OpType::Info)
        {
            operation.end = operation.start;
            operation.completion.get_or_insert_with(|| Op {
                kind: OpType::Info,
                ..operation.invocation.clone()
            });
        }
    }
}

/// The times at which a client ends one operation and starts its next, with those clients.
pub(super) type Ties = FxHashMap<i64, BTreeSet<u64>>;

/// Returns the indices of each client's operations in their order, for the clients that never have several
/// requests at once.
pub(super) fn sequential_clients(operations: &[Whole]) -> Vec<Vec<usize>> {
    let mut indices = Vec::from_iter(0..operations.len());
    indices.sort_by_key(|index| (operations[*index].process(), operations[*index].start));
    let clients =
        indices.chunk_by(|one, other| operations[*one].process() == operations[*other].process());
    // Only the lines order equal times, which they cannot do in a file that is sorted in another way.
    let start = |operation: &Whole| operation.start;
    let is_newest_first = operations.first().map(start) > operations.last().map(start);
    let is_sequential = |own: &&[usize]| {
        let is_chronological = !is_newest_first && own.is_sorted();
        own.windows(2).all(|pair| {
            let [one, next] = [pair[0], pair[1]].map(|index| &operations[index]);
            let times_differ = one.start < next.start && one.end < next.end;
            one.end <= next.start && (is_chronological || times_differ)
        })
    };
    clients
        .filter(is_sequential)
        .map(<[usize]>::to_vec)
        .collect()
}

/// Returns the ties of all clients that never have several requests at once.
pub(super) fn ties(operations: &[Whole]) -> Ties {
    let mut ties = Ties::default();
    for pair in sequential_clients(operations)
        .iter()
        .flat_map(|own| own.windows(2))
    {
        let operation = &operations[pair[0]];
        if operation.end == operations[pair[1]].start {
            ties.entry(operation.end)
                .or_default()
                .insert(operation.process());
        }
    }
    ties
}

/// Returns a caveat if no operation ends before another one starts.
pub(super) fn lack_of_order(operations: &[Whole]) -> Option<String> {
    let last_start = operations.iter().map(|operation| operation.start).max()?;
    let all_overlap = operations
        .iter()
        .all(|operation| operation.end >= last_start);
    (operations.len() > 2 && all_overlap).then(|| {
        "all operations start at the same time or overlap, so their times show no order".to_owned()
    })
}

/// Returns a caveat if operations overlap in these ordered entries, although one of them may have ended
/// first. A start may be up to a `tick` later than its time says.
pub(super) fn hidden_order(ops: &[Op], tick: i64) -> Option<String> {
    let mut starts = BTreeSet::new();
    let mut last_starts = FxHashMap::default();
    let mut count = 0;
    for op in ops.iter().filter(|op| op.process != Process::Nemesis) {
        if op.kind == OpType::Invoke {
            if let Some(earlier) = last_starts.insert(op.process, op.time) {
                starts.remove(&(earlier, op.process));
            }
            starts.insert((op.time, op.process));
        } else if op.kind != OpType::Info
            && let Some((start, _)) = starts.iter().rfind(|(_, process)| *process != op.process)
            && op.time < start.saturating_add(tick)
        {
            count += 1;
        }
    }
    (count > 0).then(|| {
        format!(
            "the times are too coarse to show whether {count} of the operations ended before others \
             started, so they count as concurrent. Log finer times"
        )
    })
}

//! Checks models of single operations and of sessions: read your writes, monotonic reads and
//! writes, writes follow reads, PRAM, causal and sequential consistency, and linearizability.
//!
//! A session is a process. Each model requires orders of operations in which every read returns the
//! value written before it (Brzezinski, Sobaniec and Wawrzyniak, "From Session Causality to Causal
//! Consistency", 2004, the source of jepsen.io):
//!
//! - Sequential consistency and linearizability require one order of all operations.
//! - The others require an order for each process, of all writes and its own reads.
//!
//! A transaction that timed out follows those that its process completed before. It may take effect at
//! any later time, so it precedes none.
//!
//! The models differ in which operations must keep the order of their process. A read of a list
//! shows which appends came before it and which did not. So all constraints are known, and an order
//! exists unless they form a cycle. A read of a register shows less: a cycle still proves a
//! violation, but some violations leave none.
//!
//! # Algorithm
//!
//! The graph has a node for each read and write, and auxiliary nodes that stand for sets of them.
//! Invariant: in the graph for one required order, a path from `a` to `b` means that this order must put
//! `a` before `b`. So any cycle in it is a counterexample.
//!
//! One graph per process would be expensive, so [`search`] first combines the constraints of all
//! processes. If that graph is acyclic, so is each process's. If it has a cycle and the model requires a
//! single order, the model is violated. Otherwise the cycle may only mean that processes disagree, which
//! is allowed. The search then builds each reader's graph, restricted to the accesses on cycles and the
//! reads that saw them. It gives up after visiting [`MAX_EDGES`] edges.

use std::ops::Range;
use std::rc::Rc;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::typed::Moment;
use crate::history::{Excerpt, OpType};

use super::transactions::{Entry, Mop, Transaction};
use super::txn_history::TxnHistory;
use super::why::Dependency;
use crate::checker::graph::{Edges, Graph};

/// The maximum number of edges that the search visits.
const MAX_EDGES: usize = 1_000_000_000;

/// A model that this module checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Guarantee {
    ReadYourWrites,
    MonotonicReads,
    MonotonicWrites,
    WritesFollowReads,
    Pram,
    Causal,
    Sequential,
    Linearizable,
}

impl Guarantee {
    /// Returns the model with this name, if this module checks it.
    pub(super) fn named(name: &str) -> Option<Self> {
        Some(match name {
            "read-your-writes" => Self::ReadYourWrites,
            "monotonic-reads" => Self::MonotonicReads,
            "monotonic-writes" => Self::MonotonicWrites,
            "writes-follow-reads" => Self::WritesFollowReads,
            "PRAM" => Self::Pram,
            "causal" => Self::Causal,
            "sequential" => Self::Sequential,
            "linearizable" => Self::Linearizable,
            _ => return None,
        })
    }

    /// Returns whether all processes must agree on one order.
    fn is_global(self) -> bool {
        matches!(self, Self::Sequential | Self::Linearizable)
    }

    /// Returns whether the order of a process must keep its own earlier operation before its later
    /// one.
    fn keeps_own(self, earlier_writes: bool, later_writes: bool) -> bool {
        match self {
            Self::ReadYourWrites => earlier_writes && !later_writes,
            Self::MonotonicReads => !earlier_writes && !later_writes,
            Self::MonotonicWrites => earlier_writes && later_writes,
            Self::WritesFollowReads => false,
            Self::Pram | Self::Causal | Self::Sequential | Self::Linearizable => true,
        }
    }

    /// Returns whether every order must keep the order of each process' writes.
    fn keeps_writes(self) -> bool {
        !matches!(
            self,
            Self::ReadYourWrites | Self::MonotonicReads | Self::WritesFollowReads
        )
    }

    /// Returns whether every order must keep the reads of a process before its later writes.
    fn keeps_causes(self) -> bool {
        self == Self::WritesFollowReads || self.keeps_all()
    }

    /// Returns whether every order must keep all operations of a process, and the writes that it
    /// had read.
    fn keeps_all(self) -> bool {
        matches!(self, Self::Causal | Self::Sequential | Self::Linearizable)
    }
}

/// The result of the search for a cycle.
pub(super) enum Found {
    Nothing,
    /// The ends of the transactions in a cycle, and the reasons for their order. A single
    /// transaction contradicts itself.
    Cycle(Vec<usize>, Vec<Dependency>),
    /// The search exceeded its limits.
    TooMuch,
}

/// A read or a write.
#[derive(Clone, Debug)]
struct Access {
    transaction: u32,
    process: u32,
    key: u32,
    writes: bool,
    /// Whether this is a read of a register's initial state.
    is_initial: bool,
    /// The writes that a read saw, as a range of [`Accesses::seen`].
    seen: Range<u32>,
}

/// All reads and writes that took effect, by process and in the order of the process.
struct Accesses<'a> {
    all: Vec<Access>,
    /// The writes that reads saw.
    seen: Vec<u32>,
    /// The writes to each key.
    writes: Vec<Vec<u32>>,
    /// The index of each access in the complete list.
    origin: Vec<u32>,
    source: Rc<Source<'a>>,
}

/// The source of accesses.
struct Source<'a> {
    transactions: Vec<&'a Transaction>,
    /// The key and value of each access.
    mops: Vec<&'a Mop>,
    processes: Vec<u64>,
    are_registers: bool,
}

/// Searches a cycle in the constraints that a model puts on the orders.
pub(super) fn search(txns: &TxnHistory<'_>, guarantee: Guarantee) -> Found {
    let accesses = Accesses::new(txns);
    let mut budget = MAX_EDGES;
    let whole = accesses.graph(guarantee, None);
    let Some(cycles) = whole.cycles(&mut budget) else {
        return Found::TooMuch;
    };
    if cycles.is_empty() {
        return Found::Nothing;
    }
    if guarantee.is_global() {
        return accesses.found(&whole, &cycles[0]);
    }
    // A cycle in the order of one process is part of a cycle in the combined order. The reads that
    // reveal it may be next to that cycle.
    let mut in_cycle = vec![false; accesses.all.len()];
    for node in cycles.into_iter().flatten() {
        if let Some(access) = in_cycle.get_mut(node as usize) {
            *access = true;
        }
    }
    let is_kept = |index: &u32| {
        let mut seen = accesses.seen_by(*index).iter();
        in_cycle[*index as usize] || seen.any(|write| in_cycle[*write as usize])
    };
    let kept: Vec<u32> = (0..accesses.all.len() as u32).filter(is_kept).collect();
    let accesses = accesses.only(&kept);
    let readers = accesses.all.iter().filter(|access| !access.writes);
    let mut readers: Vec<u32> = readers.map(|access| access.process).collect();
    readers.dedup();
    for process in readers {
        let view = accesses.graph(guarantee, Some(process));
        match view.cycles(&mut budget) {
            None => return Found::TooMuch,
            Some(cycles) if cycles.is_empty() => {}
            Some(cycles) => return accesses.found(&view, &cycles[0]),
        }
    }
    Found::Nothing
}

fn is_ok(transaction: &Transaction) -> bool {
    matches!(&transaction.completion, Some(end) if end.kind == OpType::Ok)
}

impl<'a> Accesses<'a> {
    /// Collects the accesses of transactions that took effect: all of successful ones, and the
    /// writes of indeterminate ones if a read saw them.
    fn new(txns: &TxnHistory<'a>) -> Self {
        let are_registers = txns.write == "w";
        let values = |mop: &'a Mop| -> &'a [Edn] {
            match &mop.value {
                Edn::Nil => &[],
                value if are_registers => std::slice::from_ref(value),
                list => list.as_seq().unwrap_or_default(),
            }
        };
        let mut was_seen: FxHashMap<(&Edn, &Edn), bool> = FxHashMap::default();
        let unknown = txns
            .transactions()
            .iter()
            .filter(|transaction| !is_ok(transaction));
        for write in unknown.flat_map(|transaction| transaction.invocation.writes()) {
            was_seen.insert(write, false);
        }
        if !was_seen.is_empty() {
            for mop in txns.oks().flat_map(Entry::reads) {
                for value in values(mop) {
                    if let Some(seen) = was_seen.get_mut(&(&mop.key, value)) {
                        *seen = true;
                    }
                }
            }
        }
        let took_effect = |transaction: &&'a Transaction| {
            let failed = matches!(&transaction.completion, Some(end) if end.kind == OpType::Fail);
            let seen = |write| was_seen.get(&write) == Some(&true);
            is_ok(transaction) || !failed && transaction.invocation.writes().any(seen)
        };
        let transactions = txns.transactions().iter();
        let mut transactions: Vec<&Transaction> = transactions.filter(took_effect).collect();
        transactions
            .sort_by_key(|transaction| (transaction.invocation.process, transaction.invocation.at));

        let mut source = Source {
            transactions: Vec::new(),
            mops: Vec::new(),
            processes: Vec::new(),
            are_registers,
        };
        let mut all: Vec<Access> = Vec::new();
        let mut keys: FxHashMap<&Edn, u32> = FxHashMap::default();
        let mut writers: FxHashMap<(&Edn, &Edn), u32> = FxHashMap::default();
        let mut writes: Vec<Vec<u32>> = Vec::new();
        for transaction in transactions {
            let done = match &transaction.completion {
                Some(end) if end.kind == OpType::Ok => end,
                _ => &transaction.invocation,
            };
            if source.processes.last() != Some(&done.process) {
                source.processes.push(done.process);
            }
            let known = is_ok(transaction);
            for mop in done.mops.iter().filter(|mop| mop.is_write || known) {
                let key = *keys.entry(&mop.key).or_insert_with(|| {
                    writes.push(Vec::new());
                    writes.len() as u32 - 1
                });
                let index = all.len() as u32;
                if mop.is_write {
                    writers.insert((&mop.key, &mop.value), index);
                    writes[key as usize].push(index);
                }
                all.push(Access {
                    transaction: source.transactions.len() as u32,
                    process: source.processes.len() as u32 - 1,
                    key,
                    writes: mop.is_write,
                    is_initial: false,
                    seen: 0..0,
                });
                source.mops.push(mop);
            }
            source.transactions.push(transaction);
        }
        let mut seen = Vec::new();
        for (access, mop) in all.iter_mut().zip(&source.mops) {
            let start = seen.len() as u32;
            if !access.writes {
                let read = values(mop).iter();
                seen.extend(read.filter_map(|value| writers.get(&(&mop.key, value))));
                access.is_initial = are_registers && mop.value.is_nil();
            }
            access.seen = start..seen.len() as u32;
        }
        Accesses {
            origin: (0..all.len() as u32).collect(),
            all,
            seen,
            writes,
            source: Rc::new(source),
        }
    }

    fn seen_by(&self, index: u32) -> &[u32] {
        let Range { start, end } = self.all[index as usize].seen;
        &self.seen[start as usize..end as usize]
    }

    fn has_timed_out(&self, access: &Access) -> bool {
        !is_ok(self.source.transactions[access.transaction as usize])
    }

    fn mop(&self, index: u32) -> &'a Mop {
        self.source.mops[self.origin[index as usize] as usize]
    }

    /// Returns only these accesses, which are sorted.
    fn only(&self, kept: &[u32]) -> Self {
        let now = |old: &u32| kept.binary_search(old).ok().map(|index| index as u32);
        let mut seen = Vec::new();
        let all = kept.iter().map(|&old| {
            let start = seen.len() as u32;
            seen.extend(self.seen_by(old).iter().filter_map(now));
            Access {
                seen: start..seen.len() as u32,
                ..self.all[old as usize].clone()
            }
        });
        let all = all.collect();
        let writes = self.writes.iter();
        let writes = writes.map(|writes| writes.iter().filter_map(now).collect());
        Accesses {
            all,
            seen,
            writes: writes.collect(),
            origin: kept.iter().map(|&old| self.origin[old as usize]).collect(),
            source: Rc::clone(&self.source),
        }
    }

    /// Returns the constraints on the order of one process, or on the combined order without a
    /// process.
    fn graph(&self, guarantee: Guarantee, view: Option<u32>) -> Graph {
        let mut edges = Edges {
            all: Vec::new(),
            nodes: self.all.len() as u32,
        };
        let is_seen = |access: &Access| view.is_none_or(|process| process == access.process);
        // The writes to a register that are known to follow others.
        let mut later: FxHashMap<u32, Vec<u32>> = FxHashMap::default();
        let mut before = 0;
        for session in self.all.chunk_by(|one, other| one.process == other.process) {
            let indices = before..before + session.len() as u32;
            before = indices.end;
            if self.source.are_registers {
                self.keep_values(
                    &mut edges,
                    guarantee,
                    is_seen(&session[0]),
                    indices.clone(),
                    &mut later,
                );
            }
            self.keep_order(&mut edges, guarantee, is_seen(&session[0]), indices);
        }
        let mut reads: Vec<Vec<u32>> = vec![Vec::new(); self.writes.len()];
        for (index, access) in self.all.iter().enumerate() {
            if !access.writes && is_seen(access) {
                reads[access.key as usize].push(index as u32);
            }
        }
        for (reads, writes) in reads.iter().zip(&self.writes) {
            if self.source.are_registers {
                self.keep_register(&mut edges, reads, writes, &later);
            } else {
                self.keep_list(&mut edges, reads, writes);
            }
        }
        if guarantee == Guarantee::Linearizable {
            self.keep_real_time(&mut edges);
        }
        edges.graph()
    }

    /// Adds the constraints by the operations of one process: those of all orders, and those of its
    /// own.
    fn keep_order(
        &self,
        edges: &mut Edges,
        guarantee: Guarantee,
        is_own: bool,
        indices: Range<u32>,
    ) {
        let mut last = None;
        let mut last_read = None;
        let mut last_write = None;
        // Nodes that follow all writes of the process, and all writes that it saw.
        let mut written = None;
        let mut causes = None;
        // The current transaction if it timed out, and the writes before it.
        let mut timeout = None;
        for index in indices {
            let access = &self.all[index as usize];
            if let Some((_, before)) = timeout.take_if(|(txn, _)| *txn != access.transaction) {
                [last, last_write, written] = before;
            }
            if self.has_timed_out(access) {
                timeout.get_or_insert((access.transaction, [last, last_write, written]));
            }
            let writes = access.writes;
            let keeps = |earlier| is_own && guarantee.keeps_own(earlier, writes);
            if guarantee.keeps_all() || keeps(true) && keeps(false) {
                edges.add(last, index);
            } else if writes {
                if guarantee.keeps_writes() {
                    edges.add(last_write, index);
                }
                edges.add(causes, index);
            } else if keeps(true) {
                edges.add(written, index);
            } else if keeps(false) {
                edges.add(last_read, index);
            }
            last = Some(index);
            if writes {
                last_write = last;
                if guarantee == Guarantee::ReadYourWrites && is_own {
                    written = Some(edges.after(written, index));
                }
                continue;
            }
            last_read = last;
            if guarantee.keeps_all() && !is_own {
                let seen = self.seen_by(index).iter();
                seen.for_each(|write| edges.add(Some(*write), index));
            }
            if guarantee == Guarantee::WritesFollowReads {
                for write in self.seen_by(index) {
                    causes = Some(edges.after(causes, *write));
                }
            }
        }
    }

    /// Adds the constraints by the values that a process read from registers, one after the other.
    fn keep_values(
        &self,
        edges: &mut Edges,
        guarantee: Guarantee,
        is_own: bool,
        indices: Range<u32>,
        later: &mut FxHashMap<u32, Vec<u32>>,
    ) {
        let mut known: FxHashMap<u32, u32> = FxHashMap::default();
        for index in indices {
            let access = &self.all[index as usize];
            let before = if self.has_timed_out(access) {
                known.get(&access.key).copied()
            } else {
                known.insert(access.key, index)
            };
            let Some(before) = before else { continue };
            let wrote = self.all[before as usize].writes;
            let had = if wrote {
                Some(before)
            } else {
                self.seen_by(before).first().copied()
            };
            let keeps = is_own && guarantee.keeps_own(wrote, access.writes);
            if access.writes {
                let everywhere = if wrote {
                    guarantee.keeps_writes()
                } else {
                    guarantee.keeps_causes()
                };
                if let Some(had) = had
                    && (keeps || everywhere)
                {
                    later.entry(had).or_default().push(index);
                }
            } else if let Some(&now) = self.seen_by(index).first()
                && keeps
                && had != Some(now)
            {
                // The write did not precede the read of another value.
                edges.add(Some(before), now);
            }
        }
    }

    /// Adds the constraints by reads of a list: they follow the appends that they saw, and precede
    /// all others.
    fn keep_list(&self, edges: &mut Edges, reads: &[u32], writes: &[u32]) {
        let longest = reads.iter().map(|read| self.seen_by(*read));
        let Some(longest) = longest.max_by_key(|seen| seen.len()) else {
            return;
        };
        for pair in longest.windows(2) {
            edges.add(Some(pair[0]), pair[1]);
        }
        // This node follows all appends that any read saw.
        let unseen = edges.node();
        edges.add(longest.last().copied(), unseen);
        let mut sorted = longest.to_vec();
        sorted.sort();
        for write in writes {
            if sorted.binary_search(write).is_err() {
                edges.add(Some(unseen), *write);
            }
        }
        for read in reads {
            let seen = self.seen_by(*read);
            edges.add(seen.last().copied(), *read);
            if longest.starts_with(seen) {
                let next = longest.get(seen.len()).copied();
                edges.add(Some(*read), next.unwrap_or(unseen));
                continue;
            }
            // The order differs from that of the longest read, so add it as a constraint on the
            // writes.
            for pair in seen.windows(2) {
                edges.add(Some(pair[0]), pair[1]);
            }
            for write in writes.iter().filter(|write| !seen.contains(write)) {
                edges.add(Some(*read), *write);
            }
        }
    }

    /// Adds the constraints by reads of a register: they follow the write that they saw, and
    /// precede all writes that are known to follow it.
    fn keep_register(
        &self,
        edges: &mut Edges,
        reads: &[u32],
        writes: &[u32],
        later: &FxHashMap<u32, Vec<u32>>,
    ) {
        // This node precedes all writes.
        let begin = edges.node();
        for write in writes {
            edges.add(Some(begin), *write);
        }
        for read in reads {
            if self.all[*read as usize].is_initial {
                edges.add(Some(*read), begin);
            }
            for write in self.seen_by(*read) {
                edges.add(Some(*write), *read);
                for next in later.get(write).into_iter().flatten() {
                    edges.add(Some(*read), *next);
                }
            }
        }
    }

    /// Adds the constraints of real time: a transaction that ended before another began precedes
    /// it.
    fn keep_real_time(&self, edges: &mut Edges) {
        let mut moments: Vec<(Moment, Moment, Option<u32>, u32)> = Vec::new();
        let same_transaction = |one: &Access, other: &Access| one.transaction == other.transaction;
        let mut first = 0;
        for accesses in self.all.chunk_by(same_transaction) {
            let next = first + accesses.len() as u32;
            let transaction = self.source.transactions[accesses[0].transaction as usize];
            let began = transaction.invocation.at;
            moments.push((began, began, None, first));
            let end = transaction.completion.as_ref();
            if let Some(end) = end
                && is_ok(transaction)
            {
                moments.push((end.at, began, Some(next - 1), first));
            }
            first = next;
        }
        moments.sort();
        // The ends so far, without those that precede the start of another one of them.
        let mut ended: Vec<(Moment, u32)> = Vec::new();
        for (at, began, last, first) in moments {
            if let Some(last) = last {
                ended.retain(|(end, _)| began < *end);
                ended.push((at, last));
            } else {
                for (_, last) in &ended {
                    edges.add(Some(*last), first);
                }
            }
        }
    }

    /// Describes a short cycle.
    fn found(&self, graph: &Graph, among: &[u32]) -> Found {
        let cycle = graph.shortest(among).into_iter();
        let cycle = cycle.filter(|node| (*node as usize) < self.all.len());
        let cycle: Vec<u32> = cycle.collect();
        let end = |index: u32| {
            let transaction = self.all[index as usize].transaction;
            let transaction = self.source.transactions[transaction as usize];
            let completion = transaction.completion.as_ref();
            completion.map_or(transaction.invocation.at.index, |end| end.at.index)
        };
        let next = cycle.iter().cycle().skip(1);
        let steps = cycle.iter().zip(next);
        let steps = steps.filter(|(from, to)| end(**from) != end(**to));
        let steps = steps.map(|(&from, &to)| {
            let (relation, why) = self.relation(from, to, end(from), end(to));
            Dependency {
                from: end(from),
                to: end(to),
                relation: relation.to_owned(),
                why,
                key: Some(self.mop(from).key.clone()),
            }
        });
        let steps = steps.collect();
        let mut ends: Vec<usize> = cycle.into_iter().map(end).collect();
        ends.sort();
        ends.dedup();
        Found::Cycle(ends, steps)
    }

    /// Returns how one access must precede another, and why. `a` and `b` are their transactions.
    fn relation(&self, from: u32, to: u32, a: usize, b: usize) -> (&'static str, String) {
        let earlier = &self.all[from as usize];
        let later = &self.all[to as usize];
        let one = self.mop(from);
        let other = self.mop(to);
        let key = Excerpt(&one.key);
        let value = Excerpt(&one.value);
        if earlier.process == later.process && from < to && !self.has_timed_out(earlier) {
            let process = self.source.processes[earlier.process as usize];
            return ("process", format!("process {process} did T{a} before T{b}"));
        }
        let same_key = earlier.key == later.key;
        match (earlier.writes, later.writes) {
            (true, false) if same_key => (
                "wr",
                format!("T{b} saw {value} of key {key}, which T{a} wrote"),
            ),
            (false, true) if same_key => {
                let missing = Excerpt(&other.value);
                let text =
                    format!("T{a} read key {key} as {value}, without {missing}, which T{b} wrote");
                ("rw", text)
            }
            (true, true) if same_key => {
                let later = Excerpt(&other.value);
                let text = format!("a read of key {key} has {value} and not yet {later}");
                ("ww", text)
            }
            (true, true) => {
                let text = format!("the client of T{b} had already seen {value} of T{a}");
                ("process", text)
            }
            _ => ("realtime", format!("T{a} ended before T{b} began")),
        }
    }
}

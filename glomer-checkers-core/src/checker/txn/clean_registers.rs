//! The fast path for register transactions, like [`clean`](super::clean) for lists, and with the same
//! invariant: the full checker accepts every clean history, and decides all others.
//!
//! Written values are unique, so a read identifies its writer. Unlike a list, a register does not reveal
//! its earlier versions, so the version order is only partly known. "Clean" therefore means that no
//! anomaly can be inferred, not that the history is serializable.
//!
//! A history is clean under these conditions:
//!
//! - Each result repeats its request, and the reads of a transaction fit its own operations.
//! - Each value was written once to its key. A read returns null, or the last write of a transaction that
//!   did not fail.
//! - The dependencies between transactions form no cycle, given the order that the models need. Null comes
//!   before all values, and a value that a transaction read before the one that it wrote.
//! - If the models need real time, no read misses a write that ended before.

use rustc_hash::FxHashMap;

use super::clean::{FAILED, MopRef, NONE, Order, add_between, add_processes, add_times, repeats};
use super::graph::Edges;
use crate::edn::Edn;
use crate::history::OpType;

/// A write to a register.
struct Write {
    value: Edn,
    transaction: u32,
    /// Whether the transaction did not write to this register again.
    is_last: bool,
    /// Whether the transaction read the register before.
    is_after_read: bool,
}

/// The first read of a register by a transaction, before it wrote to it.
struct Read {
    value: Edn,
    transaction: u32,
}

#[derive(Default)]
struct Register {
    writes: Vec<Write>,
    reads: Vec<Read>,
}

/// What a transaction knows about a register.
struct TxnView<'a> {
    register: u32,
    value: &'a Edn,
    has_read: bool,
    /// Its last write, as an index into [`Register::writes`].
    last: Option<usize>,
}

/// The registers and transactions of a history.
#[derive(Default)]
pub(super) struct Registers {
    ids: FxHashMap<Edn, u32>,
    registers: Vec<Register>,
    /// The start and the end of each transaction that may have taken effect, and its process.
    nodes: Vec<(u32, Option<u32>, u64)>,
}

impl Registers {
    /// Adds a transaction with its start, its end and its outcome. Returns `None` if the history may have
    /// an anomaly.
    pub(super) fn add(
        &mut self,
        process: u64,
        start: usize,
        end: Option<(usize, OpType)>,
        request: &[MopRef<'_>],
        result: &[MopRef<'_>],
    ) -> Option<()> {
        let first = u32::try_from(start).ok()?;
        let mut node = self.nodes.len() as u32;
        let mut done = request;
        match end {
            Some((end, OpType::Ok)) if end != start => {
                self.nodes
                    .push((first, Some(u32::try_from(end).ok()?), process));
                repeats(request, result).then_some(())?;
                done = result;
            }
            Some((_, OpType::Fail)) => node = FAILED,
            Some((end, OpType::Info)) if end != start => self.nodes.push((first, None, process)),
            Some(_) => return None,
            None => node = NONE,
        }
        let is_ok = matches!(end, Some((_, OpType::Ok)));
        let mut known: Vec<TxnView<'_>> = Vec::new();
        for mop in done.iter().filter(|mop| mop.is_write || is_ok) {
            let id = self.register(mop.key)?;
            let register = &mut self.registers[id as usize];
            let view = known.iter_mut().find(|view| view.register == id);
            let is_after_read = view.as_ref().is_some_and(|view| view.has_read);
            let last = view.as_ref().and_then(|view| view.last);
            if !mop.is_write {
                if let Some(view) = view {
                    (view.value == mop.value).then_some(())?;
                    continue;
                }
                register.reads.push(Read {
                    value: mop.value.clone(),
                    transaction: node,
                });
            } else if mop.value.is_nil() {
                return None;
            } else if let Some(last) = last {
                register.writes[last].is_last = false;
            }
            let mut now = TxnView {
                register: id,
                value: mop.value,
                has_read: is_after_read || !mop.is_write,
                last: None,
            };
            if mop.is_write {
                now.last = Some(register.writes.len());
                register.writes.push(Write {
                    value: mop.value.clone(),
                    transaction: node,
                    is_last: true,
                    is_after_read,
                });
            }
            known.retain(|view| view.register != id);
            known.push(now);
        }
        Some(())
    }

    /// Returns the number of a register. All keys must have one type.
    fn register(&mut self, key: &Edn) -> Option<u32> {
        if let Some(id) = self.ids.get(key) {
            return Some(*id);
        }
        let mut others = self.ids.keys();
        let kind = std::mem::discriminant(key);
        if others
            .next()
            .is_some_and(|other| std::mem::discriminant(other) != kind)
        {
            return None;
        }
        let id = self.registers.len() as u32;
        self.ids.insert(key.clone(), id);
        self.registers.push(Register::default());
        Some(id)
    }

    /// Returns whether the history has no anomaly.
    pub(super) fn are_clean(self, order: Order) -> bool {
        let mut edges = Edges {
            all: Vec::new(),
            nodes: self.nodes.len() as u32,
        };
        let mut has_dependencies = false;
        for register in self.registers {
            let is_fresh = order != Order::RealTime || register.has_fresh_reads(&self.nodes);
            match register
                .add_to(&self.nodes, &mut edges)
                .filter(|_| is_fresh)
            {
                Some(has_any) => has_dependencies |= has_any,
                None => return false,
            }
        }
        if !has_dependencies {
            return false;
        }
        match order {
            Order::Any => {}
            Order::Process => add_processes(&self.nodes, &mut edges),
            Order::RealTime => add_times(&self.nodes, &mut edges),
        }
        drop(self.nodes);
        let mut budget = usize::MAX;
        edges
            .graph()
            .cycles(&mut budget)
            .is_some_and(|cycles| cycles.is_empty())
    }
}

impl Register {
    /// Adds the dependencies between the transactions that used the register. Returns whether there are
    /// any, or `None` if the reads do not fit the writes.
    fn add_to(mut self, nodes: &[(u32, Option<u32>, u64)], edges: &mut Edges) -> Option<bool> {
        // The results depend on successful transactions only.
        let is_ok = |transaction: u32| nodes[transaction as usize].1.is_some();
        self.writes
            .sort_unstable_by(|one, other| one.value.cmp(&other.value));
        if self
            .writes
            .windows(2)
            .any(|pair| pair[0].value == pair[1].value)
        {
            return None;
        }
        let mut has_any = false;
        let mut from_null: Vec<u32> = Vec::new();
        let mut by_write: Vec<(usize, u32)> = Vec::new();
        for read in &self.reads {
            if read.value.is_nil() {
                from_null.push(read.transaction);
                continue;
            }
            let found = self
                .writes
                .binary_search_by(|write| write.value.cmp(&read.value));
            let index = found.ok()?;
            let write = &self.writes[index];
            let is_wrong = write.transaction >= FAILED || write.transaction == read.transaction;
            if is_wrong || !write.is_last {
                return None;
            }
            has_any |= is_ok(write.transaction);
            edges.add(Some(write.transaction), read.transaction);
            by_write.push((index, read.transaction));
        }
        let later = self
            .writes
            .iter()
            .filter(|write| write.is_last && write.is_after_read);
        let mut later: Vec<u32> = later.map(|write| write.transaction).collect();
        later.sort_unstable();
        by_write.sort_unstable();
        let mut next = by_write.iter().copied().peekable();
        while let Some((index, first)) = next.next() {
            let mut readers = vec![first];
            while let Some((_, reader)) = next.next_if(|(other, _)| *other == index) {
                readers.push(reader);
            }
            let is_later = |reader: &&u32| later.binary_search(reader).is_ok();
            let mut writers = readers.iter().filter(is_later);
            let (writer, another) = (writers.next(), writers.next());
            if another.is_some() {
                // Both replaced the same value.
                return None;
            }
            if let Some(writer) = writer {
                readers
                    .iter()
                    .for_each(|reader| edges.add(Some(*reader), *writer));
            }
        }
        let last = self
            .writes
            .iter()
            .filter(|write| write.is_last && write.transaction < FAILED);
        let last: Vec<u32> = last.map(|write| write.transaction).collect();
        has_any |= from_null.iter().any(|reader| {
            let mut others = last.iter().filter(|writer| *writer != reader);
            others.any(|writer| is_ok(*writer))
        });
        add_between(edges, from_null, last)?;
        Some(has_any)
    }

    /// Returns whether no read misses a write that ended before the reader started.
    fn has_fresh_reads(&self, nodes: &[(u32, Option<u32>, u64)]) -> bool {
        let writes = self
            .writes
            .iter()
            .filter(|write| write.is_last && write.transaction < FAILED);
        let writes = writes.map(|write| (nodes[write.transaction as usize], write));
        let ended = writes
            .clone()
            .filter_map(|((start, end, _), _)| Some((end?, start)));
        let mut ended: Vec<(u32, u32)> = ended.collect();
        ended.sort_unstable();
        // The latest start among the writes that ended so far.
        let mut latest = 0;
        for (_, start) in &mut ended {
            latest = latest.max(*start);
            *start = latest;
        }
        let mut ends: Vec<(&Edn, Option<u32>)> = writes
            .map(|((_, end, _), write)| (&write.value, end))
            .collect();
        ends.sort_unstable_by(|one, other| one.0.cmp(other.0));
        self.reads.iter().all(|read| {
            let (start, ..) = nodes[read.transaction as usize];
            let count = ended.partition_point(|(end, _)| *end < start);
            let Some((_, missed)) = count.checked_sub(1).map(|last| ended[last]) else {
                return true;
            };
            let found = ends.binary_search_by(|(value, _)| (*value).cmp(&read.value));
            match found.map(|index| ends[index].1) {
                Ok(Some(end)) => end >= missed,
                // An indeterminate write may take effect at any time.
                Ok(None) => true,
                Err(_) => false,
            }
        })
    }
}

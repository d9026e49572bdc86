//! The fast path for list transactions: proves that a history has no anomaly, in a fraction of the time
//! and memory that it takes to describe one.
//!
//! Appended elements are unique, so the longest read of a key gives its version order, and with it the
//! write-write, write-read and read-write dependencies (Kingsbury and Alvaro, *Elle: inferring isolation
//! anomalies from experimental observations*, 2020). The full checker keeps a copy of each transaction,
//! to compare and to quote it. This module keeps only the longest read of each key, and the lengths of
//! the others. Where one group of transactions precedes another, an auxiliary node between them keeps
//! the number of edges linear.
//!
//! A history is *clean* under these conditions:
//!
//! - Each result repeats its request, and the reads of a transaction fit its own operations.
//! - All reads of a key are prefixes of one list, whose elements were each appended once, by a
//!   transaction that did not fail. No read ends between two appends of one transaction.
//! - The dependencies between transactions form no cycle, given the order that the models need.
//!
//! Invariant: the full checker accepts every clean history. The converse does not hold, since weak models
//! allow some cycles. So "not clean" decides nothing, and the full checker runs. It also runs for a
//! history without dependencies, which may be inconclusive.

use rustc_hash::FxHashMap;

use super::transactions::Mop;
use crate::checker::graph::Edges;
use crate::edn::Edn;
use crate::history::OpType;

/// The node of a transaction that has no end.
const NONE: u32 = u32::MAX;
/// The node of a transaction that failed.
const FAILED: u32 = u32::MAX - 1;

/// The order of transactions that models need, besides their dependencies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Order {
    Any,
    /// Each process has its order.
    Process,
    /// A transaction that ended before another one began comes first.
    RealTime,
}

/// A read or a write, borrowed.
#[derive(Clone, Copy)]
pub(super) struct MopRef<'a> {
    pub(super) is_write: bool,
    pub(super) key: &'a Edn,
    pub(super) value: &'a Edn,
}

impl<'a> From<&'a Mop> for MopRef<'a> {
    fn from(mop: &'a Mop) -> MopRef<'a> {
        MopRef {
            is_write: mop.is_write,
            key: &mop.key,
            value: &mop.value,
        }
    }
}

/// Returns whether a result repeats its request, apart from the values of reads.
pub(super) fn repeats(request: &[MopRef<'_>], result: &[MopRef<'_>]) -> bool {
    request.len() == result.len()
        && request.iter().zip(result).all(|(request, result)| {
            request.is_write == result.is_write
                && request.key == result.key
                && (!request.is_write || request.value == result.value)
        })
}

struct Append {
    element: Edn,
    transaction: u32,
    /// The length of the list when the transaction read it before.
    after: u32,
    /// Whether the transaction did not append to this list again.
    is_last: bool,
    /// The index among all appends to this list. Those of a transaction are in its order.
    number: u32,
}

#[derive(Default)]
struct List {
    /// The longest list that a client read.
    longest: Vec<Edn>,
    appends: Vec<Append>,
    /// The transactions that read the list, with the number of elements.
    reads: Vec<(u32, u32)>,
}

/// What a transaction knows about a list.
struct TxnView {
    list: u32,
    /// The number of elements that it read last, and whether it got null.
    read: Option<(u32, bool)>,
    /// The number of its own appends since.
    appended: usize,
    /// Its last append, as an index into [`List::appends`].
    last: Option<usize>,
}

/// The lists and transactions of a history.
#[derive(Default)]
pub(super) struct Lists {
    ids: FxHashMap<Edn, u32>,
    lists: Vec<List>,
    /// The start and the end of each transaction that may have taken effect, and its process. An
    /// indeterminate transaction has no end.
    nodes: Vec<(u32, Option<u32>, u64)>,
    has_writes: bool,
    has_reads: bool,
}

impl Lists {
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
        let node = self.nodes.len() as u32;
        let first = u32::try_from(start).ok()?;
        match end {
            Some((end, OpType::Ok)) if end != start => {
                self.nodes
                    .push((first, Some(u32::try_from(end).ok()?), process));
                repeats(request, result).then_some(())?;
                self.add_done(node, result)
            }
            Some((_, OpType::Fail)) => self.add_appends(FAILED, request),
            Some((end, OpType::Info)) if end != start => {
                self.nodes.push((first, None, process));
                self.add_appends(node, request)
            }
            Some(_) => None,
            None => self.add_appends(NONE, request),
        }
    }

    fn list(&mut self, key: &Edn) -> u32 {
        if let Some(id) = self.ids.get(key) {
            return *id;
        }
        let id = self.lists.len() as u32;
        self.ids.insert(key.clone(), id);
        self.lists.push(List::default());
        id
    }

    /// Adds the appends of a transaction without a result.
    fn add_appends(&mut self, transaction: u32, mops: &[MopRef<'_>]) -> Option<()> {
        for (index, mop) in mops.iter().enumerate().filter(|(_, mop)| mop.is_write) {
            let list = self.list(mop.key);
            let mut later = mops[index + 1..].iter();
            let appends = &mut self.lists[list as usize].appends;
            appends.push(Append {
                number: appends.len() as u32,
                element: mop.value.clone(),
                transaction,
                after: 0,
                is_last: !later.any(|later| later.is_write && later.key == mop.key),
            });
        }
        Some(())
    }

    /// Adds the operations of a transaction that succeeded.
    fn add_done(&mut self, transaction: u32, mops: &[MopRef<'_>]) -> Option<()> {
        let mut known: Vec<TxnView> = Vec::new();
        for mop in mops {
            let id = self.list(mop.key);
            let list = &mut self.lists[id as usize];
            let view = match known.iter().position(|view| view.list == id) {
                Some(index) => &mut known[index],
                None => {
                    known.push(TxnView {
                        list: id,
                        read: None,
                        appended: 0,
                        last: None,
                    });
                    known.last_mut()?
                }
            };
            if mop.is_write {
                if let Some(last) = view.last.replace(list.appends.len()) {
                    list.appends[last].is_last = false;
                }
                view.appended += 1;
                list.appends.push(Append {
                    number: list.appends.len() as u32,
                    element: mop.value.clone(),
                    transaction,
                    after: view.read.map_or(0, |(length, _)| length),
                    is_last: true,
                });
                self.has_writes = true;
                continue;
            }
            let read = match mop.value {
                Edn::Nil => &[],
                value => value.as_seq()?,
            };
            let both = read.len().min(list.longest.len());
            if read[..both] != list.longest[..both] {
                return None;
            }
            list.longest.extend_from_slice(&read[both..]);
            let appended = &list.appends[list.appends.len() - view.appended..];
            let mut appended = appended.iter().rev().zip(read.iter().rev());
            let length = read.len() as u32;
            let is_null = mop.value.is_nil();
            let fits = match view.read {
                Some((before, was_null)) => {
                    length as usize == before as usize + view.appended
                        && (view.appended > 0 || was_null == is_null)
                }
                None => read.len() >= view.appended,
            };
            if !fits || !appended.all(|(append, element)| append.element == *element) {
                return None;
            }
            view.read = Some((length, is_null));
            view.appended = 0;
            list.reads.push((transaction, length));
            self.has_reads |= length > 0;
        }
        Some(())
    }

    /// Returns whether the history has no anomaly.
    pub(super) fn are_clean(self, order: Order) -> bool {
        if !self.has_writes || !self.has_reads {
            return false;
        }
        let mut edges = Edges {
            all: Vec::new(),
            nodes: self.nodes.len() as u32,
        };
        let mut has_dependencies = false;
        for list in self.lists {
            match list.add_to(&mut edges) {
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

impl List {
    /// Adds the dependencies between the transactions that used the list. Returns whether there are
    /// any, or `None` if the reads do not fit the appends.
    fn add_to(mut self, edges: &mut Edges) -> Option<bool> {
        self.appends
            .sort_unstable_by(|one, other| one.element.cmp(&other.element));
        let mut pairs = self.appends.windows(2);
        if pairs.any(|pair| pair[0].element == pair[1].element) {
            return None;
        }
        // The append of each element of the longest list.
        let mut order = Vec::with_capacity(self.longest.len());
        let mut numbers = Vec::with_capacity(self.longest.len());
        let mut is_seen = vec![false; self.appends.len()];
        for (index, element) in self.longest.iter().enumerate() {
            let found = self
                .appends
                .binary_search_by(|append| append.element.cmp(element));
            let Ok(found) = found else { return None };
            let append = &self.appends[found];
            let is_wrong = append.transaction >= FAILED || (append.after as usize) > index;
            if is_wrong || std::mem::replace(&mut is_seen[found], true) {
                return None;
            }
            order.push((append.transaction, append.is_last));
            numbers.push(append.number);
        }
        if !self.keep_order(&order, &numbers, &is_seen) {
            return None;
        }
        let known = |transaction: u32| transaction < FAILED;
        let mut has_any = false;
        let mut add = |from: u32, to: u32| {
            if known(from) && known(to) {
                has_any |= from != to;
                edges.add(Some(from), to);
            }
        };
        for pair in order.windows(2) {
            add(pair[0].0, pair[1].0);
        }
        // The transactions that saw the whole list, and those whose appends nobody saw.
        let mut before: Vec<u32> = order.last().map(|(last, _)| *last).into_iter().collect();
        for &(reader, length) in &self.reads {
            let length = length as usize;
            if let Some((writer, is_last)) = length.checked_sub(1).map(|last| order[last]) {
                if writer != reader && !is_last {
                    return None;
                }
                add(writer, reader);
            }
            match order.get(length) {
                Some((next, _)) => add(reader, *next),
                None => before.push(reader),
            }
        }
        let unseen = self
            .appends
            .iter()
            .zip(&is_seen)
            .filter(|(_, is_seen)| !**is_seen);
        let mut after: Vec<u32> = unseen.map(|(append, _)| append.transaction).collect();
        before.retain(|transaction| known(*transaction));
        after.retain(|transaction| known(*transaction));
        Some(add_between(edges, before, after)? || has_any)
    }
}

/// Adds that each transaction of `before` comes before all others of `after`. Returns whether there are
/// any, or `None` if some precede each other.
fn add_between(edges: &mut Edges, mut before: Vec<u32>, mut after: Vec<u32>) -> Option<bool> {
    for side in [&mut before, &mut after] {
        side.sort_unstable();
        side.dedup();
    }
    let mut common = before.iter().filter(|one| after.binary_search(one).is_ok());
    let both = common.next().copied();
    if common.next().is_some() {
        return None;
    }
    if before.is_empty() || after.is_empty() {
        return Some(false);
    }
    // One node between them takes fewer edges.
    let between = edges.node();
    for &transaction in before.iter().filter(|one| Some(**one) != both) {
        edges.add(Some(transaction), between);
    }
    for &transaction in &after {
        edges.add(Some(between), transaction);
        edges.add(both, transaction);
    }
    Some(before.len() + after.len() > 2 || before != after)
}

impl List {
    /// Returns whether the list has several appends of a transaction in their order. `order` and
    /// `numbers` belong to the elements of the longest list.
    fn keep_order(&self, order: &[(u32, bool)], numbers: &[u32], is_seen: &[bool]) -> bool {
        if self.appends.iter().all(|append| append.is_last) {
            return true;
        }
        let seen = order.iter().zip(numbers).enumerate();
        let seen = seen.map(|(index, ((transaction, _), number))| (*transaction, *number, index));
        let unseen = self
            .appends
            .iter()
            .zip(is_seen)
            .filter(|(_, is_seen)| !**is_seen);
        let unseen = unseen.map(|(append, _)| (append.transaction, append.number, usize::MAX));
        let mut all: Vec<(u32, u32, usize)> = seen.chain(unseen).collect();
        all.sort_unstable();
        let mut pairs = all.windows(2);
        pairs.all(|pair| pair[0].0 != pair[1].0 || pair[0].2 <= pair[1].2)
    }
}

/// Adds the order of each process.
fn add_processes(nodes: &[(u32, Option<u32>, u64)], edges: &mut Edges) {
    let mut last: FxHashMap<u64, u32> = FxHashMap::default();
    for (node, (_, _, process)) in nodes.iter().enumerate() {
        edges.add(last.insert(*process, node as u32), node as u32);
    }
}

/// Adds real time. The nodes are in the order of their starts.
fn add_times(nodes: &[(u32, Option<u32>, u64)], edges: &mut Edges) {
    let ends = nodes.iter().zip(0..);
    let ends = ends.filter_map(|((_, end, _), node)| Some(((*end)?, node)));
    let mut ends: Vec<(u32, u32)> = ends.collect();
    ends.sort_unstable();
    let mut ends = ends.into_iter().peekable();
    // This node follows all transactions that ended so far.
    let mut ended = None;
    for ((start, _, _), node) in nodes.iter().zip(0..) {
        if ends.peek().is_some_and(|(end, _)| end < start) {
            let next = edges.node();
            edges.add(ended.replace(next), next);
            while let Some((_, before)) = ends.next_if(|(end, _)| end < start) {
                edges.add(Some(before), next);
            }
        }
        edges.add(ended, node);
    }
}

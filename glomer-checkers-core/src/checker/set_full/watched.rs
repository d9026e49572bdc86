//! Tracks the elements of a set during a run.
//!
//! Reads are processed in the order in which they began. So for each element, two reads suffice:
//! the last one that returns it, and the last one before that which lacks it. The memory grows with
//! the number of elements and reads, not with the size of the results.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;

use rustc_hash::FxHashMap;

use super::element::{Element, Known, MadeUp};
use crate::history::typed::Moment;

/// What a run showed of a set.
pub(super) struct Finished<'w, K> {
    pub(super) elements: Vec<Element<'w, K>>,
    /// The highest count of an element in one read, if above 1, by ascending element.
    pub(super) duplicated: Vec<(&'w K, usize)>,
    pub(super) made_up: Option<MadeUp<'w, K>>,
}

/// The tracked state of a set. Keys identify the elements.
#[derive(Clone, Debug)]
pub(super) struct Watched<K> {
    indices: FxHashMap<K, usize>,
    elements: Vec<Seen>,
    /// The reads, in the order in which they began.
    reads: Vec<Read>,
    /// The starts of reads in flight.
    in_flight: BTreeSet<Moment>,
    /// Completed reads that wait for the end of an earlier read.
    waiting: BTreeMap<Moment, (Moment, Vec<usize>)>,
    /// The highest count of an element in one read, if above 1.
    duplicated: FxHashMap<K, usize>,
    /// Elements that a read returned before any client added them: their number, and the start of
    /// the first such read.
    strays: FxHashMap<K, (usize, Moment)>,
    /// The start of the first final read.
    first_final: Option<Moment>,
}

#[derive(Clone, Debug)]
struct Seen {
    /// The start of the first attempt to add it.
    added: Moment,
    /// The number of attempts to add it that did not fail.
    attempts: usize,
    /// The start of the first read that returned it while all attempts had failed.
    premature: Option<Moment>,
    known: Option<Known>,
    /// The last read that returned it, as an index into the reads.
    present: Option<usize>,
    /// The last read before that one which lacks it.
    absent: Option<usize>,
    /// The start of the first final read that lacks it.
    not_final: Option<Moment>,
    /// How often the current read returned it.
    times: usize,
}

#[derive(Clone, Debug)]
struct Read {
    invoked: Moment,
    completed: Moment,
    /// The latest completion of this read and all reads before it.
    all_completed: Moment,
}

impl<K> Default for Watched<K> {
    fn default() -> Self {
        Watched {
            indices: FxHashMap::default(),
            elements: Vec::new(),
            reads: Vec::new(),
            in_flight: BTreeSet::new(),
            waiting: BTreeMap::new(),
            duplicated: FxHashMap::default(),
            strays: FxHashMap::default(),
            first_final: None,
        }
    }
}

impl<K: Clone + Eq + Hash> Watched<K> {
    /// Handles the start of an addition. A further attempt does not excuse the loss of an earlier one.
    pub(super) fn add(&mut self, element: K, at: Moment) {
        if let Some(index) = self.indices.get(&element) {
            let seen = &mut self.elements[*index];
            seen.attempts += 1;
            if let Some(read) = seen.premature {
                let number = self.strays.len();
                self.strays.entry(element).or_insert((number, read));
            }
            return;
        }
        self.indices.insert(element, self.elements.len());
        self.elements.push(Seen {
            added: at,
            attempts: 1,
            premature: None,
            known: None,
            present: None,
            absent: None,
            not_final: None,
            times: 0,
        });
    }

    /// Handles the acknowledgement of an addition.
    pub(super) fn added(&mut self, element: &K, at: Moment) {
        if let Some(index) = self.indices.get(element) {
            let by_a_read = false;
            let seen = &mut self.elements[*index];
            seen.known.get_or_insert(Known { at, by_a_read });
        }
    }

    /// Handles an addition that certainly did not take effect.
    pub(super) fn refused(&mut self, element: &K) {
        if let Some(index) = self.indices.get(element) {
            self.elements[*index].attempts -= 1;
        }
    }

    /// Handles the start of a read.
    pub(super) fn read(&mut self, at: Moment) {
        self.in_flight.insert(at);
    }

    /// Handles the end of a read, with its result, if any.
    pub(super) fn returned<'e>(
        &mut self,
        invoked: Moment,
        is_final: bool,
        result: Option<(Moment, impl Iterator<Item = &'e K>)>,
    ) where
        K: 'e,
    {
        self.in_flight.remove(&invoked);
        if is_final {
            let first = self.first_final.map_or(invoked, |first| first.min(invoked));
            self.first_final = Some(first);
        }
        if let Some((at, elements)) = result {
            let mut returned = Vec::new();
            let mut strays: FxHashMap<&K, usize> = FxHashMap::default();
            for element in elements {
                let Some(index) = self.indices.get(element) else {
                    *strays.entry(element).or_default() += 1;
                    if !self.strays.contains_key(element) {
                        let number = self.strays.len();
                        self.strays.insert(element.clone(), (number, invoked));
                    }
                    continue;
                };
                let seen = &mut self.elements[*index];
                if seen.attempts == 0 {
                    seen.premature.get_or_insert(invoked);
                }
                seen.times += 1;
                if seen.times == 1 {
                    returned.push(*index);
                } else {
                    let max_times = self.duplicated.entry(element.clone()).or_default();
                    *max_times = (*max_times).max(seen.times);
                }
                let by_a_read = true;
                seen.known.get_or_insert(Known { at, by_a_read });
            }
            if is_final {
                self.compare_final_read(invoked);
            }
            for index in &returned {
                self.elements[*index].times = 0;
            }
            for (element, times) in strays.into_iter().filter(|(_, times)| *times > 1) {
                let max_times = self.duplicated.entry(element.clone()).or_default();
                *max_times = (*max_times).max(times);
            }
            self.waiting.insert(invoked, (at, returned));
        }
        while let Some(next) = self.waiting.first_entry()
            && self
                .in_flight
                .first()
                .is_none_or(|first| first > next.key())
        {
            let (invoked, (completed, returned)) = next.remove_entry();
            self.take(invoked, completed, &returned);
        }
    }

    /// Notes which elements the current final read lacks, of those known before all final reads.
    fn compare_final_read(&mut self, read: Moment) {
        let first = self.first_final.unwrap_or(read);
        for seen in &mut self.elements {
            if seen.times == 0 && seen.known.is_some_and(|known| known.at < first) {
                seen.not_final.get_or_insert(read);
            }
        }
    }

    /// Processes the next read, in the order in which they began.
    fn take(&mut self, invoked: Moment, completed: Moment, returned: &[usize]) {
        let number = self.reads.len();
        let before = self.reads.last().map(|read| read.all_completed);
        for index in returned {
            let Seen { added, present, .. } = self.elements[*index];
            if added < completed {
                let absent = self.last_without(present, added);
                let seen = &mut self.elements[*index];
                seen.absent = absent.or(seen.absent);
                seen.present = Some(number);
            }
        }
        self.reads.push(Read {
            invoked,
            completed,
            all_completed: before.map_or(completed, |before| before.max(completed)),
        });
    }

    /// Returns the last read after `present` that could have returned an element added at `added`.
    fn last_without(&self, present: Option<usize>, added: Moment) -> Option<usize> {
        let from = present.map_or(0, |present| present + 1);
        let reads = self.reads[from..].iter().enumerate().rev();
        let mut reads = reads.take_while(|(_, read)| read.all_completed > added);
        let found = reads.find(|(_, read)| read.completed > added);
        found.map(|(index, _)| from + index)
    }

    /// Returns what the run showed.
    pub(super) fn finish(&mut self) -> Finished<'_, K>
    where
        K: Ord,
    {
        self.in_flight.clear();
        for (invoked, (completed, returned)) in std::mem::take(&mut self.waiting) {
            self.take(invoked, completed, &returned);
        }
        let elements = self.indices.iter().map(|(value, index)| {
            let seen = &self.elements[*index];
            let absent = self.last_without(seen.present, seen.added).or(seen.absent);
            let begun = |read: usize| self.reads[read].invoked;
            Element {
                value,
                known: seen.known,
                last_present: seen.present.map(begun),
                last_absent: absent.map(begun),
                not_final: seen.not_final,
                refused: (seen.attempts == 0).then_some(seen.added),
            }
        });
        let first = self.strays.iter().min_by_key(|(_, (number, _))| *number);
        let made_up = first.map(|(first, (_, read))| MadeUp {
            first,
            read: *read,
            is_added_later: self.indices.contains_key(first),
            count: self.strays.len(),
        });
        let duplicated = self.duplicated.iter();
        let duplicated = duplicated.filter(|(element, _)| self.indices.contains_key(*element));
        let mut duplicated: Vec<(&K, usize)> = duplicated
            .map(|(element, times)| (element, *times))
            .collect();
        duplicated.sort();
        Finished {
            elements: elements.collect(),
            duplicated,
            made_up,
        }
    }
}

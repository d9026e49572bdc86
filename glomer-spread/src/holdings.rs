//! The values of a node, and its part of each stream.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::order::mix;

/// The name of a stream: a numbered sequence of values by one incarnation of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StreamId {
    /// The rank of the node that writes it. It is only a name: a stored stream may come from another
    /// node list, so the rank may now be that of another node, or of none.
    pub(super) owner: u32,
    /// The number of the node's incarnation.
    pub(super) run: u32,
}

/// The part of a stream that a node has.
pub(super) struct Stream<T> {
    pub(super) id: StreamId,
    /// The beginning of the stream, without gaps.
    values: Vec<T>,
    /// The parts after a gap, by their position in the stream.
    loose: BTreeMap<u64, Vec<T>>,
    pub(super) extended_at: Duration,
    /// The missing part, if one is known.
    pub(super) gap: Option<Gap>,
}

/// A part of a stream that another node has and this one lacks.
pub(super) struct Gap {
    /// The known length of the stream.
    pub(super) goal: u64,
    /// The node to ask first. It may have only some of the part.
    pub(super) source: u32,
    pub(super) ask_at: Duration,
    /// The number of requests since the last new part.
    pub(super) asked: u32,
}

impl<T> Stream<T> {
    pub(super) fn len(&self) -> u64 {
        self.values.len() as u64
    }

    pub(super) fn from(&self, start: u64) -> &[T] {
        let start = usize::try_from(start).unwrap_or(usize::MAX);
        self.values.get(start..).unwrap_or_default()
    }
}

/// All values of a node, both as a set and as streams.
///
/// The lengths of the streams form a version vector. It describes exactly what a node holds. The
/// difference of two vectors is exactly what one node lacks.
pub(super) struct Holdings<T> {
    set: BTreeSet<T>,
    streams: Vec<Stream<T>>,
    indexes: BTreeMap<StreamId, usize>,
    digest: u64,
    gaps: BTreeSet<usize>,
}

impl<T> Holdings<T> {
    pub(super) fn new() -> Self {
        Self {
            set: BTreeSet::new(),
            streams: Vec::new(),
            indexes: BTreeMap::new(),
            digest: 0,
            gaps: BTreeSet::new(),
        }
    }

    pub(super) fn set(&self) -> &BTreeSet<T> {
        &self.set
    }

    pub(super) fn streams(&self) -> &[Stream<T>] {
        &self.streams
    }
}

impl<T: Ord + Clone> Holdings<T> {
    /// Adds a value that is not part of a stream yet.
    pub(super) fn insert(&mut self, value: T) -> bool {
        self.set.insert(value)
    }

    /// Returns the index of a stream, which never changes. Adds the stream if it is new.
    pub(super) fn index_or_insert(&mut self, id: StreamId) -> usize {
        *self.indexes.entry(id).or_insert_with(|| {
            self.streams.push(Stream {
                id,
                values: Vec::new(),
                loose: BTreeMap::new(),
                extended_at: Duration::ZERO,
                gap: None,
            });
            self.streams.len() - 1
        })
    }

    /// Returns a digest of the version vector. Nodes with the same vector have the same digest. It
    /// has 53 bits, which every JSON parser reads exactly.
    pub(super) fn digest(&self) -> u64 {
        self.digest >> 11
    }

    /// Adds a part of a stream. The values join the set at once. Values after a gap join the stream
    /// when the gap is filled. Returns the old and the new length of the stream.
    pub(super) fn extend(
        &mut self,
        index: usize,
        at: u64,
        values: Vec<T>,
        now: Duration,
    ) -> (u64, u64) {
        self.set.extend(values.iter().cloned());
        if values.is_empty() {
            let len = self.streams[index].len();
            return (len, len);
        }
        let stream = &mut self.streams[index];
        let old = stream.len();
        let known = stream.loose.entry(at).or_default();
        if known.len() < values.len() {
            *known = values;
        }
        while let Some(part) = stream.loose.first_entry()
            && *part.key() <= stream.values.len() as u64
        {
            let skip = stream.values.len() as u64 - part.key();
            let skip = usize::try_from(skip).unwrap_or(usize::MAX);
            let part = part.remove();
            stream.values.extend(part.into_iter().skip(skip));
        }
        let new = stream.len();
        if new > old {
            stream.extended_at = now;
            self.digest ^= fingerprint(stream.id, old) ^ fingerprint(stream.id, new);
        }
        match &mut stream.gap {
            Some(gap) if gap.goal <= new => {
                stream.gap = None;
                self.gaps.remove(&index);
            }
            Some(gap) if new > old => gap.asked = 0,
            _ => {}
        }
        (old, new)
    }

    /// Returns the end of the part after a gap, if there is a gap.
    pub(super) fn end_after_gap(&self, index: usize) -> Option<u64> {
        let (at, part) = self.streams[index].loose.last_key_value()?;
        Some(at + part.len() as u64)
    }

    /// Notes that `source` has a stream up to `goal`, which may be more than this node has.
    pub(super) fn note_source(&mut self, index: usize, goal: u64, source: u32, ask_at: Duration) {
        let stream = &mut self.streams[index];
        if goal <= stream.len() {
            return;
        }
        self.gaps.insert(index);
        let gap = stream.gap.get_or_insert(Gap {
            goal,
            source,
            ask_at,
            asked: 0,
        });
        if goal > gap.goal || gap.asked > 1 {
            gap.source = source;
        }
        gap.goal = gap.goal.max(goal);
        if gap.asked == 0 {
            gap.ask_at = gap.ask_at.min(ask_at);
        }
    }

    /// Returns the streams with a known missing part.
    pub(super) fn gaps(&self) -> impl Iterator<Item = (usize, &Gap)> {
        let gaps = self.gaps.iter();
        gaps.filter_map(|index| Some((*index, self.streams[*index].gap.as_ref()?)))
    }

    pub(super) fn gap_mut(&mut self, index: usize) -> Option<&mut Gap> {
        self.streams[index].gap.as_mut()
    }

    pub(super) fn is_whole(&self) -> bool {
        self.gaps.is_empty()
    }

    /// Gives up the missing part of a stream. Returns the values after it that are in no stream
    /// now.
    pub(super) fn give_up(&mut self, index: usize) -> BTreeSet<T> {
        self.gaps.remove(&index);
        let stream = &mut self.streams[index];
        stream.gap = None;
        let loose = std::mem::take(&mut stream.loose);
        let mut homeless: BTreeSet<T> = loose.into_values().flatten().collect();
        if !homeless.is_empty() {
            for value in self.streams.iter().flat_map(|stream| &stream.values) {
                homeless.remove(value);
            }
        }
        homeless
    }
}

fn fingerprint(id: StreamId, len: u64) -> u64 {
    match len {
        0 => 0,
        _ => mix(mix(u64::from(id.owner) << 32 | u64::from(id.run)) ^ mix(len)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Duration = Duration::ZERO;

    fn stream(run: u32) -> StreamId {
        StreamId { owner: 1, run }
    }

    #[test]
    fn the_order_of_arrival_does_not_matter() {
        let parts = [
            (0, vec![1, 2]),
            (2, vec![3]),
            (1, vec![2, 3, 4]),
            (4, vec![5]),
        ];
        let mut digests = BTreeSet::new();
        for first in 0..4 {
            let mut holdings = Holdings::<u64>::new();
            let index = holdings.index_or_insert(stream(7));
            for n in 0..4 {
                let (at, values) = parts[(first + n) % 4].clone();
                holdings.extend(index, at, values, NOW);
            }
            assert_eq!(holdings.streams()[index].from(0), [1, 2, 3, 4, 5]);
            assert!(holdings.end_after_gap(index).is_none());
            digests.insert(holdings.digest());
        }
        assert_eq!(digests.len(), 1);
    }

    #[test]
    fn what_lies_beyond_a_gap_is_read_but_not_held() {
        let mut holdings = Holdings::<u64>::new();
        let index = holdings.index_or_insert(stream(7));
        assert_eq!(holdings.extend(index, 2, vec![30], NOW), (0, 0));
        assert!(holdings.set().contains(&30));
        assert_eq!(holdings.digest(), Holdings::<u64>::new().digest());
        assert_eq!(holdings.end_after_gap(index), Some(3));

        assert_eq!(holdings.extend(index, 0, vec![10, 20], NOW), (0, 3));
        assert_eq!(holdings.extend(index, 0, vec![10, 20], NOW), (3, 3));
        assert_eq!(holdings.streams()[index].from(1), [20, 30]);
        assert!(holdings.streams()[index].from(9).is_empty());
    }

    #[test]
    fn a_gap_ends_when_it_is_filled_or_given_up() {
        let mut holdings = Holdings::<u64>::new();
        let index = holdings.index_or_insert(stream(7));
        holdings.note_source(index, 0, 3, NOW);
        assert!(holdings.is_whole(), "nothing is missing of nothing");
        holdings.note_source(index, 2, 3, NOW);
        holdings.note_source(index, 1, 4, NOW);
        let gap = |holdings: &Holdings<u64>| {
            holdings
                .gaps()
                .map(|(_, gap)| (gap.goal, gap.source))
                .next()
        };
        assert_eq!(gap(&holdings), Some((2, 3)));
        holdings.extend(index, 0, vec![1], NOW);
        assert_eq!(gap(&holdings), Some((2, 3)));
        holdings.extend(index, 1, vec![2], NOW);
        assert_eq!(gap(&holdings), None);

        holdings.note_source(index, 4, 3, NOW);
        holdings.extend(index, 3, vec![4], NOW);
        assert_eq!(holdings.give_up(index), BTreeSet::from([4]));
        assert!(holdings.is_whole() && holdings.end_after_gap(index).is_none());
    }

    #[test]
    fn what_is_in_another_stream_is_not_given_back() {
        let mut holdings = Holdings::<u64>::new();
        let one = holdings.index_or_insert(stream(7));
        let other = holdings.index_or_insert(stream(8));
        holdings.extend(one, 3, vec![10, 20, 30], NOW);
        holdings.extend(other, 0, vec![20], NOW);
        assert_eq!(holdings.give_up(one), BTreeSet::from([10, 30]));
        assert_eq!(holdings.give_up(one), BTreeSet::new());
    }

    #[test]
    fn the_digest_tells_streams_and_lengths_apart() {
        let mut digests = BTreeSet::new();
        for (run, len) in [(1, 0), (1, 1), (1, 2), (2, 1), (2, 2)] {
            let mut holdings = Holdings::<u64>::new();
            let index = holdings.index_or_insert(stream(run));
            holdings.extend(index, 0, (0..len).collect(), NOW);
            assert!(digests.insert(holdings.digest()));
            assert!(holdings.digest() < 1 << 53);
        }
    }
}

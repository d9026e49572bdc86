//! A small deterministic random number generator.
//!
//! All random choices of a node or a simulation come from an [`Rng`], and an `Rng` comes from a
//! seed. So a seed reproduces its run.

use std::cell::Cell;
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize};

/// A seeded random number generator: xoshiro256++ (Blackman and Vigna,
/// <https://prng.di.unimi.it/>). As its authors recommend, splitmix64 creates its state from the
/// seed.
///
/// It is fast and statistically good, but not cryptographically secure. Its methods take `&self`,
/// so one random choice can depend on another.
///
/// ```
/// use glomer_runtime::Rng;
///
/// let one = Rng::seeded(42);
/// let two = Rng::seeded(42);
/// assert_eq!(one.next_u64(), two.next_u64());
/// assert!(one.below(6) < 6);
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rng {
    state: Cell<[u64; 4]>,
}

/// Reads a number, and creates the generator with that [seed](Rng::seeded).
impl<'de> Deserialize<'de> for Rng {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Rng, D::Error> {
        u64::deserialize(deserializer).map(Rng::seeded)
    }
}

impl Rng {
    /// Creates a generator from a seed. Seeds that differ in one bit give unrelated sequences.
    pub fn seeded(seed: u64) -> Rng {
        let mut counter = seed;
        Rng {
            state: Cell::new(std::array::from_fn(|_| splitmix64(&mut counter))),
        }
    }

    /// Creates a generator from a seed and names. The result depends on nothing else, and is the
    /// same on every machine.
    ///
    /// ```
    /// use glomer_runtime::Rng;
    ///
    /// let link = Rng::named(42, &["n0", "n1"]);
    /// assert_eq!(link, Rng::named(42, &["n0", "n1"]));
    /// assert_ne!(link, Rng::named(42, &["n1", "n0"]));
    /// ```
    pub fn named(seed: u64, names: &[&str]) -> Rng {
        // The hash of Fowler, Noll and Vo. The byte 0xff ends each name, since it never occurs in
        // UTF-8.
        let bytes = names.iter().flat_map(|name| name.bytes().chain([0xff]));
        let hash = bytes.fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
        });
        Rng::seeded(seed ^ hash)
    }

    /// Restarts with the sequence of another seed.
    pub(crate) fn reseed(&self, seed: u64) {
        self.state.set(Rng::seeded(seed).state.get());
    }

    /// Returns the next 64 random bits.
    #[inline]
    pub fn next_u64(&self) -> u64 {
        let mut s = self.state.get();
        let result = s[0].wrapping_add(s[3]).rotate_left(23).wrapping_add(s[0]);
        let shifted = s[1] << 17;
        s[2] ^= s[0];
        s[3] ^= s[1];
        s[1] ^= s[2];
        s[0] ^= s[3];
        s[2] ^= shifted;
        s[3] = s[3].rotate_left(45);
        self.state.set(s);
        result
    }

    /// Returns a number in `0..bound`. All numbers are equally likely (Lemire's multiplication
    /// method, <https://arxiv.org/abs/1805.10941>).
    ///
    /// # Panics
    /// If `bound` is 0.
    #[inline]
    #[track_caller]
    pub fn below(&self, bound: u64) -> u64 {
        assert!(
            bound > 0,
            "Rng::below(0): no number is below 0; ask for at least 1"
        );
        loop {
            let product = u128::from(self.next_u64()) * u128::from(bound);
            let low = product as u64;
            // Only the lowest `2^64 mod bound` values are too likely. That bound needs a division,
            // so the code computes it only where it may matter.
            if low >= bound || low >= bound.wrapping_neg() % bound {
                return (product >> 64) as u64;
            }
        }
    }

    /// Returns a number in the range. All numbers are equally likely.
    ///
    /// # Panics
    /// If the range is empty.
    #[track_caller]
    pub fn range(&self, range: Range<u64>) -> u64 {
        assert!(
            range.start < range.end,
            "Rng::range({range:?}): the range is empty; its end must be above its start"
        );
        range.start + self.below(range.end - range.start)
    }

    /// Returns a number in `0.0..1.0`, a multiple of 2⁻⁵³.
    pub fn unit(&self) -> f64 {
        (self.next_u64() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// Returns true with the probability `p`: never for 0 and below, always for 1 and above.
    pub fn chance(&self, p: f64) -> bool {
        self.unit() < p
    }

    /// Returns one of the items, all equally likely, or `None` if there are none.
    pub fn choose<'a, T>(&self, items: &'a [T]) -> Option<&'a T> {
        match items.len() {
            0 => None,
            count => items.get(self.below(count as u64) as usize),
        }
    }

    /// Shuffles the items. All orders are equally likely (Fisher and Yates).
    pub fn shuffle<T>(&self, items: &mut [T]) {
        for last in (1..items.len()).rev() {
            let other = self.below(last as u64 + 1) as usize;
            items.swap(last, other);
        }
    }

    /// Returns a new generator with its own sequence, so that two users do not affect each other's
    /// numbers.
    #[must_use]
    pub fn fork(&self) -> Rng {
        Rng::seeded(self.next_u64())
    }
}

/// A stream of random numbers in a simulation.
///
/// A stream that [draws by time](RandomStream::keyed) starts again at each instant, with a seed that follows
/// from that time. So a draw does not depend on those of earlier instants, and survives the removal of their cause.
/// Only runs of the engine in virtual time draw that way. A `Cluster` and real time have one sequence for each stream.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RandomStream {
    #[serde(with = "RngState")]
    rng: Rng,
    /// `None` while the stream is one sequence.
    key: Cell<Option<u64>>,
    /// The time of the last draw.
    instant: Cell<Option<Duration>>,
}

/// The whole state of a generator. Its own `Deserialize` reads a seed.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Rng")]
struct RngState {
    state: Cell<[u64; 4]>,
}

impl RandomStream {
    /// Creates a stream that continues the sequence of a generator, whatever the time.
    pub fn new(rng: Rng) -> RandomStream {
        RandomStream {
            rng,
            key: Cell::new(None),
            instant: Cell::new(None),
        }
    }

    /// Creates a stream that draws by time, if `by_time` is set.
    pub fn keyed(rng: Rng, by_time: bool) -> RandomStream {
        let stream = RandomStream::new(rng);
        if by_time {
            stream.draw_by_time();
        }
        stream
    }

    /// Keys all further draws by their time, and by their index within that instant.
    pub(crate) fn draw_by_time(&self) {
        self.key.set(Some(self.rng.next_u64()));
        self.instant.set(None);
    }

    /// Returns the generator for draws at this time.
    pub fn at(&self, now: Duration) -> &Rng {
        if let Some(key) = self.key.get()
            && self.instant.get() != Some(now)
        {
            self.instant.set(Some(now));
            self.rng.reseed(seed_at(key, now));
        }
        &self.rng
    }

    /// Like [`at`](RandomStream::at), for callers that take a generator mutably.
    pub fn at_mut(&mut self, now: Duration) -> &mut Rng {
        self.at(now);
        &mut self.rng
    }

    /// Returns the generator of the last instant.
    pub(crate) fn current(&self) -> &Rng {
        &self.rng
    }
}

/// Returns the seed of a stream at an instant.
pub(crate) fn seed_at(key: u64, now: Duration) -> u64 {
    splitmix64(&mut (key ^ now.as_nanos() as u64))
}

/// Returns the next number of splitmix64 (Steele, Lea and Flood), which is made for initial states.
/// No seed, not even 0, gives xoshiro its one invalid state of all zeros.
fn splitmix64(counter: &mut u64) -> u64 {
    *counter = counter.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mut z = *counter;
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gives_the_published_sequences() {
        let mut counter = 1_234_567;
        let filled: Vec<u64> = (0..3).map(|_| splitmix64(&mut counter)).collect();
        assert_eq!(
            filled,
            [
                6_457_827_717_110_365_317,
                3_203_168_211_198_807_973,
                9_817_491_932_198_370_423
            ]
        );

        let rng = Rng {
            state: Cell::new([1, 2, 3, 4]),
        };
        let drawn: Vec<u64> = (0..6).map(|_| rng.next_u64()).collect();
        assert_eq!(
            drawn,
            [
                41_943_041,
                58_720_359,
                3_588_806_011_781_223,
                3_591_011_842_654_386,
                9_228_616_714_210_784_205,
                9_973_669_472_204_895_162
            ]
        );
    }

    #[test]
    fn below_is_even_over_its_range() {
        let rng = Rng::seeded(1);
        let mut counts = [0_u32; 6];
        for _ in 0..60_000 {
            counts[rng.below(6) as usize] += 1;
        }
        assert!(
            counts.iter().all(|c| (9_500..10_500).contains(c)),
            "{counts:?}"
        );
        assert_eq!(rng.below(1), 0);
        assert!(rng.below(u64::MAX) < u64::MAX);
    }

    #[test]
    fn shuffles_choices_and_chances_follow_their_odds() {
        let rng = Rng::seeded(2);
        let mut seen = std::collections::BTreeMap::new();
        for _ in 0..6_000 {
            let mut items = [1, 2, 3];
            rng.shuffle(&mut items);
            *seen.entry(items).or_insert(0) += 1;
        }
        assert_eq!(seen.len(), 6);
        assert!(seen.values().all(|n| (850..1_150).contains(n)), "{seen:?}");

        assert_eq!(rng.choose::<u8>(&[]), None);
        assert!([1, 2].contains(rng.choose(&[1, 2]).unwrap()));

        let hits = (0..10_000).filter(|_| rng.chance(0.3)).count();
        assert!((2_800..3_200).contains(&hits), "{hits}");
        assert!((0..100).all(|_| !rng.chance(0.0) && rng.chance(1.0)));
    }

    #[test]
    fn a_fork_goes_its_own_way() {
        let rng = Rng::seeded(3);
        let twin = rng.clone();
        let fork = rng.fork();
        twin.next_u64();
        assert_eq!(rng, twin);
        assert_ne!(fork.next_u64(), rng.next_u64());
    }

    #[test]
    #[should_panic(expected = "no number is below 0")]
    fn below_zero_is_refused() {
        Rng::seeded(4).below(0);
    }
}

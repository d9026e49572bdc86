//! Numbers in random order, each of them once.

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;

/// Number of candidates for the next number.
const BLOCK: u64 = 8;

/// Returns 0, 1, 2, …, but each block of eight in random order. Ascending numbers would hide nodes
/// that remember only the highest one.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct UniqueNumbers {
    /// The first number of the current block.
    start: u64,
    /// A bit for each number of the block that was returned.
    returned: u8,
    /// The highest number that a client has used. A replay draws none.
    highest: i64,
}

impl UniqueNumbers {
    pub(super) fn next(&mut self, rng: &Rng) -> u64 {
        if self.returned == u8::MAX {
            self.start += BLOCK;
            self.returned = 0;
        }
        let free = (0..BLOCK).filter(|offset| self.returned >> offset & 1 == 0);
        let free: Vec<u64> = free.collect();
        let offset = free[rng.below(free.len() as u64) as usize];
        self.returned |= 1 << offset;
        self.start + offset
    }

    /// Notes a value that a client has used.
    pub(super) fn note(&mut self, value: Option<&Edn>) {
        self.highest = self.highest.max(value.and_then(Edn::as_int).unwrap_or(0));
    }

    /// Returns a number above all that were noted.
    pub(super) fn unused(&mut self) -> Edn {
        self.highest = self.highest.wrapping_add(1);
        self.highest.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_number_comes_once_and_not_in_order() {
        let rng = Rng::seeded(1);
        let mut numbers = UniqueNumbers::default();
        let mut drawn: Vec<u64> = (0..800).map(|_| numbers.next(&rng)).collect();
        assert!(!drawn.is_sorted());
        drawn.sort_unstable();
        assert!(drawn.into_iter().eq(0..800));
    }
}

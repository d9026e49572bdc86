//! A bit set. Each call in a run copies or compares such sets, so they must be cheap.

/// The last word is never zero, so that equal sets have equal words.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Bits(Vec<u128>);

const WORD: usize = u128::BITS as usize;

impl Bits {
    pub(super) fn has(&self, number: usize) -> bool {
        self.0
            .get(number / WORD)
            .is_some_and(|word| word >> (number % WORD) & 1 == 1)
    }

    pub(super) fn has_all(&self, other: &Bits) -> bool {
        let mut words = self.0.iter().zip(&other.0);
        other.0.len() <= self.0.len() && words.all(|(own, other)| other & !own == 0)
    }

    pub(super) fn add(&mut self, number: usize) {
        self.0.resize(self.0.len().max(number / WORD + 1), 0);
        self.0[number / WORD] |= 1 << (number % WORD);
    }

    pub(super) fn add_all(&mut self, other: &Bits) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        for (own, other) in self.0.iter_mut().zip(&other.0) {
            *own |= other;
        }
    }
}

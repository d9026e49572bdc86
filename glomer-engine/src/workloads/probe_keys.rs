//! The keys of probes: new ones for each node, those on which the node may be stuck, and those that the
//! run changed.

use std::collections::BTreeSet;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Cast;
use glomer_runtime::Rng;

use super::Setting;
use super::cast::SettingExt;
use super::unique_numbers::UniqueNumbers;

/// Maximum number of changed keys that each node reads back. The newest ones count.
pub(super) const MAX_READ_BACK: usize = 1_000;

/// Follows the operations of a run. `F` is a kind of operation.
#[derive(Clone, Debug)]
pub(super) struct ProbeKeys<F> {
    cast: Cast,
    /// For each node: the keys and kinds whose last operation there had no result.
    failed: Vec<BTreeSet<(u64, F)>>,
    /// The reads of the keys that the main phase changed.
    changed: BTreeSet<(u64, F)>,
    /// The first key above all others.
    new: u64,
    /// The same, including the keys of the probes so far.
    unused: u64,
    /// Whether each node gets a second new key in this round.
    has_second_keys: bool,
    is_probing: bool,
    /// The new key on which a probe last passed, in this round and in the one before it.
    last: Option<u64>,
    previous: Option<u64>,
    values: UniqueNumbers,
}

impl<F> Default for ProbeKeys<F> {
    fn default() -> ProbeKeys<F> {
        ProbeKeys {
            cast: Cast::default(),
            failed: Vec::new(),
            changed: BTreeSet::new(),
            new: 0,
            unused: 0,
            has_second_keys: false,
            is_probing: false,
            last: None,
            previous: None,
            values: UniqueNumbers::default(),
        }
    }
}

impl<F: Copy + Ord> ProbeKeys<F> {
    pub(super) fn new(setting: &Setting) -> ProbeKeys<F> {
        ProbeKeys {
            cast: setting.cast(),
            failed: vec![BTreeSet::new(); setting.nodes.len()],
            ..ProbeKeys::default()
        }
    }

    /// Returns the keys for probes whose first round has two new keys for each node.
    pub(super) fn with_second_keys(setting: &Setting) -> ProbeKeys<F> {
        ProbeKeys {
            has_second_keys: true,
            ..ProbeKeys::new(setting)
        }
    }

    /// Notes an operation that ended, with the value that it wrote.
    pub(super) fn note(
        &mut self,
        process: u64,
        access: (u64, F),
        value: Option<&Edn>,
        has_result: bool,
    ) {
        self.unused = self.unused.max(access.0.wrapping_add(1));
        if let Some(thread) = self.cast.thread(process)
            && !self.is_probing
        {
            let node = self.cast.node_index(thread);
            self.new = self.new.max(access.0.wrapping_add(1));
            self.values.note(value);
            if has_result {
                self.failed[node].remove(&access)
            } else {
                self.failed[node].insert(access)
            };
        } else if has_result && access.0 >= self.new {
            self.last = Some(access.0);
        }
    }

    /// Notes that a key has a value. `read` is the kind of operation that shows it.
    pub(super) fn note_change(&mut self, key: u64, read: F) {
        if self.is_probing {
            return;
        }
        self.changed.insert((key, read));
        if self.changed.len() > MAX_READ_BACK {
            self.changed.pop_first();
        }
    }

    /// Begins another round, with new keys. It skips some, so that a node of a sharded store does not
    /// always get a key that it owns.
    pub(super) fn repeat(&mut self, rng: &Rng) {
        let nodes = self.failed.len() as u64;
        let used = if self.has_second_keys {
            2 * nodes
        } else {
            nodes
        };
        let unused = self.new.wrapping_add(used).max(self.unused);
        self.new = unused.wrapping_add(rng.below(nodes));
        self.has_second_keys = false;
        self.previous = self.last;
        self.failed.iter_mut().for_each(BTreeSet::clear);
        self.changed.clear();
    }

    /// Returns the key that the previous round wrote last. An outage is most likely to lose that write.
    pub(super) fn previous(&self) -> Option<u64> {
        self.previous
    }

    pub(super) fn new_key(&self, node: usize) -> u64 {
        self.new.wrapping_add(node as u64)
    }

    pub(super) fn second_key(&self, node: usize) -> Option<u64> {
        self.has_second_keys
            .then(|| self.new_key(self.failed.len() + node))
    }

    /// Returns the key and the kind of a node's next probe. The kinds of `first` go to its new key.
    pub(super) fn next(&mut self, node: usize, done: usize, first: &[F]) -> Option<(u64, F)> {
        self.is_probing = true;
        match first.get(done) {
            Some(f) => Some((self.new_key(node), *f)),
            None => {
                let mut old_keys = self.failed.get(node)?.union(&self.changed);
                old_keys.nth(done - first.len()).copied()
            }
        }
    }

    /// Returns a value that no operation has written.
    pub(super) fn new_value(&mut self) -> Edn {
        self.values.unused()
    }
}

//! Operations on keys that get only a few writes, each with another value.
//!
//! On a busy key, the next write hides a lost one, and an equal value excuses a stale read.

use std::collections::VecDeque;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, Outcome};
use glomer_checkers_core::objects::{Function, KeyedOp as Op, KeyedOutput};
use glomer_runtime::Rng;

/// Number of keys that clients keep using.
const RECENT_KEYS: usize = 8;

/// Number of keys that wait for the outcome of their first write.
const MAX_UNKNOWN: usize = 64;

#[derive(Clone, Debug)]
pub(super) struct FewWrites {
    max_writes: usize,
    next_key: u64,
    /// The keys without a known value. In both lists, the newest key comes first.
    unknown: VecDeque<Key>,
    /// The keys whose value a client has written or read.
    known: VecDeque<Key>,
    has_swapped: bool,
}

#[derive(Clone, Debug)]
struct Key {
    key: Edn,
    /// The latest known value.
    value: Edn,
    /// The values that no operation may have written.
    unused: Vec<i64>,
}

impl FewWrites {
    pub(super) fn new(max_writes: u64) -> FewWrites {
        FewWrites {
            max_writes: max_writes.max(1) as usize,
            next_key: 0,
            unknown: VecDeque::new(),
            known: VecDeque::new(),
            has_swapped: false,
        }
    }

    pub(super) fn next(&mut self, rng: &Rng) -> Op {
        // Each acknowledged write brings more reads.
        let op = if rng.chance(0.2) {
            self.read(rng)
        } else {
            self.overwrite(rng)
        };
        op.unwrap_or_else(|| self.write_new_key(rng))
    }

    fn read(&self, rng: &Rng) -> Option<Op> {
        let keys = if rng.chance(0.25) && !self.unknown.is_empty() {
            &self.unknown
        } else {
            &self.known
        };
        // Newer keys are more likely.
        let count = 1 + rng
            .below(RECENT_KEYS as u64)
            .min(keys.len().checked_sub(1)? as u64);
        Some(Op {
            key: keys[rng.below(count) as usize].key.clone(),
            f: Function::Read,
        })
    }

    fn overwrite(&mut self, rng: &Rng) -> Option<Op> {
        let key = self.known.iter_mut().find(|key| !key.unused.is_empty())?;
        let value = Edn::Int(key.unused.pop()?);
        // A run in which no `cas` succeeds is inconclusive.
        let f = if !self.has_swapped || rng.chance(0.5) {
            Function::Cas(key.value.clone(), value)
        } else {
            Function::Write(value)
        };
        Some(Op {
            key: key.key.clone(),
            f,
        })
    }

    fn write_new_key(&mut self, rng: &Rng) -> Op {
        let mut values = [0, 1, 2, 3, 4];
        rng.shuffle(&mut values);
        let key = Edn::from(self.next_key);
        self.next_key += 1;
        self.unknown.push_front(Key {
            key: key.clone(),
            value: Edn::Nil,
            unused: values[1..self.max_writes].to_vec(),
        });
        self.unknown.truncate(MAX_UNKNOWN);
        Op {
            key,
            f: Function::Write(Edn::Int(values[0])),
        }
    }

    pub(super) fn completed(&mut self, operation: &Operation<Op, KeyedOutput>) {
        let Op { key, f } = &operation.op;
        let value = match (&operation.outcome, f) {
            (Outcome::Ok(_), Function::Cas(_, to)) => {
                self.has_swapped = true;
                to
            }
            (Outcome::Ok(output), _) => &output.value,
            (Outcome::Fail, Function::Write(_)) => {
                return self.unknown.retain(|other| other.key != *key);
            }
            // The value was not written, so another `cas` may try it.
            (Outcome::Fail, Function::Cas(_, to)) if !self.has_swapped => {
                if let Some(known) = self.known_mut(key) {
                    known.unused.extend(to.as_int());
                }
                return;
            }
            _ => return,
        };
        if let Some(index) = self.unknown.iter().position(|other| other.key == *key)
            && let Some(found) = self.unknown.remove(index)
        {
            self.known.push_front(found);
            self.known.truncate(RECENT_KEYS);
        }
        if let Some(known) = self.known_mut(key) {
            known.value = value.clone();
        }
    }

    fn known_mut(&mut self, key: &Edn) -> Option<&mut Key> {
        self.known.iter_mut().find(|known| known.key == *key)
    }
}

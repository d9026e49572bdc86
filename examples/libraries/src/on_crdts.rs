//! Three types of the crate crdts: a set, a map of registers, and a map of sets.

use std::collections::{BTreeMap, BTreeSet};

use crdts::{CmRDT, CvRDT, MVReg, Map, Orswot, map, orswot};
use glomer_test::replica::{Applied, Order, Replica, Rng};
use serde::{Deserialize, Serialize};

/// An edit of a [`Set`].
#[allow(missing_docs, reason = "the names say all")]
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Edit {
    Add(u64),
    Remove(u64),
}

/// Draws an edit. With few members, edits conflict often.
pub fn draw(rng: &Rng) -> Edit {
    if rng.chance(0.6) {
        Edit::Add(rng.below(3))
    } else {
        Edit::Remove(rng.below(3))
    }
}

/// An observed-remove set, and the id of its replica.
#[derive(Debug)]
pub struct Set(Orswot<u64, u64>, u64);

impl Replica<Edit> for Set {
    type Update = orswot::Op<u64, u64>;
    type Value = BTreeSet<u64>;
    const ORDER: Order = Order::BySender;

    fn new(id: u64) -> Set {
        Set(Orswot::new(), id)
    }

    fn edit(&mut self, edit: &Edit) -> Self::Update {
        let Set(set, id) = self;
        let update = match *edit {
            Edit::Add(member) => set.add(member, set.read_ctx().derive_add_ctx(*id)),
            Edit::Remove(member) => set.rm(member, set.contains(&member).derive_rm_ctx()),
        };
        set.apply(update.clone());
        update
    }

    fn apply(&mut self, update: Self::Update) {
        self.0.apply(update);
    }

    fn value(&self) -> BTreeSet<u64> {
        BTreeSet::from_iter(self.0.read().val)
    }

    /// A member has an addition that no removal saw.
    fn check_value(value: &BTreeSet<u64>, edits: &[Applied<Edit>]) {
        let all = |edit: Edit| edits.iter().filter(move |other| *other.edit == edit);
        let stays = |member, add| !all(Edit::Remove(member)).any(|removal| removal.saw(add));
        let members = (0..3).filter(|&member| all(Edit::Add(member)).any(|add| stays(member, add)));
        assert_eq!(*value, members.collect());
    }
}

/// An edit of a map whose values take the edits `E`.
#[allow(missing_docs, reason = "the names say all")]
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub enum MapEdit<E> {
    Update { key: u64, edit: E },
    Remove { key: u64 },
}

impl<E> MapEdit<E> {
    /// Draws one of two keys. Removes it with the probability `removals`, and otherwise edits its value.
    pub fn draw(rng: &Rng, removals: f64, edit: E) -> Self {
        let key: u64 = rng.below(2);
        if rng.chance(removals) {
            MapEdit::Remove { key }
        } else {
            MapEdit::Update { key, edit }
        }
    }
}

/// A map of registers that sends operations, and the id of its replica.
#[derive(Debug)]
pub struct Registers(Map<u64, MVReg<u64, u64>, u64>, u64);

impl Replica<MapEdit<u64>> for Registers {
    type Update = map::Op<u64, MVReg<u64, u64>, u64>;
    type Value = BTreeMap<u64, BTreeSet<u64>>;
    const ORDER: Order = Order::Causal;

    fn new(id: u64) -> Registers {
        Registers(Map::new(), id)
    }

    fn edit(&mut self, edit: &MapEdit<u64>) -> Self::Update {
        let Registers(map, id) = self;
        let update = match *edit {
            MapEdit::Update { key, edit } => {
                let context = map.read_ctx().derive_add_ctx(*id);
                map.update(key, context, |register, ctx| register.write(edit, ctx))
            }
            MapEdit::Remove { key } => map.rm(key, map.get(&key).derive_rm_ctx()),
        };
        map.apply(update.clone());
        update
    }

    fn apply(&mut self, update: Self::Update) {
        self.0.apply(update);
    }

    fn value(&self) -> Self::Value {
        let entries = self.0.iter().map(|entry| entry.val);
        entries
            .map(|(key, register)| (*key, BTreeSet::from_iter(register.read().val)))
            .collect()
    }
}

/// A map of sets that sends its whole state, and the id of its replica.
#[derive(Debug)]
pub struct Sets(Map<u64, Orswot<u64, u64>, u64>, u64);

impl Replica<MapEdit<Edit>> for Sets {
    type Update = Map<u64, Orswot<u64, u64>, u64>;
    type Value = BTreeMap<u64, BTreeSet<u64>>;

    fn new(id: u64) -> Sets {
        Sets(Map::new(), id)
    }

    fn edit(&mut self, edit: &MapEdit<Edit>) -> Self::Update {
        let Sets(map, id) = self;
        map.apply(match *edit {
            MapEdit::Update { key, edit } => {
                let context = map.read_ctx().derive_add_ctx(*id);
                map.update(key, context, |set, ctx| match edit {
                    Edit::Add(member) => set.add(member, ctx),
                    Edit::Remove(member) => set.rm(member, set.contains(&member).derive_rm_ctx()),
                })
            }
            MapEdit::Remove { key } => map.rm(key, map.get(&key).derive_rm_ctx()),
        });
        map.clone()
    }

    fn apply(&mut self, state: Self::Update) {
        self.0.merge(state);
    }

    fn value(&self) -> Self::Value {
        let entries = self.0.iter().map(|entry| entry.val);
        entries
            .map(|(key, set)| (*key, BTreeSet::from_iter(set.read().val)))
            .collect()
    }
}

//! An observed-remove set with named edits and a check of its value, and its versions with a planted bug.

use std::collections::{BTreeMap, BTreeSet};

use glomer_test::replica::{Applied, Replica, Rng};
use serde::{Deserialize, Serialize};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub enum Edit {
    Add(u64),
    Remove(u64),
}

pub fn draw(rng: &Rng) -> Edit {
    if rng.chance(0.6) {
        Edit::Add(rng.below(4))
    } else {
        Edit::Remove(rng.below(4))
    }
}

pub const RIGHT: u8 = 0;
/// The addition of a member does nothing, so all replicas lose it to a concurrent removal.
pub const LOSES_ADDITION: u8 = 1;
/// The copy of an addition undoes its removal.
pub const REVIVES: u8 = 2;
/// An addition that arrives after its removal stays.
pub const NEEDS_CAUSES: u8 = 3;

/// The id of a replica, and the number of its edit.
type Tag = (u64, u64);

pub struct OrSet<const MISTAKE: u8> {
    last: Tag,
    added: BTreeMap<Tag, u64>,
    pub removed: BTreeSet<Tag>,
}

impl<const MISTAKE: u8> Replica<Edit> for OrSet<MISTAKE> {
    /// Adds a member with a tag, or removes the tag.
    type Update = Vec<(Tag, Option<u64>)>;
    type Value = BTreeSet<u64>;

    fn new(id: u64) -> Self {
        let last = (id, 0);
        let added = BTreeMap::new();
        let removed = BTreeSet::new();
        OrSet {
            last,
            added,
            removed,
        }
    }

    fn edit(&mut self, edit: &Edit) -> Self::Update {
        self.last.1 += 1;
        let update: Self::Update = match edit {
            Edit::Add(member) if MISTAKE == LOSES_ADDITION && self.value().contains(member) => {
                Vec::new()
            }
            Edit::Add(member) => vec![(self.last, Some(*member))],
            Edit::Remove(member) => {
                let seen = self.added.iter().filter(|(_, added)| *added == member);
                seen.map(|(tag, _)| (*tag, None)).collect()
            }
        };
        self.apply(update.clone());
        update
    }

    fn apply(&mut self, update: Self::Update) {
        for (tag, member) in update {
            if let Some(member) = member {
                let is_copy = self.added.insert(tag, member).is_some();
                if MISTAKE == if is_copy { REVIVES } else { NEEDS_CAUSES } {
                    self.removed.remove(&tag);
                }
            } else {
                self.removed.insert(tag);
            }
        }
    }

    fn value(&self) -> Self::Value {
        let kept = self
            .added
            .iter()
            .filter(|(tag, _)| !self.removed.contains(tag));
        kept.map(|(_, member)| *member).collect()
    }

    fn check_value(value: &BTreeSet<u64>, edits: &[Applied<Edit>]) {
        let all = |edit: Edit| edits.iter().filter(move |applied| *applied.edit == edit);
        for member in 0..4 {
            let stays = |add| !all(Edit::Remove(member)).any(|remove| remove.saw(add));
            let is_member = all(Edit::Add(member)).any(stays);
            assert_eq!(value.contains(&member), is_member, "member {member}");
        }
    }
}

/// Returns the list of calls in an explanation, as a user would paste it.
pub fn calls_in(text: &str) -> &str {
    let calls = text
        .split_once("#\"\n")
        .and_then(|(_, rest)| rest.split_once("\n  \"#"));
    calls
        .unwrap_or_else(|| panic!("no list of calls in:\n{text}"))
        .0
}

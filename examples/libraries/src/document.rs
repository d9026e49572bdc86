//! The edits of a document with a text and a map, for all libraries that have these.

use glomer_test::replica::Rng;
use serde::{Deserialize, Serialize};

/// An edit. Beyond the end of the text, an insertion appends, and a deletion does nothing.
#[allow(missing_docs, reason = "the names say all")]
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub enum Edit {
    Insert { at: u32, text: String },
    Delete { at: u32 },
    Set { key: String, value: String },
    Remove { key: String },
}

impl Edit {
    /// Draws an edit of the text or of the map.
    pub fn any(rng: &Rng) -> Edit {
        match rng.below(8) {
            0 | 1 => Edit::of_map(rng),
            2 => Edit::Delete {
                at: rng.below(4) as u32,
            },
            _ => Edit::insertion(rng),
        }
    }

    /// Draws an insertion. Most are at the end, because edits at the same position depend on each other.
    pub fn insertion(rng: &Rng) -> Edit {
        let at = if rng.chance(0.2) {
            rng.below(8) as u32
        } else {
            999
        };
        let text = letter(rng);
        Edit::Insert { at, text }
    }

    /// Draws an edit of one of three keys.
    pub fn of_map(rng: &Rng) -> Edit {
        let key = rng.below(3).to_string();
        let value = letter(rng);
        if rng.chance(0.6) {
            Edit::Set { key, value }
        } else {
            Edit::Remove { key }
        }
    }
}

fn letter(rng: &Rng) -> String {
    char::from(b'a' + rng.below(26) as u8).to_string()
}

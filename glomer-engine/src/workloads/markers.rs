//! Markers: unmistakable numbers that a replay sends in place of the values of some keys.
//!
//! Only messages have markers. Clients translate their requests and the replies, so the workload, its probes and
//! the history see the original values.

use glomer_checkers_core::edn::Edn;
use serde_json::Value;

/// The distance between the markers of two keys. With these factors, a marker leaves the same remainder as its
/// value in small hash tables, and for up to eight shards.
const STRIDE: u64 = (1 << 13) * 3 * 5 * 7;

/// What an operation does with the values of one key.
#[derive(Clone, Debug, Default)]
pub struct KeyAccess {
    /// The key; nil for a workload with a single object.
    pub key: Edn,
    /// The value that the operation writes.
    pub written: Option<Edn>,
    /// The values that the operation read or expected. `None` if it reads nothing, or they are unknown.
    pub read: Option<Vec<Edn>>,
}

impl KeyAccess {
    /// Returns the access of an operation that adds this element to a set, or else reads the set.
    pub(super) fn to_set(added: Option<&Edn>, output: Option<&Edn>) -> KeyAccess {
        KeyAccess {
            key: Edn::Nil,
            written: added.cloned(),
            read: output.and_then(Edn::as_seq).map(<[Edn]>::to_vec),
        }
    }
}

/// The markers for the values of some keys. Within a key, equal values get equal markers, and their order stays.
#[derive(Clone, Debug, Default)]
pub struct Markers {
    keys: Vec<Value>,
}

impl Markers {
    /// Marks the values of a key from now on, and returns the marker of this one. Only small natural numbers have one.
    pub fn add(&mut self, key: &Edn, value: &Edn) -> Option<u64> {
        let key = key.to_json();
        if !self.keys.contains(&key) {
            self.keys.push(key.clone());
        }
        self.marker(&key, &value.to_json())
    }

    fn marker(&self, key: &Value, value: &Value) -> Option<u64> {
        let index = self.keys.iter().position(|marked| marked == key)?;
        let value = value.as_u64().filter(|value| *value < STRIDE)?;
        Some((index as u64 + 1) * STRIDE + value)
    }

    /// Marks a value within a part of a request. `key` and `value` are JSON pointers; a set has no key.
    pub(super) fn mark(&self, part: &mut Value, key: Option<&str>, value: &str) {
        let key = key.and_then(|key| part.pointer(key)).cloned();
        if let Some(value) = part.pointer_mut(value)
            && let Some(marker) = self.marker(&key.unwrap_or_default(), value)
        {
            *value = marker.into();
        }
    }

    /// Replaces each marker in a string by its value.
    pub fn unmark(&self, text: &str) -> String {
        let markers = STRIDE..(self.keys.len() as u64 + 1) * STRIDE;
        let is_separator = |c: char| !c.is_ascii_digit();
        let mut plain = String::with_capacity(text.len());
        for piece in text.split_inclusive(is_separator) {
            let digits = piece.trim_end_matches(is_separator);
            match digits.parse::<u64>() {
                Ok(number) if markers.contains(&number) => {
                    plain += &(number % STRIDE).to_string();
                    plain += &piece[digits.len()..];
                }
                _ => plain += piece,
            }
        }
        plain
    }
}

//! The size of the values in a history.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType};

use crate::workloads::text::excerpt;

/// Size of a value from which only its start stays in memory, once the history goes to files.
const EXCERPT_BYTES: usize = 2 << 10;

/// Returns the approximate size of a value in memory.
pub fn bytes(value: &Edn) -> usize {
    let within = match value {
        Edn::List(items) | Edn::Vector(items) | Edn::Set(items) => items.iter().map(bytes).sum(),
        Edn::Map(entries) => (entries.iter())
            .map(|(key, value)| bytes(key) + bytes(value))
            .sum(),
        Edn::Tagged(_, value) => bytes(value),
        Edn::String(text) => text.len(),
        _ => 0,
    };
    size_of::<Edn>() + within
}

/// Truncates a long result.
pub fn shorten(op: &mut Op) {
    if op.kind != OpType::Invoke && bytes(&op.value) > EXCERPT_BYTES {
        let shown = excerpt(op.value.to_string().as_bytes());
        op.value = Edn::Tagged("glomer/cut".to_owned(), Box::new(shown.into()));
    }
}

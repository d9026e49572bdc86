//! Finds the keys of registers, whose location differs between histories.

use crate::edn::Edn;
use crate::history::{History, Op, Process};

/// Where an operation has its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyLocation {
    /// In the value, `[key value]`.
    Value,
    /// Nowhere: the value stands alone.
    Nowhere,
    /// Unknown: a read without a result.
    Unclear,
}

fn key_location(op: &Op) -> KeyLocation {
    let argument = match &op.value {
        Edn::Nil if ["read", "get"].contains(&op.f.as_str()) => return KeyLocation::Unclear,
        value => match value.as_seq() {
            Some([_, argument]) => argument,
            _ => return KeyLocation::Nowhere,
        },
    };
    match op.f.as_str() {
        "cas" if !matches!(argument.as_seq(), Some([_, _])) => KeyLocation::Nowhere,
        _ => KeyLocation::Value,
    }
}

/// Returns the history with the key of each operation in its value. Returns `None` if the keys are
/// already there.
pub(super) fn with_keys(history: &History) -> Option<History> {
    if history.client_ops().any(|op| op.key().is_some()) {
        let mut keyed = history.clone();
        for op in clients(&mut keyed) {
            let key = op.key().cloned().unwrap_or_default();
            wrap(op, key);
        }
        return Some(keyed);
    }
    is_bare(history).then(|| {
        let mut keyed = history.clone();
        clients(&mut keyed).for_each(|op| wrap(op, Edn::Nil));
        keyed
    })
}

/// Adds the key to all operations, because Jepsen omits it in `independent/KEY/history.edn`. Does
/// not change a history that has keys.
pub fn with_key(history: &mut History, key: &Edn) {
    if is_bare(history) {
        clients(history).for_each(|op| wrap(op, key.clone()));
    }
}

/// Returns whether the values have no keys, because there is only one register.
fn is_bare(history: &History) -> bool {
    let mut is_bare = false;
    for key_location in history.client_ops().map(key_location) {
        match key_location {
            KeyLocation::Value => return false,
            KeyLocation::Nowhere => is_bare = true,
            KeyLocation::Unclear => {}
        }
    }
    is_bare
}

fn clients(history: &mut History) -> impl Iterator<Item = &mut Op> {
    let ops = history.0.iter_mut();
    ops.filter(|op| op.process != Process::Nemesis)
}

fn wrap(op: &mut Op, key: Edn) {
    let value = std::mem::take(&mut op.value);
    op.value = Edn::vector([key, value]);
}

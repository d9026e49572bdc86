//! Finds the keys of registers, whose location differs between histories.

use crate::edn::Edn;
use crate::history::{History, Op, OpType, Process};

/// Returns whether the value of an entry is not `[key value]`, or `None` for a read without a value.
fn lacks_key(op: &Op) -> Option<bool> {
    match (op.f.as_str(), op.value.as_seq()) {
        ("read" | "get", _) if op.value.is_nil() => None,
        ("cas", Some([_, argument])) => Some(!matches!(argument.as_seq(), Some([_, _]))),
        (_, parts) => Some(!matches!(parts, Some([_, _]))),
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
    // Requests decide before results, because a wrong result may have any form.
    let ops = history.client_ops();
    let forms = ops.filter_map(|op| Some((op.kind != OpType::Invoke, lacks_key(op)?)));
    forms.min().is_some_and(|(_, lacks_key)| lacks_key)
}

fn clients(history: &mut History) -> impl Iterator<Item = &mut Op> {
    let ops = history.0.iter_mut();
    ops.filter(|op| op.process != Process::Nemesis)
}

fn wrap(op: &mut Op, key: Edn) {
    let value = std::mem::take(&mut op.value);
    op.value = Edn::vector([key, value]);
}

//! Grow-only sets.

use super::add_or_read::AddOrRead;
use super::nil_reads::with_nil_warning;
use crate::checker::{SetOp, set_full};
use crate::edn::Edn;
use crate::history::typed::TypedHistory;
use crate::verdict::Verdict;

/// Checks that a set keeps every added element.
pub fn set(history: &TypedHistory<AddOrRead, Edn>) -> Verdict {
    whole(history, |op| match op {
        AddOrRead::Add(element) => Some(element),
        AddOrRead::Read => None,
    })
}

/// Checks a set. `added` returns the element that an operation adds; all other operations are
/// reads.
pub(super) fn whole<'h, Op>(
    history: &'h TypedHistory<Op, Edn>,
    added: impl Fn(&'h Op) -> Option<&'h Edn>,
) -> Verdict {
    // Null means an empty set.
    let all = |read: &'h Edn| match read {
        Edn::Nil => Some([].as_slice()),
        read => read.as_seq(),
    };
    let mut reads = history
        .iter()
        .filter(|operation| added(&operation.op).is_none());
    let wrong = reads.find_map(|read| {
        Some((
            read.invoked.index,
            read.output().filter(|read| all(read).is_none())?,
        ))
    });
    if let Some((index, wrong)) = wrong {
        return Verdict::unknown(format!(
            "a read returned {wrong}, which is not a collection: operation {index} must return a \
             list of the elements"
        ));
    }
    let verdict = set_full(history, |operation| {
        Some(match added(&operation.op) {
            Some(element) => SetOp::Add(element),
            None => SetOp::Read(all(operation.output()?)?.iter().collect()),
        })
    });
    with_nil_warning(verdict, history, |op| added(op).is_none(), "an empty set")
}

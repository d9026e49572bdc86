//! Iterates over what the operations of a log read and wrote.

use glomer_checkers_core::edn::Edn;

use super::words::{is_reader, needs_argument};
use crate::history::entry::{Op, OpType};
use crate::history::order::Whole;

/// Returns the ends of the reads that succeeded.
pub(super) fn reads(operations: &[Whole]) -> impl Iterator<Item = &Op> {
    let ends = operations
        .iter()
        .filter_map(|operation| operation.completion.as_ref());
    ends.filter(|end| end.kind == OpType::Ok && is_reader(&end.f))
}

/// Returns the values that operations write.
pub(super) fn written(operations: &[Whole]) -> impl Iterator<Item = &Edn> {
    operations
        .iter()
        .filter_map(|Whole { invocation, .. }| match invocation.f.as_str() {
            "cas" => invocation.value.as_seq()?.last(),
            f => needs_argument(f).then_some(&invocation.value),
        })
}

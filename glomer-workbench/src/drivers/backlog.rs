//! The limit on the bytes that wait at the pipes of all nodes: unread input, and unfinished lines.

use glomer_engine::internal::engine::limits::{PER_NODE, memory_limit};
use glomer_engine::internal::engine::problem::{Limit, ProblemKind};

/// Returns a problem if one node's backlog has grown to `bytes` and the sum of `all` backlogs
/// exceeds the limit.
pub(super) fn check(
    node: &str,
    bytes: usize,
    all: impl ExactSizeIterator<Item = usize>,
) -> Option<ProblemKind> {
    let limit = memory_limit(all.len());
    (bytes > PER_NODE && all.sum::<usize>() > limit).then(|| {
        let headline = format!(
            "unread input and unfinished lines exceed their limit of {} MiB, with {bytes} bytes of {node}; \
             each node must read its standard input, and end each message with a line break",
            limit >> 20
        );
        Limit::Pipes.exceeded(headline)
    })
}

//! The slice of an operation: the messages that led to its result, and those that followed from its request.

use glomer_runtime::driver::is_client;

use crate::trace::{Message, Trace};

/// Maximum number of messages in each part of a slice. Heartbeats and retries may follow each other without end.
const MAX_MESSAGES: usize = 60;

/// The messages between nodes that belong to an operation, as indices into the trace.
pub(crate) struct Slice {
    /// The messages that decided the result, the nearest to it first.
    pub(crate) decisive: Vec<usize>,
    /// The others that followed from the request, such as replies that came too late, the oldest first.
    pub(crate) others: Vec<usize>,
}

impl Slice {
    /// Returns the slices of the first operations, in their order.
    pub(crate) fn all(trace: &Trace, operations: &[usize]) -> Vec<Slice> {
        let first = operations.iter().take(super::FEW_OPERATIONS);
        first
            .map(|operation| Slice::new(trace, *operation))
            .collect()
    }

    fn new(trace: &Trace, operation: usize) -> Slice {
        let messages = &trace.messages;
        let ends = trace.for_operations(&[operation]);
        let start = ends.first().map_or(0, |first| messages[*first].sent.time);
        let mut decisive: Vec<usize> = ends.iter().rev().copied().collect();
        for next in 0..MAX_MESSAGES {
            let Some(&index) = decisive.get(next) else {
                break;
            };
            for input in inputs(trace, index) {
                if messages[input].last_time() >= start && !decisive.contains(&input) {
                    decisive.push(input);
                }
            }
        }
        decisive.drain(..ends.len());
        decisive.truncate(MAX_MESSAGES);
        let mut others = Vec::from_iter(trace.with_consequences(&ends));
        others.retain(|index| !messages[*index].involves_client() && !decisive.contains(index));
        others.truncate(MAX_MESSAGES);
        // If no message led to a reply, all that happened while the client waited may matter.
        if decisive.is_empty() {
            let last = ends.last().map(|last| &messages[*last].sent);
            let reply = last.filter(|sent| is_client(&sent.dest));
            (decisive, others) = others.iter().partition(|index| {
                reply.is_none_or(|reply| messages[**index].sent.time < reply.time)
            });
        }
        Slice { decisive, others }
    }
}

/// Returns the messages between nodes that directly led to this one.
///
/// A node that counts a quorum in its state acts on the last vote. So each cause brings the earlier answers to the
/// same multicast with it.
pub(crate) fn inputs(trace: &Trace, index: usize) -> Vec<usize> {
    let messages = &trace.messages;
    let question = |answer: &Message| {
        let asked = &messages[answer.request.or(answer.causes.first().copied())?];
        (asked.sent.src == answer.sent.dest).then_some((
            &asked.sent.src,
            asked.sent.time,
            &asked.kind,
            &asked.causes,
        ))
    };
    let mut inputs = messages[index].causes.clone();
    inputs.retain(|cause| !messages[*cause].involves_client());
    if let Some(last) = inputs.last().map(|last| &messages[*last])
        && let Some(asked @ (_, time, ..)) = question(last)
    {
        let since = (0..index)
            .rev()
            .take_while(|other| messages[*other].sent.time >= time);
        inputs.extend(since.filter(|other| {
            let other = &messages[*other];
            question(other) == Some(asked)
                && !other.is_ignored
                && other
                    .arrivals()
                    .any(|time| Some(time) < last.arrivals().next())
        }));
    }
    inputs.sort_unstable();
    inputs.dedup();
    inputs
}

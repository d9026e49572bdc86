//! The model of a queue, and operations for hand-written histories.

use std::time::Duration;

use glomer_checkers::checker::Model;
use glomer_checkers::history::typed::{Operation, Outcome};

/// A queue. An operation adds an element at the end, or takes one from the front. `Some(None)`
/// means that the queue was empty.
pub(crate) struct Queue;

impl Model for Queue {
    type Op = Option<u8>;
    type Output = Option<u8>;
    type State = Vec<u8>;
    type Key = ();

    fn key(&self, _: &Option<u8>) {}

    fn initial(&self, (): &()) -> Vec<u8> {
        Vec::new()
    }

    fn step(
        &self,
        queue: &Vec<u8>,
        add: &Option<u8>,
        output: Option<&Option<u8>>,
    ) -> Option<Vec<u8>> {
        let mut after = queue.clone();
        if let Some(value) = add {
            after.push(*value);
            return Some(after);
        }
        let front = (!after.is_empty()).then(|| after.remove(0));
        output.is_none_or(|seen| *seen == front).then_some(after)
    }
}

/// Creates an operation of process 0 with its times in milliseconds. Without an end, it is
/// indeterminate.
pub(crate) fn operation<Op, Output>(
    op: Op,
    began: u64,
    ended: impl Into<Option<u64>>,
    output: Output,
) -> Operation<Op, Output> {
    let operation = Operation::new(0, op, Duration::from_millis(began));
    match ended.into() {
        Some(ended) => operation.ended(Duration::from_millis(ended), Outcome::Ok(output)),
        None => operation,
    }
}

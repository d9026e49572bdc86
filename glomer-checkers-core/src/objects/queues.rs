//! Queues.

use crate::checker::queue::fifo;
use crate::checker::{Delivery, QueueOp, queue};
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp};
use crate::history::typed::{Operation, TypedHistory};
use crate::verdict::Verdict;
use crate::verdict::internal::VerdictExt;

/// An operation of a client of a queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EnqueueOrDequeue {
    /// Enqueue this element.
    Enqueue(Edn),
    /// Dequeue an element; null if the queue is empty.
    Dequeue,
    /// Dequeue all remaining elements.
    Drain,
}

impl NotedOp for EnqueueOrDequeue {
    fn note(&self) -> Result<Notation, String> {
        Ok(match self {
            Self::Enqueue(element) => Notation::new("enqueue", element.clone()),
            Self::Dequeue => Notation::new("dequeue", Edn::Nil),
            Self::Drain => Notation::new("drain", Edn::Nil),
        })
    }

    fn read(notation: &Notation) -> Result<Self, String> {
        match notation.f.as_str() {
            "enqueue" => Ok(Self::Enqueue(notation.value.clone())),
            "dequeue" => Ok(Self::Dequeue),
            "drain" => Ok(Self::Drain),
            other => Err(crate::words::unknown(
                other,
                &["enqueue", "dequeue", "drain"],
            )),
        }
    }
}

/// Checks that a queue delivers the enqueued elements.
pub fn queues(history: &TypedHistory<EnqueueOrDequeue, Edn>, delivery: Delivery) -> Verdict {
    let drains = history
        .iter()
        .filter(|operation| operation.op == EnqueueOrDequeue::Drain);
    let mut drained = drains.filter_map(|drain| Some((drain.invoked.index, drain.output()?)));
    if let Some((index, wrong)) = drained.find(|(_, all)| !all.is_nil() && all.as_seq().is_none()) {
        return Verdict::unknown(format!(
            "a drain returned {wrong}, which is not a collection: operation {index} must return a \
             list of the elements"
        ));
    }
    queue(history, delivery, |operation| Some(what(operation)))
}

/// Checks that a queue delivers each enqueued element once, first in, first out.
pub(super) fn linearizable_queue(history: &TypedHistory<EnqueueOrDequeue, Edn>) -> Verdict {
    let verdict = queues(history, Delivery::ExactlyOnce);
    if verdict.error().is_some() {
        return verdict;
    }
    fifo::with_order(verdict, history, what)
}

fn what(operation: &Operation<EnqueueOrDequeue, Edn>) -> QueueOp<Edn> {
    let output = operation.output();
    match &operation.op {
        EnqueueOrDequeue::Enqueue(element) => QueueOp::Enqueue(element.clone()),
        EnqueueOrDequeue::Dequeue => {
            QueueOp::Dequeue(output.filter(|element| !element.is_nil()).cloned())
        }
        EnqueueOrDequeue::Drain => {
            let drained = output.and_then(Edn::as_seq).unwrap_or_default();
            QueueOp::Drain(drained.to_vec())
        }
    }
}

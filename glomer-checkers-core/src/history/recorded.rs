//! A recorded history as a list of entries.

use std::fmt::Write;

use rustc_hash::FxHashMap;

use super::entry::{LITERAL, Op, OpType, Process};

/// A recorded history: all entries of a test run, in the order in which they happened.
///
/// Checkers read a [`TypedHistory`](super::typed::TypedHistory), which has whole operations in the types
/// of their workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History(pub Vec<Op>);

impl History {
    /// Returns the content of `history.edn`: one operation map per line.
    pub fn to_edn(&self) -> String {
        let mut text = String::new();
        for op in &self.0 {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{}", op.to_edn());
        }
        text
    }

    /// Returns the content of `history.jsonl`: one JSON object per line.
    ///
    /// # Errors
    /// Never fails for an operation. The return type is that of the JSON writer.
    pub fn to_jsonl(&self) -> serde_json::Result<String> {
        let mut text = String::new();
        for op in &self.0 {
            text.push_str(&serde_json::to_string(&op.to_edn())?);
            text.push('\n');
        }
        Ok(text)
    }

    /// Returns the invocations of clients in order, each with its completion, if any. A completion
    /// without an invocation stands for both.
    pub fn pairs(&self) -> Vec<(&Op, Option<&Op>)> {
        let mut pairs: Vec<(&Op, Option<&Op>)> = Vec::with_capacity(self.0.len() / 2);
        let mut in_flight = FxHashMap::default();
        for op in self.client_ops() {
            if op.kind == OpType::Invoke {
                in_flight.insert(op.process, pairs.len());
                pairs.push((op, None));
            } else if let Some(at) = in_flight.remove(&op.process) {
                pairs[at].1 = Some(op);
            } else {
                // A history of completed transactions only.
                pairs.push((op, Some(op)));
            }
        }
        pairs
    }

    /// Returns whether each start has the mark [`LITERAL`].
    pub(crate) fn is_literal(&self) -> bool {
        let mut starts = self
            .client_ops()
            .filter(|op| op.kind == OpType::Invoke)
            .peekable();
        starts.peek().is_some() && starts.all(|op| op.extra(LITERAL).is_some())
    }

    /// Returns the entries of clients, without those of the nemesis.
    pub fn client_ops(&self) -> impl Iterator<Item = &Op> {
        self.0.iter().filter(|op| op.process != Process::Nemesis)
    }
}

/// Numbers the entries from 0, in the given order.
impl FromIterator<Op> for History {
    fn from_iter<T: IntoIterator<Item = Op>>(ops: T) -> Self {
        let mut ops: Vec<Op> = ops.into_iter().collect();
        for (index, op) in ops.iter_mut().enumerate() {
            op.index = index;
        }
        Self(ops)
    }
}

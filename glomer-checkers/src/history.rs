//! Recorded histories: the operations of clients and the faults, in the order in which they
//! happened.
//!
//! The format is Jepsen's. `history.edn` has one operation map per line, or one vector of them.
//! `history.jsonl` has one JSON object per line with the same keys.

mod clock;
mod collect;
mod entry;
mod etcd;
mod excerpt;
mod fields;
mod log;
pub mod notation;
mod order;
mod outermost;
mod reader;
mod requests;
mod table;
pub mod typed;

use std::fmt::{self, Write};
use std::io;
use std::path::Path;
use std::str::FromStr;

use rustc_hash::FxHashMap;

use crate::edn::EdnError;

pub(crate) use self::entry::is_transaction;
pub use self::entry::{Op, OpType, Process};
#[doc(hidden)]
pub use self::excerpt::Excerpt;
pub use self::reader::{Reader, Recording};

/// The reason why a history cannot be read.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HistoryError {
    /// The text is not EDN.
    Edn(EdnError),
    /// The text is not JSON. The message says what is wrong, and where.
    Json(String),
    /// An entry is not an operation, or contradicts earlier entries.
    Op {
        /// The position in the history, from 0.
        position: usize,
        /// What is wrong.
        message: String,
    },
}

impl fmt::Display for HistoryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Edn(error) => error.fmt(f),
            Self::Json(message) => f.write_str(message),
            Self::Op { position, message } => write!(f, "operation {position}: {message}"),
        }
    }
}

impl std::error::Error for HistoryError {}

impl From<EdnError> for HistoryError {
    fn from(error: EdnError) -> Self {
        Self::Edn(error)
    }
}

/// A recorded history: all entries of a test run, in the order in which they happened.
///
/// Checkers read a [`TypedHistory`](typed::TypedHistory), which has whole operations in the types
/// of their workload.
#[doc(hidden)]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History(pub Vec<Op>);

impl History {
    /// Reads the history in a file or a folder. [`input`](crate::input) lists the supported files.
    ///
    /// # Errors
    /// Returns an error if the path has no readable history. The message names the file and says
    /// what to do.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Ok(Reader::new().open(path)?.history)
    }

    /// Reads a `history.edn`: a sequence of operation maps, or one vector or list of them.
    ///
    /// # Errors
    /// Returns an error in these cases:
    ///
    /// - the text is not EDN
    /// - an entry is not an operation
    /// - indices repeat or decrease
    /// - a process completes an operation that it did not invoke
    /// - a process invokes an operation while another one of it is in flight
    pub fn from_edn(text: &str) -> Result<Self, HistoryError> {
        Ok(Self(Reader::new().edn(text)?.0))
    }

    /// Reads a `history.jsonl`: a sequence of JSON objects, or one array of them. Also reads the
    /// operations that etcd's robustness tests keep, of one client or several.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`History::from_edn`].
    pub fn from_jsonl(text: &str) -> Result<Self, HistoryError> {
        Ok(Self(Reader::new().json(text)?.0))
    }

    /// Reads the operations in a log of Jepsen: lines such as `0 :invoke :read nil`, separated by
    /// tabs. Skips all other lines.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`History::from_edn`], and if no line has an
    /// operation.
    pub fn from_log(text: &str) -> Result<Self, HistoryError> {
        Ok(Self(reader::jepsen_log(text)?.0))
    }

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
        let mut under_way = FxHashMap::default();
        for op in self.client_ops() {
            if op.kind == OpType::Invoke {
                under_way.insert(op.process, pairs.len());
                pairs.push((op, None));
            } else if let Some(at) = under_way.remove(&op.process) {
                pairs[at].1 = Some(op);
            } else {
                // A history of completed transactions only.
                pairs.push((op, Some(op)));
            }
        }
        pairs
    }

    /// Returns the entries of clients, without those of the nemesis.
    pub fn client_ops(&self) -> impl Iterator<Item = &Op> {
        self.0.iter().filter(|op| op.process != Process::Nemesis)
    }
}

/// Reads EDN, JSON (if the first key is a string), or a log of Jepsen.
impl FromStr for History {
    type Err = HistoryError;

    fn from_str(text: &str) -> Result<Self, HistoryError> {
        Ok(Reader::new().read(text)?.history)
    }
}

/// The maximum number of lines before the first operation of a log.
const LOG_HEAD: usize = 10_000;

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

//! The error of reading a history.

use std::fmt;

use crate::edn::EdnError;

/// The reason why a history cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HistoryError {
    /// The text is not EDN.
    Edn(EdnError),
    /// The text is not JSON, or not a readable table or log. The message says what is wrong, and where.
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

//! Errors that no client sees, and their line in the log.

use std::fmt;

use serde::{Deserialize, Serialize};

const FUNCTION: &str = " in ";
const SENDER: &str = " for a message from ";

/// An error that no client sees: that of a periodic function, of a message that expects no reply, or of a
/// malformed RPC between nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnhandledError {
    /// The [code](crate::Error::code).
    pub code: u32,
    /// The name and the position of the function; `None` if the message reached no handler.
    pub function: Option<String>,
    /// The sender of the message; `None` for a periodic function.
    pub sender: Option<String>,
    /// The text of the error, on one line.
    pub text: String,
}

impl UnhandledError {
    pub(super) fn from_warning(text: &str) -> Option<UnhandledError> {
        let (head, text) = text.strip_prefix("error ")?.split_once(": ")?;
        let (head, sender) = split_off(head, SENDER);
        let (code, function) = split_off(head, FUNCTION);
        Some(UnhandledError {
            code: code.parse().ok()?,
            function,
            sender,
            text: text.to_owned(),
        })
    }
}

fn split_off<'a>(text: &'a str, separator: &str) -> (&'a str, Option<String>) {
    match text.split_once(separator) {
        Some((before, after)) => (before, Some(after.to_owned())),
        None => (text, None),
    }
}

impl fmt::Display for UnhandledError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "error {}", self.code)?;
        if let Some(function) = &self.function {
            write!(f, "{FUNCTION}{function}")?;
        }
        if let Some(sender) = &self.sender {
            write!(f, "{SENDER}{sender}")?;
        }
        write!(f, ": {}", self.text)
    }
}

//! Short forms of values, for messages.

use std::fmt;

use crate::edn::Edn;

/// Prints a value for a message, truncated to 160 characters.
#[derive(Debug)]
pub struct Excerpt<'a>(pub &'a Edn);

impl fmt::Display for Excerpt<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.0.to_string();
        match text.char_indices().nth(160) {
            None => f.write_str(&text),
            Some((end, _)) => write!(f, "{}…", &text[..end]),
        }
    }
}

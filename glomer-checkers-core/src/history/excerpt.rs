//! Short forms of values, for messages.

use std::fmt;

use crate::edn::Edn;
use crate::internal::shortened;

/// Prints a value for a message, truncated to 160 characters.
#[derive(Debug)]
pub struct Excerpt<'a>(pub &'a Edn);

impl fmt::Display for Excerpt<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&shortened(&self.0.to_string(), 160))
    }
}

/// Maximum number of characters of an error. Its remedy comes last, so only an outsized one is truncated.
const MAX_ERROR: usize = 1_000;

/// Describes the error of an operation: `[:crash "no such key"]` becomes `crash: no such key`.
pub fn error_in_words(error: &Edn) -> String {
    let parts = error.as_seq().unwrap_or(std::slice::from_ref(error));
    let words = parts.iter().filter(|part| !part.is_nil()).map(|part| {
        let name = part.name().map(|name| name.replace(char::is_control, " "));
        name.or_else(|| serde_json::to_string(part).ok())
            .unwrap_or_else(|| part.to_string())
    });
    let text = words.collect::<Vec<String>>().join(": ");
    // Maelstrom's histories give this prefix even to a definite error. The type of an entry has its outcome.
    let text = text.trim_prefix("indeterminate: ");
    shortened(text.trim_end_matches('.'), MAX_ERROR)
}

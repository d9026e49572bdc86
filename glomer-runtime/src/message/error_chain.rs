//! Finds the [`Error`] inside a dynamic error, such as that of `anyhow` or `eyre`.
//!
//! Both crates hide a `.context(…)` in a private type, which neither `source` nor the standard
//! `downcast_ref` opens. That type does forward `Display`. So the runtime displays each link of
//! the chain, and an `Error` reports that it was displayed. This needs neither crate.

use std::cell::Cell;
use std::error::Error as StdError;

use super::error::Error;

thread_local! {
    static IS_SEARCHING: Cell<bool> = const { Cell::new(false) };
    static DISPLAYED: Cell<Option<Error>> = const { Cell::new(None) };
}

pub(super) fn note_displayed(error: &Error) {
    if IS_SEARCHING.replace(false) {
        DISPLAYED.set(Some(error.clone()));
    }
}

/// Returns the `Error` that a link is or transparently wraps, or else the message of the link.
fn unwrap_link(link: &dyn StdError) -> Result<Error, String> {
    // A `Display` that panicked may have left an error behind.
    DISPLAYED.set(None);
    IS_SEARCHING.set(true);
    let text = link.to_string();
    IS_SEARCHING.set(false);
    // A link that only quotes an `Error` may mean something else, such as "half done".
    DISPLAYED
        .take()
        .filter(|error| error.to_string() == text)
        .ok_or(text)
}

impl Error {
    /// Joins the messages of an error and its sources. The outermost `Error` among them gives the
    /// code and the fields. Default: `crash`.
    pub(super) fn from_chain(error: &(dyn StdError + 'static)) -> Self {
        let mut outermost = None;
        let mut texts = Vec::new();
        for link in std::iter::successors(Some(error), |&link| link.source()) {
            match unwrap_link(link) {
                Ok(error) => {
                    texts.push(error.text().to_owned());
                    outermost.get_or_insert(error);
                }
                Err(text) => texts.push(text),
            }
        }
        outermost
            .unwrap_or(Self::crash(""))
            .with_text(texts.join(": "))
    }
}

//! Replies that clients received.

use std::sync::Arc;

use glomer_checkers_core::edn::Edn;

/// A malformed reply.
#[derive(Clone, Debug)]
pub(crate) struct MalformedReply {
    pub(crate) from: Arc<str>,
    /// The difference from the required form.
    pub(crate) problem: String,
    /// The body as text, shortened if it is long.
    pub(crate) body: String,
}

/// A reply, as text and parsed.
#[derive(Clone, Debug)]
pub(crate) struct ReceivedReply {
    pub(crate) from: Arc<str>,
    pub(crate) text: Arc<str>,
    pub(crate) body: Edn,
}

/// Returns whether a body is an error.
pub(crate) fn is_error(body: &Edn) -> bool {
    body.get("type").and_then(Edn::name) == Some("error")
}

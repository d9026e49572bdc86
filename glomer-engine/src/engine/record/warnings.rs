//! The warnings of a run.
//!
//! Invariant: a [`Topic`] gets at most one warning, however often a node repeats its bug.

use rustc_hash::FxHashSet;

use crate::engine::net::wire::Deviation;

/// Maximum number of warnings about malformed replies. The history has all of them.
const MAX_MALFORMED_REPLIES: usize = 5;

/// A bug that a node may repeat in every message. A number stands for a node.
#[derive(PartialEq, Eq, Hash)]
pub(crate) enum Topic {
    /// A malformed reply to this type of request. A reply that cannot be read has no request.
    MalformedReply(Option<String>),
    /// A message with another node's name as its `src`.
    WrongSrc(usize),
    /// A deviation from JSON that Maelstrom accepts.
    Deviation(usize, Deviation),
}

#[derive(Default)]
pub(crate) struct Warnings {
    texts: Vec<String>,
    topics: FxHashSet<Topic>,
    malformed_replies: usize,
}

impl Warnings {
    pub(crate) fn texts(&self) -> &[String] {
        &self.texts
    }

    pub(crate) fn add(&mut self, text: String) {
        self.texts.push(text);
    }

    /// Notes a topic, and returns whether it gets a warning now.
    pub(crate) fn admit(&mut self, topic: Topic) -> bool {
        let is_reply = matches!(topic, Topic::MalformedReply(_));
        if is_reply && self.malformed_replies == MAX_MALFORMED_REPLIES {
            return false;
        }
        let is_new = self.topics.insert(topic);
        self.malformed_replies += usize::from(is_new && is_reply);
        is_new
    }
}

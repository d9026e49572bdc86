//! Finds the messages that an [experiment](crate::workloads::experiment::Experiment) delivers promptly.
//!
//! Invariant: it counts every message of such a run, because the experiment chooses by the number on a link.

use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::Address;
use rustc_hash::FxHashMap;

use crate::workloads::experiment::MessageOnLink;

#[derive(Default)]
pub(crate) struct PromptMessages {
    /// Number of messages on each link.
    sent: FxHashMap<(Address, Address), u64>,
    /// The link and the `in_reply_to` of each reply that such a message asked for.
    replies: Vec<((Address, Address), Edn)>,
}

impl PromptMessages {
    /// Counts a message that is about to be sent, and returns whether the experiment delivers it promptly.
    pub(crate) fn count(
        &mut self,
        chosen: &[MessageOnLink],
        names: &[Arc<str>],
        (src, dest): (Address, Address),
        body: &str,
    ) -> bool {
        if chosen.is_empty() {
            return false;
        }
        let PromptMessages { sent, replies } = self;
        let number = sent.entry((src, dest)).or_default();
        *number += 1;
        let field = |name: &str| Edn::from_json(body).ok()?.remove(name);
        let is_chosen = chosen.iter().any(|message| {
            message.number == *number
                && *message.from == *names[src.index()]
                && *message.to == *names[dest.index()]
        });
        if is_chosen {
            replies.extend(field("msg_id").map(|msg_id| ((dest, src), msg_id)));
            return true;
        }
        let mut replies = replies.iter();
        replies.any(|(link, msg_id)| {
            *link == (src, dest) && field("in_reply_to").as_ref() == Some(msg_id)
        })
    }
}

//! Performs the [experiment](crate::workloads::experiment::Experiment) of a run.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::Address;
use rustc_hash::FxHashMap;

use super::{Engine, NodeState};
use crate::faults::Effect;

/// Finds the messages that an experiment delivers promptly.
#[derive(Default)]
pub(super) struct PromptMessages {
    /// Number of messages on each link.
    sent: FxHashMap<(Address, Address), u64>,
    /// The link and the `in_reply_to` of each reply that such a message asked for.
    replies: Vec<((Address, Address), Edn)>,
}

impl Engine {
    /// Counts a message that is about to be sent, and returns whether the experiment delivers it promptly.
    pub(super) fn count_prompt_message(&mut self, src: Address, dest: Address, body: &str) -> bool {
        let chosen = &self.plan.setting.experiment.prompt;
        if chosen.is_empty() {
            return false;
        }
        let PromptMessages { sent, replies } = &mut self.prompt_messages;
        let number = sent.entry((src, dest)).or_default();
        *number += 1;
        let field = |name: &str| Edn::from_json(body).ok()?.remove(name);
        let is_chosen = chosen.iter().any(|message| {
            message.number == *number
                && *message.from == *self.names[src.index()]
                && *message.to == *self.names[dest.index()]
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

    /// Returns the effect that a fault has in this run. If killed nodes keep their memory, they pause
    /// without a network instead.
    pub(super) fn effect_in_experiment(&mut self, now: Duration, effect: Effect) -> Effect {
        if !self.plan.setting.experiment.keeps_memory {
            return effect;
        }
        match effect {
            Effect::Kill(node) | Effect::PowerLoss(node) if self.nodes[node] != NodeState::Down => {
                self.crashes.drop_output(node);
                self.network.take_down(self.address(node));
                self.drop_inbox(now, node);
                Effect::Pause(node)
            }
            Effect::Start(node) | Effect::Resume(node) if self.nodes[node] == NodeState::Paused => {
                self.network.bring_up(self.address(node));
                Effect::Resume(node)
            }
            effect => effect,
        }
    }
}

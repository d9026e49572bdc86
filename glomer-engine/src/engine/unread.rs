//! Finds messages after which Maelstrom stops reading a node.
//!
//! Maelstrom raises an error when a node sends to a name that is not on its network, and stops
//! reading the output of that node. Names come and go: Maelstrom registers nodes one by one while
//! others already run, and removes clients after a timeout.
//!
//! The workbench warns and continues to read, because otherwise it would blame the node for what it
//! ignored. Nothing is late where messages arrive on time after a latency, as in searches.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::{Address, Delivery, Role};

use super::wire::type_of;
use super::{Engine, Phase};

/// The field of `init_ok` with which a node says that it holds its messages until the others run.
const HOLDS: &str = "holds_messages";

/// The messages that cause a warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Warn {
    /// Messages to clients whose timeout has expired.
    Late,
    /// Also messages between nodes before all nodes have replied to `init`.
    LateAndEarly,
}

/// The nodes whose messages cause a warning.
#[derive(Default)]
pub(super) struct UnreadNodes {
    warn: Option<Warn>,
    /// Nodes that hold early messages.
    holding: BTreeSet<usize>,
    /// Description of the first early message of each node.
    early: BTreeMap<usize, String>,
    has_warned_of_late: bool,
}

impl Engine {
    /// Turns on warnings about messages after which Maelstrom stops reading a node.
    pub fn warn_of_unread_output(&mut self, warn: Warn) {
        self.unread_nodes.warn = Some(warn);
    }

    /// Checks whether Maelstrom would stop reading a node after a message to `dest`.
    pub(super) fn check_dest(&mut self, node: usize, dest: Address, body: &str) {
        // Maelstrom's run would have ended before the epilogue.
        if self.epilogue.cut.is_some() {
            return;
        }
        let Some(warn) = self.unread_nodes.warn else {
            return;
        };
        match self.network.role(dest) {
            Role::Server
                if warn == Warn::LateAndEarly
                    && dest.index() != node
                    && matches!(self.phase, Phase::Starting)
                    && !self.unread_nodes.early.contains_key(&node) =>
            {
                let text = format!("{} to {}", kind(body), self.names[dest.index()]);
                self.unread_nodes.early.insert(node, text);
            }
            Role::Client if self.clients.owner(dest).is_none() => {
                self.handle_late_message(node, dest, body)
            }
            _ => {}
        }
    }

    /// Handles a message to a client whose timeout has expired.
    fn handle_late_message(&mut self, node: usize, dest: Address, body: &str) {
        if self.plan.delivery == Delivery::OnTime && !self.plan.latency.mean().is_zero() {
            return;
        }
        if std::mem::replace(&mut self.unread_nodes.has_warned_of_late, true) {
            return;
        }
        let node = &self.names[node];
        let client = &self.names[dest.index()];
        self.warn(format!(
            "{node} sent {} to {client} after the timeout of its request. The real Maelstrom stops \
             reading a node after such a message. Reply within the timeout, or not at all",
            kind(body)
        ));
    }

    /// Reads from the reply to `init` whether a node holds its early messages.
    pub(super) fn read_init_reply(&mut self, node: usize, reply: &Edn) {
        if reply
            .get(HOLDS)
            .is_some_and(|holds| *holds == Edn::Bool(true))
        {
            self.unread_nodes.holding.insert(node);
        }
    }

    /// Warns of early messages, once all nodes have replied to `init`.
    pub(super) fn warn_of_early_messages(&mut self) {
        for (node, message) in std::mem::take(&mut self.unread_nodes.early) {
            if !self.unread_nodes.holding.contains(&node) {
                self.warn(format!(
                    "{} sent {message} before all nodes had replied to `init`. The real Maelstrom \
                     registers nodes one by one, and stops reading a node that sends a message to an \
                     unregistered one. Wait for the first message other than `init` before you send \
                     to other nodes",
                    self.names[node]
                ));
            }
        }
    }
}

/// Returns the type of a message for a warning.
fn kind(body: &str) -> String {
    let kind = type_of(body);
    kind.map_or("a message".to_owned(), |kind| format!("`{kind}`"))
}

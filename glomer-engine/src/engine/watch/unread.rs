//! Finds messages after which Maelstrom stops reading a node.
//!
//! Maelstrom raises an error when a node sends to a name that is not on its network, and stops
//! reading the output of that node. Names come and go: Maelstrom registers nodes one by one while
//! others already run, and removes clients after a timeout.
//!
//! The workbench warns and continues to read, because otherwise it would blame the node for what it
//! ignored. Nothing is late where messages arrive on time after a latency, as in searches.
//!
//! Invariant: a run has at most one warning about late messages, and one for each node about early ones.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;

use crate::engine::net::wire::type_of;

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
pub(crate) struct UnreadNodes {
    warn: Option<Warn>,
    /// Nodes that hold early messages.
    holding: BTreeSet<usize>,
    /// Description of the first early message of each node.
    early: BTreeMap<usize, String>,
    has_warned_of_late: bool,
}

impl UnreadNodes {
    pub(crate) fn turn_on(&mut self, warn: Warn) {
        self.warn = Some(warn);
    }

    /// Notes a message to another node before all nodes have replied to `init`.
    pub(crate) fn note_early(&mut self, node: usize, dest: &str, body: &str) {
        if self.warn == Some(Warn::LateAndEarly) {
            let first = self.early.entry(node);
            first.or_insert_with(|| format!("{} to {dest}", kind(body)));
        }
    }

    /// Notes a message to a client whose timeout has expired. Returns whether it gets a warning.
    pub(crate) fn note_late(&mut self) -> bool {
        self.warn.is_some() && !std::mem::replace(&mut self.has_warned_of_late, true)
    }

    /// Reads from the reply to `init` whether a node holds its early messages.
    pub(crate) fn read_init_reply(&mut self, node: usize, reply: &Edn) {
        if reply.get(HOLDS) == Some(&Edn::Bool(true)) {
            self.holding.insert(node);
        }
    }

    /// Returns the warnings about early messages, once all nodes have replied to `init`.
    pub(crate) fn early_warnings(&self, names: &[String]) -> Vec<String> {
        let early = self.early.iter();
        let early = early.filter(|(node, _)| !self.holding.contains(node));
        let warnings = early.map(|(node, message)| {
            format!(
                "{} sent {message} before all nodes had replied to `init`. The real Maelstrom \
                 registers nodes one by one, and stops reading a node that sends a message to an \
                 unregistered one. Wait for the first message other than `init` before you send \
                 to other nodes",
                names[*node]
            )
        });
        warnings.collect()
    }
}

/// Returns the warning about a late message. `request` is the type of the request that it answers, if any.
pub(crate) fn late_warning(node: &str, client: &str, body: &str, request: Option<&str>) -> String {
    let handler = request.map(|kind| format!(", in the handler for `{kind}`"));
    format!(
        "{node} sent {} to {client} after the timeout of its request{}. The real Maelstrom stops \
         reading a node after such a message. Reply within the timeout, or not at all",
        kind(body),
        handler.unwrap_or_default()
    )
}

/// Returns the type of a message for a warning.
fn kind(body: &str) -> String {
    let kind = type_of(body);
    kind.map_or("a message".to_owned(), |kind| format!("`{kind}`"))
}

//! The changes to the fate of single messages that a schedule has.

use std::time::Duration;

use glomer_runtime::sim::MessageChange;

use super::schedule::{MESSAGE, PlannedFault, Schedule};
use super::schedule_check::NodeIndices;

/// Maximum number of nodes that an error lists.
const MOST_LISTED: usize = 20;

fn planned(change: &MessageChange) -> PlannedFault {
    PlannedFault {
        fault: MESSAGE.to_owned(),
        value: change.to_string().into(),
        begin: Duration::ZERO,
        end: None,
        effects: Vec::new(),
    }
}

impl Schedule {
    /// Adds a change to the fate of one message.
    #[must_use]
    pub fn with_message(mut self, change: &MessageChange) -> Schedule {
        self.faults.push(planned(change));
        self
    }

    /// Returns the changes to single messages.
    ///
    /// # Errors
    /// If a change is invalid, or names an unknown node.
    pub fn messages(&self) -> Result<Vec<MessageChange>, String> {
        let nodes = self.node_indices();
        let changes = self.faults.iter().filter(|fault| fault.fault == MESSAGE);
        changes.map(|fault| fault.message(&nodes)).collect()
    }

    /// Removes the changes to messages from or to nodes that the schedule no longer has.
    pub(crate) fn keep_messages_of_nodes(&mut self) {
        let nodes = &self.nodes;
        self.faults.retain(|fault| {
            let change = fault.value.name().filter(|_| fault.fault == MESSAGE);
            let change = change.and_then(|text| text.parse::<MessageChange>().ok());
            change.is_none_or(|change| nodes.contains(&change.from) && nodes.contains(&change.to))
        });
    }
}

impl PlannedFault {
    /// Returns the change to a single message.
    ///
    /// # Errors
    /// If the change is invalid, or names an unknown node.
    pub(super) fn message(&self, nodes: &NodeIndices<'_>) -> Result<MessageChange, String> {
        let text = self.value.name().unwrap_or_default();
        let change: MessageChange = text.parse()?;
        let names = [&change.from, &change.to];
        if let Some(unknown) = names.iter().find(|name| !nodes.contains_key(name.as_str())) {
            let mut known: Vec<&str> = nodes.keys().copied().collect();
            known.sort_by_key(|name| nodes[name]);
            let more = if known.len() > MOST_LISTED {
                ", …"
            } else {
                ""
            };
            known.truncate(MOST_LISTED);
            return Err(format!(
                "{text}: unknown node {unknown}. The nodes are {}{more}",
                known.join(", ")
            ));
        }
        Ok(change)
    }
}
